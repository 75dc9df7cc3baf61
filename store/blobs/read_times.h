#ifndef STORE_BLOBS_READ_TIMES_H
#define STORE_BLOBS_READ_TIMES_H

#include <stdint.h>

/* When each blob was last read, so that a cache can give up the oldest. It is the file's access
 * time, which outlasts a restart and costs no memory. From any thread; the calls block. */

struct blob_store;
struct digest;

/* Should blob_note_read() do anything? At first it does not. */
void blob_store_keep_read_times(struct blob_store *store, bool is_kept);
/* The blob behind fd is read for a client. Sets the time at most once an hour, also where the file
 * system is mounted with noatime. That changes the file's ctime, but not its mark. */
void blob_note_read(struct blob_store *store, int fd);
/* By this machine's clock; 0: there is no such blob. */
uint64_t blob_read_ms(struct blob_store *store, const struct digest *digest);

#endif
