#ifndef CLI_BACKUP_RESTORE_INSTALLED_H
#define CLI_BACKUP_RESTORE_INSTALLED_H

#include "base/error.h"
#include "cli/installed.h"
#include "cli/installed_config.h"

#include <stdint.h>

/* Restores a backup in place of the installed node (cli/installed.h). Blocking. */

struct backup_restoring;

struct installed_restore {
    struct installed node; /* The caller opens it. */
    struct backup_restoring *restoring;
    const char *address, *name; /* The options, or NULL. */
    bool is_forced;             /* Discard a registry that is in use. */
    /* The results of installed_restore_run(). */
    uint64_t n_missing;
    bool is_restored, is_started;
    /* Private. */
    struct installed_plan plan;
    bool is_unused;
};

/* Checks the data directory, and initializes the files of restoring->cluster. Changes nothing.
 * ERROR_EXISTS: the registry is in use. */
enum error installed_restore_plan(struct installed_restore *restore, struct reason *why);
/* Checks the backup, stops the service, restores, and starts the service again. Errors are those of
 * backup_restoring_run() and installed_change(). */
enum error installed_restore_run(struct installed_restore *restore, struct reason *why);

#endif
