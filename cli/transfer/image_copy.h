#ifndef CLI_TRANSFER_IMAGE_COPY_H
#define CLI_TRANSFER_IMAGE_COPY_H

#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "cli/transfer/source.h"
#include "cli/transfer/target.h"
#include "cli/transfer/thread_pool.h"

#include <jansson.h>
#include <stdint.h>

/* Copies one image from a source into the cluster: its platforms, its blobs, then its manifest,
 * then its referrers. Jobs of a thread pool share a copier. */

constexpr unsigned IMAGE_COPY_THREADS = 8; /* The most threads in the pool. */

struct image_copier;
struct progress;

/* Borrows its arguments. */
struct image_copier *image_copier_new(struct source *source, struct target *target,
                                      struct thread_pool *pool, struct progress *progress);
void image_copier_free(struct image_copier *copier);
/* The number and the bytes of the blobs that were sent so far. */
void image_copier_sent(struct image_copier *copier, uint64_t *n_blobs, uint64_t *bytes);
/* Tell the copier how an image or a list has ended. It gives up if the next would fail for the same
 * reason: the cluster is full, or one side has not answered several times in a row. */
void image_copier_count(struct image_copier *copier, enum error error, const struct reason *why);
/* OK, or why it has given up. why may be NULL. */
enum error image_copier_status(struct image_copier *copier, struct reason *why);

struct image_order {
    const char *source, *target; /* The repository's names. */
    struct digest digest;
    const char *tag;             /* NULL: set none. */
    const struct digest *expect; /* As for target_put_manifest(). */
    uint64_t pushed_ms;          /* At the source; 0: unknown. */
    /* Gets the platforms and referrers that are in the cluster now. The copier locks it. NULL: they
     * are of no interest. */
    struct digest_set *parts;
    bool only_compares; /* For image_copy_news(): set has_changed instead of copying anything. */
    /* For dry runs, which send nothing that the cluster could refuse. */
    bool refuses_sparse;          /* Fail an index that lacks platforms. */
    bool refuses_attached_images; /* Fail if an attachment can be run, as a stage does. */
    bool is_attachment;           /* The ordered manifest is one itself. */
    json_t *content; /* Gets the digests of the manifests and blobs to copy. May be NULL. */
    /* Results. */
    bool has_changed;         /* The cluster lacked the image, or some of its content. */
    struct reason lacks;      /* Parts that the source names, but does not have; "": none. */
    struct digest substitute; /* What the cluster has in its place (source.h); algorithm 0: none. */
};

/* ERROR_NOT_FOUND: the source has no such manifest. ERROR_CONFLICT: the cluster refused to move the
 * tag; never a refusal by the source. */
enum error image_copy(struct image_copier *copier, struct image_order *order, struct reason *why);
/* Is here, an image that the cluster stores whole, the substitute of the ordered one? If so, the
 * order's results say it. */
bool image_copy_is_substitute(struct image_copier *copier, struct image_order *order,
                              const struct digest *here);
/* For an image that the cluster stores whole: copy its new referrers, and those of its platforms,
 * because images can be signed later. */
enum error image_copy_news(struct image_copier *copier, struct image_order *order,
                           struct reason *why);
/* For an image that the cluster has: send the blobs and manifests that it has lost, including those
 * of referrers. Unlike image_copy(), this asks for each of them, because old nodes report a damaged
 * image as whole (node/registry/stored.h). It sets no tag, and image_copier_sent() counts these
 * manifests as blobs. Does nothing if the cluster does not have the image. */
enum error image_copy_repair(struct image_copier *copier, struct image_order *order,
                             struct reason *why);

#endif
