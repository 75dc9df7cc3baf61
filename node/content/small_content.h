#ifndef NODE_CONTENT_SMALL_CONTENT_H
#define NODE_CONTENT_SMALL_CONTENT_H

#include "base/bytes.h"

/* Decides how pushed content becomes durable: in the entry of its command
 * (store/catalog/content/unfiled.h), which takes one round and one sync; or by copies before the
 * entry (node/content/copies.h), which is always possible. */

struct digest;
struct worker;

/* True: the command should carry the content, which has this size. */
bool small_content_goes_in_log(struct worker *worker, struct bytes repository,
                               const struct digest *digest, size_t size);

#endif
