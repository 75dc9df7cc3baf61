#ifndef NODE_REMOTES_CACHED_H
#define NODE_REMOTES_CACHED_H

#include "node/remotes/ask.h"

#include <jansson.h>

/* Answers lookups about a remote repository from the catalog. Reads only. */

struct catalog_txn;
struct remote_answer;

/* The caller owns the answer; NULL: nothing is cached, or the lookup is about a manifest's bytes
 * or a blob. */
struct remote_answer *cached_answer(struct catalog_txn *txn, enum remote_lookup kind,
                                    const char *repository, const char *reference);

/* Write the upstream's list, merged with the cached one, as the answer's content: names in bytewise
 * order, or descriptors by digest, without duplicates or unlisted cached tags. upstream: borrowed;
 * invalid entries are skipped. False: it is too large. */
bool cached_list_merge(struct catalog_txn *txn, enum remote_lookup kind, const char *repository,
                       const char *reference, const json_t *upstream, struct remote_answer *out);
/* The same for the upstream's tags alone. */
bool upstream_tags_write(const json_t *upstream, struct remote_answer *out);

/* The cached tags that an array of names lacks, as the keys of an object that the caller owns. */
json_t *cached_tags_missing_in(struct catalog_txn *txn, struct bytes repository,
                               const json_t *list);

#endif
