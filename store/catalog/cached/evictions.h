#ifndef STORE_CATALOG_CACHED_EVICTIONS_H
#define STORE_CATALOG_CACHED_EVICTIONS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/keep_reason.h"
#include "store/catalog/name.h"

#include <stdint.h>

/* Eviction removes images of remotes and caches (store/catalog/content/caches.h) to make room. The
 * unit is an image: a manifest that no index names, with the manifests, signatures and blobs that
 * only it needs. The least recently pulled image is evicted first. An image stays if it was pulled
 * after it was chosen, if it is mirrored (store/catalog/mirrors/mirrored.h), if it has a lease, if
 * an open promotion needs it, or if it has a tag while its remote is frozen. Content that no other
 * repository has is removed from the disks at once, without a lease: the upstream still has it, or
 * a build can recreate it. */

struct catalog_txn;
struct command_context;
struct command_id;
struct outcome;
struct quota;
struct quota_breach;

constexpr unsigned EVICT_IMAGES_MAX = 256;

/* An image to evict, as it was when it was chosen. */
struct eviction {
    uint8_t name[NAME_MAX_SIZE]; /* The name of the image's repository. */
    size_t name_size;
    struct digest digest;
    uint64_t pulled_ms;
};

/* Why the manifest cannot be evicted for space, at the time of day now_ms. This is the part of
 * deletion_decide() (promotion/retention/deletion.h) that the apply function of a push needs. */
enum keep_reason eviction_keep_reason(struct catalog_txn *txn, struct bytes repository,
                                      const struct digest *digest, uint64_t now_ms);

struct eviction_goal {
    uint64_t before_ms; /* Evict images last pulled before this stamp; 0: ignore their age. */
    uint64_t bytes;     /* Evict at least this much. */
    uint64_t now_ms;    /* The time of day, for leases. */
    /* Decides about images that would be evicted only for their age. NULL: all of them are. */
    bool (*may_age_out)(void *data, struct bytes repository, const struct digest *digest);
    void *data;
};
/* Choose at most max images of the remote (empty: of caches, then of all remotes), least recently
 * pulled first; returns their number. */
size_t catalog_evictions(struct catalog_txn *txn, struct bytes remote,
                         const struct eviction_goal *goal, struct eviction *out, size_t max);

/* At most EVICT_IMAGES_MAX images, of any remotes and caches. After removing REMOTE_DELETE_MAX
 * manifests and blobs it leaves the other images: choose them again. */
void command_remote_evict(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct eviction *images, size_t n);
struct evict_result {
    uint64_t images, manifests, blobs, tags;
    uint64_t bytes; /* Freed in the repositories. */
};
enum error evict_result_read(struct bytes body, struct evict_result *out);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* A command exceeded the quota of a pattern: evict matching images of remotes and caches, the least
 * recently pulled first, until there is room or no evictable image is left. Evicts at most
 * EVICT_IMAGES_MAX; the breach tells if that was not enough. Content of the command itself stays.
 * False: nothing was evicted.
 *
 * In the quota of a cache, blobs without a manifest count too: they belong to a push under way. For
 * these alone, the newest image of each repository is not evicted, because a push may use its
 * blobs. A cache frees a little more than needed, so that not every push has to evict. */
bool evict_for_quota(const struct command_context *context, struct quota_breach *breach,
                     const struct quota *quota);
/* After a command was refused and undone: if evictions could make room for it, but need more images
 * than one command may evict, evict that many and fail the outcome with ERROR_CANCELED. The command
 * succeeds after enough repetitions. Nothing is evicted for a command that could never fit. */
void evict_after_refusal(const struct command_context *context, struct outcome *outcome);

/* Remove a manifest of a remote from its repository, with its tags and everything that only it
 * needs, even if it was pulled recently or has a lease. It must exist. Adds the removed items to
 * *gone. */
void image_take_out(const struct command_context *context, struct bytes repository,
                    const struct digest *digest, struct evict_result *gone);
/* The same for a blob that the repository links. */
void link_take_out(const struct command_context *context, struct bytes repository,
                   const struct digest *digest, struct evict_result *gone);
/* The subject that a tag names: "sha256-HEX", "sha256-HEX.sig". False: it is an ordinary tag. */
bool tag_subject(struct bytes tag, struct digest *out);

#endif
