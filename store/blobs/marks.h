#ifndef STORE_BLOBS_MARKS_H
#define STORE_BLOBS_MARKS_H

#include "base/error.h"
#include "store/blobs/blob_store.h"

/* Marks keep a removal from taking a file that a running push counts on, and of which the catalog
 * knows nothing yet. A blob's mark is the log's time at which this process last placed or claimed
 * its file. Marks are only in memory: the times of files do not survive every copy of a directory,
 * so they never allow a removal. */

struct blob_store;
struct digest;
struct mark_slot;

/* Give the store the latest log time that this node knows; an earlier time changes nothing. From
 * any thread. A node may claim to hold content at some time only after its store has got that
 * time. */
void blob_store_set_log_time(struct blob_store *store, uint64_t log_time_ms);
/* Give the store a log time that no mark of an earlier process can exceed; a later time changes
 * nothing. From any thread. Until then, every file may have such a mark. */
void blob_store_set_start_time(struct blob_store *store, uint64_t log_time_ms);

/* Before this node reports that it holds the blob: verify it as blob_verify() does, and renew its
 * mark. */
enum error blob_claim(struct blob_store *store, const struct digest *digest, struct reason *why);
/* Remove the blob, which the log has dropped or released at before_ms. It stays if it was marked
 * since (ERROR_EXISTS), or if that is unknown (ERROR_UNAVAILABLE): then only a new decision of the
 * log can remove it. ERROR_NOT_FOUND, ERROR_IO. */
enum error blob_collect(struct blob_store *store, const struct digest *digest, uint64_t before_ms,
                        uint64_t *size, struct reason *why);
/* The blob's mark (0: unknown), and the time by this machine's clock when the file was placed or
 * claimed. They are only hints that a push may still be running. False: there is no such blob. */
bool blob_mark(struct blob_store *store, const struct digest *digest, uint64_t *time_ms,
               uint64_t *touched_ms);

/* Visit the blobs in one directory; shard is below BLOB_SHARDS. */
enum error blob_shard_visit(struct blob_store *store, unsigned shard, blob_visit visit, void *data,
                            struct reason *why);

/* Remove the spare copies that have been in quarantine/ since before_ms (wall clock). Returns the
 * number removed. */
unsigned blob_store_forget_quarantined(struct blob_store *store, uint64_t before_ms,
                                       blob_is_spare is_spare, void *data);

/* For the files of store/blobs/, with the store's lock held. */
struct mark_slot *mark_slot_of(struct blob_store *store, const struct digest *digest);
void mark_set(struct blob_store *store, const struct digest *digest);

#endif
