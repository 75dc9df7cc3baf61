#ifndef STORE_CATALOG_CONTENT_UNLISTED_TAGS_H
#define STORE_CATALOG_CONTENT_UNLISTED_TAGS_H

#include "base/bytes.h"

/* Tags that can be pulled, but that the registry's tag list and the Helm index leave out. These are
 * the tags of withdrawn releases: tools that deploy the highest version then go back, and running
 * pods can still pull their image. In a remote, they are the cached tags that the upstream does not
 * list. A tag is listed again when it is moved or pushed again. */

struct catalog_txn;

/* If this is false, a list need not ask about each tag. The name must be valid. */
bool repository_has_unlisted_tags(struct catalog_txn *txn, struct bytes repository);
/* False also if the tag does not exist. */
bool tag_is_unlisted(struct catalog_txn *txn, struct bytes repository, struct bytes tag);

/* In apply, from LEVEL_12 on. Both do nothing if the tag does not exist. */
void tag_unlist(struct catalog_txn *txn, struct bytes repository, struct bytes tag);
void tag_relist(struct catalog_txn *txn, struct bytes repository, struct bytes tag);

#endif
