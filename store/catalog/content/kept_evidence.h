#ifndef STORE_CATALOG_CONTENT_KEPT_EVIDENCE_H
#define STORE_CATALOG_CONTENT_KEPT_EVIDENCE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/table.h"

/* Kept evidence: an attachment that was pushed to a repository of a pipeline, or deleted from one.
 * It may be a failed result that nobody has read yet, so its manifest and layers stay in the
 * registry until its subject is collected, whatever happens to that repository. After its deletion
 * nobody can pull it, but the pipeline still verifies it. Nothing is kept below LEVEL_9. */

/* Gates cannot read a larger attachment, and tell users to delete it, so it is not kept. */
constexpr unsigned KEPT_EVIDENCE_LAYERS_MAX = 100;
constexpr uint64_t KEPT_EVIDENCE_BYTES_MAX = 124 * 1024 * 1024;

struct kept_evidence {
    struct digest evidence;
    struct result_scope scope; /* Where it was attached. */
    struct bytes layers;       /* A packed array of digests. */
};

/* The kept evidence about a subject, in all scopes. Borrowed from the transaction. */
#define KEPT_EVIDENCE_FOR_EACH(kept, txn, subject)                                                 \
    RECORD_FOR_EACH (kept, kept_evidence_cursor(txn, subject, NULL), kept_evidence_next)
/* The records of one piece of evidence. */
#define KEPT_EVIDENCE_FOR_EACH_OF(kept, txn, subject, evidence)                                    \
    RECORD_FOR_EACH (kept, kept_evidence_cursor(txn, subject, evidence), kept_evidence_next)
struct table_cursor kept_evidence_cursor(struct catalog_txn *txn, const struct digest *subject,
                                         const struct digest *evidence);
bool kept_evidence_next(struct table_cursor *cursor, struct kept_evidence *out);

/* True if the evidence is in a repository, or is kept for one, whose scope is accepted. */
typedef bool (*result_scope_filter)(struct catalog_txn *txn, const struct result_scope *scope,
                                    const void *data);
bool evidence_has_scope(struct catalog_txn *txn, const struct digest *subject,
                        const struct digest *evidence, result_scope_filter accepts,
                        const void *data);

/* The start of keys in TABLE_EVIDENCE whose records last as long as the subject. kind is a short
 * name that tells them apart; "d" is taken. */
struct table_key subject_records_key(const struct digest *subject, const char *kind);

/* --- for apply functions ---------------------------------------------------------------------- */

/* Call this after a client has pushed a manifest with this subject (algorithm 0: none). */
void kept_evidence_note_push(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *subject, const struct digest *digest);
/* Call this before a client deletes a manifest, while it still has its tags. It may have been
 * pushed before its repository joined the pipeline. */
void kept_evidence_note_deletion(struct catalog_txn *txn, struct bytes repository,
                                 const struct digest *digest);
/* Call this before a client deletes a tag (next is NULL), or points it at the manifest next. */
void kept_evidence_note_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                            const struct digest *next);
/* Stop keeping this evidence, in all scopes. */
void kept_evidence_release(struct catalog_txn *txn, const struct digest *subject,
                           const struct digest *evidence);
/* The subject is gone: release its kept evidence, and delete all its records. */
void subject_records_forget(struct catalog_txn *txn, const struct digest *subject);

#endif
