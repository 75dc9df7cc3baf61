#include "node/api/lists/chart_readme.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/chart_archive.h"

#include <strings.h>

/* These are the names that `helm show readme` accepts, directly in the chart's folder. */
static bool is_readme(const char *path, bool *is_plain)
{
    *is_plain = strcasecmp(path, "readme.txt") == 0 || strcasecmp(path, "readme") == 0;
    return *is_plain || strcasecmp(path, "readme.md") == 0;
}

enum error chart_readme_read(struct bytes archive, size_t max, struct buffer *out, bool *is_plain,
                             struct reason *why)
{
    size_t room = CHART_UNPACKED_MAX;
    struct chart_archive *files = chart_archive_open(archive, &room);
    const char *path;
    uint64_t size;
    enum error error;

    do {
        error = chart_archive_next(files, &path, &size);
    } while (error == OK && !is_readme(path, is_plain));
    error = error != OK ? error : chart_archive_read(files, max, out);
    chart_archive_close(files);
    if (error == ERROR_TOO_LARGE) {
        return fail(why, ERROR_INVALID, "the first %zu MiB of the unpacked chart have no README",
                    CHART_UNPACKED_MAX >> 20);
    }
    return error == ERROR_INVALID ? fail(why, error, "the chart is not a valid .tgz archive")
                                  : error;
}
