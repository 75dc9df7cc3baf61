#ifndef NODE_REMOTES_KNOWN_H
#define NODE_REMOTES_KNOWN_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/remotes/remotes.h"

/* Remotes in the current catalog, with their settings. */

struct catalog_txn;
struct remote_settings;

struct known_remote {
    struct remote_record record;            /* Borrowed from the transaction. */
    const struct remote_settings *settings; /* See known_settings(). */
};

/* The remote that owns the repository. ERROR_REPOSITORY_UNKNOWN: there is none, or it is being
 * deleted. ERROR_DENIED: its settings forbid the name. ERROR_UNAVAILABLE: a newer version wrote its
 * settings. */
enum error known_remote(struct catalog_txn *txn, struct bytes repository, struct known_remote *out,
                        struct reason *why);

#endif
