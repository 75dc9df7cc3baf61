#ifndef NODE_REMOTES_CONFIRM_H
#define NODE_REMOTES_CONFIRM_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The repositories of a remote share cached blobs and downloads, but permissions are given by
 * repository, and anybody who can publish upstream can name any digest in a manifest. So a blob is
 * shared with a repository only after the upstream has served its first byte there. */

struct catalog_txn;
struct digest;
struct worker;

/* ERROR_BLOB_UNKNOWN: the upstream does not have the blob there, or the remote is offline.
 * ERROR_DENIED: it is blocked. ERROR_UNAVAILABLE: there is no answer; try again after retry_s. */
typedef void (*confirm_cb)(void *data, enum error error, const struct reason *why,
                           unsigned retry_s);

/* Is the blob cached for another repository of the remote, but not for this one? */
bool confirm_is_needed(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest);
/* Asks the upstream. After a confirmation, the repository soon gets a link to the blob if that is
 * cached. size: in bytes. Call from any worker; cb may be NULL, and runs later on that loop. */
void confirm_blob(struct worker *worker, struct bytes repository, const struct digest *digest,
                  uint64_t size, confirm_cb cb, void *data);

#endif
