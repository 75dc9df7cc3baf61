/* When `caisson doctor` calls a backup overdue. */

#include "base/json.h"
#include "cli/doctor/backups.h"
#include "cli/doctor/findings.h"
#include "tests/lib/test.h"

#include <string.h>

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
constexpr uint64_t NOW_MS = 20000 * DAY_MS;

enum { NEVER = -1 };

static json_t *days_ago(int days)
{
    return json_of_time(days == NEVER ? 0 : NOW_MS - (uint64_t)days * DAY_MS);
}

static void test_backups_find__follows_the_alerts(void **)
{
    static const struct {
        int complete, partial; /* Their ages in days. */
        const char *overdue;
    } cases[] = {
        {NEVER, NEVER, NULL}, {2, NEVER, NULL},   {3, NEVER, "complete"},
        {1, 9, NULL},         {3, 9, "complete"}, {7, 1, NULL},
        {9, 1, "complete"},   {7, 3, "partial"},  {NEVER, 3, "partial"},
    };
    static struct findings found;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *cluster = json_pack("{s:o}", "last_backup", days_ago(cases[i].complete));

        json_object_set_new(cluster, "last_partial_backup", days_ago(cases[i].partial));
        found.n = 0;
        backups_find(cluster, NOW_MS, &found);
        assert_int_equal(findings_count(&found), cases[i].overdue != NULL);
        assert_true(found.n == 0 || strstr(found.list[0].what, cases[i].overdue) != NULL);
        json_decref(cluster);
    }
}

static void test_backups_find__counts_from_the_creation_until_the_first_backup(void **)
{
    static const struct {
        int created, complete, partial; /* Ages in days. */
        size_t n_findings;
    } cases[] = {
        {2, NEVER, NEVER, 0}, {3, NEVER, NEVER, 1}, {3, NEVER, 0, 1},
        {9, NEVER, 3, 1},     {99, 1, NEVER, 0},    {NEVER, NEVER, NEVER, 0},
    };
    static struct findings found;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *cluster = json_pack("{s:o, s:o, s:o}", "created", days_ago(cases[i].created),
                                    "last_backup", days_ago(cases[i].complete),
                                    "last_partial_backup", days_ago(cases[i].partial));

        found.n = 0;
        backups_find(cluster, NOW_MS, &found);
        assert_int_equal(findings_count(&found), cases[i].n_findings);
        json_decref(cluster);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_backups_find__follows_the_alerts),
        cmocka_unit_test(test_backups_find__counts_from_the_creation_until_the_first_backup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
