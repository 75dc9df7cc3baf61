#ifndef PROMOTION_RELEASES_MIGRATIONS_KEPT_TAGS_H
#define PROMOTION_RELEASES_MIGRATIONS_KEPT_TAGS_H

#include "base/bytes.h"

#include <stdint.h>

/* A rollback or a withdrawal deletes no tag unless it is asked to. These functions find the tags
 * that stay although what they name was undone. */

struct catalog_txn;
struct digest;
struct promotion;
struct stage;

/* If the tag was given to a current release, and a rollback has since restored that release as it
 * was before, this returns the time of the rollback, and otherwise 0. The tag may be deleted. */
uint64_t kept_tag_undone_ms(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                            const struct digest *digest);

/* The tag is borrowed from the transaction. */
typedef void (*kept_tag_visit)(void *data, struct bytes repository, struct bytes tag,
                               bool is_channel);
/* Visit the tags by which deployment tools can still select a withdrawn release of the repository
 * after the rollback, which is open or committed. These are channels, the versions that it
 * withdraws, and versions that were withdrawn earlier and are higher than the leader. */
void kept_tags_find(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                    const struct promotion *rollback, kept_tag_visit visit, void *data);

#endif
