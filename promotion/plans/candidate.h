#ifndef PROMOTION_PLANS_CANDIDATE_H
#define PROMOTION_PLANS_CANDIDATE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* A candidate is an image or a release set on its way through a pipeline, identified by its
 * content. Its id is the SHA-256 over the sorted pairs of repository (its name in the first stage)
 * and digest, so the same images are the same candidate in every stage and for every requester. It
 * is created by its first promotion, or earlier by a command that names it. */

struct command_context;
struct command_id;
struct pipeline;
struct promotion;
struct stage;

struct candidate_item {
    struct bytes repository; /* In the first stage. */
    struct digest digest;
};

struct candidate {
    struct digest id;
    struct bytes name, actor; /* name may be empty. */
    uint64_t time_ms;
    struct candidate_item *items; /* Sorted. */
    size_t n_items;
    /* Private. */
    uint8_t *names;
};

/* The candidate that a planned promotion moves. candidate_release() it. */
void candidate_of(const struct pipeline *pipeline, const struct promotion *promotion,
                  struct candidate *out);
/* Make a candidate of images from any stages. candidate_release() it even after an error.
 * ERROR_INVALID: a repository belongs to no stage. */
enum error candidate_make(const struct pipeline *pipeline, const struct candidate_item *items,
                          size_t n, struct candidate *out, struct reason *why);
void candidate_release(struct candidate *candidate);
/* In apply: store it unless it exists. */
void candidate_keep(const struct command_context *context, struct bytes pipeline,
                    const struct candidate *candidate);

/* Borrowed except for its items; candidate_release() it. May return ERROR_NOT_FOUND. */
enum error candidate_find(struct catalog_txn *txn, struct bytes pipeline, const struct digest *id,
                          struct candidate *out);
/* The same from a value of TABLE_CANDIDATES, without the id. */
void candidate_read(struct bytes value, struct candidate *out);
/* The ids (struct digest) of a pipeline's candidates, in order, after this one (algorithm 0: from
 * the start). candidate_find() has the rest. */
#define CANDIDATE_ID_FOR_EACH(id, txn, pipeline, after)                                            \
    RECORD_FOR_EACH (id, candidate_cursor(txn, pipeline, after), candidate_id_next)
struct table_cursor candidate_cursor(struct catalog_txn *txn, struct bytes pipeline,
                                     const struct digest *after);
bool candidate_id_next(struct table_cursor *cursor, struct digest *out);

/* Map a repository of the first stage to its counterpart in this one. Returns false if it has
 * none. */
bool candidate_repository(const struct stage *stage, struct bytes repository, struct buffer *out);
/* items: from any stages; name may be empty. ERROR_NOT_FOUND: no such pipeline;
 * ERROR_MANIFEST_UNKNOWN: an image does not exist. */
void command_candidate_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes pipeline, struct bytes name,
                           const struct candidate_item *items, size_t n);

#endif
