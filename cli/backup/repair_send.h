#ifndef CLI_BACKUP_REPAIR_SEND_H
#define CLI_BACKUP_REPAIR_SEND_H

#include "base/error.h"

/* Sends lost content from a backup store to the cluster, with several threads. While the cluster's
 * disks are full, it waits for the bucket to take what they have. */

struct backup_store;
struct contents;
struct target;

enum repair_state {
    REPAIR_NOT_SENT, /* The cluster did not take it, or the run ended before its turn. */
    REPAIR_SENT,     /* In a dry run: the backup store has it, with the right digest. */
    REPAIR_ABSENT,   /* The backup store does not have it. */
    REPAIR_DAMAGED,  /* The backup store's file has another size or digest. */
    REPAIR_NO_ROOM,
    REPAIR_STATES
};

/* states has a zeroed member for each item, and is valid also after an error. If the target only
 * pretends, the files are read and checked. An error means that the run ended early. */
enum error repair_send(const struct contents *lost, struct backup_store *store,
                       struct target *target, enum repair_state *states, struct reason *why);

#endif
