#ifndef CLI_BACKUP_BACKUP_STORE_H
#define CLI_BACKUP_BACKUP_STORE_H

#include "base/error.h"

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

/* The place of backups: a directory, or "rclone:REMOTE:PATH". Files have paths of up to
 * BACKUP_STORE_PATH_MAX - 1 bytes ("blobs/sha256/ab/..."), get their names when they are complete,
 * and never change. All threads may use a backup store, but only one may open, begin, settle and
 * close it. What root writes into another user's directory belongs to that user.
 *
 * write: begin --> (draft --> keep or drop)* --> settle
 * read:  (read_begin --> files below the directory of the batch --> read_end)* */

struct backup_store;

constexpr int BACKUP_STORE_PATH_MAX = 192;

/* ERROR_NOT_FOUND: the directory does not exist; ERROR_INVALID. */
enum error backup_store_open(const char *location, struct backup_store **out, struct reason *why);
void backup_store_close(struct backup_store *store);

/* Visit all files below a directory such as "blobs", in any order; none if it does not exist. */
typedef void (*backup_store_visit)(void *data, const char *path, uint64_t size);
enum error backup_store_list(struct backup_store *store, const char *below,
                             backup_store_visit visit, void *data, struct reason *why);
/* The same without the files that a bucket has archived, which a restore could not read. */
enum error backup_store_list_readable(struct backup_store *store, const char *below,
                                      backup_store_visit visit, void *data, struct reason *why);

/* --- writing ---------------------------------------------------------------------------------- */

/* Open a backup store for writing; creates a missing directory. ERROR_BUSY: another backup writes
 * there; ERROR_FOREIGN: it has other files. */
enum error backup_store_begin(const char *location, struct backup_store **out, struct reason *why);

/* Directories allow one writer at a time, buckets any number: see cli/backup/notes.h. */
bool backup_store_has_lock(const struct backup_store *store);

struct backup_store_draft {
    int fd; /* To write to. */
    char path[PATH_MAX];
};

enum error backup_store_draft(struct backup_store *store, struct backup_store_draft *out,
                              struct reason *why);
/* Move the draft to its path in the backup store, and replace a file there. The draft is closed in
 * any case. ERROR_FULL, ERROR_IO. */
enum error backup_store_keep(struct backup_store *store, struct backup_store_draft *draft,
                             const char *path, struct reason *why);
void backup_store_drop(struct backup_store_draft *draft);
/* After OK, all kept files are durable or sent. */
enum error backup_store_settle(struct backup_store *store, struct reason *why);

/* --- reading ---------------------------------------------------------------------------------- */

struct backup_store_batch {
    char directory[PATH_MAX]; /* Has the files below it, by their paths. */
    bool is_copy;
};

/* What a file that the bucket has archived does to its batch. */
enum backup_store_archived {
    ARCHIVED_FAILS,     /* The result is ERROR_CORRUPT. */
    ARCHIVED_IS_MISSING /* The user gets a note, and the other files can be read. */
};

#define LIFECYCLE_ADVICE "remove any lifecycle rule that expires or archives files there"

/* Make some files readable below a local directory. Files that the backup store lacks are missing
 * there, too. */
enum error backup_store_read_begin(struct backup_store *store,
                                   const char (*paths)[BACKUP_STORE_PATH_MAX], size_t n,
                                   enum backup_store_archived archived,
                                   struct backup_store_batch *out, struct reason *why);
void backup_store_read_end(struct backup_store_batch *batch);

/* Move a damaged file into "damaged/", so that the next backup copies it again. */
enum error backup_store_set_aside(struct backup_store *store, const char *path, struct reason *why);
enum error backup_store_remove(struct backup_store *store,
                               const char (*paths)[BACKUP_STORE_PATH_MAX], size_t n,
                               struct reason *why);

#endif
