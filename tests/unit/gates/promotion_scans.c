#include "base/error.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/report.h"
#include "promotion/reports/cvss.h"
#include "promotion/reports/migrations/former_report.h"
#include "promotion/reports/scan_builder.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <stdio.h>
#include <time.h>

/* Scan reports of several tools, as a node stores them below LEVEL_12; what is not understood is
 * refused. */

static json_t *parse(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);

    assert_non_null(value);
    return value;
}

static enum error read_report(const json_t *predicate, const json_t *scanner, json_t *details,
                              struct reason *why)
{
    struct scan_builder builder;
    struct buffer blob;
    enum error error;

    scan_builder_open(&builder);
    report_vulnerabilities(predicate, scanner, &builder, details);
    error = scan_builder_close(&builder, &blob, details, why);
    if (error == OK) {
        former_report_write(buffer_view(&blob), EVIDENCE_DETAILS_MAX, details);
    }
    buffer_release(&blob);
    return error;
}

/* The details as canonical text; NULL: they are refused as invalid. */
static char *scan(const char *text)
{
    json_t *predicate = parse(text), *details = json_object();
    const json_t *scanner = json_object_get(predicate, "scanner");
    struct reason why = {""};
    enum error error = read_report(predicate, scanner != NULL ? scanner : predicate, details, &why);
    char *written = error == OK ? json_dumps(details, JSON_COMPACT | JSON_SORT_KEYS) : NULL;

    assert_true(error == OK || error == ERROR_INVALID);
    json_decref(details);
    json_decref(predicate);
    return written;
}

static void expect_in(const char *text, const char *const *parts)
{
    char *written = scan(text);

    assert_non_null(written);
    for (; *parts != NULL; parts++) {
        if (strstr(written, *parts) == NULL) {
            fail_msg("%s is not in %s", *parts, written);
        }
    }
    free(written);
}

static void test_vulnerabilities__of_in_toto(void **)
{
    static const char *const parts[] = {
        "\"critical\":{\"fixable\":[\"CVE-1 openssl\"],\"unfixable\":[]}",
        "\"high\":{\"fixable\":[],\"unfixable\":[\"CVE-2\"]}",
        "\"medium\":{\"fixable\":[\"CVE-3\"]",
        "\"unknown\":{\"fixable\":[\"CVE-4\"]",
        "\"time\":\"2026-08-06T15:50:50.123Z\"",
        "\"dbTime\":\"2026-08-06T17:45:50.520Z\"",
        NULL};

    expect_in("{\"scanner\":{\"uri\":\"pkg:github/x/y\",\"db\":{\"lastUpdate\":"
              "\"2026-08-06T17:45:50.52Z\"},\"result\":["
              "{\"id\":\"CVE-1\",\"severity\":[{\"method\":\"nvd\",\"score\":\"medium\"},"
              "{\"method\":\"cvss\",\"score\":9.1}],\"annotations\":[{\"package\":\"openssl\"}]},"
              "{\"vulnerability\":{\"id\":\"CVE-2\",\"severity\":[{\"score\":\"HIGH\"}],"
              "\"annotations\":[{\"fixedVersion\":\"\"}]}},"
              "{\"id\":\"CVE-3\",\"severity\":[{\"score\":\"5.2\"}]},"
              "{\"id\":\"CVE-3\",\"severity\":[{\"score\":\"5.2\"}]},"
              "{\"id\":\"CVE-4\",\"severity\":[{\"score\":\"Unknown\"}]}]},"
              "\"metadata\":{\"scanFinishedOn\":\"2026-08-06T17:50:50.123456789+02:00\"}}",
              parts);
}

/* As Grype reports a package of Debian. */
#define OF_ARCH(arch)                                                                              \
    "{\"vulnerability\":{\"id\":\"CVE-1\",\"severity\":\"Low\"},\"artifact\":{\"name\":\"" arch    \
    "\","                                                                                          \
    "\"version\":\"1\",\"purl\":\"pkg:deb/debian/x@1?arch=" arch "\"}}"
#define GRYPE(matches) "{\"matches\":[" matches "],\"descriptor\":{\"name\":\"grype\"}}"

static void test_vulnerabilities__of_one_architecture_tell_it(void **)
{
    static const char *const arch[] = {"\"arch\":\"amd64\"", NULL};
    char *written;

    expect_in(GRYPE(OF_ARCH("all") "," OF_ARCH("amd64")), arch);
    written = scan(GRYPE(OF_ARCH("amd64") "," OF_ARCH("i386")));
    assert_non_null(written);
    assert_null(strstr(written, "\"arch\""));
    free(written);
}

static void test_vulnerabilities__of_trivy_and_grype(void **)
{
    static const char *const trivy[] = {
        "\"high\":{\"fixable\":[\"CVE-1 busybox\"],\"unfixable\":[\"CVE-2 ssl_client\"]}", NULL};
    static const char *const grype[] = {
        "\"critical\":{\"fixable\":[\"GHSA-1 log4j\"],\"unfixable\":[]}",
        "\"low\":{\"fixable\":[],\"unfixable\":[\"CVE-2 bash\"]}",
        "\"dbTime\":\"2026-12-20T06:30:00.000Z\"", "\"aliases\":{\"GHSA-1\":[\"CVE-2021-44228\"]}",
        NULL};

    expect_in("{\"scanner\":{\"result\":{\"SchemaVersion\":2,\"Results\":[{\"Vulnerabilities\":["
              "{\"VulnerabilityID\":\"CVE-1\",\"PkgName\":\"busybox\",\"FixedVersion\":\"1.2\","
              "\"Severity\":\"HIGH\"},{\"VulnerabilityID\":\"CVE-2\",\"PkgName\":\"ssl_client\","
              "\"Severity\":\"HIGH\"}]},{\"Target\":\"clean\"}]}}}",
              trivy);
    expect_in("{\"scanner\":{\"db\":{\"uri\":\"\"},\"result\":{\"descriptor\":{\"db\":{\"status\":{"
              "\"built\":"
              "\"2026-12-20T06:30:00Z\"}}},\"matches\":[{\"vulnerability\":{\"id\":\"GHSA-1\","
              "\"severity\":\"Critical\",\"fix\":{\"state\":\"fixed\"}},\"artifact\":{\"name\":"
              "\"log4j\"},\"relatedVulnerabilities\":[{\"id\":\"GHSA-1\"},{\"id\":\"CVE-2021-"
              "44228\"}]},{\"vulnerability\":{\"id\":\"CVE-2\",\"severity\":\"Negligible\",\"fix\":"
              "{\"state\":\"wont-fix\"}},\"artifact\":{\"name\":\"bash\"}}]}}}",
              grype);
}

static void test_vulnerabilities__of_osv_scanner(void **)
{
    static const char *const parts[] = {
        "\"critical\":{\"fixable\":[\"CVE-2021-3121 protobuf\"],\"unfixable\":[]}",
        "\"aliases\":{\"CVE-2021-3121\":[\"GHSA-1\",\"GO-1\"]}",
        "\"unknown\":{\"fixable\":[],\"unfixable\":[\"RUSTSEC-1 serde\"]}", NULL};
    char *written;

    expect_in(
        "{\"scanner\":{\"result\":{\"results\":[{\"source\":{\"path\":\"go.mod\"},\"packages\":["
        "{\"package\":{\"name\":\"protobuf\",\"version\":\"1.3.1\"},\"vulnerabilities\":["
        "{\"id\":\"GO-1\"},{\"id\":\"GHSA-1\",\"affected\":[{\"package\":{\"name\":\"protobuf\"},"
        "\"ranges\":[{\"events\":["
        "{\"introduced\":\"0\"},{\"fixed\":\"1.3.2\"}]}]}]}],\"groups\":[{\"ids\":[\"GO-1\","
        "\"GHSA-1\"],\"aliases\":[\"CVE-2021-3121\",\"GO-1\"],\"max_severity\":\"9.6\"}]},"
        "{\"package\":{\"name\":\"serde\"},\"vulnerabilities\":[{\"id\":\"RUSTSEC-1\"}],"
        "\"groups\":[{\"ids\":[\"RUSTSEC-1\"],\"max_severity\":\"\"}]}]}]}}}",
        parts);
    written = scan("{\"scanner\":{\"result\":{\"results\":[],\"experimental_config\":{}}}}");
    assert_non_null(written);
    free(written);
    assert_null(scan("{\"scanner\":{\"result\":{\"results\":[]}}}"));
    assert_null(scan("{\"scanner\":{\"result\":{\"results\":[{\"check_id\":\"x\"}]}}}"));
}

/* The severity that a report with this one has; ratings is JSON. */
static void expect_severity(const char *ratings, const char *wanted)
{
    char text[400], part[80];

    snprintf(text, sizeof text, "{\"scanner\":{\"result\":[{\"id\":\"CVE-1\",\"severity\":%s}]}}",
             ratings);
    snprintf(part, sizeof part, "\"%s\":{\"fixable\":[\"CVE-1\"]", wanted);
    expect_in(text, (const char *const[]){part, NULL});
}

/* Scores are those that the calculators of FIRST and NVD give for these vectors. */
static void test_vulnerabilities__are_rated_by_words_scores_and_vectors(void **)
{
    expect_severity("[{\"score\":\"Important\"}]", "high");
    expect_severity("[{\"score\":\"moderate\"}]", "medium");
    expect_severity("[{\"score\":\"unimportant\"}]", "low");
    expect_severity("[{\"score\":\"not yet assigned\"}]", "unknown");
    expect_severity("[]", "unknown");
    expect_severity("\"HIGH\"", "high");
    expect_severity("{\"score\":4}", "medium");
    expect_severity("[\"low\",\"CRITICAL\"]", "critical");
    expect_severity("[7.5,{\"score\":\"low\"}]", "high");
    expect_severity("[{\"score\":\"CVSS:3.1/AV:N/AC:H/PR:N/UI:N/S:C/C:H/I:H/A:H\"}]", "critical");
    expect_severity("[{\"score\":\"CVSS:3.0/AV:N/AC:L/PR:N/UI:N/S:U/C:N/I:N/A:H\"}]", "high");
    expect_severity("[{\"score\":\"AV:N/AC:L/Au:N/C:P/I:N/A:N\"}]", "medium");
    expect_severity(
        "[{\"score\":\"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N\"}]",
        "critical");
    expect_severity(
        "[{\"score\":\"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:L/VI:N/VA:N/SC:N/SI:N/SA:N\"}]",
        "medium");
}

static void test_vulnerabilities__with_a_rating_that_cannot_be_read_are_critical(void **)
{
    expect_severity("[{\"score\":\"awful\"}]", "critical");
    expect_severity("[{\"score\":\"CVSS:3.1/AV:N\"}]", "critical");
    expect_severity("[{\"score\":\"CVSS:9.0/AV:N\"}]", "critical");
    expect_severity("[{\"score\":\"awful\"},{\"score\":\"n/a\"}]", "critical");
    expect_severity("[{\"score\":\"n/a\"},{\"score\":\"awful\"}]", "critical");
    /* Another method can. */
    expect_severity("[{\"score\":\"awful\"},{\"score\":\"low\"}]", "low");
}

static void test_cvss__scores_of_the_specifications(void **)
{
    static const struct {
        const char *vector;
        double score;
    } examples[] = {
        {"CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H", 9.8},
        {"CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:C/C:H/I:H/A:H", 10.0},
        {"CVSS:3.1/AV:N/AC:H/PR:N/UI:N/S:C/C:H/I:H/A:H", 9.0},
        {"CVSS:3.1/AV:N/AC:L/PR:N/UI:R/S:C/C:L/I:L/A:N", 6.1},
        {"CVSS:3.1/AV:L/AC:L/PR:L/UI:N/S:U/C:H/I:H/A:H/E:P/RL:O", 7.8},
        {"CVSS:3.0/AV:P/AC:L/PR:N/UI:N/S:U/C:N/I:N/A:N", 0.0},
        {"AV:N/AC:L/Au:N/C:N/I:N/A:C", 7.8},
        {"AV:N/AC:L/Au:N/C:C/I:C/A:C", 10.0},
        {"AV:L/AC:H/Au:N/C:C/I:C/A:C", 6.2},
        /* These have the impacts of the second and fourth vectors, but on subsequent systems. */
        {"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:N/VI:N/VA:N/SC:H/SI:H/SA:H", 10.0},
        {"CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:P/VC:N/VI:N/VA:N/SC:L/SI:L/SA:N", 6.1},
    };

    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        double score = -1;

        assert_true(cvss_score(examples[i].vector, &score));
        if (score < examples[i].score - 0.01 || score > examples[i].score + 0.01) {
            fail_msg("%s: %f", examples[i].vector, score);
        }
    }
}

static void test_cvss__a_vector_needs_every_base_metric(void **)
{
    static const char *const vectors[] = {
        "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H",
        "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:X",
        "CVSS:3.1/AV:X/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H",
        "CVSS:3.1/AV:N/AC:L/UI:N/S:U/C:H/I:H/A:H",
        "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/C:H/I:H/A:H",
        "CVSS:4.0/AV:N/AC:L/AT:N/PR:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N",
        "AV:N/AC:L/Au:N/C:N/I:N"};
    double score;

    for (size_t i = 0; i < sizeof vectors / sizeof vectors[0]; i++) {
        if (cvss_score(vectors[i], &score)) {
            fail_msg("%s has the score %f", vectors[i], score);
        }
    }
}

static void test_vulnerabilities__a_rating_of_more_than_300_characters_is_not_read(void **)
{
    char rating[320];

    snprintf(rating, sizeof rating, "\"%0300d\"", 1);
    expect_severity(rating, "low");
    snprintf(rating, sizeof rating, "\"%0301d\"", 1);
    expect_severity(rating, "critical");
}

static void test_vulnerabilities__count_once_for_each_version(void **)
{
    static const char *const trivy[] = {"[\"CVE-1 busybox@1.36\",\"CVE-1 busybox@1.37\"]", NULL};
    static const char *const grype[] = {"[\"CVE-1 avro@1.11.1\",\"CVE-1 avro@1.9.2\"]", NULL};

    expect_in(
        "{\"scanner\":{\"result\":{\"SchemaVersion\":2,\"Results\":[{\"Vulnerabilities\":["
        "{\"VulnerabilityID\":\"CVE-1\",\"PkgName\":\"busybox\",\"InstalledVersion\":\"1.36\"},"
        "{\"VulnerabilityID\":\"CVE-1\",\"PkgName\":\"busybox\",\"InstalledVersion\":\"1.37\"},"
        "{\"VulnerabilityID\":\"CVE-1\",\"PkgName\":\"busybox\",\"InstalledVersion\":\"1.36\"}"
        "]}]}}}",
        trivy);
    expect_in("{\"scanner\":{\"result\":{\"matches\":["
              "{\"vulnerability\":{\"id\":\"CVE-1\"},\"artifact\":{\"name\":\"avro\",\"version\":"
              "\"1.11.1\"}},{\"vulnerability\":{\"id\":\"CVE-1\"},\"artifact\":{\"name\":\"avro\","
              "\"version\":\"1.9.2\"}}]}}}",
              grype);
}

static void test_vulnerabilities__of_another_form_are_refused(void **)
{
    static const char *const texts[] = {"{}", "{\"scanner\":{}}", "{\"scanner\":{\"result\":{}}}",
                                        "{\"scanner\":{\"result\":\"none\"}}",
                                        "{\"scanner\":{\"result\":[{\"severity\":[]}]}}"};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_null(scan(texts[i]));
    }
}

/* --- other tools ------------------------------------------------------------------------------ */

/* As tools write them; the statement around them says nothing more. */
#define SNYK                                                                                       \
    "{\"ok\":false,\"dependencyCount\":91,\"packageManager\":\"deb\",\"vulnerabilities\":["        \
    "{\"id\":\"SNYK-DEBIAN12-ZLIB-6008963\",\"severity\":\"critical\",\"packageName\":\"zlib/"     \
    "zlib1g\",\"version\":\"1:1.2.13\",\"identifiers\":{\"CVE\":[\"CVE-2023-45853\"],\"CWE\":["    \
    "\"CWE-190\"]}},{\"id\":\"snyk:lic:deb:x:GPL-2.0\",\"type\":\"license\",\"severity\":"         \
    "\"high\"}],"                                                                                  \
    "\"applications\":[{\"packageManager\":\"npm\",\"vulnerabilities\":[{\"id\":\"SNYK-JS-MS-1\"," \
    "\"severity\":\"low\",\"packageName\":\"ms\",\"version\":\"1\",\"fixedIn\":[\"2\"]}]}]}"

static void test_vulnerabilities__of_snyk(void **)
{
    static const char *const parts[] = {
        "\"critical\":{\"fixable\":[],\"unfixable\":[\"CVE-2023-45853 zlib1g\"]}",
        "\"high\":{\"fixable\":[],\"unfixable\":[]}",
        "\"low\":{\"fixable\":[\"SNYK-JS-MS-1 ms\"]",
        "\"aliases\":{\"CVE-2023-45853\":[\"SNYK-DEBIAN12-ZLIB-6008963\"]}",
        "\"scanner\":\"pkg:github/snyk/cli\"",
        NULL};

    expect_in("{\"scanner\":{\"result\":" SNYK "}}", parts);
    /* Signed as it is: one project, or several. */
    expect_in(SNYK, parts);
    expect_in("[" SNYK "," SNYK "]", parts);
    assert_null(scan("{\"ok\":false,\"error\":\"no token\",\"path\":\"web\"}"));
    assert_null(scan("[" SNYK ",{\"ok\":false,\"error\":\"no token\"}]"));
}

static void test_vulnerabilities__of_clair(void **)
{
    static const char *const parts[] = {
        "\"high\":{\"fixable\":[\"RHSA-2021:1610 curl\",\"RHSA-2021:1610 "
        "libcurl\"],\"unfixable\":[]}",
        "\"aliases\":{\"RHSA-2021:1610\":[\"CVE-2020-8284\",\"CVE-2020-8285\"]}", NULL};

    expect_in(
        "{\"manifest_hash\":\"sha256:0\",\"packages\":{\"1\":{\"name\":\"curl\",\"version\":"
        "\"7.61\"},\"2\":{\"name\":\"libcurl\",\"version\":\"7.61\"}},\"vulnerabilities\":{"
        "\"9\":{\"name\":\"RHSA-2021:1610: curl security update (Moderate)\",\"links\":"
        "\"https://access/errata/RHSA-2021:1610 https://access/cve/CVE-2020-8284 "
        "https://access/cve/CVE-2020-8285\",\"normalized_severity\":\"High\","
        "\"fixed_in_version\":\"7.61-18\"}},\"package_vulnerabilities\":{\"1\":[\"9\"],\"2\":["
        "\"9\"]}}",
        parts);
}

static void test_vulnerabilities__of_docker_scout_and_gitlab(void **)
{
    static const char *const scout[] = {
        "\"high\":{\"fixable\":[\"CVE-1 alpine/openssl\"],\"unfixable\":[\"CVE-2 "
        "alpine/openssl\"]}",
        NULL};
    static const char *const gitlab[] = {
        "\"high\":{\"fixable\":[],\"unfixable\":[\"CVE-1 glibc\"]}",
        "\"time\":\"2026-12-20T06:30:00.000Z\"", NULL};

    expect_in(
        "[{\"purl\":\"pkg:apk/alpine/openssl@3.3.7-r1?os_name=alpine\",\"vulnerabilities\":["
        "{\"source_id\":\"CVE-1\",\"cvss\":{\"severity\":\"HIGH\"},\"fixed_by\":\"3.3.7-r2\"},"
        "{\"source_id\":\"CVE-2\",\"cvss\":{\"score\":\"7.5\"}}]}]",
        scout);
    expect_in(
        "{\"version\":\"15.0.0\",\"scan\":{\"type\":\"container_scanning\",\"status\":"
        "\"success\",\"end_time\":\"2026-12-20T06:30:00Z\"},\"vulnerabilities\":[{\"id\":\"0a1b\","
        "\"severity\":\"High\",\"solution\":\"No solution provided\",\"identifiers\":[{\"type\":"
        "\"cve\",\"value\":\"CVE-1\"}],\"location\":{\"dependency\":{\"package\":{\"name\":"
        "\"glibc\"},\"version\":\"2.24\"}}}]}",
        gitlab);
    assert_null(scan("{\"scan\":{\"type\":\"sast\"},\"vulnerabilities\":[]}"));
}

/* --- what does not count ---------------------------------------------------------------------- */

static void expect_refusal(const char *text, const char *part)
{
    json_t *predicate = parse(text), *details = json_object();
    struct reason why = {""};

    assert_int_equal(read_report(predicate, json_object_get(predicate, "scanner"), details, &why),
                     ERROR_INVALID);
    if (strstr(why.text, part) == NULL) {
        fail_msg("%s is not in %s", part, why.text);
    }
    json_decref(details);
    json_decref(predicate);
}

static void test_vulnerabilities__a_refusal_says_what_was_found(void **)
{
    expect_refusal(
        "{\"scanner\":{\"result\":{\"version\":\"2.1.0\",\"runs\":[{\"tool\":{\"driver\":{"
        "\"name\":\"Trivy\"}},\"results\":[]}]}}}",
        "SARIF by Trivy");
    expect_refusal(
        "{\"scanner\":{\"result\":{\"bomFormat\":\"CycloneDX\",\"vulnerabilities\":[]}}}", "SBOM");
    /* What `cosign attest --type vuln` makes of any other JSON. */
    expect_refusal("{\"scanner\":{\"uri\":\"\",\"db\":{\"uri\":\"\"},\"result\":null}}",
                   "no scanner.result");
    expect_refusal("{\"scanner\":{\"result\":{\"matches\":[{\"vulnerability\":{}}]}}}", "no id");
    expect_refusal("{\"scanner\":{\"result\":{\"Results\":[{\"Vulnerabilities\":{}}]}}}",
                   "must be a list");
}

static void test_vulnerabilities__a_scanner_that_looked_at_nothing_says_so(void **)
{
    static const char *const texts[] = {
        "{\"scanner\":{\"result\":{\"SchemaVersion\":2,\"ArtifactName\":\"web\"}}}",
        "{\"scanner\":{\"result\":{\"Results\":[{\"Target\":\"/key\",\"Class\":\"secret\"}]}}}",
        "{\"scanner\":{\"result\":{\"matches\":[],\"distro\":{\"name\":\"\"}}}}",
        "{\"ok\":true,\"dependencyCount\":0,\"vulnerabilities\":[]}",
        "{\"manifest_hash\":\"sha256:0\",\"packages\":{},\"vulnerabilities\":{}}"};
    static const char clean[] = "{\"scanner\":{\"result\":{\"Results\":[{\"Target\":\"web (debian "
                                "12)\",\"Class\":\"os-pkgs\"},"
                                "{\"Target\":\"/key\",\"Class\":\"secret\"}]}}}";
    char *written;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        expect_in(texts[i], (const char *const[]){"\"nothing\":", NULL});
    }
    written = scan(clean);
    assert_non_null(written);
    assert_null(strstr(written, "nothing"));
    free(written);
}

/* The details of a report in single quotes, which the caller owns; NULL: it is refused. */
static json_t *details_of(const char *quoted)
{
    json_t *report = quoted_json(quoted), *details = json_object();
    struct reason why = {""};

    if (read_report(report, report, details, &why) != OK) {
        json_decref(details);
        details = NULL;
    }
    json_decref(report);
    return details;
}

#define PROJECT(n, more) "{'ok': true, 'dependencyCount': " #n ", 'vulnerabilities': []" more "}"
#define OSV(groups)                                                                                \
    "{'results': [{'packages': [{'package': {}, 'vulnerabilities': [{'id': 'A'}], 'groups': "      \
    "[" groups "]}]}]}"
#define GITLAB(status)                                                                             \
    "{'scan': {'type': 'container_scanning', 'status': '" status "'}, 'vulnerabilities': []}"
#define CLAIR(joined)                                                                              \
    "{'manifest_hash': '', 'packages': {'1': {}}, 'vulnerabilities': {'9': {'name': 'A'}}, "       \
    "'package_vulnerabilities': {" joined "}}"

static void test_vulnerabilities__a_report_counts_if_any_part_of_it_saw_packages(void **)
{
    static const struct {
        const char *name, *report, *result;
    } rows[] = {
        {"Trivy, last", "{'Results': [{'Class': 'secret'}, {'Class': 'lang-pkgs'}]}", "read"},
        {"Trivy, neither", "{'Results': [{'Class': 'secret'}, {'Class': 'config'}]}", "nothing"},
        {"Snyk, first", "[" PROJECT(1, "") "," PROJECT(0, "") "]", "read"},
        {"Snyk, last", "[" PROJECT(0, "") "," PROJECT(1, "") "]", "read"},
        {"Snyk, neither", "[" PROJECT(0, "") "," PROJECT(0, "") "]", "nothing"},
        {"Snyk, the system", PROJECT(1, ", 'applications': [" PROJECT(0, "") "]"), "read"},
        {"Snyk, an application", PROJECT(0, ", 'applications': [" PROJECT(1, "") "]"), "read"},
        {"OSV-Scanner", OSV("{'ids': ['A']}"), "read"},
        {"OSV-Scanner, a finding outside of groups", OSV(""), "refused"},
        {"GitLab", GITLAB("success"), "read"},
        {"GitLab, a scan that failed", GITLAB("failure"), "refused"},
        {"Snyk, an application that failed", PROJECT(1, ", 'applications': [{}]"), "refused"},
        {"Clair", CLAIR("'1': ['9']"), "read"},
        {"Clair, a finding of no package", CLAIR(""), "refused"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *details = details_of(rows[i].report);
        const char *result = details == NULL                               ? "refused"
                             : json_object_get(details, "nothing") != NULL ? "nothing"
                                                                           : "read";

        if (strcmp(result, rows[i].result) != 0) {
            fail_msg("%s: %s", rows[i].name, result);
        }
        json_decref(details);
    }
}

#define OF_SNYK(more)  "{'ok': false, 'vulnerabilities': [{'id': 'A', 'severity': 'low'" more "}]}"
#define OF_TRIVY(list) "{'Results': [{'Vulnerabilities': [" list "]}]}"
#define LOW(id, more)  "{'VulnerabilityID': '" id "', 'Severity': 'LOW'" more "}"
#define FIX(id, text)  LOW(id, ", 'FixedVersion': '" text "'")
#define AT(version)    LOW("A", ", 'PkgName': 'p', 'InstalledVersion': '" version "'")

static void test_vulnerabilities__keep_their_fixes_and_versions(void **)
{
    static const struct {
        const char *name, *report, *low, *details;
    } rows[] = {
        {"no fix", OF_SNYK(""), "{'unfixable': ['A']}", "{'fixes': null}"},
        {"an upgrade", OF_SNYK(", 'isUpgradable': true"), "{'fixable': ['A']}",
         "{'fixes': {'low': ['']}}"},
        {"the nearest fix", OF_SNYK(", 'nearestFixedInVersion': '2'"), "{'fixable': ['A']}",
         "{'fixes': {'low': ['2']}}"},
        {"a fix for only the second", OF_TRIVY(LOW("A", "") "," FIX("B", "1:2.0~a")),
         "{'fixable': ['B'], 'unfixable': ['A']}", "{'fixes': {'low': ['1:2.0~a']}}"},
        {"a range", OF_TRIVY(FIX("A", "2") "," FIX("B", ">= 3")), "{'fixable': ['A', 'B']}",
         "{'fixes': {'low': ['2', '>= 3']}}"},
        {"two versions", OF_TRIVY(AT("1:3.0") "," AT("v4")),
         "{'unfixable': ['A p@v4', 'A p@1:3.0']}", "{'versions': {'p': ['4', '3.0']}}"},
        {"an unknown version after a known one", OF_TRIVY(AT("1") "," AT("")),
         "{'unfixable': ['A p', 'A p']}", "{'versions': {'p': ['1']}}"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *details = details_of(rows[i].report);

        assert_quoted_members(rows[i].name, details, rows[i].details);
        assert_quoted_members(rows[i].name,
                              json_object_get(json_object_get(details, "vulnerabilities"), "low"),
                              rows[i].low);
        json_decref(details);
    }
}

/* --- long reports ----------------------------------------------------------------------------- */

static void test_vulnerabilities__keep_all_aliases(void **)
{
    static const char *const parts[] = {"\"A9\",\"CVE-7\",\"B1\"", NULL};

    expect_in(
        "{\"scanner\":{\"result\":[{\"id\":\"X\",\"aliases\":[\"A1\",\"A2\",\"A3\",\"A4\",\"A5\","
        "\"A6\",\"A7\",\"A8\",\"A9\",\"CVE-7\"]},{\"id\":\"X\",\"aliases\":[\"A1\",\"B1\"]}]}}",
        parts);
}

/* A report has 20,000 vulnerabilities. Below LEVEL_12, they are only counted. */
static void test_vulnerabilities__of_a_huge_report_are_counted(void **)
{
    json_t *result = json_array(), *details = json_object();
    json_t *scanner = json_pack("{s:o}", "result", result);
    struct reason why = {""};
    const json_t *lists;
    char id[40], alias[40];

    for (int i = 0; i < 20000; i++) {
        snprintf(id, sizeof id, "GHSA-%d", i);
        snprintf(alias, sizeof alias, "CVE-2026-%d", i);
        json_array_append_new(result, json_pack("{s:s, s:s, s:[s]}", "id", id, "severity",
                                                i == 7 ? "high" : "low", "aliases", alias));
    }
    assert_int_equal(read_report(scanner, scanner, details, &why), OK);
    lists = json_object_get(details, "vulnerabilities");
    assert_int_equal(json_integer_value(json_object_get(json_object_get(lists, "low"), "fixable")),
                     19999);
    assert_quoted_members("high", json_object_get(lists, "high"), "{'fixable': 1}");
    assert_true(json_dumpb(details, NULL, 0, JSON_COMPACT) < EVIDENCE_DETAILS_MAX);
    json_decref(details);
    json_decref(scanner);
}

/* Seconds of processor time for n groups that name one vulnerability of n versions. */
static double time_of_groups(int n)
{
    json_t *events = json_array(), *groups = json_array(), *details = json_object();
    json_t *scanner = json_pack("{s:{s:[{s:[{s:{s:s}, s:[{s:s, s:[{s:[{s:o}]}]}], s:o}]}]}}",
                                "result", "results", "packages", "package", "name", "x",
                                "vulnerabilities", "id", "A", "affected", "ranges", "events",
                                events, "groups", groups);
    struct reason why = {""};
    clock_t start;
    double time;

    assert_non_null(scanner);
    for (int i = 0; i < n; i++) {
        json_array_append_new(events, json_pack("{s:s}", "introduced", "1"));
        json_array_append_new(groups, json_pack("{s:[s]}", "ids", "A"));
    }
    start = clock();
    assert_int_equal(read_report(scanner, scanner, details, &why), OK);
    time = (double)(clock() - start) / CLOCKS_PER_SEC;
    json_decref(details);
    json_decref(scanner);
    return time;
}

/* Each is read once: by their product, ten times as many would take a hundred times as long. */
static void test_vulnerabilities__take_time_by_the_size_of_the_report(void **)
{
    assert_true(time_of_groups(30000) < 0.3 + 30 * time_of_groups(3000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vulnerabilities__of_in_toto),
        cmocka_unit_test(test_vulnerabilities__of_one_architecture_tell_it),
        cmocka_unit_test(test_vulnerabilities__of_trivy_and_grype),
        cmocka_unit_test(test_vulnerabilities__of_osv_scanner),
        cmocka_unit_test(test_vulnerabilities__are_rated_by_words_scores_and_vectors),
        cmocka_unit_test(test_vulnerabilities__with_a_rating_that_cannot_be_read_are_critical),
        cmocka_unit_test(test_cvss__scores_of_the_specifications),
        cmocka_unit_test(test_vulnerabilities__count_once_for_each_version),
        cmocka_unit_test(test_vulnerabilities__of_another_form_are_refused),
        cmocka_unit_test(test_vulnerabilities__of_snyk),
        cmocka_unit_test(test_vulnerabilities__of_clair),
        cmocka_unit_test(test_vulnerabilities__of_docker_scout_and_gitlab),
        cmocka_unit_test(test_vulnerabilities__a_refusal_says_what_was_found),
        cmocka_unit_test(test_vulnerabilities__a_scanner_that_looked_at_nothing_says_so),
        cmocka_unit_test(test_vulnerabilities__keep_all_aliases),
        cmocka_unit_test(test_vulnerabilities__of_a_huge_report_are_counted),
        cmocka_unit_test(test_vulnerabilities__take_time_by_the_size_of_the_report),
        cmocka_unit_test(test_cvss__a_vector_needs_every_base_metric),
        cmocka_unit_test(test_vulnerabilities__a_rating_of_more_than_300_characters_is_not_read),
        cmocka_unit_test(test_vulnerabilities__a_report_counts_if_any_part_of_it_saw_packages),
        cmocka_unit_test(test_vulnerabilities__keep_their_fixes_and_versions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
