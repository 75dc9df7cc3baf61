#ifndef NODE_REMOTES_IMAGES_IMAGE_FETCH_H
#define NODE_REMOTES_IMAGES_IMAGE_FETCH_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "node/remotes/lists.h"
#include "node/remotes/manifests.h"
#include "node/remotes/tags.h"
#include "store/catalog/name.h"

#include <stdint.h>
#include <uv.h>

/* Fetches the whole closure of a remote's image, so that it can be promoted: the platforms of an
 * index, their configs and layers, and all attachments. Content that the cluster already has is not
 * fetched again. Afterwards, the image is in the catalog as if a client had pushed it. */

struct image_blob;
struct image_fetch;
struct remote_names;
struct worker;

/* The fetch may be freed in it. */
typedef void (*image_fetch_cb)(struct image_fetch *fetch);

constexpr int IMAGE_FETCH_SLOTS = 4; /* Blobs at a time. */

/* Kept by its owner until the callback. */
struct image_fetch {
    void *data; /* The owner's. */
    /* OK, or as in struct remote_tag_request (node/remotes/tags.h). */
    enum error error;
    struct reason why;
    unsigned retry_s;
    struct digest root;         /* The image. */
    uint64_t bytes, done_bytes; /* For the blobs that are or were missing, as far as known. */
    uint64_t pulls;             /* Manifests that had to be pulled: registries count these. */
    bool is_spent;              /* The error is that it needs more pulls than allowed. */
    /* Private. */
    struct worker *worker;
    image_fetch_cb cb;
    const struct remote_names *platforms; /* NULL: all. */
    unsigned slots;                       /* Blobs at a time. */
    uint64_t pulls_max;
    bool is_attestation;
    char repository[NAME_MAX_SIZE + 1], tag[TAG_MAX_SIZE + 1]; /* tag "": requested by digest. */
    struct image_part {
        struct digest digest;
        unsigned depth;
        bool is_image; /* The root or one of its platforms, not an attachment. */
    } *manifests;
    size_t n_manifests, next_manifest, manifests_capacity;
    struct image_blob {
        struct digest digest;
        uint64_t size;
    } *blobs;
    size_t n_blobs, next_blob, blobs_capacity;
    struct digest_set listed_manifests, listed_blobs;
    size_t n_attachment_tags; /* Tags tried for the current manifest. */
    unsigned n_busy;          /* Blobs under way. */
    uint64_t settle_ms;       /* Deadline for the catalog to have it, by the steady clock. */
    unsigned n_settles;
    struct remote_tag_request tag_request;
    struct remote_manifest manifest;
    struct remote_list referrers;
    uv_timer_t timer;
};

/* reference: a tag or a digest. The callback runs on the worker's loop, never inside the call. A
 * request under way cannot be cancelled. */
void image_fetch_start(struct worker *worker, struct image_fetch *fetch, struct bytes repository,
                       struct bytes reference, image_fetch_cb cb);
/* The same in the background: one blob at a time, so that the registry has room for requests that
 * users wait for. platforms: fetch only these from an index
 * (node/remotes/images/image_platforms.h); the image cannot be promoted before it has the others,
 * too. Borrowed until the callback; NULL or empty: all. It makes at most pulls_max pulls;
 * UINT64_MAX: any number. */
void image_fetch_start_slowly(struct worker *worker, struct image_fetch *fetch,
                              struct bytes repository, struct bytes reference,
                              const struct remote_names *platforms, uint64_t pulls_max,
                              image_fetch_cb cb);
/* The same for one of BuildKit's attestations and its referrers. It does not look for the tags of
 * signatures. */
void image_fetch_start_attestation(struct worker *worker, struct image_fetch *fetch,
                                   struct bytes repository, const struct digest *digest,
                                   image_fetch_cb cb);
/* The caller no longer needs the image: start nothing new. The callback still runs. */
void image_fetch_give_up(struct image_fetch *fetch);

#endif
