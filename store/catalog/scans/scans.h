#ifndef STORE_CATALOG_SCANS_SCANS_H
#define STORE_CATALOG_SCANS_SCANS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/table.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What scanners (scanners.h) found: one row for each digest of a runnable image and scanner,
 * whichever repositories have the image. A row is replaced, never emptied. It ends with the last
 * manifest of its digest, or with its scanner.
 *
 * A row keeps the image's package list: a blob of no repository, which counts for no quota. It has
 * the cluster's number of copies, but is replaceable (store/catalog/content/holders.h): if all are
 * lost, the layers are read again. */

struct claim;
struct command_id;

#define SCAN_DETAILS_MAX ((size_t)64 * 1024)
#define SCAN_NAMES_MAX   ((size_t)128 * 1024)
#define SCAN_TEXT_MAX    128u  /* A version, a system, a fingerprint. */
#define SCAN_CAUSE_MAX   1000u /* Of a failure. */
#define SCAN_SAME_MAX    1000u

struct kept_result {
    uint64_t time_ms; /* The log's, of the last scan.record or scan.same. Not for commands. */
    struct bytes tool_version;
    uint64_t database_ms; /* When the database was built. */
    struct bytes system;  /* "debian 12.1"; empty: none was found. */
    uint64_t n_packages;
    struct bytes installed; /* Their names and versions (promotion/evidence/scan_result.h). */
    /* JSON, as in facts (promotion/evidence/report.c). scan.same does not rewrite it: its "time"
     * and "dbTime" give way to the times above. */
    struct bytes details;
    struct bytes fingerprint;   /* Of the findings; only ever compared. */
    struct digest package_list; /* algorithm 0: none. */
};

struct scan_failure {
    uint64_t time_ms; /* The log's. Not for commands. */
    struct bytes cause;
    /* What it was tried with; may be empty and 0. */
    struct bytes tool_version;
    uint64_t database_ms;
};

/* It has a result, a failure, or both: then the failure is the later one. */
struct scan_record {
    struct digest digest;
    struct bytes scanner;
    bool has_result, has_failure;
    struct kept_result result;
    struct scan_failure failure;
    struct digest offered_list; /* Handed in, and not yet named by a result; algorithm 0: none. */
};

/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. */
enum error catalog_scan(struct catalog_txn *txn, const struct digest *digest, struct bytes scanner,
                        struct scan_record *out) MUST_USE;
/* The rows of a digest, by scanner; digest NULL: all rows, by digest. Borrowed. */
#define SCAN_FOR_EACH(record, txn, digest)                                                         \
    RECORD_FOR_EACH (record, scan_cursor(txn, digest), scan_next)
struct table_cursor scan_cursor(struct catalog_txn *txn, const struct digest *digest);
/* The rows of all later digests; algorithm 0: all rows. */
#define SCAN_FOR_EACH_AFTER(record, txn, digest)                                                   \
    RECORD_FOR_EACH (record, scan_cursor_after(txn, digest), scan_next)
struct table_cursor scan_cursor_after(struct catalog_txn *txn, const struct digest *digest);
bool scan_next(struct table_cursor *cursor, struct scan_record *out);
/* Read a record of TABLE_SCANS, as from a list of changes. False: it has only an offered list so
 * far; the functions above skip those. */
bool scan_unpack(struct bytes key, struct bytes value, struct scan_record *out);

/* Does a repository that the scanner covers have the digest as a runnable image? */
struct scanner_record;
bool scan_is_possible(struct catalog_txn *txn, const struct scanner_record *scanner,
                      const struct digest *digest);

/* --- commands ------------------------------------------------------------------------------------
 * None makes an audit record or an event. `scanner` is the record by which the proposer has checked
 * the request. Errors of all, each with a sentence:
 *   ERROR_DENIED            the scanner is gone, or has another tool or key by now
 *   ERROR_MANIFEST_UNKNOWN  not scan_is_possible() (scan.same skips those)
 *   ERROR_INVALID           a text is too long, or the database's time is a day in the future */

/* Hand in a package list that holders have stored, as for blob.commit
 * (store/catalog/repositories/blob_commands.h), with its errors. It is kept until the row's next
 * list, result or failure. */
void command_scan_list(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct scanner_record *scanner, const struct digest *digest,
                       const struct digest *list, uint64_t size, unsigned slot,
                       const struct claim *claim);
/* Replace the result, and end a failure. ERROR_CONFLICT: the row's result is of a newer database.
 * ERROR_BLOB_UNKNOWN: the package list is neither the row's nor the offered one; knowing a digest
 * gives no right to a blob. */
void command_scan_result(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         const struct kept_result *result);
/* Note a failure. An older result stays. */
void command_scan_failure(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct scan_failure *failure);

struct scan_renewal {
    struct digest digest;
    struct bytes fingerprint;
};
/* These images, at most SCAN_SAME_MAX, have the same findings as before: their results get the
 * time, the version and the database's time, and their failures end. Skips rows with another
 * fingerprint or a newer database. */
void command_scan_same(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct scanner_record *scanner, struct bytes tool_version,
                       uint64_t database_ms, const struct scan_renewal *images, size_t n);
/* From the body that scan.same returns: the number of rows that it has renewed. */
uint64_t scan_same_count(struct bytes body);

/* For promotion/, which tells of new findings: does the body of a scan.record carry a result?
 * Then *scanner is borrowed from it. */
bool scan_record_is_result(struct unpacker body, struct digest *digest, struct bytes *scanner);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* At the end of a command: end the rows of digests whose last manifest it has removed. Cheap while
 * there are no rows. */
void scans_see_removals(struct catalog_txn *txn);
void scans_end_of_scanner(struct catalog_txn *txn, struct bytes scanner);

#endif
