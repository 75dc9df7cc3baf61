/* Which findings an exception covers. */

#include "promotion/changes/exception_commands.h"
#include "promotion/record/scan_exceptions.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/exceptions.h"
#include "tests/lib/finding_fixture.h"

#include <stdlib.h>

#define SET                                                                                        \
    "{\"CVE-1\": [{\"name\": \"one\", \"package\": \"\"}],"                                        \
    " \"CVE-2\": [{\"name\": \"ssl\", \"package\": \"openssl\"},"                                  \
    "             {\"name\": \"zip\", \"package\": \"zlib\"}],"                                    \
    " \"CVE-5\": [{\"name\": \"npm\", \"package\": \"pkg:npm/sqlite3@5\"},"                        \
    "             {\"name\": \"amd\", \"package\": \"pkg:deb/debian/c?arch=amd64\"},"              \
    "             {\"name\": \"x86\", \"package\": \"pkg:deb/debian/c?arch=i386\"}],"              \
    " \"GHSA-ABC\": [{\"name\": \"advisory\", \"package\": \"\"}]}"

/* wanted: the names as JSON, or "null". */
static void expect_of(const struct scan_finding *finding, const char *wanted)
{
    json_t *set = json_loads(SET, 0, NULL), *names = scan_exceptions_match(set, finding);
    char *text = json_dumps(names != NULL ? names : json_null(), JSON_ENCODE_ANY | JSON_COMPACT);

    assert_string_equal(text, wanted);
    assert_null(scan_exceptions_match(NULL, finding));
    free(text);
    json_decref(names);
    json_decref(set);
}

/* Copy words to memory as a list. */
static struct scan_texts split(const char *words, char memory[200])
{
    size_t size = (size_t)snprintf(memory, 200, "%s", words);

    for (size_t i = 0; i < size; i++) {
        memory[i] = memory[i] == ' ' ? '\0' : memory[i];
    }
    return (struct scan_texts){memory, memory + size + (size > 0)};
}

/* ids and purls have spaces between them. */
static void expect(const char *ids, const char *name, const char *purls, const char *wanted)
{
    char memory[2][200];
    struct scan_package package = {.name = name, .version = "", .purls = split(purls, memory[0])};

    expect_of(&(struct scan_finding){.ids = split(ids, memory[1]), .package = &package}, wanted);
}

static void test_scan_exceptions__cover_only_their_id_and_package(void **)
{
    expect("CVE-1", "anything", "", "[\"one\"]");
    expect("cve-1", "", "", "[\"one\"]");
    expect("CVE-11", "anything", "", "null");
    expect("CVE-2", "zlib", "", "[\"zip\"]");
    expect("CVE-2", "zlib1g", "", "null");
    expect("CVE-2", "", "", "null");
}

static void test_scan_exceptions__an_advisory_needs_one_for_each_of_its_cves(void **)
{
    expect("GHSA-xyz CVE-1", "a", "", "[\"one\"]");
    expect("CVE-3 GHSA-abc", "a", "", "[\"advisory\"]");
    expect("ALAS-1 CVE-1 CVE-3", "a", "", "null");
    expect("ALAS-1 CVE-1 CVE-2", "a", "", "null");
    expect("ALAS-1 CVE-1 CVE-2", "openssl", "", "[\"one\",\"ssl\"]");
    expect("GHSA-abc CVE-3 CVE-4", "a", "", "[\"advisory\"]");
    expect("CVE-3 CVE-1", "a", "", "null");
}

static void test_scan_exceptions__with_a_package_url_cover_no_namesake(void **)
{
    expect("CVE-5", "sqlite3", "pkg:npm/sqlite3@5", "[\"npm\"]");
    expect("CVE-5", "sqlite3", "pkg:npm/sqlite3@6", "null");
    expect("CVE-5", "sqlite3", "pkg:deb/debian/sqlite3@5", "null");
    expect("CVE-2", "zlib", "pkg:deb/debian/zlib@1", "[\"zip\"]");
}

static void test_scan_exceptions__must_cover_each_architecture(void **)
{
    expect("CVE-5", "c", "pkg:deb/debian/c?arch=amd64 pkg:deb/debian/c?arch=i386",
           "[\"amd\",\"x86\"]");
    expect("CVE-5", "c", "pkg:deb/debian/c?arch=amd64 pkg:deb/debian/c?arch=arm64", "null");
}

static enum error put(struct catalog_fixture *fixture, const char *package)
{
    const struct exception_record exception = {.name = text_of("e"),
                                               .vulnerability = text_of("CVE-1"),
                                               .repositories = text_of("other/**"),
                                               .package = text_of(package),
                                               .reason = text_of("unused"),
                                               .until_ms = HOUR_MS};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_exception_put(&command, &id, text_of("admin"), &exception);
    return fixture_apply(fixture, &command);
}

static void test_exception__with_an_unreadable_package_url_is_refused_from_level_12_on(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    assert_int_equal(put(&fixture, "pkg:lodash"), OK);
    shop_announce(&fixture, 1, LEVEL_12);
    shop_announce(&fixture, 2, LEVEL_12);
    assert_int_equal(put(&fixture, "pkg:lodash"), ERROR_INVALID);
    assert_non_null(strstr(fixture.result.why.text, "pkg:npm/lodash"));
    assert_int_equal(put(&fixture, "pkg:npm/lodash"), OK);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scan_exceptions__cover_only_their_id_and_package),
        cmocka_unit_test(test_scan_exceptions__an_advisory_needs_one_for_each_of_its_cves),
        cmocka_unit_test(test_scan_exceptions__with_a_package_url_cover_no_namesake),
        cmocka_unit_test(test_scan_exceptions__must_cover_each_architecture),
        cmocka_unit_test(
            test_exception__with_an_unreadable_package_url_is_refused_from_level_12_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
