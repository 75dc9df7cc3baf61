#include "base/bytes.h"
#include "base/error.h"
#include "cli/scans/package_list.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>

constexpr size_t LIMIT = 1 << 20;

#define LIST(components) "{\"bomFormat\": \"CycloneDX\", \"components\": [" components "]}"
#define SYSTEM(ref, name)                                                                          \
    "{\"bom-ref\": \"" ref "\", \"type\": \"operating-system\", \"name\": \"" name                 \
    "\", \"version\": \"3\"}"
#define PACKAGE(url) "{\"type\": \"library\", \"purl\": \"pkg:" url "\"}"
#define NO_URL       "{\"type\": \"library\", \"name\": \"zlib\"}"
#define OF_GRYPE(type)                                                                             \
    "{\"properties\": [{\"name\": \"syft:package:type\", \"value\": \"" type "\"}]}"

static json_t *read_list(const char *text)
{
    json_t *list;

    assert_int_equal(package_list_read(bytes_of_string(text), &list, NULL), OK);
    return list;
}

static void test_package_list_read__keeps_what_a_match_reads(void **)
{
    json_t *list = read_list("{\"bomFormat\": \"CycloneDX\", \"vulnerabilities\": [],"
                             "\"components\": [{\"type\": \"file\"}, " NO_URL "]}");
    json_t *expected = json_loads(LIST(NO_URL), 0, NULL);

    assert_true(json_equal(list, expected));
    json_decref(expected);
    json_decref(list);
    assert_int_equal(package_list_read(BYTES_LITERAL("{}"), &list, NULL), ERROR_INVALID);
    assert_int_equal(package_list_read(BYTES_LITERAL("[1]"), &list, NULL), ERROR_INVALID);
    assert_null(list);
}

static void test_package_list_summarize__tells_unknown_systems(void **)
{
    static const struct {
        const char *list, *system;
        uint64_t n_packages;
        bool is_unknown;
    } cases[] = {
        {LIST(""), "", 0, false},
        {LIST(PACKAGE("golang/a@1")), "", 1, false},
        {LIST(SYSTEM("a", "alpine") "," PACKAGE("apk/alpine/musl@1") "," NO_URL), "alpine 3", 1,
         false},
        {LIST(SYSTEM("a", "alpine") "," PACKAGE("golang/a@1")), "alpine 3", 1, false},
        {LIST(SYSTEM("a", "none") "," NO_URL "," PACKAGE("golang/a@1")), "", 1, true},
        {LIST(SYSTEM("a", "\\u001b[2J") "," NO_URL), "?[2J 3", 0, true},
        {LIST(PACKAGE("deb/libssl3@1")), "", 1, true},
        {LIST(OF_GRYPE("deb") "," PACKAGE("golang/a@1")), "", 1, true},
        {LIST(OF_GRYPE("binary") "," PACKAGE("golang/a@1")), "", 1, false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *list = read_list(cases[i].list);
        struct package_summary summary;

        package_list_summarize(list, &summary);
        assert_string_equal(summary.system, cases[i].system);
        assert_int_equal(summary.n_packages, cases[i].n_packages);
        assert_int_equal(summary.is_system_unknown, cases[i].is_unknown);
        json_decref(list);
    }
}

static void probe_of(const char *text, struct buffer *out)
{
    json_t *list = read_list(text);

    buffer_init(out, LIMIT);
    package_list_probe(list, out);
    json_decref(list);
}

static void test_package_list_probe__is_one_for_images_of_a_system(void **)
{
    struct buffer one, other, none;

    probe_of(LIST(SYSTEM("a", "alpine") "," PACKAGE("apk/alpine/musl@1?arch=x86_64&distro=3")),
             &one);
    probe_of(LIST(PACKAGE("apk/alpine/tzdata@2?arch=noarch") "," PACKAGE(
                 "apk/alpine/z@2?arch=x86_64&distro=3&upstream=a/b") "," SYSTEM("b", "alpine")),
             &other);
    probe_of(LIST(SYSTEM("a", "alpine") "," PACKAGE("npm/b@2")), &none);
    assert_string_equal(buffer_string(&one), buffer_string(&other));
    assert_non_null(
        strstr(buffer_string(&one), "pkg:apk/alpine/openssl@0.0.1-r0?arch=x86_64&distro=3"));
    assert_int_equal(none.size, 0);
    buffer_release(&one);
    buffer_release(&other);
    buffer_release(&none);
}

static enum error unpack(struct bytes packed, size_t limit, struct bytes expected)
{
    struct buffer text;
    enum error error;

    buffer_init(&text, limit);
    error = package_list_unpack(packed, &text, NULL);
    assert_true(error != OK || bytes_equal(buffer_view(&text), expected));
    buffer_release(&text);
    return error;
}

static void test_package_list_unpack__gives_all_or_an_error(void **)
{
    for (size_t size = 2; size < LIMIT; size *= 4) {
        struct buffer text, packed;

        buffer_init(&text, LIMIT);
        buffer_init(&packed, LIMIT);
        for (size_t i = 0; i < size; i++) {
            buffer_append_byte(&text, (uint8_t)(i * i * 2654435761u >> 13));
        }
        assert_int_equal(package_list_pack(buffer_view(&text), &packed, NULL), OK);
        assert_int_equal(unpack(buffer_view(&packed), size, buffer_view(&text)), OK);
        assert_int_equal(unpack(buffer_view(&packed), size - 1, BYTES_NONE), ERROR_TOO_LARGE);
        for (size_t cut = 1; cut <= packed.size; cut += 1 + cut / 2) {
            assert_int_equal(unpack(bytes_of(packed.data, packed.size - cut), size, BYTES_NONE),
                             ERROR_CORRUPT);
        }
        buffer_append_byte(&packed, 'x');
        assert_int_equal(unpack(buffer_view(&packed), size, BYTES_NONE), ERROR_CORRUPT);
        buffer_release(&text);
        buffer_release(&packed);
    }
}

static void add_package(json_t *list, const char *url, const char *group, json_t *name)
{
    json_array_append_new(
        json_object_get(list, "components"),
        json_pack("{ss ss* so ss}", "purl", url, "group", group, "name", name, "version", "1"));
}

static void test_package_list_installed__names_each_once_and_cuts_nothing(void **)
{
    json_t *list = read_list(LIST(SYSTEM("a", "debian") "," NO_URL));
    char *text;

    add_package(list, "pkg:npm/a", "@babel", json_string("core"));
    add_package(list, "pkg:npm/a", NULL, json_string("@babel/core"));
    add_package(list, "pkg:maven/a", "org.apache", json_string("log\t4j\n"));
    add_package(list, "pkg:deb/debian/libssl3", NULL, json_string("libssl3"));
    text = package_list_installed(list);
    assert_string_equal(text, "zlib\t\n@babel/core\t1\norg.apache:log?4j?\t1\nlibssl3\t1\n");
    free(text);
    for (int i = 0; i < 2000; i++) {
        add_package(list, "pkg:npm/a", NULL, json_sprintf("%0100d", i));
    }
    add_package(list, "pkg:rpm/redhat/bash", NULL, json_string("bash"));
    text = package_list_installed(list);
    assert_true(strlen(text) > 2000 * 100);
    assert_true(bytes_ends_with(bytes_of_string(text), BYTES_LITERAL("1999\t1\nbash\t1\n")));
    free(text);
    json_decref(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_package_list_read__keeps_what_a_match_reads),
        cmocka_unit_test(test_package_list_summarize__tells_unknown_systems),
        cmocka_unit_test(test_package_list_probe__is_one_for_images_of_a_system),
        cmocka_unit_test(test_package_list_installed__names_each_once_and_cuts_nothing),
        cmocka_unit_test(test_package_list_unpack__gives_all_or_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
