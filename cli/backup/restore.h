#ifndef CLI_BACKUP_RESTORE_H
#define CLI_BACKUP_RESTORE_H

#include "base/error.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/restore_point.h"
#include "node/cluster/restore.h"

#include <stdatomic.h>
#include <stdint.h>

/* Makes the first node of a new cluster from a backup. Blocking. The caller starts with zeros,
 * fills the inputs of cluster, and at last releases that and closes store. */

struct backup_restoring {
    struct backup_store *store;
    char name[RESTORE_POINT_NAME_MAX];
    struct cluster_restore cluster;
    atomic_size_t n_damaged; /* Blobs in the backup. */
};

/* Open the place, and find the backup. wanted and errors as for choice_find(). */
enum error backup_restoring_open(struct backup_restoring *restoring, const char *place,
                                 const char *wanted, struct reason *why);
/* Checks the backup's metadata and the free space, and changes nothing. Errors are
 * those of backup_restoring_run(). */
enum error backup_restoring_check(const struct backup_restoring *restoring, struct reason *why);
/* *n_missing and errors as in node/cluster/restore.h; ERROR_FULL. */
enum error backup_restoring_run(struct backup_restoring *restoring, uint64_t *n_missing,
                                struct reason *why);
/* Print on stdout the notes that apply after every restore. */
void backup_restoring_print_general_notes(void);
/* Print the general notes, and what is paused in the new cluster. */
void backup_restoring_print_notes(const struct backup_restoring *restoring);

#endif
