#include "base/text/package_url.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/test.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Package URLs: all spellings of one package have one normal form. */

/* Returns NULL if the text is no package URL. */
static const char *normal_form(const char *text, char out[PACKAGE_URL_TEXT_MAX])
{
    struct package_url url;

    if (!package_url_read_normal(text, &url)) {
        return NULL;
    }
    package_url_write(&url, out);
    return out;
}

static void test_normal_form__follows_the_rules_of_each_type(void **)
{
    static const char *const rows[][2] = {
        {"pkg:PyPI/Typing__Extensions@4.9.0RC1", "pkg:pypi/typing-extensions@4.9.0rc1"},
        {"pkg:pypi/zope.interface", "pkg:pypi/zope-interface"},
        {"pkg:pub/Flutter-Map", "pkg:pub/flutter_map"},
        {"PKG://deb/Debian//ZLIB1G@1%3A1.2%2Bb1?arch=amd64#x", "pkg:deb/debian/zlib1g@1:1.2+b1"},
        {"pkg:rpm/Fedora/NetworkManager@1.0A", "pkg:rpm/fedora/NetworkManager@1.0A"},
        {"pkg:maven/org.Apache/Log4j_Core/", "pkg:maven/org.Apache/Log4j_Core"},
        {"pkg:npm/@angular/core@12", "pkg:npm/%40angular/core@12"},
        {"pkg:npm/%40angular%2Fcore", "pkg:npm/%40angular/core"},
        {"pkg:Unknown/A_b@100%", "pkg:unknown/A_b@100%25"},
    };
    static const char *const invalid[] = {"",         "npm/a",      "pkg:",         "pkg:npm",
                                          "pkg:npm/", "pkg:npm///", "pkg:npm/a%00", "pkg:npm?a/b"};
    char text[PACKAGE_URL_TEXT_MAX];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_non_null(normal_form(rows[i][0], text));
        assert_string_equal(text, rows[i][1]);
    }
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
        assert_null(normal_form(invalid[i], text));
    }
}

/* Append the text with random percent signs, and in random letter case if that does not matter. */
static char *spell(struct fuzz *fuzz, char *out, const char *text, bool ignores_case)
{
    for (; *text != '\0'; text++) {
        int c = ignores_case && fuzz_number(fuzz, 2) == 0 ? toupper(*text) : *text;

        if (strchr("%@?#", c) != NULL || fuzz_number(fuzz, 4) == 0) {
            out += snprintf(out, 4, fuzz_number(fuzz, 2) == 0 ? "%%%02x" : "%%%02X", (unsigned)c);
        } else {
            *out++ = (char)c;
        }
    }
    *out = '\0';
    return out;
}

static void test_normal_form__is_the_same_for_every_spelling(void **)
{
    static const struct {
        struct package_url url;
        bool ignores_case;
    } packages[] = {
        {{"deb", "debian/libstdc++6", "1:12.2.0-14+deb12u1~bpo"}, true},
        {{"pypi", "typing-extensions", "4.9.0"}, true},
        {{"npm", "@Scope/Name", "1.0.0-beta+exp.5"}},
        {{"golang", "github.com/Azure/go-autorest", "v14.2.0+incompatible"}},
        {{"generic", "a%41?b#c@d", "50%@#?"}},
    };
    static const char *const schemes[] = {"pkg:", "PKG:", "pkg:/", "pkg://"};
    static const char *const ends[] = {"", "?arch=amd64&distro=a@b", "#sub/path", "?a=b#c"};
    char text[PACKAGE_URL_TEXT_MAX], found[PACKAGE_URL_TEXT_MAX], wanted[PACKAGE_URL_TEXT_MAX];
    struct fuzz fuzz;

    for (unsigned seed = 1; seed <= 5000; seed++) {
        size_t i = seed % (sizeof packages / sizeof packages[0]);
        const struct package_url *url = &packages[i].url;
        char *end;

        fuzz_init(&fuzz, seed);
        end = spell(&fuzz, stpcpy(text, schemes[fuzz_number(&fuzz, 4)]), url->type, true);
        end = stpcpy(end, fuzz_number(&fuzz, 2) == 0 ? "/" : "//");
        end = spell(&fuzz, end, url->name, packages[i].ignores_case);
        end = spell(&fuzz, stpcpy(end, "@"), url->version, false);
        (void)stpcpy(end, ends[fuzz_number(&fuzz, 4)]);
        package_url_write(url, wanted);
        if (normal_form(text, found) == NULL || strcmp(found, wanted) != 0) {
            fail_msg("seed %u: %s is not read as %s", seed, text, wanted);
        }
    }
}

static void test_normal_form__of_any_text_is_its_own_normal_form(void **)
{
    static const char *const starts[] = {"pkg:", "pkg:pypi/", "pkg:pub/", "pkg:rpm/"};
    static const char *const pieces[] = {"/", "@", "%", "%2F", "%40", "%25", "%C3", "?", "#",
                                         "_", ".", "-", "A",   "b",   "4",   "0",   " ", "\xc3"};
    char text[256], once[PACKAGE_URL_TEXT_MAX], twice[PACKAGE_URL_TEXT_MAX];
    struct fuzz fuzz;

    for (unsigned seed = 1; seed <= 50000; seed++) {
        char *end = stpcpy(text, starts[seed % 4]);

        fuzz_init(&fuzz, seed);
        for (size_t n = fuzz_number(&fuzz, 12); n > 0; n--) {
            end = stpcpy(end, pieces[fuzz_number(&fuzz, sizeof pieces / sizeof pieces[0])]);
        }
        if (normal_form(text, once) != NULL &&
            (normal_form(once, twice) == NULL || strcmp(once, twice) != 0)) {
            fail_msg("seed %u: %s becomes %s, which changes again", seed, text, once);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_normal_form__follows_the_rules_of_each_type),
        cmocka_unit_test(test_normal_form__is_the_same_for_every_spelling),
        cmocka_unit_test(test_normal_form__of_any_text_is_its_own_normal_form),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
