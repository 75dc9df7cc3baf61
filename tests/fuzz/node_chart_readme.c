/* Fuzz target: the archive of a Helm chart. The input is read as it is, and again with right
 * checksums and gzip around it, because random changes rarely leave a valid gzip stream. */

#include "base/assert.h"
#include "base/bytes.h"
#include "node/api/lists/chart_files.h"
#include "node/content/chart_archive.h"
#include "tests/lib/gzip.h"
#include "tests/lib/tar_entry.h"

constexpr unsigned README_MAX = 700;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_files(struct bytes archive)
{
    struct buffer out;
    bool is_plain;

    buffer_init(&out, README_MAX);
    enum error error = chart_readme_read(archive, README_MAX, &out, &is_plain, NULL);

    CHECK(error == OK || error == ERROR_NOT_FOUND || error == ERROR_INVALID);
    CHECK(buffer_status(&out) == OK);
    buffer_clear(&out);
    error = chart_values_read(archive, README_MAX, &out, NULL);
    CHECK(error == OK || error == ERROR_NOT_FOUND || error == ERROR_INVALID);
    CHECK(buffer_status(&out) == OK);
    buffer_clear(&out);
    error = archive_read_first_file(archive, README_MAX, &out);
    CHECK(error == OK || error == ERROR_NOT_FOUND || error == ERROR_INVALID ||
          error == ERROR_TOO_LARGE);
    CHECK(buffer_status(&out) == OK);
    buffer_release(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *copy = bytes_to_string(bytes_of(data, size));
    struct buffer packed;

    read_files(bytes_of(data, size));
    tar_entry_fix_sums((uint8_t *)copy, size);
    gzip_pack(bytes_of(copy, size), &packed);
    read_files(buffer_view(&packed));
    buffer_release(&packed);
    free(copy);
    return 0;
}
