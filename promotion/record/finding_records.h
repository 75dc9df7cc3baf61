#ifndef PROMOTION_RECORD_FINDING_RECORDS_H
#define PROMOTION_RECORD_FINDING_RECORDS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* The records of findings in the catalog. Private to promotion/. */

struct command_context;

struct finding_place {
    struct digest subject, trust, evidence;
};

struct evidence_finding {
    struct digest evidence;
    uint64_t time_ms, verifier_revision;
    struct bytes facts, refusals; /* Packed arrays. */
    struct bytes reports; /* A packed array of the blobs that it keeps in use; empty: none. */
    /* It was stored from LEVEL_9 on. For earlier findings, nothing says where their evidence
     * was attached once it is deleted. */
    bool is_scoped;
};

/* ERROR_NOT_FOUND: it was not verified with these keys, or too long ago, or by an older verifier
 * than another member has since used, or one of its reports is lost. Borrowed from the transaction.
 */
enum error finding_find(struct catalog_txn *txn, const struct finding_place *place, uint64_t now_ms,
                        struct evidence_finding *out);

/* The valid records about the subject under these keys, even if their evidence is no longer
 * attached or a report is lost, since a bad report must keep stopping its image. Borrowed from the
 * transaction. */
#define FINDING_FOR_EACH(finding, txn, subject, trust, now_ms)                                     \
    RECORD_FOR_EACH_WHERE (finding, finding_cursor(txn, subject, trust), finding_next, now_ms)
struct table_cursor finding_cursor(struct catalog_txn *txn, const struct digest *subject,
                                   const struct digest *trust);
bool finding_next(struct table_cursor *cursor, uint64_t now_ms, struct evidence_finding *out);

/* Visit the facts of all valid records about the subject, under any keys. */
typedef void (*finding_record_visit)(void *data, const struct finding_place *place,
                                     struct bytes facts);
void finding_visit(struct catalog_txn *txn, const struct digest *subject, uint64_t now_ms,
                   finding_record_visit visit, void *data);

/* Visit the subject of each record that keeps the blob of this report in use, until visit returns
 * false. Returns false if it has not searched all records, of which it reads at most max. */
bool finding_search_report(struct catalog_txn *txn, const struct digest *report, size_t max,
                           bool (*visit)(void *data, const struct digest *subject), void *data);

/* The time when a signed statement was first pushed, as far as the records go back. Pushing it
 * again, in another envelope or after a deletion, does not make it newer. May return
 * ERROR_NOT_FOUND. */
enum error finding_statement_time(struct catalog_txn *txn, const struct digest *statement,
                                  uint64_t *time_ms);

/* The number that facts carry for a revision of the keys. */
uint64_t finding_trust_number(const struct digest *trust);

/* The newest revision of the verifier that any member has used, or that the cluster's level
 * implies. Findings of older ones are void. */
uint64_t finding_newest_verifier(struct catalog_txn *txn);

/* In apply: store a finding, replacing an earlier one, and delete some that are too old. Its
 * reports must have records, and it must not be borrowed from the transaction.
 * ERROR_TOO_LARGE: there are too many about the subject. */
enum error finding_save(const struct command_context *context, const struct finding_place *place,
                        const struct evidence_finding *finding, struct reason *why);

#endif
