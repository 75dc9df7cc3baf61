#ifndef NODE_ACCESS_NEXT_STAGE_H
#define NODE_ACCESS_NEXT_STAGE_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Obstacles between a repository's images and the next stages. If there are several next stages,
 * one that accepts the images is enough; a repository without a next stage is never blocked. */

struct catalog_txn;
struct digest;
struct hold;

/* True if promotions to every next stage are frozen. *out is the first freeze, borrowed from the
 * catalog. */
bool next_stage_is_frozen(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms,
                          struct hold *out);
/* ERROR_DENIED if every next stage would refuse the tag, because it may not be set there or
 * permanently names another image. *why is the reason of the first. */
enum error next_stage_takes_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                const struct digest *digest, struct reason *why);

/* Append the name of a stage that takes images of the repository. False: there is none. */
bool next_stage_name(struct catalog_txn *txn, struct bytes repository, struct buffer *out);
/* Append the name of the repository's counterpart in the last stage. False: there is no next
 * stage. */
bool last_stage_repository(struct catalog_txn *txn, struct bytes repository, struct buffer *out);

#endif
