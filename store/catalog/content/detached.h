#ifndef STORE_CATALOG_CONTENT_DETACHED_H
#define STORE_CATALOG_CONTENT_DETACHED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/content/verdict_scope.h"
#include "store/catalog/table.h"

/* Detached evidence: an attachment that a client deleted from a repository of a pipeline. It may be
 * a failed result that nobody has read yet, so its manifest and layers stay in the registry,
 * outside all repositories, until its subject is collected. Nobody can pull them, but the pipeline
 * still verifies them. Nothing is kept below LEVEL_RELEASES. */

/* Gates cannot read a larger attachment, and tell users to delete it, so it is not kept. */
#define DETACHED_LAYERS_MAX 100u
#define DETACHED_BYTES_MAX  ((uint64_t)60 * 1024 * 1024)

struct detached {
    struct digest evidence;
    struct verdict_scope scope; /* Where it was attached. */
    struct bytes layers;        /* A packed array of digests. */
};

/* The detached evidence about a subject, in all scopes. Borrowed from the transaction. */
#define DETACHED_FOR_EACH(detached, txn, subject)                                                  \
    RECORD_FOR_EACH (detached, detached_cursor(txn, subject, NULL), detached_next)
/* The records of one piece of evidence. */
#define DETACHED_FOR_EACH_OF(detached, txn, subject, evidence)                                     \
    RECORD_FOR_EACH (detached, detached_cursor(txn, subject, evidence), detached_next)
struct table_cursor detached_cursor(struct catalog_txn *txn, const struct digest *subject,
                                    const struct digest *evidence);
bool detached_next(struct table_cursor *cursor, struct detached *out);

/* True if the evidence is in a repository, or was detached from one, whose scope is accepted. */
typedef bool (*verdict_scope_filter)(struct catalog_txn *txn, const struct verdict_scope *scope,
                                     const void *data);
bool evidence_has_scope(struct catalog_txn *txn, const struct digest *subject,
                        const struct digest *evidence, verdict_scope_filter accepts,
                        const void *data);

/* The start of keys in TABLE_EVIDENCE whose records last as long as the subject. kind is a short
 * name that tells them apart; "d" is taken. */
struct table_key subject_records_key(const struct digest *subject, const char *kind);

/* --- for apply functions ---------------------------------------------------------------------- */

/* Call this before a client deletes a manifest, while it still has its tags. */
void detached_note_manifest(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest);
/* Call this before a client deletes a tag (next is NULL), or points it at the manifest next. */
void detached_note_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                       const struct digest *next);
/* Stop keeping this evidence, in all scopes. */
void detached_release(struct catalog_txn *txn, const struct digest *subject,
                      const struct digest *evidence);
/* The subject is gone: release its detached evidence, and delete all its records. */
void subject_records_forget(struct catalog_txn *txn, const struct digest *subject);

#endif
