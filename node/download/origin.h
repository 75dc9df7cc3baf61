#ifndef NODE_DOWNLOAD_ORIGIN_H
#define NODE_DOWNLOAD_ORIGIN_H

#include "base/error.h"

#include <stdint.h>

/* An origin provides blobs. It is the upstream registries of remotes (node/remotes/origin.c), the
 * bucket (node/bucket/origin.c), or the blob's holders (node/download/from_holders.c). All
 * functions are called on the home worker. */

struct catalog_txn;
struct download;
struct downloads;
struct follower;
struct source;

typedef void (*origin_record_cb)(void *data, enum error error, const struct reason *why);

struct origin {
    /* Names the origin in messages, such as "its registry sent other content". */
    const char *noun;
    /* The path at which members serve its blobs to each other. The digest follows it. NULL:
     * each member asks the origin itself. */
    const char *peer_path;
    /* If true, every member may contact the origin itself. A member does so after another member
     * has refused the request, which is otherwise final, and for content that only passes
     * through memory. */
    bool is_tried_by_each;
    /* Called when a member has responded with 503. Returns true if that refusal is final, even
     * with is_tried_by_each. May be NULL. */
    bool (*takes_refusal)(struct source *source, const struct reason *why);

    /* Fetches the bytes from source->offset up to source->end. It calls source_take() for each
     * piece, and then source_end(). */
    void (*ask)(struct source *source);
    void (*pause)(struct source *source, bool is_paused);
    /* Returns true if the origin itself limits the request's rate, or replaces it if it crawls
     * (node/content/pace.h). May be NULL. */
    bool (*sets_pace)(const struct source *source);
    /* After this call, the origin must call neither source_take() nor source_end(). */
    void (*cancel)(struct source *source);
    /* Finds out whether the follower's repository has the blob, before it shares the download of
     * another one. It later calls follower_confirmed(). NULL: followers have checked that. */
    void (*confirm)(struct follower *follower);
    /* Returns true if the copies that the log lists may be used. If this is NULL, they always
     * may. */
    bool (*may_use_copies)(struct catalog_txn *txn, const struct source *source);

    /* Returns true if this node should store the blob, which is complete and verified. NULL:
     * downloads last only while they have clients. */
    bool (*is_kept)(const struct download *download);
    /* Records in the log that the blob is stored. It is retried after ERROR_UNAVAILABLE,
     * ERROR_TIMEOUT and ERROR_BUSY. */
    void (*record)(struct download *download, origin_record_cb cb);
    /* Before a download begins: returns true if is_kept() will probably agree. NULL: never. */
    bool (*is_wanted)(struct downloads *downloads, const struct follower *follower);
    /* Called, perhaps repeatedly, while the disk has no room for a wanted blob. coming: the bytes
     * that running downloads still need. Returns true if it makes room soon. May be NULL. */
    bool (*make_room)(struct downloads *downloads, const struct follower *follower,
                      uint64_t coming);
    /* Called when this node has received all bytes directly from the origin, and they do not
     * match the digest. May be NULL. */
    void (*sent_wrong)(const struct download *download);
};

#endif
