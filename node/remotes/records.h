#ifndef NODE_REMOTES_RECORDS_H
#define NODE_REMOTES_RECORDS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Writes facts learned from an upstream to the log: a manifest and its tags in one entry, and blobs
 * of a repository that arrive at about the same time in another. On the home worker. */

struct catalog_txn;
struct digest;
struct records;
struct remotes;
struct worker;

struct records *records_open(struct remotes *remotes);
/* The node is stopping: blobs that wait for an entry get ERROR_UNAVAILABLE. */
void records_cancel(struct records *records);
/* Call after the last of its proposals has ended. */
void records_close(struct records *records);
/* Call every REMOTES_TICK_MS. */
void records_tick(struct records *records);

/* ERROR_NOT_FOUND: the repository no longer belongs to a remote. ERROR_DENIED: it must not or
 * cannot be stored (store/catalog/cached/cached.h). ERROR_MANIFEST_INVALID: not a manifest that the
 * registry accepts. Others: temporary. */
typedef void (*record_cb)(void *data, enum error error, const struct reason *why);

/* Store a manifest: content, which is copied and has this digest, is written to this node's disk,
 * and sent from there to the other members. The callback is called when this node has applied the
 * entry. */
void record_manifest(struct remotes *remotes, const char *repository, const struct digest *digest,
                     const char *media_type, struct bytes content, record_cb cb, void *data);
/* Record a blob that a manifest of the repository refers to. as_of_ms: copy_time_begin() from
 * before this node stored it; 0: another repository of the remote has it. */
void record_blob(struct remotes *remotes, const char *repository, const struct digest *digest,
                 uint64_t size, uint64_t as_of_ms, record_cb cb, void *data);
/* Call from any worker, for a blob that another repository of the remote has, and that the upstream
 * has confirmed for this one (confirm.h). */
void record_link(struct worker *worker, struct bytes repository, const struct digest *digest,
                 uint64_t size);
/* The tag names this manifest, which the repository has. After a failure, the next pull tries
 * again. */
void record_tag(struct remotes *remotes, const char *repository, const char *tag,
                const struct digest *digest);
/* The upstream has had no such tag since gone_ms; 0: delete the cached one, too. */
void record_gone(struct remotes *remotes, const char *repository, const char *tag,
                 uint64_t gone_ms);
/* Records which cached tags the upstream's complete tag list has, so that this is also known while
 * the upstream is down. Writes only what has changed. upstream: a borrowed array of names. Needs
 * LEVEL_12. After a failure, the next list tries again. */
void record_listed(struct remotes *remotes, struct catalog_txn *txn, const char *repository,
                   const json_t *upstream);

#endif
