#ifndef STORE_CATALOG_AUDIT_CLIENT_CHANGE_H
#define STORE_CATALOG_AUDIT_CLIENT_CHANGE_H

#include "base/bytes.h"

#include <stdint.h>

/* The last change that a person or a pipeline has made. Terms and log indexes also grow in a
 * cluster that nobody uses, so they tell neither whether a registry was used, nor which of several
 * restored disks is the newest. Periodic clients, such as backups and lease holders, do not count
 * either, because they go on by themselves as soon as a restored machine boots. */

struct catalog_txn;

/* The texts are borrowed from the transaction. */
struct client_change {
    uint64_t time_ms;
    struct bytes actor;
    struct bytes action; /* The kind of an audit record, or "tag.changed". */
    struct bytes object; /* It may be empty. For a tag, this is its repository. */
    struct bytes tag;    /* It is empty unless a tag has changed. */
};

/* Reads the event log and the audit trail backward. Returns false if they have none. */
bool catalog_last_client_change(struct catalog_txn *txn, struct client_change *out);

#endif
