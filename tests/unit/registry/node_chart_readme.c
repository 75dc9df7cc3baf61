/* Random archives of Helm charts: the chart's own README is found wherever it is, and a truncated
 * archive never gives a wrong text. */

#include "base/bytes.h"
#include "node/api/lists/chart_files.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/gzip.h"
#include "tests/lib/tar_entry.h"
#include "tests/lib/test.h"

#include <stdio.h>

constexpr unsigned BLOCK = 512;
constexpr unsigned CONTENT_MAX = 2000;
constexpr unsigned README_MAX = 1500;

static const char *const others[] = {"web/Chart.yaml", "web/charts/db/README.md", "README.md",
                                     "web/README.md.orig", "web/templates/readme"};

/* Append a file with random content to the archive, and its content to copy unless that is NULL. */
static void add_file(struct fuzz *fuzz, struct buffer *tar, const char *path, struct buffer *copy)
{
    size_t size = fuzz_number(fuzz, CONTENT_MAX);
    char header[BLOCK] = {[156] = '0'};

    snprintf(header, 100, "%s", path);
    snprintf(header + 124, 12, "%011o", (unsigned)size);
    tar_entry_fix_sum((uint8_t *)header);
    buffer_append(tar, bytes_of(header, sizeof header));
    for (size_t i = 0; i < size || i % BLOCK != 0; i++) {
        uint8_t byte = i < size ? (uint8_t)fuzz_number(fuzz, 256) : 0;

        buffer_append_byte(tar, byte);
        if (copy != NULL && i < size) {
            buffer_append_byte(copy, byte);
        }
    }
}

static void check_archive(struct fuzz *fuzz)
{
    static const char end[2 * BLOCK];
    size_t n = fuzz_number(fuzz, 6), at = fuzz_number(fuzz, 6);
    struct buffer tar, packed, readme, found;
    bool is_plain;

    buffer_init(&tar, 1u << 20);
    buffer_init(&readme, README_MAX); /* It ignores the bytes over the limit. */
    buffer_init(&found, README_MAX);
    for (size_t i = 0; i < n; i++) {
        add_file(fuzz, &tar, i == at ? "web/ReadMe.md" : others[fuzz_number(fuzz, 5)],
                 i == at ? &readme : NULL);
    }
    buffer_append(&tar, bytes_of(end, sizeof end));
    gzip_pack(buffer_view(&tar), &packed);

    enum error expected = at < n ? OK : ERROR_NOT_FOUND;
    struct bytes cut = bytes_slice(buffer_view(&packed), 0, fuzz_number(fuzz, packed.size));
    enum error error = chart_readme_read(cut, README_MAX, &found, &is_plain, NULL);

    assert_true(error == ERROR_INVALID ||
                (error == expected && bytes_equal(buffer_view(&found), buffer_view(&readme))));
    buffer_clear(&found);
    assert_int_equal(chart_readme_read(buffer_view(&packed), README_MAX, &found, &is_plain, NULL),
                     expected);
    assert_true(bytes_equal(buffer_view(&found), buffer_view(&readme)));
    buffer_release(&tar);
    buffer_release(&packed);
    buffer_release(&readme);
    buffer_release(&found);
}

static void test_chart_readme__random_archives(void **)
{
    struct fuzz fuzz = {.seed = 1};

    for (unsigned i = 0; i < 300; i++) {
        check_archive(&fuzz);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chart_readme__random_archives),
    };

    return cmocka_run_group_tests_name("node/chart_readme", tests, NULL, NULL);
}
