#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/changes/exception_commands.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/reports/scan_report.h"
#include "promotion/scans/scan_changes.h"
#include "promotion/scans/scan_marks.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/report_fixture.h"

/* Who is told of a scanner's new result, and how often. */

constexpr uint64_t DAY_MS = 24 * HOUR_MS;
#define GATES                                                                                      \
    GATE("vulnerabilities", ",\"max\":{\"high\":0}")                                               \
    ",{\"id\":\"ok\",\"type\":\"approvals\",\"rules\":[{\"min\":2}]}"

/* The records of this kind whose details have the text. */
static size_t told(struct catalog_fixture *fixture, const char *kind, const char *text)
{
    struct audit_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal_string(record.kind, kind) &&
             memmem(record.details.data, record.details.size, text, strlen(text)) != NULL;
    }
    catalog_read_end(&txn);
    return n;
}

static size_t found(struct catalog_fixture *fixture, const char *text)
{
    return told(fixture, "vulnerability.found", text);
}

static size_t marks(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    ROW_FOR_EACH (row, table_cursor_under(&txn, TABLE_PROMOTIONS, BYTES_LITERAL("v\0"))) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static struct digest scanned(struct catalog_fixture *fixture, const char *repository,
                             const char *name, const char *tag)
{
    struct digest image = runnable_image(fixture, repository, name, tag);

    scanner_find(fixture, &image, HIGH("\"CVE-1 old\""));
    return image;
}

/* As a node proposes a result from LEVEL_8 on: as a blob, with the changes in the command. */
static void find_with_news(struct catalog_fixture *fixture, const struct digest *image,
                           const char *before, const char *now)
{
    struct scan_report *reports[] = {report_open(fixture, before), report_open(fixture, now)};
    json_t *changes = scan_changes(NULL, reports[0], reports[1]);
    struct buffer command = fixture_command(), news = fixture_command();
    const struct scanner_record scanner = {
        .name = text_of("trivy"), .tool = SCANNER_TRIVY, .key = text_of("key")};
    static const uint64_t holders[] = {1, 2};
    const struct scan_blob blob = {
        digest_of_text(now), strlen(now), 0, {holders, 2, fixture->time_ms, BYTES_NONE}};
    struct command_id id = fixture_id(fixture);

    json_write(&news, changes);
    command_scan_stored(
        &command, &id, scanner.name, &scanner, image,
        &(struct kept_result){.database_ms = fixture->time_ms, .details = text_of("{}")}, &blob,
        buffer_view(&news));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    buffer_release(&news);
    json_decref(changes);
    scan_report_close(reports[0]);
    scan_report_close(reports[1]);
}

static void except(struct catalog_fixture *fixture, const char *id, const char *package)
{
    const struct exception_record exception = {.name = text_of(id),
                                               .vulnerability = text_of(id),
                                               .repositories = text_of("dev/**"),
                                               .package = text_of(package),
                                               .reason = text_of("unused"),
                                               .until_ms = fixture->time_ms + HOUR_MS};
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);

    command_exception_put(&command, &command_id, text_of("admin"), &exception);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_found__names_the_exception_by_the_rule_of_its_level(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = runnable_image(fixture, "dev/shop/web", "web", "1.0");

    scanner_cover(fixture, "**");
    except(fixture, "CVE-1", "a");
    except(fixture, "CVE-2", "pkg:npm/a");
    find_with_news(fixture, &image, HIGH(""), HIGH("\"CVE-1 a\",\"CVE-2 a\""));
    assert_int_equal(found(fixture, "CVE-"), 2);
    assert_int_equal(found(fixture, "\"exception\""), 1);
    assert_int_equal(found(fixture, "\"name\":\"CVE-1\""), 1);

    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
    except(fixture, "GHSA-3", "pkg:npm/a");
    except(fixture, "CVE-4", "pkg:deb/debian/a");
    find_with_news(
        fixture, &image, HIGH(""),
        "{\"aliases\":{\"GHSA-3\":[\"CVE-3\"]},\"vulnerabilities\":{\"high\":{\"fixable\":["
        "\"GHSA-3 pkg:npm/a@1\",\"CVE-4 pkg:npm/a@1\"]}}}");
    assert_int_equal(found(fixture, "\"purl\":\"pkg:npm/a@1\""), 2);
    assert_int_equal(found(fixture, "\"exception\""), 2);
    assert_int_equal(found(fixture, "\"name\":\"GHSA-3\""), 1);
}

static void test_found__once_for_each_vulnerability_and_stage(void **state)
{
    static const char more[] = HIGH("\"CVE-1 old\",\"CVE-2 a\",\"CVE-2 b\"");
    struct catalog_fixture *fixture = *state;
    struct digest web, api, untagged, outside;

    scanner_cover(fixture, "**");
    untagged = scanned(fixture, "dev/shop/web", "untagged", NULL);
    outside = scanned(fixture, "other/web", "outside", "1.0");
    api = scanned(fixture, "dev/shop/api", "api", "1.0");
    web = scanned(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "B", "test", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
    scanner_find(fixture, &untagged, more);
    scanner_find(fixture, &outside, more);
    assert_int_equal(found(fixture, "CVE-"), 0);

    scanner_find(fixture, &api, more);
    assert_int_equal(found(fixture, "\"dev/shop/api\""), 1);
    scanner_find(fixture, &web, more);
    assert_int_equal(found(fixture, "\"test/shop/web\""), 1);
    /* Another id of the same one. */
    scanner_find(fixture, &web,
                 "{\"aliases\":{\"GHSA-2\":[\"CVE-2\"]},\"vulnerabilities\":{\"high\":{"
                 "\"fixable\":[\"GHSA-2 a\"]}}}");
    assert_int_equal(found(fixture, "-"), 2);
    assert_int_equal(found(fixture, "\"vulnerability\":\"CVE-2\""), 2);
}

static void test_found__in_an_index_and_again_after_months(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest amd, arm;

    scanner_cover(fixture, "**");
    (void)runnable_index(fixture, "dev/shop/web", &amd, &arm);
    scanner_find(fixture, &amd, HIGH(""));
    scanner_find(fixture, &arm, HIGH(""));
    scanner_find(fixture, &arm, HIGH("\"CVE-2 a\",\"CVE-3 a\""));
    assert_int_equal(found(fixture, "\"tag\":\"1.0\""), 2);
    fixture->time_ms += 30 * DAY_MS;
    scanner_find(fixture, &amd, HIGH("\"CVE-2 a\""));
    assert_int_equal(found(fixture, "CVE-"), 2);
    fixture->time_ms += 30 * DAY_MS;
    scanner_find(fixture, &amd, HIGH("\"CVE-2 a\",\"CVE-3 a\""));
    assert_int_equal(found(fixture, "CVE-"), 3);
    assert_int_equal(marks(fixture), 1);
}

static void test_found__not_what_a_long_result_only_counted(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = runnable_image(fixture, "dev/shop/web", "web", "1.0");

    scanner_cover(fixture, "**");
    scanner_find(fixture, &image, "{\"vulnerabilities\":{\"high\":{\"fixable\":4000}}}");
    scanner_find(fixture, &image, HIGH("\"CVE-1 a\""));
    assert_int_equal(found(fixture, "CVE-"), 0);
}

#define ONE(severity, kind) "{\"vulnerabilities\":{\"" severity "\":{\"" kind "\":[\"CVE-2 a\"]}}}"

static void test_found__once_for_each_repository_and_again_when_it_gets_worse(void **state)
{
    static const struct {
        const char *details, *text;
        size_t total;
    } steps[] = {
        {ONE("unknown", "unfixable"), "\"change\":\"new\"", 2},
        {ONE("high", "unfixable"), "\"previous_severity\":\"unknown\"", 4},
        {ONE("low", "unfixable"), NULL, 4},
        {ONE("high", "unfixable"), NULL, 4}, /* That was said before. */
        {ONE("high", "fixable"), "\"change\":\"fixable\"", 6},
        {HIGH(""), NULL, 6},
        {"{\"aliases\":{\"GHSA-2\":[\"CVE-2\"]},\"vulnerabilities\":{\"high\":{\"fixable\":["
         "\"GHSA-2 a\"]}}}",
         NULL, 6},
        {ONE("critical", "fixable"), "\"previous_severity\":\"high\"", 8},
    };
    struct catalog_fixture *fixture = *state;
    struct digest images[5];

    scanner_cover(fixture, "**");
    images[0] = scanned(fixture, "dev/shop/api", "api", "1.0");
    images[1] = scanned(fixture, "dev/shop/web", "web", "1.0");
    images[2] = scanned(fixture, "dev/shop/web", "web 2", "2.0");
    images[3] = scanned(fixture, "dev/shop/old", "untagged", NULL);
    images[4] = scanned(fixture, "other/web", "outside", "1.0");
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        for (size_t k = 0; k < 5; k++) {
            scanner_find(fixture, &images[k], steps[i].details);
        }
        assert_int_equal(found(fixture, "CVE-2"), steps[i].total);
        assert_true(steps[i].text == NULL || found(fixture, steps[i].text) == 2);
    }
    assert_int_equal(found(fixture, "\"dev/shop/api\""), 4);

    fixture->time_ms += 60 * DAY_MS;
    scanner_find(fixture, &images[0], HIGH(""));
    scanner_find(fixture, &images[0], ONE("low", "fixable"));
    assert_int_equal(found(fixture, "CVE-2"), 9);
    assert_int_equal(marks(fixture), 1);
}

/* A result with n high vulnerabilities, from CVE-<first> on. */
static void find_many(struct catalog_fixture *fixture, const struct digest *image, size_t first,
                      size_t n)
{
    struct buffer details = fixture_command();

    buffer_append_string(&details, "{\"vulnerabilities\":{\"high\":{\"fixable\":[");
    for (size_t i = 0; i < n; i++) {
        buffer_print(&details, "%s\"CVE-%zu a\"", i > 0 ? "," : "", first + i);
    }
    buffer_append_string(&details, "]}}}");
    scanner_find(fixture, image, buffer_string(&details));
    buffer_release(&details);
}

static void test_found__many_are_summed_up(void **state)
{
    const size_t n_results = SCAN_SINGLES_MAX / 9 + 10;
    struct catalog_fixture *fixture = *state;
    struct digest image, twin;

    fixture->time_ms += DAY_MS - fixture->time_ms % DAY_MS;
    scanner_cover(fixture, "**");
    image = scanned(fixture, "dev/shop/web", "web", "1.0");
    twin = scanned(fixture, "dev/shop/web", "web 2", "2.0");
    find_many(fixture, &image, 1000, 300);
    find_many(fixture, &twin, 1000, 300);
    assert_int_equal(found(fixture, "CVE-"), 10);
    assert_int_equal(found(fixture, "\"count\":290"), 1);
    assert_int_equal(found(fixture, "\"CVE-1199\""), 1);

    /* When the day's single records are used up, a result has one record. */
    for (size_t i = 1; i < n_results; i++) {
        find_many(fixture, &image, 2000 + 10 * i, 10);
    }
    assert_int_equal(found(fixture, "CVE-"), SCAN_SINGLES_MAX + n_results);
    assert_int_equal(found(fixture, "\"count\":9"), 9);
    fixture->time_ms += DAY_MS;
    find_many(fixture, &image, 9000, 10);
    assert_int_equal(found(fixture, "CVE-900"), 10);
}

/* The number of promotions that the leader would commit now. */
static size_t due(struct catalog_fixture *fixture, struct promotion_watch *watch)
{
    char ids[2][PROMOTION_ID_SIZE + 1], unverified[2][PROMOTION_ID_SIZE + 1];
    struct watch_turn turn = {.now_ms = fixture->time_ms,
                              .evaluations_max = 2,
                              .due = ids,
                              .due_max = 2,
                              .unverified = unverified};
    size_t n;

    promotion_watch_turn(watch, &turn);
    n = turn.n_due;
    turn.now_ms = fixture->time_ms += WATCH_HEAD_START_MS;
    promotion_watch_turn(watch, &turn);
    return n + turn.n_due;
}

static void test_refused__once_and_approvals_stay(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    struct digest other = runnable_image(fixture, "dev/shop/api", "api", "1.0");
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    uint64_t evaluations;

    scanner_cover(fixture, "**");
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, GATES), OK);
    scanner_find(fixture, &image, HIGH(""));
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "alice", "A", true).status, OK);
    assert_int_equal(due(fixture, watch), 0);

    evaluations = promotion_watch_evaluations(watch);
    scanner_find(fixture, &other, HIGH(""));
    assert_int_equal(due(fixture, watch), 0);
    assert_int_equal(promotion_watch_evaluations(watch), evaluations);

    scanner_find(fixture, &image, HIGH("\"CVE-1 a\""));
    assert_int_equal(due(fixture, watch), 0); /* No node has read the report yet. */
    (void)evidence_ask(fixture, "g");
    assert_int_equal(due(fixture, watch), 1);
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_GATE);
    assert_int_equal(told(fixture, "promotion.refused", "CVE-1"), 1);
    assert_int_equal(shop_decide(fixture, "bob", "A", true).status, OK);
    assert_int_equal(due(fixture, watch), 0);

    scanner_find(fixture, &image, HIGH(""));
    assert_int_equal(due(fixture, watch), 1);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    promotion_watch_close(watch);
}

static int earlier_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_7);
    return 0;
}

/* At this level, the fixture hands in results without blobs, which apply compares itself. */
static int inline_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_11);
    return 0;
}

#define INLINE_TEST(name)  cmocka_unit_test_setup_teardown(name, inline_setup, shop_teardown)
#define EARLIER_TEST(name) cmocka_unit_test_setup_teardown(name, earlier_setup, shop_teardown)
#define SHOP_TEST(name)    cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        EARLIER_TEST(test_found__once_for_each_vulnerability_and_stage),
        EARLIER_TEST(test_found__in_an_index_and_again_after_months),
        INLINE_TEST(test_found__once_for_each_repository_and_again_when_it_gets_worse),
        INLINE_TEST(test_found__many_are_summed_up),
        INLINE_TEST(test_found__in_an_index_and_again_after_months),
        INLINE_TEST(test_found__not_what_a_long_result_only_counted),
        INLINE_TEST(test_found__names_the_exception_by_the_rule_of_its_level),
        SHOP_TEST(test_refused__once_and_approvals_stay),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
