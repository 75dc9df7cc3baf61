#ifndef STORE_CATALOG_SCANS_SCANS_H
#define STORE_CATALOG_SCANS_SCANS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/scans/scan_blob.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* What scanners (scanners.h) found: one row for each digest of a runnable image and scanner,
 * whichever repositories have the image. A row is replaced, never emptied. It ends with the last
 * manifest of its digest, or with its scanner.
 *
 * A row keeps the image's package list: a blob of no repository, which counts for no quota. It has
 * the cluster's number of copies, but is replaceable (store/catalog/content/holders.h): if all are
 * lost, the layers are read again. The same holds for the report of its result, until a
 * receipt keeps it (promotion/record/kept_scans.h). */

constexpr size_t SCAN_DETAILS_MAX = 64 * 1024;
constexpr size_t SCAN_NAMES_MAX = 128 * 1024;
constexpr unsigned SCAN_TEXT_MAX = 128;   /* A version, a system, a fingerprint. */
constexpr unsigned SCAN_CAUSE_MAX = 1000; /* The size limit for the cause of a failure, in bytes. */
constexpr unsigned SCAN_EXCERPT_MAX = 4096; /* In bytes. */
constexpr unsigned SCAN_EXCERPTS_MAX =
    64; /* The most excerpts in one row: more than a stage has gates. */
constexpr unsigned SCAN_ENDS_MAX = 500; /* Rows that end with their scanner in one command. */

struct kept_result {
    uint64_t time_ms; /* The log's, of the last scan.record or scan.same. Not for commands. */
    struct bytes tool_version;
    uint64_t database_ms; /* When the database was built. */
    struct bytes system;  /* "debian 12.1"; empty: none was found. */
    uint64_t n_packages;
    struct bytes installed; /* Their names and versions. Only in rows without blobs. */
    /* The summary (promotion/reports/scan_report.h), as JSON. scan.same does not rewrite it: its
     * "time" and "dbTime" give way to the times above. */
    struct bytes details;
    struct bytes fingerprint;   /* The findings' fingerprint, which is only ever compared. */
    struct digest package_list; /* algorithm 0: none. */
    /* The blob of the report. Algorithm 0: the row was stored below LEVEL_8, and its details have
     * the findings. */
    struct digest findings;
    struct digest names;   /* A blob that earlier releases stored; algorithm 0: none. */
    struct bytes excerpts; /* See scan_excerpt_find(). Not for commands. */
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

/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. A result that scan_is_lost() is
 * left out, so that the image is scanned again and gates wait for that. */
enum error catalog_scan(struct catalog_txn *txn, const struct digest *digest, struct bytes scanner,
                        struct scan_record *out);
/* The rows of a digest, by scanner; digest NULL: all rows, by digest. Borrowed. */
#define SCAN_FOR_EACH(record, txn, digest)                                                         \
    RECORD_FOR_EACH (record, scan_cursor(txn, digest), scan_next)
struct table_cursor scan_cursor(struct catalog_txn *txn, const struct digest *digest);
bool scan_next(struct table_cursor *cursor, struct scan_record *out);
/* Read a record of TABLE_SCANS, as from a list of changes. False: it has only an offered list so
 * far; the functions above skip those. */
bool scan_unpack(struct bytes key, struct bytes value, struct scan_record *out);

/* Have all copies of one of the result's blobs been lost? */
bool scan_is_lost(struct catalog_txn *txn, const struct kept_result *result);
/* Is the cluster at LEVEL_12, while the row has a result that was stored below it? No gate accepts
 * such a result, so the image must be matched again. */
bool scan_awaits_upgrade(struct catalog_txn *txn, const struct scan_record *row);

/* Below LEVEL_12, an excerpt is what a node has read in the findings to answer one question of a
 * gate (promotion/gates/scan_judge.h). It ends when the findings change, and with the row's next
 * excerpt or renewal once it is a day old. False: there is none. *out is borrowed like the result.
 */
bool scan_excerpt_find(const struct kept_result *result, const struct digest *question,
                       struct bytes *out);

/* Does a repository that the scanner covers have the digest as a runnable image? */
struct scanner_record;
bool scan_is_possible(struct catalog_txn *txn, const struct scanner_record *scanner,
                      const struct digest *digest);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* As in rows, so in commands. What is read is borrowed. */
void kept_result_pack(struct buffer *out, const struct kept_result *result);
void kept_result_unpack(struct unpacker *in, struct kept_result *out);
void scan_failure_pack(struct buffer *out, const struct scan_failure *failure);
void scan_failure_unpack(struct unpacker *in, struct scan_failure *out);

struct scan_excerpt {
    struct digest question;
    uint64_t time_ms;
    struct bytes answer;
};
/* Write the result's excerpts that are recent at now_ms, with one more (NULL: none), to out, which
 * this initialises. The result then borrows them from there. */
void scan_excerpts_renew(struct kept_result *result, const struct scan_excerpt *added,
                         uint64_t now_ms, struct buffer *out);

/* The row, or an empty one; borrowed until the next change. Its scanner is the caller's. */
struct scan_record scan_row_read(struct catalog_txn *txn, const struct digest *digest,
                                 struct bytes scanner);
/* Store the row, and move its uses from the old blobs to the new ones. */
void scan_row_write(struct catalog_txn *txn, const struct scan_record *row);

/* At the end of a command: end the rows of digests whose last manifest it has removed. Cheap while
 * there are no rows. */
void scans_see_removals(struct catalog_txn *txn);
/* End at most SCAN_ENDS_MAX of its rows. False: it has more. */
[[nodiscard]] bool scans_end_of_scanner(struct catalog_txn *txn, struct bytes scanner);

#endif
