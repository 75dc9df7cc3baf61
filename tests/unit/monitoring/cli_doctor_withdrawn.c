/* What doctor says about withdrawn images that can still be deployed. */

#include "cli/doctor/findings.h"
#include "cli/doctor/withdrawn.h"
#include "tests/lib/test.h"

#include <string.h>

static struct findings found;

static void find(json_t *images, int count, bool is_cut, bool is_migrating)
{
    json_t *answer = json_pack("{s:o, s:i, s:b, s:b}", "images", images, "count", count, "is_cut",
                               (int)is_cut, "is_migrating", (int)is_migrating);

    found.n = 0;
    withdrawn_tags_find(answer, &found);
    json_decref(answer);
}

static void test_doctor__an_unfinished_search_does_not_pass(void **)
{
    find(json_array(), 0, false, false);
    assert_int_equal(found.n, 0);
    for (int i = 0; i < 2; i++) {
        find(json_array(), 0, i == 0, i == 1);
        assert_int_equal(findings_count(&found), 1);
        assert_true(found.list[0].is_skipped);
    }
}

static void test_doctor__counts_the_images_that_it_does_not_name(void **)
{
    json_t *images = json_array();

    for (int i = 0; i < 12; i++) {
        json_array_append_new(images, json_pack("{s:s, s:s, s:n, s:[s], s:[], s:b}", "repository",
                                                "prod/web", "digest", "sha256:ab", "name", "listed",
                                                "old", "channels", "is_urgent", i < 11));
    }
    find(images, 250, false, false);
    assert_int_equal(found.n, 11);
    assert_int_equal(findings_count(&found), 11);
    assert_non_null(strstr(found.list[0].fix, "caisson image withdraw prod/web@sha256:ab"));
    assert_non_null(strstr(found.list[10].what, ": 240;"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_doctor__an_unfinished_search_does_not_pass),
        cmocka_unit_test(test_doctor__counts_the_images_that_it_does_not_name),
    };

    return cmocka_run_group_tests_name("cli/doctor_withdrawn", tests, NULL, NULL);
}
