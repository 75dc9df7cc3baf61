/* The gate "vulnerabilities" from LEVEL_12 on: which findings a statement exempts, how a refusal
 * names them, and what a gate says while a report is unread. */

#include "promotion/changes/exception_commands.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/scans/scans.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/registry_scan_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define PUSH(...)       query_push(fixture, (struct query_manifest){__VA_ARGS__})

#define VULNS    "https://in-toto.io/attestation/vulns/v0.2"
#define OPENVEX  "https://openvex.dev/ns/v0.2.0"
#define NO_HIGH  "'type':'vulnerabilities','max':{'high':0}"
#define WITH_VEX NO_HIGH ",'vex':['ci']"
#define TOO_MANY "VULNERABILITY_THRESHOLD"
#define UNREAD   "EVIDENCE_UNVERIFIED"

#define REPORT(entries, members)                                                                   \
    "{'scanner':'t','vulnerabilities':{'high':{'fixable':[" entries "]}}" members "}"
#define IGNORE(id) ",'ignore':[{'cve':'" id "','reason':'x','until':'2099-01-01T00:00:00Z'}]"

#define DOCUMENT(statements) "{'vex':{'statements':[" statements "]}}"
#define SAYS(status, second, id, members)                                                          \
    "{'ids':['" id "'],'status':'" status "','time':'1970-01-01T00:00:0" #second "Z'" members "}"
#define ABOUT(purl)  ",'packages':{'" purl "':[]}"
#define FIXED(purl)  SAYS("fixed", 1, "CVE-1", ABOUT(purl))
#define WHOLE(purl)  SAYS("fixed", 1, "CVE-1", ",'products':{'" purl "':[]}")
#define NET_IN(purl) SAYS("fixed", 1, "CVE-1", ABOUT("pkg:golang/net") ",'module':'" purl "'")

static struct digest report(struct catalog_fixture *fixture, const char *signer,
                            const struct digest *image, const char *details)
{
    return query_attach(fixture, 0, image, (struct found){signer, VULNS, details});
}

static void state_vex(struct catalog_fixture *fixture, const struct digest *image,
                      const char *document)
{
    (void)query_attach(fixture, 0, image, (struct found){"ci", OPENVEX, document});
}

static void accept_for(struct catalog_fixture *fixture, const char *id, const char *package)
{
    const struct exception_record exception = {.name = text_of(id),
                                               .vulnerability = text_of(id),
                                               .repositories = text_of("prod/**"),
                                               .package = text_of(package),
                                               .reason = text_of("unused"),
                                               .until_ms = 1000 * HOUR_MS};
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);

    command_exception_put(&command, &command_id, text_of("admin"), &exception);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* names: those of all findings that the gate counts; "": it passes. */
static void expect_left(struct catalog_fixture *fixture, const char *row, const char *names)
{
    struct gate_outcome outcome = query_web(fixture);
    char end[300];

    query_expect_code(row, outcome, *names != '\0' ? TOO_MANY : "");
    snprintf(end, sizeof end, "the limit is 0: %s", names);
    if (*names != '\0' && !bytes_ends_with(text_of(outcome.text), text_of(end))) {
        fail_msg("%s: %s", row, outcome.text);
    }
}

/* --- statements ------------------------------------------------------------------------------- */

#define SQLITES      REPORT("'CVE-1 pkg:deb/debian/sqlite3@3.4','CVE-1 pkg:npm/sqlite3@5.0'", "")
#define MINIMISTS    REPORT("'CVE-1 pkg:npm/minimist@0.0.8','CVE-1 pkg:npm/minimist@1.2.5'", "")
#define ARCHES       REPORT("'CVE-1 pkg:deb/d/c@1?arch=amd64','CVE-1 pkg:deb/d/c@1?arch=i386'", "")
#define NET(modules) REPORT("'CVE-1 pkg:golang/net@v1'", ",'modules':{'net':[" modules "]}")
#define TWO_PROGRAMS NET("'pkg:golang/shop@v2','pkg:golang/tool@v3'")
#define LONG_VERSION "v20.10.3-0.20260101000000-0123456789ab%2Bincompatible"

static void test_vex__exempts_exactly_the_packages_that_it_names(void **state)
{
    static const struct {
        const char *name, *report, *document, *left;
    } rows[] = {
        {"a namesake", SQLITES, DOCUMENT(FIXED("pkg:deb/debian/sqlite3")),
         "CVE-1 pkg:npm/sqlite3@5.0"},
        {"both namesakes", SQLITES,
         DOCUMENT(FIXED("pkg:deb/debian/sqlite3") "," FIXED("pkg:npm/sqlite3")), ""},
        {"a scope", REPORT("'CVE-1 pkg:npm/parser@2'", ""),
         DOCUMENT(FIXED("pkg:npm/%40acme/parser")), "CVE-1 parser"},
        {"a scope, in a report of names", REPORT("'CVE-1 parser'", ""),
         DOCUMENT(FIXED("pkg:npm/%40acme/parser")), "CVE-1 parser"},
        {"an objection about a namesake", REPORT("'CVE-1 pkg:npm/a@1'", ""),
         DOCUMENT(FIXED("pkg:npm/a") "," SAYS("affected", 2, "CVE-1", ABOUT("pkg:pypi/a"))), ""},
        {"the second version", MINIMISTS, DOCUMENT(FIXED("pkg:npm/minimist@1.2.5")),
         "CVE-1 minimist@0.0.8"},
        {"both versions", MINIMISTS,
         DOCUMENT(FIXED("pkg:npm/minimist@0.0.8") "," FIXED("pkg:npm/minimist@1.2.5")), ""},
        {"another spelling", REPORT("'CVE-1 pkg:pypi/jupyter_core@4'", ""),
         DOCUMENT(FIXED("pkg:pypi/jupyter-core@4")), ""},
        {"a long version", REPORT("'CVE-1 pkg:golang/x/engine@" LONG_VERSION "'", ""),
         DOCUMENT(FIXED("pkg:golang/x/engine@" LONG_VERSION)), ""},
        {"one architecture", ARCHES, DOCUMENT(FIXED("pkg:deb/d/c?arch=amd64")), "CVE-1 c"},
        {"each architecture", ARCHES,
         DOCUMENT(FIXED("pkg:deb/d/c?arch=amd64") "," FIXED("pkg:deb/d/c?arch=i386")), ""},
        {"an objection about one architecture", ARCHES,
         DOCUMENT(
             FIXED("pkg:deb/d/c") "," SAYS("affected", 2, "CVE-1", ABOUT("pkg:deb/d/c?arch=i386"))),
         "CVE-1 c"},
        {"one program", TWO_PROGRAMS, DOCUMENT(NET_IN("pkg:golang/shop")), "CVE-1 net"},
        {"each program", TWO_PROGRAMS,
         DOCUMENT(NET_IN("pkg:golang/shop@v2") "," NET_IN("pkg:golang/tool")), ""},
        {"another version of the program", NET("'pkg:golang/shop@v2'"),
         DOCUMENT(NET_IN("pkg:golang/shop@v1")), "CVE-1 net"},
        {"an unknown program", NET("'','pkg:golang/shop'"), DOCUMENT(NET_IN("pkg:golang/shop")),
         "CVE-1 net"},
        {"a whole program", TWO_PROGRAMS,
         DOCUMENT(WHOLE("pkg:golang/shop") "," NET_IN("pkg:golang/tool")), ""},
        {"a program as a part of the image", NET("'pkg:golang/shop'"),
         DOCUMENT(FIXED("pkg:golang/shop")), "CVE-1 net"},
        {"an objection about a whole program", NET("'pkg:golang/shop'"),
         DOCUMENT(FIXED("pkg:golang/net") "," SAYS("affected", 2, "CVE-1",
                                                   ",'products':{'pkg:golang/shop':[]}")),
         "CVE-1 net"},
        {"the package as a product", TWO_PROGRAMS, DOCUMENT(WHOLE("pkg:golang/net@v1")), ""},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, WITH_VEX);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct digest image = PUSH(rows[i].name, .tag = "1.0");

        (void)report(fixture, "scan", &image, rows[i].report);
        state_vex(fixture, &image, rows[i].document);
        expect_left(fixture, rows[i].name, rows[i].left);
    }
}

static void test_advisory__exempts_no_package_that_lacks_it(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, NO_HIGH);
    (void)report(fixture, "scan", &image,
                 REPORT("'RHSA-1 pkg:rpm/redhat/python3@3','CVE-1 pkg:pypi/pip@9'",
                        ",'aliases':{'RHSA-1':['CVE-1']}"));
    accept_for(fixture, "RHSA-1", "");
    expect_left(fixture, "the advisory", "CVE-1 pip");
    accept_for(fixture, "CVE-1", "pkg:npm/pip");
    expect_left(fixture, "a namesake", "CVE-1 pip");
    accept_for(fixture, "CVE-1", "pkg:pypi/pip@9");
    expect_left(fixture, "the package", "");
}

static void test_advisory__is_exempt_if_any_statements_cover_all_its_cves(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, WITH_VEX IGNORE("CVE-2"));
    (void)report(fixture, "scan", &image,
                 REPORT("'ALAS-1 pkg:rpm/amzn/kernel@6'",
                        ",'aliases':{'ALAS-1':['CVE-1','CVE-2','CVE-3']}"));
    state_vex(fixture, &image, DOCUMENT(FIXED("pkg:rpm/amzn/kernel")));
    expect_left(fixture, "two of three", "ALAS-1 kernel");
    accept_for(fixture, "CVE-3", "kernel");
    expect_left(fixture, "all three", "");
    query_expect_named(query_web(fixture).text,
                       "ALAS-1 (vex), ALAS-1 (ignore), ALAS-1 (exception)");
    state_vex(fixture, &image, DOCUMENT(SAYS("affected", 2, "ALAS-1", "")));
    expect_left(fixture, "an objection", "ALAS-1 kernel");
    accept_for(fixture, "CVE-1", "");
    expect_left(fixture, "accepted in spite of it", "");
}

static void test_vulnerability__counts_once_under_all_its_ids(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, NO_HIGH);
    (void)report(
        fixture, "scan", &image,
        REPORT("'GHSA-1 pkg:npm/a@1','CVE-1 pkg:npm/a@1'", ",'aliases':{'GHSA-1':['CVE-1']}"));
    query_expect_named(query_web(fixture).text, "1 high, but");
    query_guard(fixture, NO_HIGH IGNORE("ghsa-1"));
    expect_left(fixture, "by its other ID", "");
}

/* --- reports that the short form cannot express ----------------------------------------------- */

static void answer(const char *question, struct scan_builder *builder, struct buffer *out)
{
    json_t *summary = json_object(), *parsed = quoted_json(question), *limits = json_array();
    struct scan_report *opened;
    struct buffer blob;

    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        json_array_append_new(limits, json_integer(i == (size_t)ANY_FIX * SEVERITIES ? 0 : -1));
    }
    json_object_set_new(parsed, "limits", limits);
    assert_int_equal(scan_builder_close(builder, &blob, summary, NULL), OK);
    opened = scan_report_open(buffer_view(&blob));
    buffer_init(out, SCAN_EXCERPT_MAX);
    scan_judge_answer(parsed, opened, out);
    assert_int_equal(buffer_status(out), OK);
    scan_report_close(opened);
    buffer_release(&blob);
    json_decref(parsed);
    json_decref(summary);
}

/* With a limit of no critical findings, the gate counts n and names them so. */
static void expect_counted(const char *question, struct scan_builder *builder, uint64_t n,
                           const char *names)
{
    struct buffer excerpt;
    struct unpacker in;
    char *named;

    answer(question, builder, &excerpt);
    unpack_start(&in, buffer_view(&excerpt));
    unpack_array_of(&in, 7);
    for (size_t i = 0; i < 3; i++) {
        (void)unpack_uint(&in);
    }
    assert_int_equal(unpack_uint(&in), n);
    named = bytes_to_string(unpack_string(&in, SCAN_EXCERPT_MAX));
    assert_string_equal(named, names);
    free(named);
    buffer_release(&excerpt);
}

static void test_cves__of_one_advisory_each_count_and_are_named(void **)
{
    static const char *const cves[] = {"CVE-1", "CVE-2", "CVE-3"};
    struct scan_builder builder;

    scan_builder_open(&builder);
    for (size_t i = 0; i < COUNT(cves); i++) {
        json_t *alias = json_string(cves[i]);

        scan_builder_add(&builder, &(struct reported_package){.name = "curl"},
                         &(struct reported_finding){.id = "RHSA-1", .aliases = alias});
        json_decref(alias);
    }
    expect_counted("{'ignored':['CVE-2']}", &builder, 2, "CVE-1 curl, CVE-3 curl");
}

static void test_name__is_one_short_line(void **)
{
    char name[400], named[160];
    struct scan_builder builder;

    snprintf(name, sizeof name, "a\nb%0300d", 0);
    snprintf(named, sizeof named, "CVE-1 a?b%0147d...", 0);
    scan_builder_open(&builder);
    scan_builder_add(&builder, &(struct reported_package){.name = name},
                     &(struct reported_finding){.id = "CVE-1"});
    expect_counted("{}", &builder, 1, named);
}

/* 400 CVEs in 50 packages, and for each CVE a statement that lists them all, except for one. */
static void test_large_report__is_judged_whole(void **)
{
    struct scan_builder builder;
    struct buffer question;
    char id[32], name[32], purl[64];

    scan_builder_open(&builder);
    buffer_init(&question, 1024 * 1024);
    buffer_append_string(
        &question, "{'vex':{'root':[{'signer':'ci','blob':'b','attached':true,'vex':{'purls':[");
    for (unsigned k = 0; k < 50; k++) {
        buffer_print(&question, "%s'pkg:npm/p%u'", k > 0 ? "," : "", k);
    }
    buffer_append_string(&question, "],'statements':[");
    for (unsigned i = 0; i < 400; i++) {
        snprintf(id, sizeof id, "CVE-%u", 1000 + i);
        buffer_print(&question, "%s{'ids':['%s'],'status':'fixed','packages':[0", i > 0 ? "," : "",
                     id);
        for (unsigned k = 0; k < 50; k++) {
            snprintf(name, sizeof name, "p%u", k);
            snprintf(purl, sizeof purl, "pkg:npm/%s@1", name);
            scan_builder_add(&builder, &(struct reported_package){purl, name, "1"},
                             &(struct reported_finding){.id = id});
            buffer_print(&question, ",%u", i == 399 && k == 49 ? 0 : k);
        }
        buffer_append_string(&question, "]}");
    }
    buffer_append_string(&question, "]}}]}}");
    expect_counted(buffer_string(&question), &builder, 1, "CVE-1399 p49");
    buffer_release(&question);
}

/* --- reports that cannot be judged ------------------------------------------------------------ */

#define AT(second) ",'time':'1970-01-01T00:00:0" #second "Z'"

static struct digest report_unread(struct catalog_fixture *fixture, const struct digest *image)
{
    return query_attach(
        fixture, 0, image,
        (struct found){"scan", VULNS, REPORT("'CVE-9 unread'", AT(1)), .is_unreachable = true});
}

static void test_unread_report__is_awaited_even_if_it_is_old_or_deleted(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");
    struct digest attachment;

    query_guard(fixture, NO_HIGH ",'scannedWithin':'1h','onMissing':'pass'");
    attachment = report_unread(fixture, &image);
    query_expect("recent", query_web(fixture), GATE_PENDING, UNREAD);
    fixture->time_ms += 2 * HOUR_MS;
    (void)report(fixture, "ci", &image, REPORT("", ""));
    query_expect("old, beside a clean one", query_web(fixture), GATE_PENDING, UNREAD);
    assert_int_equal(fixture_delete_manifest(fixture, QUERY_WEB, &attachment), OK);
    query_expect("deleted, beside a clean one", query_web(fixture), GATE_PENDING, UNREAD);
    query_guard(fixture, NO_HIGH ",'signers':['scan'],'onMissing':'pass'");
    query_expect("deleted, and none is left", query_web(fixture), GATE_PENDING, UNREAD);
}

static void test_unread_report__hides_no_failure_of_another(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;

    scanner_cover(fixture, "**");
    query_guard_with(fixture, SCANNER_KEYS, NO_HIGH);
    image = PUSH("web", .tag = "1.0");
    (void)scanner_hand_in_blob(fixture, &image, HIGH("\"CVE-9 unread\""));
    query_expect("alone", query_web(fixture), GATE_PENDING, UNREAD);
    query_expect_named(query_web(fixture).text, "scanned by trivy");
    (void)report(fixture, "ci", &image, REPORT("'CVE-1 a'", ""));
    expect_left(fixture, "beside a bad one", "CVE-1 a");
}

static void test_unread_report__is_not_answered_for_by_the_rest_of_an_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    char names[2][32];

    query_guard(fixture, NO_HIGH ",'allPlatforms':false,'scannedWithin':'1h'");
    for (size_t i = 0; i < 6; i++) {
        struct digest both[2], attachment;

        snprintf(names[0], sizeof names[0], "image %zu", i);
        snprintf(names[1], sizeof names[1], "index %zu", i);
        both[0] = PUSH(names[0]);
        both[1] = PUSH(names[1], .tag = "1.0", .entries = {{names[0], "linux/amd64"}});
        attachment = report_unread(fixture, &both[i % 2]);
        if (i / 2 == 1) {
            assert_int_equal(fixture_delete_manifest(fixture, QUERY_WEB, &attachment), OK);
        } else if (i / 2 == 2) {
            fixture->time_ms += 2 * HOUR_MS;
        }
        (void)report(fixture, "ci", &both[1 - i % 2], REPORT("", ""));
        query_expect(names[0], query_web(fixture), GATE_PENDING, UNREAD);
        (void)report(fixture, "ci", &both[1 - i % 2], REPORT("'CVE-1 a'", ""));
        query_expect_code(names[1], query_web(fixture), TOO_MANY);
    }
}

static void test_unread_report__holds_an_automatic_promotion_briefly_if_the_gate_warns(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");
    struct gate_outcome outcome;
    struct query_plan plan;

    query_guard(fixture, NO_HIGH ",'mode':'warn'");
    (void)report_unread(fixture, &image);
    query_expect("a request", query_web(fixture), GATE_WARN, UNREAD);
    query_open(fixture, (struct query){.kind = KIND_PROMOTE}, &plan);
    plan.promotion.kind = text_of("automatic");
    gate_answer(&plan.input, &outcome);
    assert_int_equal(outcome.result, GATE_PENDING);
    assert_in_range(outcome.ready_ms, fixture->time_ms + 1, fixture->time_ms + 30000);
    plan.input.now_ms = outcome.ready_ms;
    gate_answer(&plan.input, &outcome);
    assert_int_equal(outcome.result, GATE_WARN);
    query_close(&plan);
}

static void test_report__without_a_blob_never_passes(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, NO_HIGH);
    (void)query_attach(fixture, 0, &image,
                       (struct found){"ci", VULNS, REPORT("", AT(1)), .is_as_given = true});
    query_expect("of the former form", query_web(fixture), GATE_PENDING, UNREAD);
}

static void test_report__that_is_too_large_fails_until_a_newer_one(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    fixture->time_ms += 10000;
    query_guard(fixture, NO_HIGH);
    (void)report(fixture, "ci", &image, REPORT("", AT(1)));
    (void)report(fixture, "ci", &image, "{'scanner':'t','isTooLarge':true" AT(2) "}");
    query_expect_code("the newest", query_web(fixture), "SCAN_TOO_LARGE");
    query_expect_named(query_web(fixture).text, "32.0 MiB");
    (void)report(fixture, "scan", &image, REPORT("", AT(3)));
    query_expect_code("another signer", query_web(fixture), "SCAN_TOO_LARGE");
    (void)report(fixture, "ci", &image, REPORT("", AT(3)));
    query_expect_code("replaced", query_web(fixture), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_vex__exempts_exactly_the_packages_that_it_names),
        SHOP_TEST(test_advisory__exempts_no_package_that_lacks_it),
        SHOP_TEST(test_advisory__is_exempt_if_any_statements_cover_all_its_cves),
        SHOP_TEST(test_vulnerability__counts_once_under_all_its_ids),
        cmocka_unit_test(test_cves__of_one_advisory_each_count_and_are_named),
        cmocka_unit_test(test_name__is_one_short_line),
        cmocka_unit_test(test_large_report__is_judged_whole),
        SHOP_TEST(test_unread_report__is_awaited_even_if_it_is_old_or_deleted),
        SHOP_TEST(test_unread_report__hides_no_failure_of_another),
        SHOP_TEST(test_unread_report__is_not_answered_for_by_the_rest_of_an_index),
        SHOP_TEST(test_unread_report__holds_an_automatic_promotion_briefly_if_the_gate_warns),
        SHOP_TEST(test_report__without_a_blob_never_passes),
        SHOP_TEST(test_report__that_is_too_large_fails_until_a_newer_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
