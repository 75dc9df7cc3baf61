#ifndef PROMOTION_EVIDENCE_SCAN_BLOBS_H
#define PROMOTION_EVIDENCE_SCAN_BLOBS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The two blobs of a result of the registry's scanners (store/catalog/scans/scans.h), and the
 * summary that its row keeps. Images with equal results share the blobs. Any thread.
 *
 *   the findings  JSON: the details of a report (report.c) without "time" and "dbTime". All lists
 *                 are whole, unless the result was stored below LEVEL_8 and has "truncated". It may
 *                 have "advisories", from advisories_pack().
 *   the names     Text: the installed packages, as described in scan_result.h.
 *   the summary   JSON: the details with a number in place of each list of vulnerabilities, and
 *                 without "aliases", "versions", "fixes", "unnamed", "arch" and "advisories". */

/* In bytes. Ids and packages may be in the details twice, so this is more than twice the limit of a
 * statement. */
constexpr size_t SCAN_BLOB_MAX = 32 * 1024 * 1024;
/* The JSON values for which a reader of findings needs memory: those of the largest statement. */
constexpr int SCAN_BLOB_VALUES = 1000000;

/* Append the findings and the summary of these details to the two buffers. */
void scan_blobs_split(const json_t *details, struct buffer *findings, struct buffer *summary);

/* Parse a blob of findings, or the details of a row that has no blobs. The caller owns *out. It may
 * have megabytes, so do not call this on an event loop. ERROR_INVALID, ERROR_TOO_LARGE. */
enum error scan_findings_parse(struct bytes text, json_t **out);

#endif
