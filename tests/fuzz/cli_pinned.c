/* Fuzz target: the file of `caisson image import --pinned`, images as arguments, and the pods of
 * `caisson grace period sync`. Input: a text. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "cli/content/pods.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/transfer/pinned.h"
#include "store/catalog/name.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_argument(struct bytes input)
{
    char *text = bytes_to_string(input);
    struct cli_image image;

    if (cli_image_parse(text, &image)) { /* Its parts become paths and queries. */
        CHECK(repository_name_is_valid(bytes_of_string(image.repository)));
        CHECK(image.tag[0] == '\0' || tag_is_valid(bytes_of_string(image.tag)));
        CHECK(image.digest[0] == '\0' || cli_is_plain(image.digest, ":", DIGEST_TEXT_MAX));
    }
    free(text);
}

static void check_pods(struct bytes input)
{
    char *text = bytes_to_string(input);
    FILE *file = fmemopen(text, input.size, "r");
    struct reason why;
    struct pods pods;

    CHECK(file != NULL);
    (void)!pods_read(file, &pods, &why);
    CHECK(pods.n_pods > pods.n_ended || json_array_size(pods.images) == 0);
    json_decref(pods.images);
    fclose(file);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct pinned pinned;
    struct reason why;
    enum error error = pinned_parse(bytes_of(data, size), &pinned, &why);

    CHECK((error == OK) == (pinned.n > 0));
    for (size_t i = 0; i < pinned.n; i++) { /* They become paths and URLs. */
        CHECK(repository_name_is_valid(bytes_of_string(pinned.items[i].repository)));
        CHECK(pinned_first(&pinned, pinned.items[i].repository) <= i);
    }
    pinned_release(&pinned);
    check_argument(bytes_of(data, size));
    check_pods(bytes_of(data, size));
    return 0;
}
