#ifndef CLI_BACKUP_PRUNE_H
#define CLI_BACKUP_PRUNE_H

#include "base/error.h"
#include "cli/backup/choice.h"

#include <stddef.h>
#include <stdint.h>

struct prune_order {
    const char *name; /* The one backup to remove; NULL: those that keep selects. */
    struct keep_rule keep;
    const char *made; /* With keep: the backup that was just made, which always stays. */
    bool is_dry_run;  /* Only count. The backup store need not be open for writing. */
    /* Results. */
    size_t n_left, n_blobs; /* Backups that stay; blobs and manifests that go. */
    uint64_t bytes;         /* The size of all files that are removed. */
};

/* Remove backups from a backup store that is open for writing, and the content that no other backup
 * of any cluster uses. Changes nothing if both the list and the state of a kept backup are
 * unreadable, or if another run works there (ERROR_BUSY). ERROR_NOT_FOUND: there is no backup of
 * this name. ERROR_UNSUPPORTED: a backup has a later format, so it is unknown what it needs. */
enum error prune(struct backup_store *store, struct prune_order *order, struct reason *why);

#endif
