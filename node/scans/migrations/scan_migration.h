#ifndef NODE_SCANS_MIGRATIONS_SCAN_MIGRATION_H
#define NODE_SCANS_MIGRATIONS_SCAN_MIGRATION_H

/* Moves the findings and package names of results that were stored below LEVEL_8 out of the
 * catalog, into blobs: one row at a time, on the leader. */

struct scan_migration;
struct worker;

/* Call it on the loop's thread, or before the loop runs. */
struct scan_migration *scan_migration_open(struct worker *worker);
/* Let the row under way finish, then call closed_cb. */
void scan_migration_close(struct scan_migration *migration, void (*closed_cb)(void *data),
                          void *data);

#endif
