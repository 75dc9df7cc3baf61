/* Comparisons of two globs, against the names that they match. */

#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "tests/lib/catalog_fixture.h"

constexpr unsigned N_GLOBS = 341;  /* All texts of up to 4 of "ab/" and the star. */
constexpr unsigned N_NAMES = 1093; /* All texts of up to 6 of "ab/". */
constexpr unsigned N_WORDS = (N_NAMES + 63) / 64;

/* The text with this number, among those that consist of the first n_letters letters. */
static struct bytes text_at(unsigned number, unsigned n_letters, char out[8])
{
    size_t size = 0;

    for (; number > 0; number = (number - 1) / n_letters) {
        out[size++] = "ab/*"[(number - 1) % n_letters];
    }
    return bytes_of(out, size);
}

static void test_pairs__agree_with_the_names_that_match(void **)
{
    static uint64_t matches[N_GLOBS][N_WORDS]; /* A bit for each name. */
    char a[8], b[8];

    for (unsigned i = 0; i < N_GLOBS * N_NAMES; i++) {
        unsigned glob = i / N_NAMES, name = i % N_NAMES;

        if (repository_glob_match(text_at(glob, 4, a), text_at(name, 3, b))) {
            matches[glob][name / 64] |= UINT64_C(1) << name % 64;
        }
    }
    for (unsigned i = 0; i < N_GLOBS * N_GLOBS; i++) {
        struct bytes outer = text_at(i / N_GLOBS, 4, a), inner = text_at(i % N_GLOBS, 4, b);
        bool has_common = false, has_uncovered = false;

        for (unsigned k = 0; k < N_WORDS; k++) {
            has_common |= (matches[i % N_GLOBS][k] & matches[i / N_GLOBS][k]) != 0;
            has_uncovered |= (matches[i % N_GLOBS][k] & ~matches[i / N_GLOBS][k]) != 0;
        }
        assert_int_equal(repository_globs_overlap(outer, inner), has_common);
        assert_false(has_uncovered && repository_glob_covers(outer, inner));
        assert_true(repository_glob_covers(inner, inner));
    }
}

static void test_covers__takes_the_usual_grants(void **)
{
    static const char *const pairs[][2] = {{"**", "*/shop/**"},
                                           {"*/shop/**", "prod/shop/*"},
                                           {"team/**", "team/prod/web-*"},
                                           {"*/shop/*", "prod/shop/web"}};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct bytes outer = bytes_of_string(pairs[i][0]), inner = bytes_of_string(pairs[i][1]);

        assert_true(repository_glob_covers(outer, inner));
        assert_false(repository_glob_covers(inner, outer));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pairs__agree_with_the_names_that_match),
        cmocka_unit_test(test_covers__takes_the_usual_grants),
    };

    return cmocka_run_group_tests_name("store/glob_pairs", tests, NULL, NULL);
}
