#ifndef BASE_DURABLE_H
#define BASE_DURABLE_H

#include "base/bytes.h"
#include "base/error.h"

#include <sys/types.h>

/* Files that survive a power cut, synchronously (start-up, small files, threads that may block).
 * The rules: write a temporary file in the same directory, sync it, rename it in, sync the
 * directory; never retry a failed sync on the same descriptor. */

/* A disk with fewer free inodes than this counts as full. */
constexpr int DURABLE_FILES_KEPT = 256;

/* Replace or create directory/name. On failure the old content stays. */
enum error durable_write(const char *directory, const char *name, mode_t mode, struct bytes content,
                         struct reason *why);
/* Replace a file that somebody else may own: owner, group and mode stay. ERROR_NOT_FOUND. */
enum error durable_replace(const char *directory, const char *name, struct bytes content,
                           struct reason *why);
/* Read a whole file, directory/name, or name if directory is "", of at most limit bytes into out
 * (which it initialises; buffer_release either way). ERROR_NOT_FOUND, ERROR_TOO_LARGE, ERROR_IO. */
enum error durable_read(const char *directory, const char *name, size_t limit, struct buffer *out,
                        struct reason *why);
/* Copy the content of a file to directory/name, replace any old content, and sync it; the caller
 * syncs the directory. ERROR_NOT_FOUND, ERROR_FULL, ERROR_IO. */
enum error durable_copy(const char *from, const char *directory, const char *name,
                        struct reason *why);
enum error durable_sync_directory(const char *path, struct reason *why);
/* mkdir -p: new directories get mode 0700, and their parents are synced. */
enum error durable_make_directory(const char *path, struct reason *why);
/* Let new files in this directory be overwritten in place on file systems that otherwise write each
 * change to new blocks (btrfs), so that overwriting needs no new space on a full disk. The file
 * system keeps no checksums of such files. Best effort. */
void durable_overwrite_in_place(const char *path);
/* Can allocated space in this file be overwritten on a full disk? Not if the file system writes
 * each change to new blocks (ZFS, bcachefs, other files on btrfs). */
bool durable_overwrites(int descriptor);
/* Is durable_sync_all() as good as a sync of each file here? Not on FUSE, which it does not reach,
 * and not before Linux 5.17, which hides some of its failures. */
bool durable_can_sync_all(int descriptor);
/* Sync the whole file system of this open directory. Fails if any write there has failed since the
 * directory was opened or last passed here. */
enum error durable_sync_all(int directory, struct reason *why);
/* Take an exclusive lock on directory/lock for the life of the returned descriptor; ERROR_BUSY when
 * another process holds it. */
enum error durable_lock(const char *directory, int *descriptor, struct reason *why);
/* Write all of content at offset, continuing after short writes and EINTR. */
enum error durable_write_at(int descriptor, struct bytes content, uint64_t offset,
                            struct reason *why);
/* Read size bytes, or fewer at the end of the file; *n is the number read. After an error, errno is
 * that of the read. */
enum error durable_read_at(int descriptor, void *out, size_t size, uint64_t offset, size_t *n,
                           struct reason *why);

#endif
