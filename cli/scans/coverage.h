#ifndef CLI_SCANS_COVERAGE_H
#define CLI_SCANS_COVERAGE_H

#include "base/bytes.h"

#include <jansson.h>

/* What a tool left out when it listed the packages of an image. Its list does not say that, so this
 * is read from the image's manifest and from the tool's log. The functions append to gaps, a list
 * as in promotion/reports/scan_gaps.h. All input may be hostile. */

/* Layers of no known type or without a diff_id of their own, and systems other than Linux. config:
 * NULL if it cannot be read. */
void coverage_of_image(const json_t *manifest, const json_t *config, json_t *gaps);

/* One run of a tool over the layers. */
struct tool_listing {
    json_t *list;     /* From package_list_read(). */
    struct bytes log; /* The tool's stderr. */
    bool has_java_index;
    const char *layout; /* The directory with the image, from fetch_image(). */
};

/* Trivy cannot read the package databases of these systems, nor Java archives of these kinds or
 * in ZIP files, which Grype opens. It would not mention them. It does log each file that it is told
 * to skip, so this argument shows whether an image has one. */
#define COVERAGE_TRIVY_SKIPS                                                                       \
    "--skip-files=var/lib/pacman/local/*/desc,var/db/pkg/*/*/CONTENTS,var/db/xbps/pkgdb-*,"        \
    "usr/lib/opkg/status,var/lib/opkg/status,var/lib/pkgtools/packages/*,"                         \
    "nix/store/*/lib/libc.so.6,gnu/store/*/lib/libc.so.6,"                                         \
    "**/*.hpi,**/*.jpi,**/*.nar,**/*.sar,**/*.kar,**/*.far,**/*.rar,**/*.lpkg,"                    \
    "**/*.[zZ][iI][pP]"

/* The log must be that of --debug. This also notes in the list which release of Alpine the image
 * takes its packages from. */
void coverage_of_trivy(const struct tool_listing *listing, json_t *gaps);
/* Versions that Trivy could not compare with an advisory. log: its stderr when it matched a list.
 */
void coverage_of_trivy_match(struct bytes log, json_t *gaps);
/* The log must be that of -vvv. */
void coverage_of_grype(const struct tool_listing *listing, json_t *gaps);

#endif
