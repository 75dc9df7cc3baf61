#ifndef CLI_BACKUP_DISK_CHECK_H
#define CLI_BACKUP_DISK_CHECK_H

/* A cluster believes that a node has a file until somebody reads it. So whatever restores lost
 * content first has each node look for its files (node/api/backup/file_search.h). */

struct cli_client;

/* Blocks until the log knows of all missing files. Needs an administrator. False: that is unknown
 * for some node, and stderr says why. */
bool backup_check_disks(const struct cli_client *client);

#endif
