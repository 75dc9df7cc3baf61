/* Which findings an exception covers. */

#include "promotion/record/scan_exceptions.h"
#include "tests/lib/finding_fixture.h"

#include <stdlib.h>

#define SET                                                                                        \
    "{\"CVE-1\": [{\"name\": \"one\", \"package\": \"\"}],"                                        \
    " \"CVE-2\": [{\"name\": \"ssl\", \"package\": \"openssl\"},"                                  \
    "             {\"name\": \"zip\", \"package\": \"zlib\"}],"                                    \
    " \"GHSA-ABC\": [{\"name\": \"advisory\", \"package\": \"\"}]}"

/* aliases: a JSON list. wanted: the names as JSON, or "null". */
static void expect(const char *id, const char *aliases, const char *package, const char *wanted)
{
    json_t *set = json_loads(SET, 0, NULL);
    json_t *details = json_pack("{s:{s:o}}", "aliases", id, json_loads(aliases, 0, NULL));
    json_t *names = scan_exceptions_match(set, details, id, package);
    char *text = json_dumps(names != NULL ? names : json_null(), JSON_ENCODE_ANY | JSON_COMPACT);

    assert_string_equal(text, wanted);
    free(text);
    json_decref(names);
    json_decref(details);
    json_decref(set);
}

static void test_scan_exceptions__cover_only_their_id_and_package(void **)
{
    expect("CVE-1", "[]", "anything", "[\"one\"]");
    expect("cve-1", "[]", "", "[\"one\"]");
    expect("CVE-11", "[]", "anything", "null");
    expect("CVE-2", "[]", "zlib", "[\"zip\"]");
    expect("CVE-2", "[]", "zlib1g", "null");
    expect("CVE-2", "[]", "", "null");
    assert_null(scan_exceptions_match(NULL, NULL, "CVE-1", ""));
}

static void test_scan_exceptions__an_advisory_needs_one_for_each_of_its_cves(void **)
{
    expect("GHSA-xyz", "[\"CVE-1\"]", "a", "[\"one\"]");
    expect("CVE-3", "[\"GHSA-abc\"]", "a", "[\"advisory\"]");
    expect("ALAS-1", "[\"CVE-1\", \"CVE-3\"]", "a", "null");
    expect("ALAS-1", "[\"CVE-1\", \"CVE-2\"]", "a", "null");
    expect("ALAS-1", "[\"CVE-1\", \"CVE-2\"]", "openssl", "[\"one\",\"ssl\"]");
    expect("GHSA-abc", "[\"CVE-3\", \"CVE-4\"]", "a", "[\"advisory\"]");
    expect("CVE-3", "[\"CVE-1\"]", "a", "null");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scan_exceptions__cover_only_their_id_and_package),
        cmocka_unit_test(test_scan_exceptions__an_advisory_needs_one_for_each_of_its_cves),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
