#ifndef STORE_BLOBS_STAGING_H
#define STORE_BLOBS_STAGING_H

#include "base/error.h"
#include "store/blobs/private.h"

/* Staging files: bytes are written under a random name in uploads/ before they get the name of a
 * blob (store/blobs/place.h). */

/* The error for a failed step of writing a blob: ERROR_FULL or ERROR_IO; OK stays. "Not found" or
 * "denied", as from a broken directory, would read as if they were about the blob or the client. */
enum error staging_fault(enum error error);

/* A new staging file in uploads/ for writing. */
enum error staging_create(struct blob_store *store, char name[STAGING_NAME_MAX], int *fd,
                          struct reason *why);
void staging_remove(struct blob_store *store, const char *name);
/* Remove the files of a directory for whose names goes() is true, except hidden ones. text: the
 * directory's name, for messages. */
enum error staging_sweep(int directory, const char *text, bool (*goes)(const char *name),
                         struct reason *why);

/* Have the disk write these bytes now, while the processor hashes them: the sync has less left to
 * do. Below STAGING_EARLY bytes it is not worth a call. */
constexpr unsigned STAGING_EARLY = 256 * 1024;
void staging_write_behind(int fd, uint64_t offset, uint64_t size);
/* Sync and close: after OK the bytes are on the disk. The descriptor is closed either way, so that
 * a failed sync is never retried. */
enum error staging_sync(int fd, struct reason *why);

#endif
