#ifndef STORE_CATALOG_SCANS_SCAN_COMMANDS_H
#define STORE_CATALOG_SCANS_SCAN_COMMANDS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/pack.h"
#include "store/catalog/scans/scan_blob.h"
#include "store/catalog/scans/scans.h"

#include <stddef.h>
#include <stdint.h>

/* What scanners hand in: scan.record and scan.same.
 *
 * None makes an audit record or an event. `scanner` is the record by which the proposer has checked
 * the request. Errors of all, each with a sentence:
 *   ERROR_DENIED            the scanner is gone, or has another tool or key by now
 *   ERROR_MANIFEST_UNKNOWN  not scan_is_possible() (scan.same skips those)
 *   ERROR_INVALID           a text is too long, or the database's time is a day in the future */

struct command_id;
struct scanner_record;

constexpr unsigned SCAN_SAME_MAX = 1000;

/* Hand in a package list. It is kept until the row's next list, result or failure. */
void command_scan_list(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct scanner_record *scanner, const struct digest *digest,
                       const struct scan_blob *list);
/* Note a failure. An older result stays. */
void command_scan_failure(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct scan_failure *failure);

/* --- from LEVEL_8 on; ERROR_INVALID before --- */

constexpr size_t SCAN_NEWS_MAX = 256 * 1024; /* In bytes. */

/* Replace the result, and end a failure. ERROR_CONFLICT: the row's result is of a newer database.
 * ERROR_BLOB_UNKNOWN: the package list is neither the row's nor the offered one; knowing a digest
 * gives no right to a blob. The result's details are the summary of the report. news: for
 * promotion/, see scan_record_has_news(); may be empty. */
void command_scan_stored(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         const struct kept_result *result, const struct scan_blob *report,
                         struct bytes news);
/* Below LEVEL_12: keep an excerpt of these findings. ERROR_CONFLICT: the row has others by now. */
void command_scan_excerpt(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct digest *findings, const struct scan_excerpt *excerpt);

/* --- scan.same --- */

struct scan_renewal {
    struct digest digest;
    struct bytes fingerprint;
};
/* These images, at most SCAN_SAME_MAX, have the same findings as before: their results get the
 * time, the version and the database's time, and their failures end. Skips rows with another
 * fingerprint or a newer database, those whose blobs are lost, and those that
 * scan_awaits_upgrade(). */
void command_scan_same(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct scanner_record *scanner, struct bytes tool_version,
                       uint64_t database_ms, const struct scan_renewal *images, size_t n);
/* From the body that scan.same returns: the number of rows that it has renewed. */
uint64_t scan_same_count(struct bytes body);

/* For promotion/, which tells of new findings: does the body of a scan.record carry a result
 * without blobs? Then *scanner is borrowed from it. */
bool scan_record_is_result(struct unpacker body, struct digest *digest, struct bytes *scanner);
/* The same for command_scan_stored() with news, which are borrowed, too. */
bool scan_record_has_news(struct unpacker body, struct digest *digest, struct bytes *scanner,
                          struct bytes *news);

#endif
