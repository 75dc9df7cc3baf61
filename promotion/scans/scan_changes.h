#ifndef PROMOTION_SCANS_SCAN_CHANGES_H
#define PROMOTION_SCANS_SCAN_CHANGES_H

#include <jansson.h>
#include <stddef.h>

/* What a scan result says that the result before it did not. Pure; any thread. */

constexpr unsigned SCAN_CHANGES_NAMED_MAX = 200; /* Vulnerabilities that one list names. */
constexpr size_t SCAN_CHANGES_MAX = 256 * 1024;  /* A list as JSON text has fewer bytes. */

/* Compare the full details (promotion/evidence/report.c) of two results of one image. Returns a
 * list, which the caller owns, of the vulnerabilities that are new, more severe, or fixable for the
 * first time, the worst first:
 *
 *   {"vulnerability", "package", "version", "severity", "is_fixable", "fixed_in",
 *    "change": "new" | "more_severe" | "fixable", "previous_severity": only if more severe}
 *
 * Those beyond SCAN_CHANGES_NAMED_MAX are counted at its end: {"severity", "count"}.
 *
 * The list is empty if before is NULL or about "nothing": an image's first result is no news, or a
 * new scanner would report all that was ever known. */
json_t *scan_changes(const json_t *before, const json_t *now);

/* The CVE that the details have as an alias of the id, or else the id: scanners know one
 * vulnerability by different ids, but agree about its CVE. Borrowed from the arguments. */
const char *scan_common_name(const json_t *details, const char *id);

#endif
