#ifndef STORE_CATALOG_CONTENT_RESULT_SCOPE_H
#define STORE_CATALOG_CONTENT_RESULT_SCOPE_H

#include "base/bytes.h"
#include "base/digest.h"

/* Here, a result is a check or a signed test result, whether it is a pass or a failure. Its scope
 * says where it was given, and so for which pipelines it counts (docs/decisions/0080-verdicts.md).
 */

struct catalog_txn;
struct unpacker;

/* All bytes are borrowed. */
struct result_scope {
    struct bytes repository; /* Its name at that time. Empty: the result is about the digest. */
    uint64_t renames;        /* How many repositories had given up that name before. */
    struct bytes pipelines;  /* The repository's pipelines at that time; a packed array of names. */
};

enum result_reach {
    RESULT_FOREIGN,   /* It does not count for the pipeline. */
    RESULT_INHERITED, /* It was given in a repository that joined the pipeline later. */
    RESULT_OWN,       /* It was given in the pipeline, or for the digest alone. */
};

/* Is the repository in a stage of the pipeline? It may be in other pipelines too. */
bool repository_is_in_pipeline(struct catalog_txn *txn, struct bytes repository,
                               struct bytes pipeline);
/* Does the result count for the pipeline? */
enum result_reach result_reach(struct catalog_txn *txn, const struct result_scope *scope,
                               struct bytes pipeline);
/* True if the result was given in this repository, or counts for one of its pipelines. */
bool result_counts_in(struct catalog_txn *txn, const struct result_scope *scope,
                      struct bytes repository);
/* The present name of the scope's repository, borrowed from the scope or the transaction. */
struct bytes result_repository(struct catalog_txn *txn, const struct result_scope *scope);

/* The scope of a result that is given in the repository now. It borrows the repository's name, and
 * memory, which this function initializes and the caller releases. */
struct result_scope result_scope_of(struct catalog_txn *txn, struct bytes repository,
                                    struct buffer *memory);
/* The pipeline in which the result was given, borrowed from the scope. Empty: none. */
struct bytes result_scope_pipeline(const struct result_scope *scope);
/* Equal for scopes with the same pipelines, or without any pipeline and in the same repository. */
struct digest result_scope_id(const struct result_scope *scope);

void result_scope_pack(struct buffer *out, const struct result_scope *scope);
void result_scope_unpack(struct unpacker *in, struct result_scope *out);

/* In apply: let the results of a repository follow it to its new name. Does nothing below
 * LEVEL_9. */
void result_scopes_rename(struct catalog_txn *txn, struct bytes from, struct bytes to);

#endif
