#ifndef STORE_BLOBS_MARKS_H
#define STORE_BLOBS_MARKS_H

#include "base/error.h"
#include "store/blobs/blob_store.h"

/* Marks: each blob's file carries the log's time at which its content was written or last claimed,
 * so that collection removes only files from before a drop. */

struct blob_store;
struct digest;
struct stat;

/* Give the store the latest log time that this node knows; an earlier time changes nothing. From
 * any thread. A node may claim to hold content at some time only after its store has got that
 * time. */
void blob_store_set_log_time(struct blob_store *store, uint64_t log_time_ms);

/* Before this node reports that it holds the blob: verify it as blob_verify() does, and renew its
 * mark. */
enum error blob_claim(struct blob_store *store, const struct digest *digest,
                      struct reason *why) MUST_USE;
/* Remove the blob if its mark is older than before_ms. ERROR_EXISTS: the mark is not older, and the
 * blob stays; ERROR_NOT_FOUND. */
enum error blob_collect(struct blob_store *store, const struct digest *digest, uint64_t before_ms,
                        uint64_t *size, struct reason *why) MUST_USE;
/* The blob's mark, and the time by this machine's clock when the file was placed or marked, since
 * the log's time may have been old then. False: there is no such blob. */
bool blob_mark(struct blob_store *store, const struct digest *digest, uint64_t *time_ms,
               uint64_t *touched_ms);

/* Visit the blobs in one directory; shard is below BLOB_SHARDS. */
enum error blob_shard_visit(struct blob_store *store, unsigned shard, blob_visit visit, void *data,
                            struct reason *why) MUST_USE;

/* Remove copies that have been in quarantine/ since before_ms (wall clock), and those that are
 * spare (is_spare NULL: none). Returns the number removed. */
unsigned blob_store_forget_quarantined(struct blob_store *store, uint64_t before_ms,
                                       blob_is_spare is_spare, void *data);

/* Find the precision of the file system's modification times; once, when the store is opened.
 * ERROR_UNSUPPORTED: it does not store the times that are set. */
enum error marks_probe(struct blob_store *store, struct reason *why) MUST_USE;
/* Mark a staging file with the log's current time, before it is synced. */
enum error staging_mark(const struct blob_store *store, int fd, struct reason *why) MUST_USE;
/* Give a staging file the mark of the file that it replaces, if that is later. False: it failed. */
bool staging_inherit_mark(const struct blob_store *store, const char *name, const struct stat *old);

#endif
