/* Images as arguments: the forms that need no server. */

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define HEX "4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"

/* Nothing answers for this client, so a request would fail. */
static const struct cli_client client = {.server = "none://registry.test:5000"};

static void test_image_argument__a_whole_digest_needs_no_request(void **)
{
    struct cli_image image;

    assert_int_equal(cli_image_read(&client, HEX, &image), CLI_OK);
    assert_string_equal(image.digest, "sha256:" HEX);
    assert_string_equal(image.repository, "");
    assert_int_equal(cli_image_locate(&client, "registry.test:5000/a/b:1@sha256:" HEX, &image),
                     CLI_OK);
    assert_string_equal(CLI_IMAGE_TEXT(&image), "a/b:1");
    assert_int_equal(cli_image_name(&client, "docker.io/library/nginx:1", &image), CLI_OK);
    assert_string_equal(image.repository, "docker.io/library/nginx");
    assert_int_equal(cli_image_name(&client, "other.test:5000/a/b:1", &image), CLI_USAGE);
}

/* For all texts of up to five pieces. */
static void test_image_argument__the_parts_give_the_text_again(void **)
{
    static const char *const pieces[] = {"", "a", "A", "/", ":", "@", "-", "?", "sha256:4f53cd"};
    const size_t n = sizeof pieces / sizeof pieces[0];
    size_t n_taken = 0;

    for (size_t i = 0; i < n * n * n * n * n; i++) {
        char text[128], again[512];
        struct cli_image image;

        snprintf(text, sizeof text, "%s%s%s%s%s", pieces[i % n], pieces[i / n % n],
                 pieces[i / n / n % n], pieces[i / n / n / n % n], pieces[i / n / n / n / n]);
        if (cli_image_parse(text, &image)) {
            snprintf(again, sizeof again, "%s%s%s%s%s", image.repository,
                     image.tag[0] != '\0' ? ":" : "", image.tag, image.digest[0] != '\0' ? "@" : "",
                     image.digest);
            assert_string_equal(again, text);
            assert_null(strchr(text, '?'));
            n_taken++;
        }
    }
    assert_true(n_taken > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_image_argument__a_whole_digest_needs_no_request),
        cmocka_unit_test(test_image_argument__the_parts_give_the_text_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
