#ifndef CLI_BACKUP_STATE_INVENTORY_H
#define CLI_BACKUP_STATE_INVENTORY_H

#include "base/bytes.h"
#include "base/error.h"
#include "cli/backup/contents.h"
#include "store/catalog/machine/inventory.h"

/* What a state needs, learned from its inventory instead of its catalog, so that the state may be
 * of a later level than this program. Both functions check the state's file against its digest. */

struct server;

/* It must be zeroed before use. Call state_inventory_release() in any case. */
struct state_inventory {
    struct buffer text;
    struct inventory_head head;
    struct contents contents;
};

/* Write the cluster's current state to the file. ERROR_CORRUPT: the download is damaged;
 * ERROR_UNSUPPORTED: this program cannot tell what a complete backup needs. */
enum error state_inventory_fetch(struct server *server, int fd, enum contents_scope scope,
                                 struct state_inventory *out, struct reason *why);
/* The same for the state of a backup. ERROR_CORRUPT: a file is damaged or missing. */
enum error state_inventory_load(struct backup_store *store, const char *name,
                                enum contents_scope scope, struct state_inventory *out,
                                struct reason *why);
void state_inventory_release(struct state_inventory *inventory);

#endif
