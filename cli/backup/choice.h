#ifndef CLI_BACKUP_CHOICE_H
#define CLI_BACKUP_CHOICE_H

#include "base/error.h"
#include "cli/backup/restore_point.h"

#include <stddef.h>
#include <stdint.h>

/* Which backup a command reads, and which ones --keep removes. Several clusters may write to one
 * backup store (docs/decisions/0046-backups.md).
 *
 * A cluster *succeeds* another one if it inherited the state of that one's newest backup. So a
 * restored cluster succeeds the lost one, but a copy for staging stops succeeding production with
 * production's next backup. */

struct lineage;

/* Find the backup to read. wanted is the beginning of its name, or of a cluster's id, which stands
 * for that cluster's newest backup. NULL means the newest of all, if one cluster succeeds all the
 * others. ERROR_NOT_FOUND; ERROR_INVALID: there are several candidates. */
enum error choice_find(struct backup_store *store, const char *wanted,
                       char name[RESTORE_POINT_NAME_MAX], struct reason *why);
/* The same, but only by the beginning of its name. */
enum error choice_find_named(struct backup_store *store, const char *wanted,
                             char name[RESTORE_POINT_NAME_MAX], struct reason *why);

struct keep_rule {
    const struct lineage *caller; /* The cluster that is backed up. */
    uint64_t n_kept;
    /* The kind of backups to count. The kinds count apart, so that frequent quick backups never
     * displace the only copy outside the bucket. */
    bool is_without_bucket;
};

/* Put the backups that stay first, and count them. The rule applies to the caller's backups, and to
 * those of the clusters that only the caller succeeds. All others stay, and a note on stderr says
 * so. Errors are from reading the backup store, and leave all backups as staying. */
enum error choice_keep(struct backup_store *store, struct restore_points *points,
                       const struct keep_rule *rule, size_t *n_staying, struct reason *why);

#endif
