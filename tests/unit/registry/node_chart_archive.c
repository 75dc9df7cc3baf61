/* Charts are read as Helm reads them, and hostile ones are refused within little time and memory.
 */

#include "base/bytes.h"
#include "node/content/chart_archive.h"
#include "node/content/tar_reader.h"
#include "tests/lib/gzip.h"
#include "tests/lib/tar_entry.h"
#include "tests/lib/test.h"

#include <sys/resource.h>

constexpr size_t ROOM = 4 << 20;
constexpr long RESIDENT_MAX_KIB = 256 << 10; /* With room for the sanitizers. */
constexpr rlim_t CPU_SECONDS_MAX = 30;

static struct buffer tar;

static void add(char type, const char *path, const char *content)
{
    tar_entry_add(&tar, type, path, bytes_of_string(content));
}

/* An extended header with one record, whose value is the text, n times. */
static void add_record(const char *key, const char *text, size_t n)
{
    struct buffer record;

    buffer_init(&record, 2 * ROOM);
    buffer_print(&record, "%08zu %s=", strlen(key) + n * strlen(text) + 11, key);
    for (size_t i = 0; i < n; i++) {
        buffer_append_string(&record, text);
    }
    buffer_append_byte(&record, '\n');
    tar_entry_add(&tar, 'x', "pax", buffer_view(&record));
    buffer_release(&record);
}

/* files has "PATH=CONTENT " for each file that is read before the result. */
static void expect_packed(struct bytes packed, enum error result, const char *files)
{
    size_t room = ROOM;
    struct chart_archive *archive = chart_archive_open(packed, &room);
    struct rusage usage;
    struct buffer seen;
    const char *path;
    uint64_t size;
    enum error error;

    buffer_init(&seen, 4096);
    while ((error = chart_archive_next(archive, &path, &size)) == OK) {
        buffer_print(&seen, "%s=", path);
        assert_int_equal(chart_archive_read(archive, 3, &seen), OK);
        buffer_append_byte(&seen, ' ');
    }
    assert_string_equal(buffer_string(&seen), files);
    assert_int_equal(error, result);
    assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
    assert_true(usage.ru_maxrss < RESIDENT_MAX_KIB);
    chart_archive_close(archive);
    buffer_release(&seen);
}

/* Also empties the archive. */
static void expect(enum error result, const char *files)
{
    struct buffer packed;

    gzip_pack(buffer_view(&tar), &packed);
    expect_packed(buffer_view(&packed), result, files);
    buffer_release(&packed);
    buffer_clear(&tar);
}

static void test_chart_archive__reads_paths_as_helm_does(void **)
{
    add('5', "web/", "");
    add('0', "web/./charts//a", "1");
    add('0', "web\\charts\\b", "2");
    add('2', "web/link", "");
    add('7', "web/twice", "3");
    add('0', "web/twice", "4");
    add_record("path", "web/gr\xc3\xbc\xc3\x9f", 1);
    add('0', "web/short", "5");
    add_record("comment", "a path=web/hidden", 1);
    add('0', "web/shown", "6");
    add_record("size", "1", 1);
    add('0', "web/cut", "789");
    expect(ERROR_NOT_FOUND,
           "charts/a=1 charts/b=2 twice=3 twice=4 gr\xc3\xbc\xc3\x9f=5 shown=6 cut=7 ");
    add('0', "web/templates/../charts/a", "1");
    expect(ERROR_INVALID, "");
}

static void test_chart_archive__reads_several_gzip_members(void **)
{
    struct buffer both, part;

    add('0', "web/a", "1");
    add('0', "web/b", "2");
    buffer_init(&both, ROOM);
    for (size_t at = 0; at < tar.size; at += 700) {
        gzip_pack(bytes_slice(buffer_view(&tar), at, 700), &part);
        buffer_append(&both, buffer_view(&part));
        buffer_release(&part);
    }
    expect_packed(buffer_view(&both), ERROR_NOT_FOUND, "a=1 b=2 ");
    buffer_release(&both);
    buffer_clear(&tar);
}

static void test_chart_archive__limits_headers(void **)
{
    add_record("comment", "x", 60'000);
    add('0', "web/a", "1");
    add_record("comment", "x", 80'000);
    add('0', "web/b", "2");
    expect(ERROR_INVALID, "a=1 ");
    for (size_t i = 0; i < 1000; i++) {
        add_record("comment", "x", 1);
    }
    add('0', "web/a", "1");
    expect(ERROR_INVALID, "");
    add_record("path", "web/", 2000);
    add('0', "web/a", "1");
    expect(ERROR_INVALID, "");
    add_record("SCHILY.acl.ace", "owner@:r::allow,", 10);
    add('0', "web/a", "1");
    add_record("SCHILY.acl.ace", "owner@:r::allow,", 1000);
    add('0', "web/b", "2");
    expect(ERROR_INVALID, "a=1 ");
}

static void test_chart_archive__refuses_sparse_files(void **)
{
    add('x', "pax", "33 GNU.sparse.size=1000000000000\n22 GNU.sparse.map=9,1\n");
    add('0', "web/a", "1");
    expect(ERROR_INVALID, "");
    /* In this form, the map comes before the content, and states its own length. */
    add('x', "pax", "22 GNU.sparse.major=1\n22 GNU.sparse.minor=0\n");
    add('0', "web/a", "");
    buffer_append_string(&tar, "999999999\n");
    while (tar.size < 2 * ROOM) {
        buffer_append_string(&tar, "0\n");
    }
    expect(ERROR_INVALID, "");
}

/* Helm would take the link's content for the next header, and libarchive would skip it. */
static void test_chart_archive__refuses_links_with_content(void **)
{
    for (size_t i = 0; i < 2; i++) {
        add_record("linkpath", "web/a", 1);
        add('1', "web/link", i == 0 ? "" : "hidden");
        add('0', "web/b", "2");
        expect(i == 0 ? ERROR_NOT_FOUND : ERROR_INVALID, i == 0 ? "b=2 " : "");
    }
}

static void test_chart_archive__refuses_bombs_and_cuts(void **)
{
    add_record("size", "1000000000000", 1);
    add('0', "web/a", "123");
    while (tar.size < 2 * ROOM) {
        buffer_append_string(&tar, "0123456789");
    }
    expect(ERROR_TOO_LARGE, "a=123 ");
    add_record("size", "5000", 1);
    add('0', "web/a", "123");
    expect(ERROR_INVALID, "a=123 ");
    add('0', "web/a", "1");
    add('0', "web/b", "");
    buffer_set_size(&tar, tar.size - 1);
    expect(ERROR_INVALID, "a=1 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chart_archive__reads_paths_as_helm_does),
        cmocka_unit_test(test_chart_archive__reads_several_gzip_members),
        cmocka_unit_test(test_chart_archive__limits_headers),
        cmocka_unit_test(test_chart_archive__refuses_sparse_files),
        cmocka_unit_test(test_chart_archive__refuses_links_with_content),
        cmocka_unit_test(test_chart_archive__refuses_bombs_and_cuts),
    };
    int n_failed;

    CHECK(setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_SECONDS_MAX, CPU_SECONDS_MAX}) == 0);
    buffer_init(&tar, 3 * ROOM);
    n_failed = cmocka_run_group_tests_name("node/chart_archive", tests, NULL, NULL);
    buffer_release(&tar);
    return n_failed;
}
