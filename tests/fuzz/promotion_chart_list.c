/* Fuzz target: the list of images in an annotation of a Helm chart. Input: the annotation. */

#include "base/assert.h"
#include "base/bytes.h"
#include "promotion/gates/chart_list.h"
#include "store/catalog/name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Gates quote the reference and look up its parts. */
static void check_image(void *data, const struct chart_image *image)
{
    const struct bytes *list = data;

    CHECK(image->text.data > list->data &&
          image->text.data + image->text.size <= list->data + list->size);
    for (size_t i = 0; i < image->text.size; i++) {
        CHECK(image->text.data[i] > ' ' && image->text.data[i] < 0x7f);
    }
    CHECK(repository_name_is_valid(image->name));
    CHECK(image->host.size == 0 || chart_host_is_valid(image->host));
    CHECK(image->tag.size == 0 || tag_is_valid(image->tag));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes list = bytes_of(data, size);

    CHECK(chart_list_read(list, check_image, &list) <= size);
    return 0;
}
