#include "base/clock.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/predicate.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_statement.h"
#include "promotion/evidence/trust.h"
#include "promotion/migrations/level_12_scans.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/registry_scan_fixture.h"

/* What the gate "vulnerabilities" means by the settings that it omits. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define VULNS           "https://in-toto.io/attestation/vulns/v0.2"
#define SCAN            "'type':'vulnerabilities',"
#define NO_HIGH         SCAN "'max':{'high':0}"
#define OVER            "VULNERABILITY_THRESHOLD"

constexpr uint64_t DAY_MS = 24 * HOUR_MS;
constexpr uint64_t UNREADABLE = UINT64_MAX;

struct report {
    const char *signer; /* NULL: ci. */
    uint64_t time_ms, database_ms;
    /* A letter for each vulnerability: the first of its severity, as a capital if it has a fix. */
    const char *found;
};

static json_t *findings_of(const char *letters)
{
    json_t *all = json_object();

    for (size_t i = 0; i < SEVERITIES; i++) {
        json_t *fixable = json_array(), *unfixable = json_array();

        for (const char *c = letters; c != NULL && *c != '\0'; c++) {
            if ((*c | 0x20) == severity_names[i][0]) {
                json_array_append_new(*c < 'a' ? fixable : unfixable,
                                      json_sprintf("CVE-2026-%d a", 1000 + (int)(c - letters)));
            }
        }
        json_object_set_new(all, severity_names[i],
                            json_pack("{s:o, s:o}", "fixable", fixable, "unfixable", unfixable));
    }
    return all;
}

static void attach_report(struct catalog_fixture *fixture, const struct digest *image,
                          struct report report)
{
    char time[CLOCK_TEXT_MAX] = REPORT_TIME_UNREADABLE, name[32], *text;
    char database[CLOCK_TEXT_MAX] = REPORT_TIME_UNREADABLE;
    json_t *details;

    if (report.time_ms != UNREADABLE) {
        clock_format(report.time_ms != 0 ? report.time_ms : fixture->time_ms, time);
    }
    if (report.database_ms != UNREADABLE) {
        clock_format(report.database_ms, database);
    }
    details = json_pack("{s:s, s:s, s:s*, s:o}", "scanner", "trivy", "time", time, "dbTime",
                        report.database_ms != 0 ? database : NULL, "vulnerabilities",
                        findings_of(report.found));
    text = json_dumps(details, JSON_COMPACT);
    snprintf(name, sizeof name, "report %u", (unsigned)fixture->index);
    attach(fixture, name, image, report.signer != NULL ? report.signer : "ci", VULNS, text);
    free(text);
    json_decref(details);
}

static struct digest push(struct catalog_fixture *fixture, const char *gate)
{
    fixture->time_ms += 100 * DAY_MS;
    query_guard(fixture, gate);
    return query_push(fixture, (struct query_manifest){"web", .tag = "1.0"});
}

static void expect(struct catalog_fixture *fixture, const char *row, const char *code)
{
    query_expect_code(row, query_web(fixture), code);
}

/* --- limits ----------------------------------------------------------------------------------- */

static void test_limits__also_bind_the_higher_severities(void **state)
{
    static const struct {
        const char *gate, *passes, *fails[5];
    } rows[] = {
        {NO_HIGH, "MmLlUu", {"C", "c", "H"}},
        {SCAN "'max':{'critical':1,'medium':5}", "CMMLu", {"H", "h", "Cc"}},
        {SCAN "'max':{'low':9}", "Ll", {"c", "H", "m", "u"}},
        {SCAN "'max':{'low':0,'unknown':'unlimited'}", "Uu", {"l"}},
        {SCAN "'max':{'medium':0}", "LUu", {"m"}},
        {SCAN "'maxFixable':{'low':0}", "lu", {"U"}},
        {SCAN "'max':{'low':0},'maxUnfixable':{'unknown':1}", "u", {"U", "uu"}},
        {SCAN "'maxFixable':{'medium':1}", "chML", {"C", "H"}},
        {SCAN "'maxUnfixable':{'high':1}", "ChH", {"c"}},
        {SCAN "'max':{'unknown':0}", "HML", {"C", "u"}},
        {SCAN "'max':{'critical':'unlimited','high':0}", "CCcc", {"H"}},
        {SCAN "'max':{'critical':0,'low':'unlimited'}", "HML", {"c"}},
        {SCAN "'max':{'high':0},'maxUnfixable':{'critical':2}", "cc", {"C", "ccc"}},
        {SCAN "'max':{'high':0},'maxFixable':{'critical':'unlimited'}", "CCC", {"c"}},
        {SCAN "'max':{'critical':2},'maxFixable':{'high':0}", "cch", {"C", "ccc"}},
        {SCAN "'max':{'critical':1},'maxFixable':{'high':0},'maxUnfixable':{'high':5}",
         "Ch",
         {"Cc"}},
    };
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, NO_HIGH);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        query_guard(fixture, rows[i].gate);
        attach_report(fixture, &image, (struct report){.found = rows[i].passes});
        expect(fixture, rows[i].gate, "");
        for (const char *const *found = rows[i].fails; *found != NULL; found++) {
            attach_report(fixture, &image, (struct report){.found = *found});
            expect(fixture, rows[i].gate, OVER);
        }
    }
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"max\":{\"high\":\"unlimited\"}")),
        ERROR_INVALID);
}

static void test_limits__that_are_implied_bind_each_platform_and_scanner(void **state)
{
    static const char critical[] = "{\"scanner\":\"trivy\",\"incomplete\":[],\"vulnerabilities\":{"
                                   "\"critical\":{\"fixable\":[\"CVE-2026-1111 a\"]}}}";
    struct catalog_fixture *fixture = *state;
    struct digest images[2];

    scanner_cover(fixture, "**");
    query_guard_with(fixture, SCANNER_KEYS, NO_HIGH);
    images[0] = runnable_image(fixture, QUERY_WEB, "amd", NULL);
    images[1] = runnable_image(fixture, QUERY_WEB, "arm", NULL);
    (void)query_push(fixture, (struct query_manifest){
                                  "index", .tag = "1.0",
                                  .entries = {{"amd", "linux/amd64"}, {"arm", "linux/arm64"}}});
    for (size_t bad = 0; bad < 2; bad++) {
        scanner_find(fixture, &images[bad], critical);
        scanner_find(fixture, &images[1 - bad], HIGH(""));
        expect(fixture, "a critical one", OVER);
        query_expect_named(query_web(fixture).text, "1 critical");
    }
}

/* --- ages ------------------------------------------------------------------------------------- */

static void test_report__counts_for_seven_days(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, NO_HIGH);

    attach_report(fixture, &image,
                  (struct report){.time_ms = fixture->time_ms - 7 * DAY_MS + 9000});
    expect(fixture, "almost seven days", "");
    fixture->time_ms += 9000;
    expect(fixture, "over seven days", "SCAN_OUTDATED");
    query_guard(fixture, NO_HIGH ",'scannedWithin':'8d'");
    expect(fixture, "eight days", "");
    query_guard(fixture, NO_HIGH ",'scannedWithin':'unlimited'");
    fixture->time_ms += 20 * DAY_MS;
    expect(fixture, "unlimited", "");
}

static void test_report__that_is_outdated_still_stops_the_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, NO_HIGH);

    attach_report(fixture, &image, (struct report){"scan", fixture->time_ms - 9 * DAY_MS, 0, "H"});
    attach_report(fixture, &image, (struct report){"ci"});
    expect(fixture, "another signer's is clean", OVER);
    attach_report(fixture, &image, (struct report){"scan", fixture->time_ms - 8 * DAY_MS});
    expect(fixture, "it is replaced", "");
}

static void test_report__with_an_unreadable_time_is_never_fresh_and_replaces_none(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, NO_HIGH);

    attach_report(fixture, &image, (struct report){.time_ms = UNREADABLE});
    expect(fixture, "alone", "SCAN_OUTDATED");
    query_expect_named(query_web(fixture).text, "cannot be read");
    attach_report(fixture, &image, (struct report){.found = "H"});
    attach_report(fixture, &image, (struct report){.time_ms = UNREADABLE});
    expect(fixture, "after a bad one", OVER);
    attach_report(fixture, &image, (struct report){});
    expect(fixture, "before a good one", "");
    attach_report(fixture, &image, (struct report){.time_ms = UNREADABLE, .found = "H"});
    expect(fixture, "bad, after a good one", OVER);
    attach_report(fixture, &image, (struct report){});
    expect(fixture, "bad, before a good one", "");
}

static void test_report__must_not_rest_on_an_old_database(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, NO_HIGH);

    attach_report(fixture, &image, (struct report){.database_ms = fixture->time_ms - 6 * DAY_MS});
    fixture->time_ms += 6 * DAY_MS;
    expect(fixture, "six days before the scan", "");
    attach_report(fixture, &image, (struct report){.database_ms = fixture->time_ms - 8 * DAY_MS});
    expect(fixture, "eight days before the scan", "SCAN_DATABASE_OLD");
    query_guard(fixture, NO_HIGH ",'dbMaxAge':'9d'");
    expect(fixture, "stated", "");
    query_guard(fixture, NO_HIGH ",'dbMaxAge':'unlimited'");
    expect(fixture, "unlimited", "");
}

static void test_report__must_not_date_its_database_unreadably(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, NO_HIGH);

    attach_report(fixture, &image, (struct report){.database_ms = UNREADABLE});
    expect(fixture, "omitted", "SCAN_DATABASE_OLD");
    query_guard(fixture, NO_HIGH ",'dbMaxAge':'9d'");
    expect(fixture, "stated", "SCAN_DATABASE_OLD");
    query_expect_named(query_web(fixture).text, "cannot be read");
    query_guard(fixture, NO_HIGH ",'dbMaxAge':'unlimited'");
    expect(fixture, "unlimited", "");
}

static void test_report__may_date_its_database_unreadably_below_level_12(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    shop_open_at(&fixture, LEVEL_11);
    image = push(&fixture, NO_HIGH);
    attach_report(&fixture, &image, (struct report){.database_ms = UNREADABLE});
    expect(&fixture, "level 11", "");
    fixture_release(&fixture);
}

static void test_report__that_is_outdated_stops_the_image_in_any_place(void **)
{
    static const char *const signers[] = {"ci", "scan"};

    for (size_t bad = 0; bad < COUNT(signers); bad++) {
        struct catalog_fixture fixture;
        struct digest image;

        shop_open(&fixture);
        image = push(&fixture, NO_HIGH);
        for (size_t i = 0; i < COUNT(signers); i++) {
            const struct report outdated = {signers[i], fixture.time_ms - 9 * DAY_MS, 0, "H"};

            attach_report(&fixture, &image, i == bad ? outdated : (struct report){signers[i]});
        }
        expect(&fixture, signers[bad], OVER);
        fixture_release(&fixture);
    }
}

/* A replay must store the same advice as the release that wrote the log. */
static void test_report__that_is_deleted_gets_no_advice_on_vex_below_level_12(void **)
{
    const struct found bad = {"scan", VULNS,
                              "{'vulnerabilities':{'high':{'fixable':['CVE-2026-1 a']}}}"};
    struct catalog_fixture fixture;
    struct digest image, report;

    shop_open_at(&fixture, LEVEL_11);
    image = push(&fixture, NO_HIGH ",'signers':['scan'],'vex':['ci']");
    report = query_attach(&fixture, 0, &image, bad);
    (void)query_attach(&fixture, 1, &image, (struct found){"ci", "https://example.com/csaf"});
    query_expect_named(query_web(&fixture).next, "CSAF");
    assert_int_equal(fixture_delete_manifest(&fixture, QUERY_WEB, &report), OK);
    expect(&fixture, "deleted", OVER);
    assert_null(strstr(query_web(&fixture).next, "CSAF"));
    fixture_release(&fixture);
}

static void test_result__of_a_scanner_is_awaited_again_after_seven_days(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = runnable_image(fixture, QUERY_WEB, "web", "1.0");

    scanner_cover(fixture, "**");
    query_guard_with(fixture, SCANNER_KEYS, NO_HIGH ",'dbMaxAge':'90d'");
    scanner_find(fixture, &image, HIGH(""));
    fixture->time_ms += 6 * DAY_MS;
    expect(fixture, "six days", "");
    fixture->time_ms += 2 * DAY_MS;
    query_expect("eight days", query_web(fixture), GATE_PENDING, "SCAN_WAITING");
}

static void test_time__is_read_as_each_tool_writes_it(void **)
{
#define GITLAB(time)                                                                               \
    "{'vulnerabilities':[],'scan':{'type':'container_scanning','status':'success','end_time'"      \
    ":" time "}}"
#define TRIVY(outer, inner)                                                                        \
    "{'metadata':{'scanFinishedOn':" outer                                                         \
    "},'scanner':{'result':{'SchemaVersion':2,'CreatedAt':" inner "}}}"
    static const char *const rows[][2] = {
        {GITLAB("'2026-01-02T03:04:05'"), "2026-01-02T03:04:05"},
        {GITLAB("'2026-01-02T03:04:05+01:00'"), "2026-01-02T02:04:05"},
        {GITLAB("'yesterday'"), REPORT_TIME_UNREADABLE},
        {TRIVY("null", "'2026-01-02T03:04:05'"), REPORT_TIME_UNREADABLE},
        {TRIVY("1767323045", "null"), REPORT_TIME_UNREADABLE},
        {TRIVY("'soon'", "'2026-01-02T03:04:05Z'"), "2026-01-02T03:04:05"},
        {TRIVY("'0001-01-01T00:00:00Z'", "''"), ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *predicate = quoted_json(rows[i][0]), *details = json_object();
        const json_t *scanner = json_object_get(predicate, "scanner");
        struct scan_builder builder;
        struct buffer blob;
        char time[20];

        scan_builder_open(&builder);
        report_vulnerabilities(predicate, scanner != NULL ? scanner : predicate, &builder, details);
        assert_int_equal(scan_builder_close(&builder, &blob, details, NULL), OK);
        buffer_release(&blob);
        snprintf(time, sizeof time, BYTES_FMT, BYTES_ARG(json_member_bytes(details, "time")));
        assert_string_equal(time, rows[i][1]);
        json_decref(details);
        json_decref(predicate);
    }
}

/* Compares a time in the details of a report, up to its seconds. */
static void expect_time(const char *report, uint64_t revision, const char *key,
                        const char *expected)
{
    static const struct signer signer = {.id = "ci"};
    json_t *predicate = quoted_json(report), *list = NULL;
    struct statement statement = {VULNS, predicate};
    struct scan_statement scans = {};
    struct refusal refusal;
    char time[20];

    assert_int_equal(evidence_predicate(&statement, &signer, revision, &scans, &list, &refusal),
                     OK);
    scan_statement_release(&scans, NULL);
    snprintf(time, sizeof time, BYTES_FMT,
             BYTES_ARG(json_member_bytes(json_array_get(list, 0), key)));
    assert_string_equal(time, expected);
    json_decref(list);
    json_decref(predicate);
}

#define EARLY "2026-01-02T03:04:05"
#define LATE  "2026-06-02T03:04:05"

static void test_time__is_the_earliest_that_a_report_states(void **)
{
    static const char converted[] = TRIVY("'" LATE "Z'", "'" EARLY "Z'");

    expect_time(converted, EVIDENCE_LEVEL_12_VERIFIER - 1, "time", LATE);
    expect_time(converted, EVIDENCE_LEVEL_12_VERIFIER, "time", EARLY);
    expect_time(TRIVY("'" EARLY "Z'", "'" LATE "Z'"), EVIDENCE_LEVEL_12_VERIFIER, "time", EARLY);
    expect_time(TRIVY("'" LATE "Z'", "'0001-01-01T00:00:00Z'"), EVIDENCE_LEVEL_12_VERIFIER, "time",
                LATE);
}

static void test_time__of_the_database_is_marked_if_it_cannot_be_read(void **)
{
#define DATED(time) "{'scanner':{'db':{'lastUpdate':'" time "'},'result':{'SchemaVersion':2}}}"
    expect_time(DATED("soon"), EVIDENCE_LEVEL_12_VERIFIER - 1, "dbTime", "");
    expect_time(DATED("soon"), EVIDENCE_LEVEL_12_VERIFIER, "dbTime", REPORT_TIME_UNREADABLE);
    expect_time(DATED(""), EVIDENCE_LEVEL_12_VERIFIER, "dbTime", "");
    expect_time(DATED(EARLY "Z"), EVIDENCE_LEVEL_12_VERIFIER, "dbTime", EARLY);
}

/* --- the upgrade ------------------------------------------------------------------------------ */

static void test_below_level_12__omitted_settings_limit_nothing(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    shop_open_at(&fixture, LEVEL_11);
    image = push(&fixture, NO_HIGH);
    attach_report(&fixture, &image, (struct report){NULL, fixture.time_ms - 90 * DAY_MS, 1, "C"});
    expect(&fixture, "old and critical", "");
    query_guard(&fixture, NO_HIGH ",'scannedWithin':'1h'");
    attach_report(&fixture, &image, (struct report){"scan", fixture.time_ms - DAY_MS, 0, "H"});
    attach_report(&fixture, &image, (struct report){.time_ms = UNREADABLE});
    expect(&fixture, "the time of the push counts", "");
    assert_int_equal(evidence_guard(&fixture, KEYS,
                                    GATE("vulnerabilities", ",\"max\":{\"high\":0},"
                                                            "\"scannedWithin\":\"unlimited\"")),
                     ERROR_INVALID);
    fixture_release(&fixture);
}

static void test_upgrade__names_the_settings_that_change(void **state)
{
    struct catalog_fixture *fixture = *state;
    json_t *before = json_object(), *after = json_object();
    struct query_plan plan;

    (void)push(fixture, SCAN "'maxFixable':{'critical':1,'medium':0},'dbMaxAge':'1d'");
    query_open(fixture, (struct query){}, &plan);
    level_12_scans_changes(&plan.txn, plan.pipeline, before, after);
    query_close(&plan);
    assert_int_equal(json_object_size(before), 3);
    assert_quoted_members("after", after,
                          "{'prod.g.max_fixable.high': '0', 'prod.g.scanned_within': '7d',"
                          "'prod.names_below': 'reserved'}");
    json_decref(before);
    json_decref(after);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_limits__also_bind_the_higher_severities),
        SHOP_TEST(test_limits__that_are_implied_bind_each_platform_and_scanner),
        SHOP_TEST(test_report__counts_for_seven_days),
        SHOP_TEST(test_report__that_is_outdated_still_stops_the_image),
        SHOP_TEST(test_report__with_an_unreadable_time_is_never_fresh_and_replaces_none),
        SHOP_TEST(test_report__must_not_rest_on_an_old_database),
        SHOP_TEST(test_report__must_not_date_its_database_unreadably),
        cmocka_unit_test(test_report__may_date_its_database_unreadably_below_level_12),
        cmocka_unit_test(test_report__that_is_outdated_stops_the_image_in_any_place),
        cmocka_unit_test(test_report__that_is_deleted_gets_no_advice_on_vex_below_level_12),
        SHOP_TEST(test_result__of_a_scanner_is_awaited_again_after_seven_days),
        cmocka_unit_test(test_time__is_read_as_each_tool_writes_it),
        cmocka_unit_test(test_time__is_the_earliest_that_a_report_states),
        cmocka_unit_test(test_time__of_the_database_is_marked_if_it_cannot_be_read),
        cmocka_unit_test(test_below_level_12__omitted_settings_limit_nothing),
        SHOP_TEST(test_upgrade__names_the_settings_that_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
