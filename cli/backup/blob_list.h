#ifndef CLI_BACKUP_BLOB_LIST_H
#define CLI_BACKUP_BLOB_LIST_H

#include "base/digest_set.h"
#include "base/error.h"
#include "cli/backup/contents.h"

/* The digests of all content of a backup, in a file beside its state. It tells which content older
 * backups need, without restoring the catalog of each.
 *
 * The file holds the digests in the catalog's order, followed by the SHA-256 of all of them. */

enum error blob_list_write(const struct contents *contents, int fd, struct reason *why);
/* Add the list's digests to a set. ERROR_CORRUPT: the file is damaged. */
enum error blob_list_read(int fd, struct digest_set *out, struct reason *why);

#endif
