/* Forms of durations and sizes in pipelines: members of released versions apply the same log. */

#include "base/error.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/test.h"

#include <stdio.h>

/* Members of the pipeline, and of its second stage. */
static enum error put(struct catalog_fixture *fixture, const char *of_pipeline,
                      const char *of_stage)
{
    char document[1024];

    snprintf(
        document, sizeof document,
        "{%s\"stages\":[{\"name\":\"dev\",\"repos\":\"a/*\",\"write\":\"open\"},"
        "{%s\"name\":\"prod\",\"repos\":\"b/*\",\"write\":\"promotion-only\",\"from\":\"dev\"}]}",
        of_pipeline, of_stage);
    return shop_pipeline(fixture, "forms", document);
}

#define GATE(members) "\"gates\":[{\"id\":\"g\"," members "}],"

static void test_forms__new_ones_wait_for_their_level_and_are_refused_as_before(void **state)
{
    static const struct {
        const char *of_pipeline, *of_stage;
        enum error before, now;
    } cases[] = {
        {"", GATE("\"type\":\"soak\",\"min\":\"1d12h\""), OK, OK},
        {"", GATE("\"type\":\"soak\",\"min\":\"2w\""), ERROR_INVALID, OK},
        {"", GATE("\"type\":\"soak\",\"min\":\"9999w\""), ERROR_INVALID, ERROR_RANGE},
        {"", GATE("\"type\":\"age\",\"minAge\":\"1w\",\"maxAge\":\"4000d\""), ERROR_INVALID,
         ERROR_RANGE},
        {"",
         GATE("\"type\":\"any\",\"gates\":[{\"id\":\"a\",\"type\":\"soak\",\"min\":\"2w\"},"
              "{\"id\":\"b\",\"type\":\"age\",\"minAge\":\"1d\"}]"),
         ERROR_INVALID, OK},
        {"",
         GATE("\"type\":\"status\",\"contexts\":[{\"name\":\"e2e\",\"reporter\":\"ci\",\"maxAge\":"
              "\"1w\"}]"),
         ERROR_INVALID, OK},
        {"", GATE("\"type\":\"size\",\"maxImage\":\"2GB\""), OK, OK},
        {"", GATE("\"type\":\"size\",\"maxImage\":\"2 GiB\""), ERROR_INVALID, OK},
        {"", GATE("\"type\":\"size\",\"maxImage\":4096"), ERROR_INVALID, OK},
        {"", GATE("\"type\":\"size\",\"maxImage\":\"9000TiB\""), ERROR_RANGE, ERROR_RANGE},
        {"", "\"override\":{\"users\":[\"alice\",\"bob\"],\"min\":2,\"ttl\":\"0w1h\"},",
         ERROR_INVALID, OK},
        {"\"changes\":{\"users\":[\"alice\"],\"min\":1,\"expire\":\"1w\"},", "", ERROR_INVALID,
         OK}};
    struct catalog_fixture older;

    shop_open_at(&older, LEVEL_7 - 1);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (put(&older, cases[i].of_pipeline, cases[i].of_stage) != cases[i].before ||
            put(*state, cases[i].of_pipeline, cases[i].of_stage) != cases[i].now) {
            fail_msg("%s%s", cases[i].of_pipeline, cases[i].of_stage);
        }
    }
    fixture_release(&older);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(
        test_forms__new_ones_wait_for_their_level_and_are_refused_as_before, shop_setup,
        shop_teardown)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
