#include "base/text/commit_id.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>

#define SHA_1 "0123456789abcdef0123456789abcdef01234567"

static void test_commit_id__is_found_in_usual_tags(void **)
{
    static const char *const rows[][2] = {
        {"1a2b3c4", "1a2b3c4"},
        {"1a2b3c", ""},
        {SHA_1, SHA_1},
        {SHA_1 "0123456789abcdef01234567", SHA_1 "0123456789abcdef01234567"},
        {SHA_1 "0123456789abcdef012345678", ""},
        {"sha-1a2b3c4", "1a2b3c4"},
        {"main_1a2b3c4.2", "1a2b3c4"},
        {"20270104-g1a2b3c4", "1a2b3c4"},
        {"1A2B3C4", ""},
        {"x1a2b3c4", ""},
        {"1a2b3c4g", ""},
        {"stable", ""},
        {"", ""},
        /* A letter decides between two words. Otherwise the first one counts. */
        {"1234567-1a2b3c4", "1a2b3c4"},
        {"1a2b3c4-5d6e7f8", "1a2b3c4"},
        {"1234567-7654321", "1234567"},
        /* One short ID in 27 has no letter. */
        {"2027010", "2027010"},
        {"20271301", "20271301"},
        {"20270001", "20270001"},
        {"20270132", "20270132"},
        {"20270100", "20270100"},
        {"18991231", "18991231"},
        {"21000101", "21000101"},
        {"27010412", "27010412"},
        {"179902080", "179902080"},
        {"17990208001", "17990208001"},
        {"3099020800", "3099020800"},
        {"0999020800", "0999020800"},
        {"1799020800000000000000", "1799020800000000000000"},
        /* Dates and times. */
        {"19991231", ""},
        {"20270101", ""},
        {"20270104-1530", ""},
        {"20270104153000", ""},
        {"4701041530", ""},
        {"270104153000", ""},
        {"main-1099020800", ""},
        {"2999020800000", ""},
        {"1799020800000000000", ""},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct bytes found = commit_id_in(bytes_of_string(rows[i][0]));

        if (!bytes_equal_string(found, rows[i][1])) {
            fail_msg("%s: " BYTES_FMT, rows[i][0], BYTES_ARG(found));
        }
    }
}

static void test_commit_id__is_found_beside_any_time(void **)
{
    unsigned seed = 116;

    for (unsigned i = 0; i < 20000; i++) {
        unsigned seconds = 1000000000u + (unsigned)rand_r(&seed) % 2000000000u;
        char id[16], tag[64];

        snprintf(id, sizeof id, "%07x", (unsigned)rand_r(&seed) & 0xfffffffu);
        if (i % 2 == 0) {
            snprintf(tag, sizeof tag, "main-%s-%u", id, seconds);
        } else {
            snprintf(tag, sizeof tag, "%u-%s", seconds, id);
        }
        if (!bytes_equal_string(commit_id_in(bytes_of_string(tag)), id)) {
            fail_msg("%s", tag);
        }
    }
}

static void test_commit_id__matches_its_abbreviation(void **)
{
    const struct bytes whole = BYTES_LITERAL(SHA_1), part = BYTES_LITERAL("0123456");

    assert_true(commit_ids_match(whole, part) && commit_ids_match(part, whole));
    assert_false(commit_ids_match(whole, BYTES_LITERAL("01234568")));
    assert_false(commit_ids_match(whole, BYTES_NONE) || commit_ids_match(BYTES_NONE, whole));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_commit_id__is_found_in_usual_tags),
        cmocka_unit_test(test_commit_id__is_found_beside_any_time),
        cmocka_unit_test(test_commit_id__matches_its_abbreviation),
    };

    return cmocka_run_group_tests_name("base/commit_id", tests, NULL, NULL);
}
