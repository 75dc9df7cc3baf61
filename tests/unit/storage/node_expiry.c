/* How long images say that their tags last. */

#include "base/bytes.h"
#include "node/content/first_image.h"
#include "node/registry/expiry.h"
#include "tests/lib/test.h"

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static void test_expiry__reads_what_builds_write(void **)
{
    static const struct {
        const char *text;
        uint64_t ms;
    } cases[] = {{"2w", 14 * DAY_MS},
                 {"14d", 14 * DAY_MS},
                 {"36h", 36ull * 3600 * 1000},
                 {"90m", 5400000},
                 {"60s", 60000},
                 {"1d12h", 36ull * 3600 * 1000},
                 {"never", 0},
                 {"", 0},
                 {"d", 0},
                 {"14", 0},
                 {"-1d", 0},
                 {"1.5d", 0},
                 {"0d", 0},
                 {"99999999w", 0},
                 {"14 d", 0}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(expiry_parse(bytes_of_string(cases[i].text)), cases[i].ms);
    }
}

static void test_expiry__finds_its_label_however_it_is_spelled(void **)
{
    static const struct {
        const char *text;
        bool may_have;
    } cases[] = {{"{\"quay.expires-after\":\"2w\"}", true},
                 {"{\"\\u0071uay.expires-after\":\"2w\"}", true},
                 {"{\"a\":\"\\u0026\",\"quay\\u002Eexpires-after\":\"2w\"}", true},
                 {"{\"created_by\":\"make \\u0026\\u0026 make install\"}", false},
                 {"{\"quay.expires\":\"2w\"}", false},
                 {"\"\\u007", false},
                 {"", false}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(first_image_may_have(bytes_of_string(cases[i].text), "quay.expires-after"),
                         cases[i].may_have);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_expiry__reads_what_builds_write),
        cmocka_unit_test(test_expiry__finds_its_label_however_it_is_spelled),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
