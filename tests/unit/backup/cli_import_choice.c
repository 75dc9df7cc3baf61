/* Which images `image import` chooses: --repositories with tags and digests, and --pinned. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "cli/cli.h"
#include "cli/transfer/names.h"
#include "cli/transfer/pinned.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define HEX    "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST "sha256:" HEX

static void test_only__tags_and_digests(void **)
{
    static const struct {
        const char *only, *repository, *tag;
        bool wants_tag, wants_all;
    } rows[] = {
        {"app", "app", "1.0", true, true},
        {"app:1.*", "app", "1.0", true, false},
        {"app:1.*", "app", "10", false, false},
        {"app:1.*", "other", "1.0", false, false},
        {"**:latest", "a/b", "latest", true, false},
        {":1", "", "1", true, false},
        {"app@" DIGEST, "app", "1.0", false, false},
        {"app:1.0@" DIGEST, "app", "1.0", false, false},
    };
    static const char *const wrong[] = {"app:", "app@", "app@sha256:12", ("*@" DIGEST),
                                        "host:5000/app"};
    const struct cli_list none = {};
    struct names names;
    struct reason why;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct cli_list only = {{rows[i].only}, 1};

        assert_int_equal(names_read(&none, &only, NULL, &names, &why), OK);
        assert_int_equal(names_want_tag(&names, rows[i].repository, rows[i].tag),
                         rows[i].wants_tag);
        assert_int_equal(names_want_all(&names, rows[i].repository), rows[i].wants_all);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        const struct cli_list only = {{wrong[i]}, 1};

        assert_int_equal(names_read(&none, &only, NULL, &names, &why), ERROR_INVALID);
    }
}

/* However a reference is written, and whatever stands around it, it is the same image. */
static void test_pinned__all_spellings(void **)
{
    static const char *const hosts[] = {"", "old.example/", "localhost/", "old:5000/",
                                        "docker-pullable://old.example:5000/"};
    static const char *const tags[] = {"", ":1.4"};
    static const char *const gaps[] = {" ", "\n", "\r\n\t", " # a@b c\n"};
    char text[512], digest[DIGEST_TEXT_MAX];
    struct pinned pinned;
    struct reason why;

    for (size_t i = 0; i < 5 * 2 * 4; i++) {
        const char *gap = gaps[i / 10];

        snprintf(text, sizeof text, "%sz@" DIGEST "%s%sshop/web%s@" DIGEST "%s", gap, gap,
                 hosts[i % 5], tags[i / 5 % 2], gap);
        assert_int_equal(pinned_parse(bytes_of_string(text), &pinned, &why), OK);
        assert_int_equal(pinned.n, 2);
        assert_string_equal(pinned.items[0].repository, "shop/web");
        digest_format(&pinned.items[0].digest, digest);
        assert_string_equal(digest, DIGEST);
        assert_int_equal(pinned_first(&pinned, "z"), 1);
        pinned_release(&pinned);
    }
}

static void test_pinned__what_is_no_reference(void **)
{
    static const char *const texts[] = {"",         "# nothing",         "app:1.0",
                                        "@" DIGEST, "../app/..@" DIGEST, "a@" DIGEST " b@sha256:1"};
    struct pinned pinned;
    struct reason why;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(pinned_parse(bytes_of_string(texts[i]), &pinned, &why), ERROR_INVALID);
        assert_int_equal(pinned.n, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only__tags_and_digests),
        cmocka_unit_test(test_pinned__all_spellings),
        cmocka_unit_test(test_pinned__what_is_no_reference),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
