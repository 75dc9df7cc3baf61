#ifndef CLI_SCANS_TOOL_H
#define CLI_SCANS_TOOL_H

#include "base/bytes.h"
#include "base/error.h"
#include "cli/scans/sandbox.h"

#include <jansson.h>
#include <limits.h>
#include <stdint.h>

/* Trivy and Grype, in the sandbox. A scan has two steps: list the packages in the layers, and match
 * that list with a database. A later scan repeats only the second step, so the same database gives
 * the same findings either way. All calls block; use them on the main thread. Errors are those of
 * sandbox_run(), and ERROR_INVALID for output that is not understood; why is the cause to report.
 */

constexpr int TOOL_VERSION_MAX = 64;
constexpr int TOOL_SYSTEM_MAX = 64;

struct tool {
    const char *name; /* "trivy". */
    const char *uri;  /* For statements: "pkg:github/aquasecurity/trivy". */
    char version[TOOL_VERSION_MAX];
    /* Private. */
    const struct tool_driver *driver;
    char program[PATH_MAX];
    struct sandbox_limits limits;
};

/* A database that is ready for use; database.h loads it. All zeros: none. */
struct tool_database {
    uint64_t time_ms;   /* When its makers built it. */
    bool is_java_index; /* Trivy's second database, which names archives by their checksums. */
    /* Private. */
    char directory[PATH_MAX];
    json_t *probes; /* By the text of each probe so far: did it find anything? */
};

struct tool_result {
    json_t *report;               /* The tool's own JSON. */
    struct buffer packages;       /* The package list, in gzip. Only of tool_scan_image(). */
    char system[TOOL_SYSTEM_MAX]; /* "debian 12.1"; "": none. */
    uint64_t n_packages;
    char *installed; /* package_list_installed(). */
    const char
        *nothing; /* Why the system's packages were not matched; or NULL. It is a gap, too. */
    /* What the tool could not judge, as in promotion/reports/scan_gaps.h. NULL: unknown, since the
     * package list is by an earlier version. */
    json_t *gaps;
};

/* Find the program, and ask it for its version, which also shows that the sandbox works. name:
 * "trivy" or "grype". program: a path, or NULL to look for name in PATH. limits.time_ms is for a
 * whole scan. There is nothing to close. ERROR_NOT_FOUND: it is not installed. */
enum error tool_open(struct tool *tool, const char *name, const char *program,
                     const struct sandbox_limits *limits, struct reason *why);

/* For database.h: the files that the archive of a database must have, NULL at the end, and the
 * folder in database->directory where they go. */
const char *const *tool_database_files(const struct tool *tool,
                                       const struct tool_database *database, const char **folder);
/* Then make them ready for use, and read their time. ERROR_INVALID if they lack advisories for
 * Debian 12, or for a system or language that the earlier database was seen to know, or if a Java
 * index is no SQLite file. */
enum error tool_database_open(const struct tool *tool, struct tool_database *database,
                              const struct tool_database *earlier, struct reason *why);
/* Does it still find the packages of Debian 12 bad? This runs the tool each time. */
enum error tool_database_check(const struct tool *tool, const struct tool_database *database,
                               struct reason *why);

/* Scan the one image of an OCI layout: a folder with oci-layout, index.json and blobs/. java_index:
 * NULL for none. gaps: those that are known already. The caller releases result in any case. */
enum error tool_scan_image(const struct tool *tool, struct tool_database *database,
                           const struct tool_database *java_index, const char *layout,
                           const json_t *gaps, struct tool_result *result, struct reason *why);
/* The same for the `packages` of an earlier result of this tool. */
enum error tool_scan_packages(const struct tool *tool, struct tool_database *database,
                              struct bytes packages, struct tool_result *result,
                              struct reason *why);
void tool_result_release(struct tool_result *result);

#endif
