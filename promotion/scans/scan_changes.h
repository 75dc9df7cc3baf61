#ifndef PROMOTION_SCANS_SCAN_CHANGES_H
#define PROMOTION_SCANS_SCAN_CHANGES_H

#include <jansson.h>
#include <stddef.h>

/* What a scan result says that the result before it did not. Pure; any thread. */

struct scan_report;

constexpr unsigned SCAN_CHANGES_NAMED_MAX = 200; /* Vulnerabilities that one list names. */
constexpr size_t SCAN_CHANGES_MAX = 256 * 1024;  /* A list as JSON text has fewer bytes. */

/* Compare two reports on one image. summary is that of before, and may be NULL. Returns a list,
 * which the caller owns, of the findings that are new, more severe, or fixable for the first time.
 * The worst come first, and each vulnerability comes once:
 *
 *   {"vulnerability", "package", "version", "severity", "is_fixable", "fixed_in",
 *    "change": "new" | "more_severe" | "fixable", "previous_severity": only if more severe,
 *    "aliases", "purl", "paths": only if there are any, and they are not too long}
 *
 * Those beyond the two limits are counted at its end: {"severity", "count"}.
 *
 * The list is empty if before is about "nothing": an image's first result is no news, or a new
 * scanner would report all that was ever known. */
json_t *scan_changes(const json_t *summary, const struct scan_report *before,
                     const struct scan_report *now);

#endif
