/* The checks of a release in a stage's report. tests/cluster/promotions/test_stage_report.py has
 * the rest. */

#include "node/api/promotion/stage_report.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/record/statuses.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

#define WEB "dev/shop/web"
#define CHECK_OF(name)                                                                             \
    "\"type\":\"status\",\"contexts\":[{\"name\":\"" name "\",\"reporters\":[\"alice\",\"bob\"]}]"
#define EITHER                                                                                     \
    "\"type\":\"any\",\"gates\":[{\"id\":\"a\"," CHECK_OF("load") "},{\"id\":\"b\"," CHECK_OF(     \
        "e2e") "}]"

static void report(struct catalog_fixture *fixture, const char *reporter,
                   const struct digest *digest, const char *context, const char *url)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_status_put_in(&command, &id, text_of(reporter), BYTES_NONE, digest, text_of(context),
                          STATUS_SUCCESS, text_of(url), text_of(""), 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static json_t *release_of(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name);
    struct report_policy policy = {};
    struct catalog_txn txn;
    json_t *release;

    catalog_read(fixture->catalog, &txn);
    release = stage_report_release(&txn, &promotion, &policy);
    catalog_read_end(&txn);
    json_decref(policy.document);
    promotion_destroy(&promotion);
    return release;
}

static void test_stage_report__a_check_is_kept_or_counted_as_lost(void **)
{
    static const struct {
        unsigned level;
        const char *gate;
        /* These describe a status that is reported after the commit. */
        const char *reporter, *context;
        const char *url; /* The URL of the first check in the stage's report; "": none. */
        int n_lost;
    } rows[] = {
        {SHOP_LEVEL_OWN, CHECK_OF("e2e"), "alice", "e2e", "first", 0},
        {SHOP_LEVEL_OWN, CHECK_OF("e2e"), "bob", "e2e", "first", 0},
        {SHOP_LEVEL_OWN, EITHER, "alice", "load", "", 0},
        {SHOP_LEVEL_OWN, EITHER, "alice", "e2e", "", 0},
        {LEVEL_8, CHECK_OF("e2e"), "alice", "e2e", "", 1},
        {LEVEL_8, CHECK_OF("e2e"), "carol", "e2e", "first", 0},
        {LEVEL_8, EITHER, "carol", "e2e", "", 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *release, *check, *totals;
        struct catalog_fixture fixture;
        struct digest digest;

        shop_open_at(&fixture, rows[i].level);
        assert_int_equal(shop_gate(&fixture, rows[i].gate), OK);
        digest = fixture_image(&fixture, WEB, "web", "1");
        report(&fixture, "alice", &digest, "e2e", "first");
        assert_int_equal(shop_create(&fixture, "A", "prod", WEB, "1").status, OK);
        assert_int_equal(shop_commit(&fixture, "A").status, OK);
        report(&fixture, rows[i].reporter, &digest, rows[i].context, "later");
        release = release_of(&fixture, "A");
        check = json_array_get(json_object_get(release, "checks"), 0);
        totals = json_pack("{s:b, s:O}", "is_complete", 1, "checks_lost",
                           json_object_get(release, "checks_lost"));
        if (!bytes_equal_string(json_member_bytes(json_object_get(check, "report"), "url"),
                                rows[i].url) ||
            json_member_int(release, "checks_lost", -1) != rows[i].n_lost ||
            stage_report_is_complete(NULL, totals) != (rows[i].n_lost == 0)) {
            fail_msg("row %zu: %s", i, json_dumps(release, 0));
        }
        json_decref(totals);
        json_decref(release);
        fixture_release(&fixture);
    }
}

static void test_stage_report__tells_an_old_scan_from_a_missing_one(void **)
{
    static const char *const rows[][2] = {{"SCAN_OUTDATED", "The report was too old"},
                                          {"SCAN_MISSING", "The gate had no recent report"}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *page = json_pack("{s:[{s:[{s:s, s:s, s:[]}]}]}", "releases", "scans", "result",
                                 "fail", "code", rows[i][0], "reports");
        struct buffer html;

        buffer_init(&html, STAGE_REPORT_HTML_MAX);
        stage_report_html(page, BYTES_NONE, &html);
        assert_non_null(strstr(buffer_string(&html), rows[i][1]));
        buffer_release(&html);
        json_decref(page);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stage_report__a_check_is_kept_or_counted_as_lost),
        cmocka_unit_test(test_stage_report__tells_an_old_scan_from_a_missing_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
