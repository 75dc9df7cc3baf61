#include "cli/transfer/image_copy.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/progress.h"
#include "node/content/manifest_parse.h"
#include "node/http/exchange.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* The cluster judges the depth of indexes. This only bounds the recursion, and leaves room for the
 * signatures of the deepest platform, and for theirs. */
constexpr unsigned STEPS_MAX = 2 * IMAGE_DEPTH_MAX;
constexpr unsigned DIGESTS_MAX = 100000; /* Referrers of one image. */

struct image_copier {
    struct source *source;
    struct target *target;
    struct thread_pool *pool;
    struct progress *progress;
    uv_mutex_t lock; /* Guards all members below. */
    uv_cond_t free;  /* Signalled when a thread has finished a blob. */
    const struct digest *busy[IMAGE_COPY_THREADS];
    uint64_t n_blobs, bytes;
    struct digest_set repaired; /* Content that a repair has already dealt with. */
    unsigned n_silent;          /* Failures in a row because one side did not answer. */
    enum error error;           /* Stops all jobs. */
    struct reason why;
};

/* The unit of failure: if one part fails, the image fails. */
struct image {
    struct image_copier *copier;
    struct image_order *order;
    bool is_repair;         /* See image_copy_repair(). */
    struct digest_set seen; /* Visited manifests: lists of referrers may be circular. */
    /* The levels from the outermost index that the cluster lacks down to the current manifest. */
    unsigned new_levels;
    bool is_attached; /* The current manifest is a referrer, or a part of one. */
    size_t n_gaps;    /* Manifests that the source names, but does not have. */
    /* While its blobs are copied, the copier's lock guards these, and order->has_changed. */
    enum error error;
    struct reason why;
};

/* --- the copier ------------------------------------------------------------------------------- */

struct image_copier *image_copier_new(struct source *source, struct target *target,
                                      struct thread_pool *pool, struct progress *progress)
{
    struct image_copier *copier = memory_alloc(sizeof *copier);
    int rv;

    *copier = (struct image_copier){
        .source = source, .target = target, .pool = pool, .progress = progress};
    rv = uv_mutex_init(&copier->lock);
    CHECK(rv == 0);
    rv = uv_cond_init(&copier->free);
    CHECK(rv == 0);
    return copier;
}

void image_copier_free(struct image_copier *copier)
{
    digest_set_release(&copier->repaired);
    uv_cond_destroy(&copier->free);
    uv_mutex_destroy(&copier->lock);
    free(copier);
}

void image_copier_sent(struct image_copier *copier, uint64_t *n_blobs, uint64_t *bytes)
{
    uv_mutex_lock(&copier->lock);
    *n_blobs = copier->n_blobs;
    *bytes = copier->bytes;
    uv_mutex_unlock(&copier->lock);
}

void image_copier_count(struct image_copier *copier, enum error error, const struct reason *why)
{
    uv_mutex_lock(&copier->lock);
    /* A single failure may be due to a damaged image. */
    copier->n_silent = error == ERROR_UNAVAILABLE ? copier->n_silent + 1 : 0;
    if (copier->error == OK && (error == ERROR_FULL || copier->n_silent >= IMAGE_COPY_THREADS)) {
        copier->error = error;
        copier->why = *why;
    }
    uv_mutex_unlock(&copier->lock);
}

enum error image_copier_status(struct image_copier *copier, struct reason *why)
{
    enum error error;

    uv_mutex_lock(&copier->lock);
    error = copier->error != OK ? fail(why, copier->error, "%s", copier->why.text) : OK;
    uv_mutex_unlock(&copier->lock);
    return error;
}

/* Note a part that the old registry could not serve either. what: "the foreign layer". */
static void note_lack(struct image *image, const char *what, const struct digest *digest)
{
    struct reason *lacks = &image->order->lacks;
    size_t size = strlen(lacks->text);
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    snprintf(lacks->text + size, sizeof lacks->text - size, "%s %s %.19s",
             size == 0 ? "the source does not have" : ",", what, text);
}

static void note_content(struct image *image, const struct digest *digest)
{
    if (image->order->content != NULL) {
        json_array_append_new(image->order->content, json_of_digest(digest));
    }
}

/* --- blobs ------------------------------------------------------------------------------------ */

struct blob_job {
    struct thread_pool_job job;
    struct image *image;
    struct target_blob blob;
    struct progress_item progress;
};

/* Images that are copied at the same time often share a layer: the second thread waits, and then
 * finds the layer in the cluster. */
static size_t claim(struct image_copier *copier, const struct digest *digest)
{
    size_t place = IMAGE_COPY_THREADS;

    uv_mutex_lock(&copier->lock);
    while (place == IMAGE_COPY_THREADS) {
        bool is_busy = false;

        for (size_t i = 0; i < IMAGE_COPY_THREADS; i++) {
            is_busy = is_busy || (copier->busy[i] != NULL && digest_equal(copier->busy[i], digest));
            place = copier->busy[i] == NULL ? i : place;
        }
        if (is_busy || place == IMAGE_COPY_THREADS) {
            place = IMAGE_COPY_THREADS;
            uv_cond_wait(&copier->free, &copier->lock);
        }
    }
    copier->busy[place] = digest;
    uv_mutex_unlock(&copier->lock);
    return place;
}

static void run_blob(struct thread_pool_job *job)
{
    struct blob_job *self = container_of(job, struct blob_job, job);
    struct image *image = self->image;
    struct image_copier *copier = image->copier;
    size_t place = claim(copier, &self->blob.digest);
    struct reason why = {""};
    enum error error = image_copier_status(copier, &why);
    uint64_t sent = 0;

    if (error == OK) {
        error = target_put_blob(copier->target, &self->blob, &sent, &why);
    }
    progress_item_seek(&self->progress, self->blob.size);
    uv_mutex_lock(&copier->lock);
    if (error == OK && sent > 0) {
        copier->n_blobs++;
        copier->bytes += sent;
        image->order->has_changed = true;
    } else if (error != OK && image->error == OK) {
        /* For manifests these codes mean "deleted meanwhile" and "tag was pushed"; for a blob, both
         * are failures. */
        image->error = error == ERROR_NOT_FOUND  ? ERROR_BLOB_UNKNOWN
                       : error == ERROR_CONFLICT ? ERROR_BUSY
                                                 : error;
        image->why = why;
    }
    copier->busy[place] = NULL;
    uv_cond_broadcast(&copier->free);
    uv_mutex_unlock(&copier->lock);
    free(self);
}

static bool is_double(const struct manifest *manifest, size_t i)
{
    for (size_t j = 0; j < i; j++) {
        if (digest_equal(&manifest->references[j].digest, &manifest->references[i].digest)) {
            return true;
        }
    }
    return false;
}

/* Clients get a foreign layer from its URL, but a registry may have been given it, too. Any other
 * failure than "not there" shows when the layer is copied. */
static bool source_lacks(const struct image *image, const struct reference *layer)
{
    struct source *source = image->copier->source;
    struct source_stream *stream;
    struct reason why = {""};
    uint8_t first;
    size_t n;
    enum error error = source->kind->blob(source, image->order->source, &layer->digest, layer->size,
                                          0, &stream, &why);

    if (error == OK) {
        error = stream->read(stream, &first, 1, &n, &why);
        stream->close(stream);
    }
    return error == ERROR_NOT_FOUND;
}

/* A repair checks each blob once, even if several images share it. */
static bool needs_check(struct image_copier *copier, const struct reference *blob)
{
    bool is_needed;

    uv_mutex_lock(&copier->lock);
    is_needed = !blob->external && digest_set_add(&copier->repaired, &blob->digest);
    uv_mutex_unlock(&copier->lock);
    return is_needed;
}

static enum error copy_blobs(struct image *image, const struct manifest *manifest,
                             struct reason *why)
{
    struct image_copier *copier = image->copier;
    struct thread_pool_group group = {};

    for (size_t i = 0; i < manifest->n_references; i++) {
        const struct reference *reference = &manifest->references[i];
        struct blob_job *job;

        if (reference->kind == REFERENCE_MANIFEST || is_double(manifest, i) ||
            (image->is_repair && !needs_check(copier, reference))) {
            continue;
        }
        if (reference->external && source_lacks(image, reference)) {
            note_lack(image, "the foreign layer", &reference->digest);
            continue;
        }
        note_content(image, &reference->digest);
        job = memory_zero(sizeof *job);
        job->job.run = run_blob;
        job->image = image;
        job->blob = (struct target_blob){.repository = image->order->target,
                                         .source = copier->source,
                                         .source_repository = image->order->source,
                                         .digest = reference->digest,
                                         .size = reference->size,
                                         .progress = &job->progress};
        job->progress.progress = copier->progress;
        progress_expect(copier->progress, reference->size);
        thread_pool_add(copier->pool, THREAD_POOL_BLOB, &job->job, &group);
    }
    thread_pool_wait(copier->pool, &group);
    return image->error != OK ? fail(why, image->error, "%s", image->why.text) : OK;
}

/* --- parts ------------------------------------------------------------------------------------ */

static enum error copy_manifest(struct image *image, const struct digest *digest, unsigned depth,
                                struct reason *why);
static enum error repair_manifest(struct image *image, const struct digest *digest, unsigned depth,
                                  struct reason *why);

/* The "mediaType" in the body counts. If the body has none, the type that a registry states may be
 * missing or wrong: then the members decide. */
static enum error parse(struct bytes body, const char *stated, struct manifest *out,
                        struct reason *why)
{
    struct bytes type = bytes_of(stated, strcspn(stated, "; "));
    json_t *root = NULL;

    if (json_parse(body, MANIFEST_SIZE_MAX, &root, NULL) != OK ||
        json_member_bytes(root, "mediaType").size > 0) {
        type = BYTES_NONE;
    } else if (!media_type_is_manifest(type)) {
        type = bytes_of_string(json_object_get(root, "manifests") != NULL
                                   ? "application/vnd.oci.image.index.v1+json"
                                   : "application/vnd.oci.image.manifest.v1+json");
    }
    json_decref(root);
    return manifest_parse(body, type, out, why);
}

static void add_part(struct image *image, const struct digest *digest)
{
    if (image->order->parts != NULL) {
        uv_mutex_lock(&image->copier->lock);
        digest_set_add(image->order->parts, digest);
        uv_mutex_unlock(&image->copier->lock);
    }
}

/* A dry run sends no index that the cluster could refuse, so it has to predict the refusal. */
static bool would_be_too_deep(const struct image *image)
{
    return image->new_levels > IMAGE_DEPTH_MAX && target_pretends(image->copier->target);
}

/* Copy a platform or a referrer of the manifest at this depth. what: as for note_lack(). */
static enum error copy_part(struct image *image, const struct digest *digest, const char *what,
                            unsigned depth, struct reason *why)
{
    unsigned new_levels = image->new_levels;
    enum error error;

    if (!digest_set_add(&image->seen, digest)) {
        return OK;
    }
    error = depth >= STEPS_MAX || would_be_too_deep(image) ? image_fail_too_deep(why)
            : image->is_repair ? repair_manifest(image, digest, depth + 1, why)
                               : copy_manifest(image, digest, depth + 1, why);
    image->new_levels = new_levels;
    if (error == OK) {
        add_part(image, digest);
    } else if (error == ERROR_NOT_FOUND) {
        /* The cluster decides whether it takes an index without a platform. */
        note_lack(image, what, digest);
        image->n_gaps++;
        error = OK;
    } else if (depth < 2) { /* A longer path would push the cause out of the sentence. */
        char text[DIGEST_TEXT_MAX];

        digest_format(digest, text);
        reason_prefix(why, "%s %.19s", what, text);
    }
    return error;
}

struct digests {
    struct digest *items;
    size_t n;
};

static bool add_digest(void *data, const char *text)
{
    struct digests *digests = data;
    struct digest digest;

    if (digest_parse(bytes_of_string(text), &digest) == OK) {
        digests->items =
            memory_resize_array(digests->items, digests->n + 1, sizeof digests->items[0]);
        digests->items[digests->n++] = digest;
    }
    return digests->n <= DIGESTS_MAX;
}

/* Copy the manifests whose "subject" is this digest. */
static enum error copy_referrers(struct image *image, const struct digest *subject, unsigned depth,
                                 struct reason *why)
{
    struct source *source = image->copier->source;
    bool had_changed = image->order->has_changed;
    unsigned new_levels = image->new_levels;
    bool was_attached = image->is_attached;
    size_t n_gaps = image->n_gaps;
    struct digests digests = {};
    enum error error;

    if (atomic_load(&source->lacks_referrers)) {
        return OK;
    }
    error =
        source->kind->referrers(source, image->order->source, subject, add_digest, &digests, why);
    if (error != OK) { /* These codes would be taken for answers about the image itself. */
        error = error == ERROR_NOT_FOUND || error == ERROR_CONFLICT ? ERROR_DENIED : error;
    } else if (digests.n > DIGESTS_MAX) {
        error = fail(why, ERROR_TOO_LARGE, "more than %u signatures refer to it", DIGESTS_MAX);
    }
    image->is_attached = true;
    image->new_levels = 0; /* An attachment is not a part of the indexes above its subject. */
    for (size_t i = 0; i < digests.n && error == OK; i++) {
        error = copy_part(image, &digests.items[i], "the attachment", depth, why);
    }
    image->new_levels = new_levels;
    image->is_attached = was_attached;
    image->n_gaps = n_gaps;
    if (!image->order->only_compares) { /* A new signature leaves the image the same. */
        image->order->has_changed = had_changed;
    }
    free(digests.items);
    return error;
}

/* As image_copy_news(). */
static enum error copy_news(struct image *image, const struct digest *digest, unsigned depth,
                            struct reason *why)
{
    const struct image_copier *copier = image->copier;
    struct manifest manifest;
    struct buffer body;
    enum error error;

    if (atomic_load(&copier->source->lacks_referrers) && image->order->parts == NULL) {
        return OK;
    }
    buffer_init(&body, MANIFEST_SIZE_MAX);
    error = target_manifest(copier->target, image->order->target, digest, &body, why);
    error = error == ERROR_NOT_FOUND ? ERROR_BUSY : error; /* Deleted here meanwhile. */
    if (error == OK && parse(buffer_view(&body), "", &manifest, NULL) == OK) {
        for (size_t i = 0; i < manifest.n_references && error == OK; i++) {
            const struct reference *child = &manifest.references[i];

            if (child->kind == REFERENCE_MANIFEST && child->platform[0] == '\0') { /* An index? */
                error = copy_part(image, &child->digest, "the part", depth, why);
            } else if (child->kind == REFERENCE_MANIFEST) {
                add_part(image, &child->digest);
                error = copy_referrers(image, &child->digest, depth + 1, why);
            }
        }
        manifest_release(&manifest);
    }
    buffer_release(&body);
    return error == OK ? copy_referrers(image, digest, depth, why) : error;
}

/* --- manifests -------------------------------------------------------------------------------- */

static bool has_runnable(const struct manifest *manifest, enum reference_kind kind)
{
    for (size_t i = 0; i < manifest->n_references; i++) {
        if (manifest->references[i].kind == kind && manifest->references[i].is_runnable) {
            return true;
        }
    }
    return false;
}

/* Copy the manifests and blobs that a manifest refers to. */
static enum error copy_content(struct image *image, const struct manifest *manifest, unsigned depth,
                               struct reason *why)
{
    size_t n_gaps = image->n_gaps;
    enum error error = OK;

    if (image->order->refuses_attached_images &&
        (image->is_attached || image->order->is_attachment) &&
        has_runnable(manifest, REFERENCE_CONFIG) && has_runnable(manifest, REFERENCE_LAYER)) {
        return fail(why, ERROR_DENIED,
                    "a stage would refuse it, because it is a runnable image that is attached to "
                    "another: delete it in the source");
    }
    for (size_t i = 0; i < manifest->n_references && error == OK; i++) {
        const struct reference *child = &manifest->references[i];
        char what[PLATFORM_TEXT_MAX + 16];

        if (child->kind == REFERENCE_MANIFEST) {
            snprintf(what, sizeof what, "the %s%s",
                     child->platform[0] != '\0' ? "platform " : "part", child->platform);
            error = copy_part(image, &child->digest, what, depth, why);
        }
    }
    if (error == OK && image->n_gaps > n_gaps && image->order->refuses_sparse) {
        return fail(why, ERROR_INVALID, "the cluster would refuse an index without all its parts");
    }
    return error == OK ? copy_blobs(image, manifest, why) : error;
}

static bool is_schema_1(struct bytes body)
{
    json_t *root = NULL;
    bool is_it = json_parse(body, MANIFEST_SIZE_MAX, &root, NULL) == OK &&
                 json_member_int(root, "schemaVersion", 0) == 1;

    json_decref(root);
    return is_it;
}

/* The caller releases body->body in any case, and *manifest after OK. */
static enum error fetch(const struct image *image, const char *digest, struct source_manifest *body,
                        struct manifest *manifest, struct reason *why)
{
    struct source *source = image->copier->source;
    enum error error = source->kind->manifest(source, image->order->source, digest, body, why);

    if (error == OK) {
        error = parse(buffer_view(&body->body), body->media_type, manifest, why);
    }
    if (error == OK) {
        snprintf(body->media_type, sizeof body->media_type, "%s", manifest->media_type);
        body->pushed_ms = image->order->pushed_ms;
    } else if (is_schema_1(buffer_view(&body->body))) { /* If signed, it fails its digest, too. */
        error = fail(why, ERROR_UNSUPPORTED,
                     "it uses the obsolete Docker schema 1 format: convert it with `skopeo copy "
                     "--format v2s2`, which changes its digest");
    }
    return error == ERROR_CONFLICT ? ERROR_DENIED : error;
}

static bool can_read(const struct image *image, const struct digest *digest)
{
    struct buffer body;
    bool can;

    buffer_init(&body, MANIFEST_SIZE_MAX);
    can = target_can_read(image->copier->target, image->order->target, digest, &body);
    buffer_release(&body);
    return can;
}

static const char *find_substitute(const struct image_copier *copier, const struct digest *index,
                                   struct digest *out)
{
    struct source *source = copier->source;

    return source->kind->substitute != NULL ? source->kind->substitute(source, index, out) : NULL;
}

bool image_copy_is_substitute(struct image_copier *copier, struct image_order *order,
                              const struct digest *here)
{
    struct digest substitute;
    const char *lacks = find_substitute(copier, &order->digest, &substitute);
    char text[DIGEST_TEXT_MAX];

    if (lacks == NULL || !digest_equal(&substitute, here)) {
        return false;
    }
    order->substitute = substitute;
    digest_format(&substitute, text);
    snprintf(order->lacks.text, sizeof order->lacks.text,
             "the file lacks %.240s. The rest was imported as %s, without the digest and the "
             "signatures of the whole index, which only allow_sparse would keep",
             lacks, text);
    return true;
}

/* The cluster has refused a manifest as not valid, as it does an index that lacks platforms. */
static enum error copy_substitute(struct image *image, const struct digest *digest, unsigned depth,
                                  struct reason *why)
{
    struct digest substitute;
    enum error error = find_substitute(image->copier, digest, &substitute) != NULL
                           ? copy_manifest(image, &substitute, depth, why)
                           : ERROR_INVALID;

    if (error == OK && depth == 0) {
        (void)image_copy_is_substitute(image->copier, image->order, &substitute);
    }
    return error;
}

/* At depth 0 it is the ordered image itself, which gets the tag. */
static enum error copy_manifest(struct image *image, const struct digest *digest, unsigned depth,
                                struct reason *why)
{
    struct image_order *order = image->order;
    struct target *target = image->copier->target;
    const char *tag = depth == 0 ? order->tag : NULL;
    struct source_manifest body = {};
    char text[DIGEST_TEXT_MAX];
    struct target_image here;
    struct manifest manifest;
    enum error error;

    digest_format(digest, text);
    error = target_find(target, order->target, text, &here, why);
    if (image->new_levels > 0 || here.digest.algorithm == 0) {
        image->new_levels++;
    }
    if (error == OK && here.is_whole && tag == NULL) {
        return copy_news(image, digest, depth, why);
    }
    if (error == OK && order->only_compares) {
        order->has_changed = order->has_changed || here.digest.algorithm == 0;
        return OK;
    }
    if (error == OK) {
        note_content(image, digest);
        error = fetch(image, text, &body, &manifest, why);
    }
    if (error == OK) {
        error = here.is_whole ? OK : copy_content(image, &manifest, depth, why);
        manifest_release(&manifest);
    }
    if (error == OK && (tag != NULL || here.digest.algorithm == 0 || !can_read(image, digest))) {
        error = target_put_manifest(target, order->target, tag != NULL ? tag : text, &body,
                                    tag != NULL ? order->expect : NULL, why);
        error = error == ERROR_NOT_FOUND || (error == ERROR_CONFLICT && tag == NULL) ? ERROR_DENIED
                                                                                     : error;
        order->has_changed = order->has_changed || error == OK;
    }
    buffer_release(&body.body);
    return error == ERROR_INVALID ? copy_substitute(image, digest, depth, why)
           : error != OK          ? error
           : here.is_whole        ? copy_news(image, digest, depth, why)
                                  : copy_referrers(image, digest, depth, why);
}

enum error image_copy(struct image_copier *copier, struct image_order *order, struct reason *why)
{
    struct image image = {.copier = copier, .order = order};
    enum error error;

    digest_set_add(&image.seen, &order->digest);
    error = copy_manifest(&image, &order->digest, 0, why);
    digest_set_release(&image.seen);
    return error;
}

enum error image_copy_news(struct image_copier *copier, struct image_order *order,
                           struct reason *why)
{
    struct image image = {.copier = copier, .order = order};
    enum error error = copy_news(
        &image, order->substitute.algorithm != 0 ? &order->substitute : &order->digest, 0, why);

    digest_set_release(&image.seen);
    return error;
}

/* --- repairs ---------------------------------------------------------------------------------- */

/* The source may be far away, so a manifest is read there only if the cluster cannot provide it. */
static enum error repair_manifest(struct image *image, const struct digest *digest, unsigned depth,
                                  struct reason *why)
{
    struct image_copier *copier = image->copier;
    struct source_manifest body = {};
    char text[DIGEST_TEXT_MAX];
    struct manifest manifest;
    enum error error = OK;
    bool is_here;

    digest_format(digest, text);
    buffer_init(&body.body, MANIFEST_SIZE_MAX);
    is_here = target_can_read(copier->target, image->order->target, digest, &body.body);
    if (!is_here || parse(buffer_view(&body.body), "", &manifest, NULL) != OK) {
        buffer_release(&body.body);
        error = fetch(image, text, &body, &manifest, why);
    }
    if (error == OK) {
        error = copy_content(image, &manifest, depth, why);
        manifest_release(&manifest);
    }
    if (error == OK && !is_here) {
        error = target_put_manifest(copier->target, image->order->target, text, &body, NULL, why);
        error = error == ERROR_NOT_FOUND ? ERROR_DENIED : error; /* Not a gap in the source. */
        uv_mutex_lock(&copier->lock);
        copier->n_blobs += error == OK && digest_set_add(&copier->repaired, digest);
        uv_mutex_unlock(&copier->lock);
    }
    buffer_release(&body.body);
    return error == OK ? copy_referrers(image, digest, depth, why) : error;
}

enum error image_copy_repair(struct image_copier *copier, struct image_order *order,
                             struct reason *why)
{
    struct image image = {.copier = copier, .order = order, .is_repair = true};
    char text[DIGEST_TEXT_MAX];
    struct digest here;
    enum error error;

    digest_format(&order->digest, text);
    error = target_resolve(copier->target, order->target, text, &here, why);
    if (error != OK) {
        return error == ERROR_NOT_FOUND ? OK : error;
    }
    digest_set_add(&image.seen, &order->digest);
    error = repair_manifest(&image, &order->digest, 0, why);
    digest_set_release(&image.seen);
    return error;
}
