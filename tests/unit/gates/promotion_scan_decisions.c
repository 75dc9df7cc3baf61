/* The gate "vulnerabilities" in detail: which OpenVEX statements excuse a finding, when the result
 * of a scanner is no longer current, what a receipt records, and what the doctor says. */

#include "base/json.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/gates/scan_settings.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scanners.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/report_fixture.h"
#include "tests/lib/site_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define BOTH_LEVELS(name)                                                                          \
    SHOP_TEST(name),                                                                               \
    {                                                                                              \
        #name " at level 11", name, level_11_setup, shop_teardown                                  \
    }
#define PUSH(...) query_push(fixture, (struct query_manifest){__VA_ARGS__})

#define VULNS        "https://in-toto.io/attestation/vulns/v0.2"
#define OPENVEX      "https://openvex.dev/ns/v0.2.0"
#define NO_HIGH      "'type':'vulnerabilities','max':{'high':0}"
#define WITH_VEX     NO_HIGH ",'vex':['ci']"
#define TOO_MANY     "VULNERABILITY_THRESHOLD"
#define TWO_SCANNERS "'keys':{'first':{'scanner':'trivy'},'second':{'scanner':'nightly'}}"

/* A report with these high vulnerabilities. members: more of its details, each after a comma. */
#define REPORT(entries, members)                                                                   \
    "{'scanner':'t','vulnerabilities':{'high':{'fixable':[" entries "]}}" members "}"
#define IGNORE(cve, reason) "{'cve':'" cve "','reason':'" reason "','until':'2099-01-01T00:00:00Z'}"

static int level_11_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_11);
    return 0;
}

static void report(struct catalog_fixture *fixture, const char *signer, const struct digest *image,
                   const char *details)
{
    (void)query_attach(fixture, 0, image, (struct found){signer, VULNS, details});
}

/* --- OpenVEX and ignore ----------------------------------------------------------------------- */

#define DOCUMENT(statements) "{'vex':{'statements':[" statements "]}}"
#define SAYS(status, id, members)                                                                  \
    "{'ids':['" id "'],'status':'" status "','time':'1970-01-01T00:00:01Z'" members "}"
#define FIXED(id)          SAYS("fixed", id, "")
#define AFFECTED(id)       SAYS("affected", id, "")
#define FIXED_IN(packages) DOCUMENT(SAYS("fixed", "CVE-1", ",'packages':{" packages "}"))
#define ADVISORY           REPORT("'ALAS-1 kernel'", ",'aliases':{'ALAS-1':['CVE-1','CVE-2']}")
#define CUT                "{'vex':{'cut':true}}"

static struct digest state_vex(struct catalog_fixture *fixture, const struct digest *subject,
                               const char *document)
{
    return query_attach(fixture, 0, subject, (struct found){"ci", OPENVEX, document});
}

static void delete_attachment(struct catalog_fixture *fixture, struct digest attachment)
{
    assert_int_equal(fixture_delete_manifest(fixture, QUERY_WEB, &attachment), OK);
}

static void test_vex__excuses_only_what_a_statement_is_about(void **state)
{
    static const struct {
        const char *name, *code, *report;
        const char *documents[2], *deleted;
    } rows[] = {
        {"the package without its namespace",
         "",
         REPORT("'CVE-1 OpenSSL'", ""),
         {FIXED_IN("'debian/openssl':[]")}},
        {"the end of the package's name",
         TOO_MANY,
         REPORT("'CVE-1 ssl'", ""),
         {FIXED_IN("'debian/openssl':[]")}},
        {"a longer name",
         TOO_MANY,
         REPORT("'CVE-1 debian/openssl'", ""),
         {FIXED_IN("'openssl':[]")}},
        {"a report that names no package",
         TOO_MANY,
         REPORT("'CVE-1'", ""),
         {FIXED_IN("'debian/':[]")}},
        {"the package as Maven writes it",
         "",
         REPORT("'CVE-1 org.apache:log4j'", ""),
         {FIXED_IN("'org.apache/log4j':[]")}},
        {"another separator",
         TOO_MANY,
         REPORT("'CVE-1 org.apache-log4j'", ""),
         {FIXED_IN("'org.apache/log4j':[]")}},
        {"an id that is no CVE", "", REPORT("'GHSA-1 a'", ""), {DOCUMENT(FIXED("GHSA-1"))}},
        {"another id that is no CVE",
         TOO_MANY,
         REPORT("'GHSA-1 a'", ""),
         {DOCUMENT(FIXED("GHSA-2"))}},
        {"an advisory by its own id", "", ADVISORY, {DOCUMENT(FIXED("ALAS-1"))}},
        {"an advisory by all its CVEs",
         "",
         ADVISORY,
         {DOCUMENT(FIXED("CVE-1") "," FIXED("CVE-2"))}},
        {"an advisory that is affected by its own id",
         TOO_MANY,
         ADVISORY,
         {DOCUMENT(FIXED("CVE-1") "," FIXED("CVE-2") "," AFFECTED("ALAS-1"))}},
        {"an open investigation",
         TOO_MANY,
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT(SAYS("under_investigation", "CVE-1", ""))}},
        {"a statement without a time",
         "",
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT("{'ids':['CVE-1'],'status':'fixed'}")}},
        {"an objection of the same time, first",
         TOO_MANY,
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT(AFFECTED("CVE-1") "," FIXED("CVE-1"))}},
        {"an objection of the same time, last",
         TOO_MANY,
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT(FIXED("CVE-1") "," AFFECTED("CVE-1"))}},
        {"a deleted excuse", TOO_MANY, REPORT("'CVE-1 a'", ""),
         .deleted = DOCUMENT(FIXED("CVE-1"))},
        {"a deleted objection",
         TOO_MANY,
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT(FIXED("CVE-1"))},
         DOCUMENT(AFFECTED("CVE-1"))},
        {"a document that is too long may object",
         TOO_MANY,
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT(FIXED("CVE-1")), CUT}},
        {"a document that was too long is deleted",
         "",
         REPORT("'CVE-1 a'", ""),
         {DOCUMENT(FIXED("CVE-1"))},
         CUT},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, WITH_VEX);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest image = PUSH(rows[i].name, .tag = "1.0");

        report(fixture, "scan", &image, rows[i].report);
        for (size_t k = 0; k < 2 && rows[i].documents[k] != NULL; k++) {
            (void)state_vex(fixture, &image, rows[i].documents[k]);
        }
        if (rows[i].deleted != NULL) {
            delete_attachment(fixture, state_vex(fixture, &image, rows[i].deleted));
        }
        query_expect_code(rows[i].name, query_web(fixture), rows[i].code);
    }
}

static void test_vex__that_is_too_long_is_named_whichever_report_stops_the_image(void **state)
{
    static const struct {
        const char *name, *gate, *report;
        bool is_deleted;
    } rows[] = {
        {"current", WITH_VEX, REPORT("'CVE-1 a'", "")},
        {"outdated", WITH_VEX ",'scannedWithin':'1h'",
         REPORT("'CVE-1 a'", ",'time':'1970-01-01T00:00:01Z'")},
        {"deleted", WITH_VEX, REPORT("'CVE-1 a'", ""), true},
        {"one of too few", WITH_VEX ",'min':2", REPORT("'CVE-1 a'", "")},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, WITH_VEX);
    fixture->time_ms += 2 * HOUR_MS;
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest image = PUSH(rows[i].name, .tag = "1.0");
        const struct digest document = state_vex(fixture, &image, CUT);
        const struct digest attachment =
            query_attach(fixture, 0, &image, (struct found){"scan", VULNS, rows[i].report});
        struct gate_outcome outcome;

        (void)state_vex(fixture, &image, "{'vex':{'why':'a lesser fault'}}");
        if (rows[i].is_deleted) {
            delete_attachment(fixture, attachment);
        }
        query_guard(fixture, rows[i].gate);
        outcome = query_web(fixture);
        assert_row_equal(rows[i].name, outcome.result, GATE_FAIL);
        query_expect_digest(outcome.next, &document);
        query_expect_named(outcome.next, "KiB about this image: attach shorter documents");
    }
}

#define FIXED_FOR(arch) DOCUMENT(SAYS("fixed", "CVE-1", ",'arch':'" arch "'"))
#define FOUND_ON(arch)  REPORT("'CVE-1 a'", ",'arch':'" arch "'")

/* The index names no platform, so only the report tells the image's architecture. */
static void test_vex__about_an_index_excuses_only_the_right_image(void **state)
{
    static const struct {
        const char *name, *code, *report, *of_index, *of_image;
    } rows[] = {
        {"the same architecture", "", FOUND_ON("arm64"), FIXED_FOR("arm64")},
        {"another name for it", "", FOUND_ON("aarch64"), FIXED_FOR("arm64")},
        {"another architecture", TOO_MANY, FOUND_ON("aarch64"), FIXED_FOR("amd64")},
        {"an unknown architecture", TOO_MANY, REPORT("'CVE-1 a'", ""), FIXED_FOR("amd64")},
        {"the image's own digest", "", FOUND_ON("aarch64"), .of_image = FIXED_FOR("amd64")},
        {"a long document about the image may object", TOO_MANY, FOUND_ON("arm64"),
         FIXED_FOR("arm64"), CUT},
        {"a long document about the index may object", TOO_MANY, FOUND_ON("arm64"), CUT,
         FIXED_FOR("arm64")},
    };
    struct catalog_fixture *fixture = *state;
    char name[128];

    query_guard(fixture, WITH_VEX);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest image = PUSH(rows[i].name);
        struct digest index;

        snprintf(name, sizeof name, "the index for %s", rows[i].name);
        index = PUSH(name, .tag = "1.0", .entries = {{rows[i].name}});
        report(fixture, "scan", &image, rows[i].report);
        if (rows[i].of_index != NULL) {
            (void)state_vex(fixture, &index, rows[i].of_index);
        }
        if (rows[i].of_image != NULL) {
            (void)state_vex(fixture, &image, rows[i].of_image);
        }
        query_expect_code(rows[i].name, query_web(fixture), rows[i].code);
    }
}

static unsigned level_of(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    unsigned level;

    catalog_read(fixture->catalog, &txn);
    level = catalog_level(&txn);
    catalog_read_end(&txn);
    return level;
}

/* Deleted documents are read too, because their objections still count. */
static void test_vex__excuses_nothing_if_there_is_more_than_can_be_read(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");
    char *longest = memory_alloc(EVIDENCE_DETAILS_MAX + 1);

    snprintf(longest, EVIDENCE_DETAILS_MAX + 1, "%-*s", (int)EVIDENCE_DETAILS_MAX, DOCUMENT(""));
    query_guard(fixture, WITH_VEX);
    report(fixture, "scan", &image, REPORT("'CVE-1 a'", ""));
    (void)state_vex(fixture, &image, DOCUMENT(FIXED("CVE-1")));
    for (size_t n = 1; n < FINDINGS_DETAILS_MAX / EVIDENCE_DETAILS_MAX; n++) {
        delete_attachment(fixture, state_vex(fixture, &image, longest));
    }
    query_expect_code("within the limit", query_web(fixture), "");
    delete_attachment(fixture, state_vex(fixture, &image, longest));
    query_expect_code("past the limit", query_web(fixture), TOO_MANY);
    if (level_of(fixture) >= LEVEL_12) {
        query_expect_named(query_web(fixture).next, "including deleted ones");
    }
    free(longest);
}

static void test_vex__of_an_index_is_awaited_like_evidence_of_the_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("image"),
                        index = PUSH("index", .tag = "1.0", .entries = {{"image"}});
    struct gate_outcome for_index, for_image;
    struct digest unverified;

    query_guard(fixture, WITH_VEX);
    report(fixture, "scan", &image, REPORT("'CVE-1 a'", ""));
    assert_int_equal(shop_attach(fixture, QUERY_WEB, "one", &index, &unverified), OK);
    for_index = query_web(fixture);
    assert_int_equal(shop_attach(fixture, QUERY_WEB, "two", &image, &unverified), OK);
    for_image = query_web(fixture);
    query_expect("the index", for_index, GATE_PENDING, "EVIDENCE_UNVERIFIED");
    query_expect("the image", for_image, GATE_PENDING, "EVIDENCE_UNVERIFIED");
    assert_string_equal(for_index.next, for_image.next);
}

static void test_settings__ignore_and_deny_an_advisory_or_its_cves(void **state)
{
    static const char *const rows[][2] = {
        {NO_HIGH ",'ignore':[" IGNORE("ALAS-1", "a") "]", ""},
        {NO_HIGH ",'ignore':[" IGNORE("CVE-1", "a") "," IGNORE("CVE-2", "a") "]", ""},
        {NO_HIGH ",'ignore':[" IGNORE("CVE-2", "a") "]", TOO_MANY},
        {NO_HIGH ",'deny':['CVE-2']", "VULNERABILITY_DENIED"},
        {NO_HIGH ",'deny':['CVE-2'],'ignore':[" IGNORE("ALAS-1", "a") "]", "VULNERABILITY_DENIED"},
    };
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, NO_HIGH);
    report(fixture, "scan", &image, ADVISORY);
    for (size_t i = 0; i < COUNT(rows); i++) {
        query_guard(fixture, rows[i][0]);
        query_expect_code(rows[i][0], query_web(fixture), rows[i][1]);
    }
}

static void test_refusal__names_an_unsigned_report_among_other_attachments(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct manifest_put put = fixture_put_of(QUERY_WEB, "unsigned");
    struct digest trust;

    query_guard(fixture, NO_HIGH);
    trust = evidence_trust(fixture);
    put.subject = PUSH("web", .tag = "1.0");
    put.artifact_type = text_of("application/sarif+json");
    assert_int_equal(fixture_put(fixture, &put), OK);
    assert_int_equal(evidence_record(fixture, &put.subject, &put.digest, &trust,
                                     &(struct found){NULL, "", "{}", .is_unsigned = true}),
                     OK);
    assert_int_not_equal(put.digest.raw[0], 0);
    (void)query_attach(fixture, 0, &put.subject, (struct found){.signer = "ci"});
    query_expect_code("unsigned", query_web(fixture), "SCAN_MISSING");
    query_expect_named(query_web(fixture).text, "application/sarif+json");
}

/* --- the registry's scanners ------------------------------------------------------------------ */

static void test_scanners__each_have_their_say(void **state)
{
    static const char *const names[] = {"trivy", "nightly"};
    struct catalog_fixture *fixture = *state;

    scanner_put(fixture, "trivy", "key", "**");
    scanner_put(fixture, "nightly", "key", "**");
    query_guard_with(fixture, TWO_SCANNERS, NO_HIGH);
    for (size_t i = 0; i < 2; i++) {
        const struct digest image = PUSH(names[i], .tag = "1.0");

        scanner_find_as(fixture, names[1 - i], &image, HIGH(""));
        query_expect(names[i], query_web(fixture), GATE_PENDING, "SCAN_WAITING");
        scanner_find_as(fixture, names[i], &image, HIGH("\"CVE-1 a\""));
        query_expect_code(names[i], query_web(fixture), TOO_MANY);
        scanner_find_as(fixture, names[i], &image, HIGH(""));
        query_expect_code(names[i], query_web(fixture), "");
    }
    scanner_put(fixture, "nightly", "key", "other/**");
    query_expect_code("one scanner covers other repositories", query_web(fixture), "");
    query_expect_named(query_web(fixture).text, "nightly");
}

static void load_newer_database(struct catalog_fixture *fixture)
{
    const struct scanner_loaded loaded = {{digest_of_text("database")}, {fixture->time_ms}};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct scanner_record scanner;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_scanner(&txn, text_of("trivy"), &scanner), OK);
    command_scanner_loaded(&command, &id, text_of("trivy"), &scanner, &loaded);
    catalog_read_end(&txn);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

enum change {
    NEVER_SCANNED,
    OLD_WORKER,
    SCAN_AGED,
    DATABASE_AGED,
    NEWER_DATABASE,
    NEW_KEY,
    COPIES_LOST,
    CHANGES_N
};

/* The gate passes with a result, until this change. */
static struct gate_outcome outcome_after(enum change change)
{
    struct catalog_fixture catalog, *fixture = &catalog;
    struct digest image, findings = {};
    struct gate_outcome outcome;

    shop_open(fixture);
    scanner_cover(fixture, "**");
    query_guard_with(fixture, SCANNER_KEYS, NO_HIGH ",'scannedWithin':'2h','dbMaxAge':'4h'");
    image = PUSH("web", .tag = "1.0");
    if (change != NEVER_SCANNED) {
        findings = scanner_hand_in_blob(fixture, &image, HIGH(""));
        query_expect_code("a current result", query_web(fixture), "");
    }
    if (change == OLD_WORKER) {
        scanner_find(fixture, &image, "{\"scanner\":\"trivy\",\"vulnerabilities\":{}}");
    } else if (change == SCAN_AGED || change == DATABASE_AGED) {
        fixture->time_ms += (change == SCAN_AGED ? 3 : 5) * HOUR_MS;
    } else if (change == NEWER_DATABASE) {
        load_newer_database(fixture);
    } else if (change == NEW_KEY) {
        scanner_put(fixture, "trivy", "new key", "**");
    } else if (change == COPIES_LOST) {
        site_hold(fixture, 1, &findings, false);
        site_hold(fixture, 2, &findings, false);
    }
    outcome = query_web(fixture);
    fixture_release(fixture);
    return outcome;
}

static void test_result__that_is_not_current_is_awaited_with_its_own_cause(void **)
{
    static struct gate_outcome outcomes[CHANGES_N];
    char name[32];

    for (enum change change = 0; change < CHANGES_N; change++) {
        snprintf(name, sizeof name, "change %d", (int)change);
        outcomes[change] = outcome_after(change);
        query_expect(name, outcomes[change], GATE_PENDING, "SCAN_WAITING");
        for (enum change other = 0; other < change; other++) {
            assert_string_not_equal(outcomes[change].text, outcomes[other].text);
        }
    }
}

static bool answer_with(void *report, const struct scan_question *question, struct buffer *excerpt)
{
    scan_judge_answer(question->text, report, excerpt);
    return true;
}

static struct gate_outcome decide_for_view(struct catalog_fixture *fixture, struct scan_asker asker)
{
    struct gate_outcome outcome;
    struct query_plan plan;

    query_open(fixture, (struct query){.kind = KIND_PROMOTE}, &plan);
    plan.input.asker = &asker;
    gate_answer(&plan.input, &outcome);
    outcome_to_words(&plan.txn, &plan.promotion, &outcome);
    query_close(&plan);
    return outcome;
}

static void test_view__reads_findings_itself_and_may_take_any_result(void **state)
{
    static const char details[] = HIGH("\"CVE-1 a\"");
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");
    struct scan_asker asker = {.answer = answer_with, .data = report_open(fixture, details)};

    scanner_cover(fixture, "**");
    query_guard_with(fixture, SCANNER_KEYS, NO_HIGH);
    (void)scanner_hand_in_blob(fixture, &image, details);
    query_expect("a promotion", query_web(fixture), GATE_PENDING, "EVIDENCE_UNVERIFIED");
    query_expect_code("a view", decide_for_view(fixture, asker), TOO_MANY);
    scanner_cover(fixture, "other/**");
    query_expect_code("not covered", decide_for_view(fixture, asker), "SCAN_MISSING");
    asker.takes_any_result = true;
    query_expect_code("any result", decide_for_view(fixture, asker), TOO_MANY);
    scan_report_close(asker.data);
}

static void test_result__of_an_old_worker_is_refused_with_a_command_for_its_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");
    struct gate_outcome outcome;
    struct query_plan plan;

    scanner_cover(fixture, "**");
    query_guard_with(fixture, SCANNER_KEYS, NO_HIGH);
    scanner_find(fixture, &image, "{\"scanner\":\"trivy\",\"vulnerabilities\":{}}");
    query_open(fixture, (struct query){.kind = KIND_PROMOTE}, &plan);
    plan.promotion.id = text_of("requested before the scan");
    gate_answer(&plan.input, &outcome);
    outcome_to_words(&plan.txn, &plan.promotion, &outcome);
    query_close(&plan);
    query_expect_code("an old worker", outcome, "SCAN_INCOMPLETE");
    query_expect_digest(outcome.next, &image);
}

/* --- receipts --------------------------------------------------------------------------------- */

/* True if each object of the JSON has the members of the pattern. Lists must be equally long. */
static bool matches(const json_t *json, json_t *pattern)
{
    const char *key;
    json_t *part;
    size_t i;

    json_object_foreach(pattern, key, part)
    {
        if (!matches(json_object_get(json, key), part)) {
            return false;
        }
    }
    json_array_foreach(pattern, i, part)
    {
        if (!matches(json_array_get(json, i), part)) {
            return false;
        }
    }
    return json_is_array(pattern) ? json_array_size(json) == json_array_size(pattern)
                                  : json_is_object(pattern) || json_equal(json, pattern);
}

static void expect_entries(struct catalog_fixture *fixture, struct query query, const char *text)
{
    char *quoted = quoted_text(text);
    json_t *pattern = json_loads(quoted, 0, NULL), *entries;
    struct query_plan plan;

    assert_non_null(pattern);
    query_open(fixture, query, &plan);
    entries = scan_evidence_of(&plan.txn, plan.input.stage, &plan.promotion, fixture->time_ms);
    query_close(&plan);
    if (!matches(entries, pattern)) {
        fail_msg("%s does not match %s", json_dumps(entries, JSON_COMPACT), quoted);
    }
    json_decref(entries);
    json_decref(pattern);
    free(quoted);
}

static void test_entry__has_each_report_and_each_exception_once(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture,
                NO_HIGH ",'allowIncomplete':['end_of_life','unread_system'],'ignore':[" IGNORE(
                    "CVE-9", "another") "," IGNORE("CVE-1", "not reachable") "]");
    (void)query_attach(
        fixture, 0, &image,
        (struct found){"ci", VULNS,
                       "{'scanner':'t','vulnerabilities':{'high':{'fixable':['CVE-1 a']},"
                       "'low':{'fixable':['CVE-2 a'],'unfixable':['CVE-3 a']}}}"});
    (void)query_attach(
        fixture, 1, &image,
        (struct found){"scan", VULNS,
                       REPORT("'CVE-1 a'", ",'incomplete':[{'reason':'end_of_life'}]")});
    expect_entries(fixture, (struct query){.kind = KIND_PROMOTE},
                   "[{'gate':'g','result':'pass','reports':["
                   "{'signer':'ci','incomplete':[],"
                   "'counts':{'critical':0,'high':1,'medium':0,'low':2,'unknown':0}},"
                   "{'signer':'scan','incomplete':['end_of_life']}],"
                   "'exceptions':[{'kind':'allow_incomplete','id':'end_of_life'},"
                   "{'kind':'ignore','cve':'CVE-1','reason':'not reachable'}]}]");
}

static void test_entries__say_whose_reports_decided_about_an_index(void **state)
{
    const struct query query = {.kind = KIND_PROMOTE};
    struct catalog_fixture *fixture = *state;
    const struct digest amd = PUSH("amd"), arm = PUSH("arm");
    struct digest index;

    (void)PUSH("s390x");
    index =
        PUSH("index", .tag = "1.0",
             .entries = {{"amd", "linux/amd64"}, {"arm", "linux/arm64"}, {"s390x", "linux/s390x"}});
    query_guard(fixture, NO_HIGH ",'allPlatforms':false");
    report(fixture, "ci", &amd, REPORT("", ""));
    report(fixture, "ci", &arm, REPORT("'CVE-1 a'", ""));
    expect_entries(fixture, query,
                   "[{'platform':'linux/amd64','result':'pass'},"
                   "{'platform':'linux/arm64','result':'fail','code':'" TOO_MANY "'},"
                   "{'platform':'linux/s390x','result':'fail','code':'SCAN_MISSING'}]");
    query_expect_named(query_web(fixture).text, "2 of 3");
    report(fixture, "ci", &index, REPORT("", ""));
    expect_entries(fixture, query,
                   "[{'platform':null,'result':'pass'},{'result':'pass'},{'result':'fail'},"
                   "{'platform':'linux/s390x','result':'by_index'}]");
}

static void test_entries__are_of_scan_gates_and_name_what_those_leave_out(void **state)
{
    struct catalog_fixture *fixture = *state;
    char *gates = quoted_text("{'id':'signed','type':'signature'},"
                              "{'id':'scan'," NO_HIGH ",'appliesTo':['image']}");

    assert_int_equal(evidence_guard(fixture, KEYS, gates), OK);
    free(gates);
    (void)PUSH("web", .tag = "1.0");
    (void)PUSH("chart", "dev/shop/chart", "1.0", .config_type = ARTIFACT_CHART);
    expect_entries(fixture, (struct query){{QUERY_WEB ":1.0", "dev/shop/chart:1.0"}},
                   "[{'gate':'scan','repository':'prod/shop/web','code':'SCAN_MISSING'},"
                   "{'gate':'scan','repository':'prod/shop/chart','result':'not_applicable',"
                   "'exceptions':[{'kind':'applies_to'}]}]");
}

/* --- settings that cannot work ---------------------------------------------------------------- */

/* A pipeline as an older version may have stored it. */
static struct pipeline *parse_pipeline(const char *members)
{
    struct reason why = {""};
    struct pipeline *pipeline = NULL;
    char text[1024], *document;

    snprintf(text, sizeof text,
             "{" TWO_SCANNERS ",'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},"
             "{'name':'prod','repos':'prod/shop/*','write':'promotion-only','from':'dev',"
             "'gates':[{'id':'g'," NO_HIGH "%s}]}]}",
             members);
    document = quoted_text(text);
    assert_int_equal(pipeline_parse(text_of(document), text_of("shop"), &pipeline, &why), OK);
    free(document);
    return pipeline;
}

static void test_pipeline__refuses_old_workers_only_in_an_enforced_gate(void **)
{
    static const struct {
        const char *members, *scanner;
        bool refuses;
    } rows[] = {
        {"", "trivy", true},
        {"", "nightly", true},
        {"", "other", false},
        {",'signers':['first']", "nightly", false},
        {",'mode':'warn'", "trivy", false},
        {",'allowIncomplete':['old_worker']", "trivy", false},
        {",'allowIncomplete':['end_of_life']", "trivy", true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct pipeline *pipeline = parse_pipeline(rows[i].members);

        if (scan_settings_refuse_old_workers(pipeline, text_of(rows[i].scanner)) !=
            rows[i].refuses) {
            fail_msg("%s for %s", rows[i].members, rows[i].scanner);
        }
        pipeline_release(pipeline);
    }
}

static void test_doctor__lists_each_scanner_and_each_entry_that_cannot_work(void **state)
{
    struct pipeline *pipeline =
        parse_pipeline(",'scanners':['snyk'],'deny':[' CVE-2026-1','CVE-2026-2','CVE-*']");
    struct catalog_fixture *fixture = *state;
    struct reason why = {""};
    json_t *list = json_array();
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    scan_settings_list_outdated(&txn, pipeline, fixture->time_ms, list);
    assert_int_equal(scan_settings_check(&txn, pipeline, NULL, &why), ERROR_INVALID);
    catalog_read_end(&txn);
    query_expect_named(why.text, "\"CVE-2026-1\""); /* The entry without its space. */
    assert_int_equal(json_array_size(list), 4);
    query_expect_named(json_member_string(json_array_get(list, 0), "because"), "trivy");
    query_expect_named(json_member_string(json_array_get(list, 1), "because"), "nightly");
    /* The gate ignores the space now, but a wildcard never matches. */
    assert_null(json_object_get(json_array_get(list, 2), "effect"));
    assert_non_null(json_object_get(json_array_get(list, 3), "effect"));
    json_decref(list);
    pipeline_release(pipeline);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH_LEVELS(test_vex__excuses_only_what_a_statement_is_about),
        SHOP_TEST(test_vex__that_is_too_long_is_named_whichever_report_stops_the_image),
        BOTH_LEVELS(test_vex__about_an_index_excuses_only_the_right_image),
        BOTH_LEVELS(test_vex__excuses_nothing_if_there_is_more_than_can_be_read),
        BOTH_LEVELS(test_vex__of_an_index_is_awaited_like_evidence_of_the_image),
        BOTH_LEVELS(test_settings__ignore_and_deny_an_advisory_or_its_cves),
        SHOP_TEST(test_refusal__names_an_unsigned_report_among_other_attachments),
        SHOP_TEST(test_scanners__each_have_their_say),
        cmocka_unit_test(test_result__that_is_not_current_is_awaited_with_its_own_cause),
        BOTH_LEVELS(test_view__reads_findings_itself_and_may_take_any_result),
        SHOP_TEST(test_result__of_an_old_worker_is_refused_with_a_command_for_its_image),
        BOTH_LEVELS(test_entry__has_each_report_and_each_exception_once),
        SHOP_TEST(test_entries__say_whose_reports_decided_about_an_index),
        SHOP_TEST(test_entries__are_of_scan_gates_and_name_what_those_leave_out),
        cmocka_unit_test(test_pipeline__refuses_old_workers_only_in_an_enforced_gate),
        SHOP_TEST(test_doctor__lists_each_scanner_and_each_entry_that_cannot_work),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
