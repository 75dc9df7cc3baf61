#ifndef STORE_CATALOG_CACHED_HISTORY_H
#define STORE_CATALOG_CACHED_HISTORY_H

#include "base/bytes.h"

#include <stddef.h>

/* The history of remotes' tags. Upstreams move tags freely, so the history is limited: an entry is
 * removed HISTORY_KEPT_MS after the tag moved on, if the image is gone too. Each removal of an
 * image checks another part of the history. */

struct catalog_txn;
struct command_context;

constexpr uint64_t HISTORY_KEPT_MS = 90ull * 24 * 3600 * 1000;

/* Call this after an image was removed from a repository of a remote. */
void history_tidy(const struct command_context *context, struct bytes repository);
/* Remove the history of a remote that has no repositories left, at most max records. False: there
 * are more. */
bool history_forget(struct catalog_txn *txn, struct bytes remote, size_t max);

#endif
