/* The images in Kubernetes' lists of pods. */

#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/content/pods.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define POD                                                                                        \
    "{\"metadata\": {\"name\": \"a\", \"x\": \"\\\\\\\"]}\\\\\", \"items\": [1]},\n"               \
    " \"spec\": {\"containers\": [{\"name\": \"b\", \"image\": \"B\"}, {\"name\": \"a\", "         \
    "\"image\": \"A\"}],"                                                                          \
    " \"volumes\": [{\"name\": \"e\"}, {\"name\": \"v\", \"image\": {\"reference\": \"V\"}}]},"    \
    " \"status\": {\"containerStatuses\": [{\"name\": \"a\", \"imageID\": \"a1\", "                \
    "\"volumeMounts\":"                                                                            \
    " [{\"name\": \"v\", \"volumeStatus\": {\"image\": {\"imageRef\": \"v1\"}}}]}]}}"
#define LIST "{\"apiVersion\": \"v1\", \"items\": [" POD ", " POD "], \"kind\": \"List\"}"

/* Reads text; `images` gets "IMAGE=ID " for each. */
static enum error read_text(struct bytes text, struct pods *pods, char images[64])
{
    FILE *file = tmpfile();
    struct reason why;
    enum error error;

    assert_non_null(file);
    assert_int_equal(fwrite(text.data, 1, text.size, file), text.size);
    rewind(file);
    error = pods_read(file, pods, &why);
    fclose(file);
    images[0] = '\0';
    for (size_t i = 0; i < json_array_size(pods->images); i++) {
        const json_t *one = json_array_get(pods->images, i);

        snprintf(images + strlen(images), 64 - strlen(images), "%s=%s ", cli_text(one, "image"),
                 cli_text(one, "id"));
    }
    json_decref(pods->images);
    return error;
}

static void test_pods__only_utf8_and_marked_utf16_are_read(void **)
{
    static const char text[] = LIST "\r\n" POD;

    for (unsigned form = 0; form < 12; form++) {
        size_t width = (size_t)1 << form / 4;
        bool is_big_endian = (form & 1) != 0, has_mark = (form & 2) != 0;
        struct buffer file;
        struct pods pods;
        char images[64];

        buffer_init(&file, 8 * sizeof text);
        buffer_append_string(&file, has_mark && width == 1 ? "\xef\xbb\xbf" : "");
        for (size_t i = has_mark && width > 1 ? 0 : 1; i < sizeof text; i++) {
            uint32_t unit = i == 0 ? 0xfeff : (uint8_t)text[i - 1];

            for (size_t k = 0; k < width; k++) {
                buffer_append_byte(&file,
                                   (uint8_t)(unit >> 8 * (is_big_endian ? width - 1 - k : k)));
            }
        }
        if (width == 1 || (width == 2 && has_mark)) {
            assert_int_equal(read_text(buffer_view(&file), &pods, images), OK);
            assert_int_equal(pods.n_pods, 3);
            assert_string_equal(images, "B= A=a1 V=v1 ");
        } else {
            assert_int_equal(read_text(buffer_view(&file), &pods, images), ERROR_INVALID);
        }
        buffer_release(&file);
    }
}

static void test_pods__a_list_that_is_cut_anywhere_is_a_fault(void **)
{
    struct pods pods;
    char images[64];

    for (size_t size = 1; size < strlen(LIST); size++) {
        assert_int_equal(read_text(bytes_of(LIST, size), &pods, images), ERROR_INVALID);
    }
    assert_int_equal(pods.n_pods, 2);
}

static void test_pods__other_texts_are_refused(void **)
{
    static const char *const texts[] = {"apiVersion: v1", "[]", "{}}", "{\"items\":[1]}",
                                        "{\"items\":[}}", "{]"};
    struct pods pods;
    char images[64];

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(read_text(bytes_of_string(texts[i]), &pods, images), ERROR_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pods__only_utf8_and_marked_utf16_are_read),
        cmocka_unit_test(test_pods__a_list_that_is_cut_anywhere_is_a_fault),
        cmocka_unit_test(test_pods__other_texts_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
