#ifndef STORE_CATALOG_CONTENT_VERDICT_SCOPE_H
#define STORE_CATALOG_CONTENT_VERDICT_SCOPE_H

#include "base/bytes.h"
#include "base/digest.h"

/* A verdict is a check or a signed result, whether it is a pass or a failure. Its scope says where
 * it was given, and so for which pipelines it counts (docs/decisions/0080-verdicts.md). */

struct catalog_txn;
struct unpacker;

/* All bytes are borrowed. */
struct verdict_scope {
    struct bytes repository; /* Its name at that time. Empty: the verdict is about the digest. */
    uint64_t renames;        /* How many repositories had given up that name before. */
    struct bytes pipelines;  /* The repository's pipelines at that time; a packed array of names. */
};

enum verdict_reach {
    VERDICT_FOREIGN,   /* It does not count for the pipeline. */
    VERDICT_INHERITED, /* It was given in a repository that joined the pipeline later. */
    VERDICT_OWN,       /* It was given in the pipeline, or for the digest alone. */
};

/* Does the verdict count for the pipeline? */
enum verdict_reach verdict_reach(struct catalog_txn *txn, const struct verdict_scope *scope,
                                 struct bytes pipeline);
/* True if the verdict was given in this repository, or counts for one of its pipelines. */
bool verdict_counts_in(struct catalog_txn *txn, const struct verdict_scope *scope,
                       struct bytes repository);
/* The present name of the scope's repository, borrowed from the scope or the transaction. */
struct bytes verdict_repository(struct catalog_txn *txn, const struct verdict_scope *scope);

/* The scope of a verdict that is given in the repository now. It borrows the repository's name, and
 * memory, which this function initializes and the caller releases. */
struct verdict_scope verdict_scope_of(struct catalog_txn *txn, struct bytes repository,
                                      struct buffer *memory);
/* The pipeline in which the verdict was given, borrowed from the scope. Empty: none. */
struct bytes verdict_scope_pipeline(const struct verdict_scope *scope);
/* Equal for scopes with the same pipelines, or without any pipeline and in the same repository. */
struct digest verdict_scope_id(const struct verdict_scope *scope);

void verdict_scope_pack(struct buffer *out, const struct verdict_scope *scope);
void verdict_scope_unpack(struct unpacker *in, struct verdict_scope *out);

/* In apply: let the verdicts of a repository follow it to its new name. Does nothing below
 * LEVEL_9. */
void verdict_scopes_rename(struct catalog_txn *txn, struct bytes from, struct bytes to);

#endif
