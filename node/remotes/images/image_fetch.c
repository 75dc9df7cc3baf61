/* A fetch goes through these steps, on its caller's worker:
 *
 *   resolve the tag --> for each manifest: load it, list its referrers, try the tags
 *   of the tag schemes --> the blobs, a few at a time --> wait until the log has all
 *
 * One request runs at a time, except for blobs (n_busy). Parts found on the way are appended to
 * lists, which the fetch owns until its callback. After the first error, it ends as soon as nothing
 * is under way; the content fetched so far is kept. */

#include "node/remotes/images/image_fetch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/capped.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/growing_file.h"
#include "node/remotes/confirm.h"
#include "node/remotes/images/image_platforms.h"
#include "node/remotes/private.h"
#include "node/remotes/uses.h"
#include "promotion/record/attachment.h"
#include "promotion/record/closure.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

constexpr int SETTLE_MS = 30000; /* Time for the log to record the fetched content. */
constexpr int SETTLE_TICK_MS = 100;
constexpr int LINK_TICKS = 10; /* Most links are recorded sooner. */

static void manifest_next(struct image_fetch *fetch);
static void blobs_next(struct image_fetch *fetch);

/* --- the end ---------------------------------------------------------------------------------- */

static void closed_cb(uv_handle_t *handle)
{
    struct image_fetch *fetch = handle->data;

    free(fetch->manifests);
    free(fetch->blobs);
    digest_set_release(&fetch->listed_manifests);
    digest_set_release(&fetch->listed_blobs);
    fetch->manifests = NULL;
    fetch->blobs = NULL;
    fetch->cb(fetch);
}

static void fetch_end(struct image_fetch *fetch)
{
    PRE(fetch->n_busy == 0);
    uv_close((uv_handle_t *)&fetch->timer, closed_cb);
}

static void note_error(struct image_fetch *fetch, enum error error, const struct reason *why,
                       unsigned retry_s)
{
    if (fetch->error == OK) {
        fetch->error = error;
        fetch->why = *why;
        fetch->retry_s = retry_s;
    }
}

static void fetch_fail(struct image_fetch *fetch, enum error error, const struct reason *why,
                       unsigned retry_s)
{
    note_error(fetch, error, why, retry_s);
    fetch_end(fetch);
}

/* --- lists ------------------------------------------------------------------------------------ */

static void add_manifest(struct image_fetch *fetch, const struct digest *digest, unsigned depth,
                         bool is_image)
{
    struct reason why;

    if (!digest_set_add(&fetch->listed_manifests, digest)) {
        return;
    }
    if (depth > IMAGE_DEPTH_MAX) {
        note_error(fetch, image_fail_too_deep(&why), &why, 0);
        return;
    }
    if (fetch->n_manifests == CLOSURE_DIGESTS_MAX) {
        note_error(fetch,
                   fail(&why, ERROR_TOO_LARGE, "the image has more than %d manifests",
                        CLOSURE_DIGESTS_MAX),
                   &why, 0);
        return;
    }
    fetch->manifests = array_grow(fetch->manifests, fetch->n_manifests, &fetch->manifests_capacity,
                                  sizeof *fetch->manifests);
    fetch->manifests[fetch->n_manifests++] = (struct image_part){*digest, depth, is_image};
}

static void add_blob(struct image_fetch *fetch, const struct digest *digest, uint64_t size)
{
    if (fetch->n_blobs == CLOSURE_DIGESTS_MAX || !digest_set_add(&fetch->listed_blobs, digest)) {
        return;
    }
    fetch->blobs =
        array_grow(fetch->blobs, fetch->n_blobs, &fetch->blobs_capacity, sizeof *fetch->blobs);
    fetch->blobs[fetch->n_blobs++] = (struct image_blob){*digest, size};
    fetch->bytes = capped_add(fetch->bytes, size);
}

/* Add a config or layer. Those with URLs of their own are never fetched, nor promoted. */
static void add_descriptor(struct image_fetch *fetch, const json_t *descriptor)
{
    int64_t size = json_member_int(descriptor, "size", 0);
    struct digest digest;

    if (size > 0 && json_array_size(json_object_get(descriptor, "urls")) == 0 &&
        digest_parse(json_member_bytes(descriptor, "digest"), &digest) == OK) {
        add_blob(fetch, &digest, (uint64_t)size);
    }
}

static void add_children(struct image_fetch *fetch, const json_t *list, unsigned depth,
                         bool are_images)
{
    struct digest digest;
    json_t *child;
    size_t i;

    json_array_foreach(list, i, child)
    {
        if (are_images && fetch->platforms != NULL &&
            !platform_is_wanted(fetch->platforms, list, i)) {
            continue;
        }
        if (digest_parse(json_member_bytes(child, "digest"), &digest) == OK) {
            add_manifest(fetch, &digest, depth, are_images);
        }
    }
}

/* --- manifests -------------------------------------------------------------------------------- */

/* A copy of the current manifest: the list may move in memory while parts are added. */
static struct image_part current(const struct image_fetch *fetch)
{
    PRE(fetch->next_manifest < fetch->n_manifests);
    return fetch->manifests[fetch->next_manifest];
}

static void attachment_next(struct image_fetch *fetch);

static void attachment_cb(struct remote_tag_request *request)
{
    struct image_fetch *fetch = request->data;

    if (request->error == OK) {
        add_manifest(fetch, &request->digest, current(fetch).depth + 1, false);
    } else if (request->error != ERROR_MANIFEST_UNKNOWN) {
        fetch_fail(fetch, request->error, &request->why, request->retry_s);
        return;
    }
    attachment_next(fetch);
}

/* Attachments of attachments can only be referrers. */
static void attachment_next(struct image_fetch *fetch)
{
    struct image_part part = current(fetch);
    char tag[ATTACHMENT_TAG_SIZE];

    if (!part.is_image || fetch->n_attachment_tags == ATTACHMENT_TAGS) {
        fetch->next_manifest++;
        manifest_next(fetch);
        return;
    }
    attachment_tag(&part.digest, fetch->n_attachment_tags++, tag);
    remote_tag(fetch->worker, &fetch->tag_request, bytes_of_string(fetch->repository),
               bytes_of_string(tag), attachment_cb);
}

static void referrers_cb(struct remote_list *request)
{
    struct image_fetch *fetch = request->data;

    /* A remote that is offline knows of no referrers if none are cached. */
    if (request->error != OK && request->error != ERROR_MANIFEST_UNKNOWN) {
        fetch_fail(fetch, request->error, &request->why, request->retry_s);
        return;
    }
    add_children(fetch, request->list, current(fetch).depth + 1, false);
    fetch->n_attachment_tags = 0;
    attachment_next(fetch);
}

static void manifest_cb(struct remote_manifest *load, struct bytes content)
{
    struct image_fetch *fetch = load->data;
    struct image_part part = current(fetch);
    json_t *manifest = NULL, *layer;
    struct reason why;
    size_t i;

    if (load->error != OK) {
        fetch_fail(fetch, load->error, &load->why, load->retry_s);
        return;
    }
    if (json_parse_foreign(content, content.size, JSON_TOKENS_MAX, &manifest, &why) != OK) {
        fetch_fail(fetch, ERROR_MANIFEST_INVALID, &why, 0);
        return;
    }
    /* The image is wanted, so it must not be evicted while its other parts come. */
    remote_used(fetch->worker, bytes_of_string(fetch->repository), &part.digest);
    add_children(fetch, json_object_get(manifest, "manifests"), part.depth + 1, part.is_image);
    add_descriptor(fetch, json_object_get(manifest, "config"));
    json_array_foreach(json_object_get(manifest, "layers"), i, layer)
    {
        add_descriptor(fetch, layer);
    }
    json_decref(manifest);
    remote_referrers(fetch->worker, &fetch->referrers, bytes_of_string(fetch->repository),
                     &part.digest, referrers_cb);
}

static bool has_manifest(struct image_fetch *fetch, const struct digest *digest)
{
    struct manifest_record manifest;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fetch->worker->catalog, &txn);
    error = catalog_manifest(&txn, bytes_of_string(fetch->repository), digest, &manifest);
    catalog_read_end(&txn);
    return error == OK;
}

static void manifest_next(struct image_fetch *fetch)
{
    struct image_part part;

    if (fetch->error != OK) {
        fetch_end(fetch);
        return;
    }
    if (fetch->next_manifest == fetch->n_manifests) {
        blobs_next(fetch);
        return;
    }
    part = current(fetch);
    if (!has_manifest(fetch, &part.digest)) {
        fetch->is_spent = fetch->pulls == fetch->pulls_max;
        if (fetch->is_spent) {
            fetch_fail(fetch, ERROR_BUSY,
                       &(struct reason){"it needs more pulls than the limit has left"}, 0);
            return;
        }
        fetch->pulls++;
    }
    remote_manifest_load(fetch->worker, &fetch->manifest, bytes_of_string(fetch->repository),
                         &part.digest, manifest_cb);
}

/* --- settling --------------------------------------------------------------------------------- */

/* OK: the catalog has all fetched content, which is not the whole image. */
static enum error check_parts(const struct image_fetch *fetch, struct catalog_txn *txn,
                              struct reason *why)
{
    struct bytes repository = bytes_of_string(fetch->repository);
    struct manifest_record manifest;

    for (size_t i = 0; i < fetch->n_manifests; i++) {
        if (catalog_manifest(txn, repository, &fetch->manifests[i].digest, &manifest) != OK) {
            return fail(why, ERROR_MANIFEST_UNKNOWN, "a manifest has not been fetched yet");
        }
    }
    for (size_t i = 0; i < fetch->n_blobs; i++) {
        if (catalog_link(txn, repository, &fetch->blobs[i].digest) != OK) {
            return fail(why, ERROR_BLOB_UNKNOWN, "a layer has not been fetched yet");
        }
    }
    return OK;
}

static enum error check_closure(const struct image_fetch *fetch, struct catalog_txn *txn,
                                struct reason *why)
{
    struct closure closure;
    enum error error =
        closure_find(txn, bytes_of_string(fetch->repository), &fetch->root, &closure, why);

    if (error == OK) {
        closure_release(&closure);
    }
    return error;
}

/* OK: the catalog has the image with its whole closure, and its tag. */
static enum error check_recorded(struct image_fetch *fetch, struct reason *why)
{
    struct bytes repository = bytes_of_string(fetch->repository);
    struct catalog_txn txn;
    struct tag_record tag;
    enum error error;

    catalog_read(fetch->worker->catalog, &txn);
    error = fetch->platforms != NULL ? check_parts(fetch, &txn, why)
                                     : check_closure(fetch, &txn, why);
    if (error == OK) {
        if (fetch->tag[0] != '\0' &&
            catalog_tag(&txn, repository, bytes_of_string(fetch->tag), &tag) != OK) {
            error = fail(why, ERROR_MANIFEST_UNKNOWN, "the tag %s has not been fetched yet",
                         fetch->tag);
        }
    }
    catalog_read_end(&txn);
    return error;
}

/* A download that two repositories share is recorded for only one of them. */
static void link_shared_blobs(struct image_fetch *fetch)
{
    const struct bytes repository = bytes_of_string(fetch->repository);
    struct catalog_txn txn;

    catalog_read(fetch->worker->catalog, &txn);
    for (const struct image_blob *blob = fetch->blobs; blob < fetch->blobs + fetch->n_blobs;
         blob++) {
        if (confirm_is_needed(&txn, repository, &blob->digest)) {
            confirm_blob(fetch->worker, repository, &blob->digest, blob->size, NULL, NULL);
        }
    }
    catalog_read_end(&txn);
}

static void settle_cb(uv_timer_t *timer)
{
    struct image_fetch *fetch = timer->data;
    struct reason why = {""};
    enum error error = check_recorded(fetch, &why);

    if (fetch->error != OK || error == OK ||
        error == ERROR_TOO_LARGE) { /* The promotion itself will report the excess. */
        fetch_end(fetch);
    } else if (clock_monotonic_ms() >= fetch->settle_ms) {
        reason_prefix(&why, "the image was fetched, but is not kept (if a quota is used up, "
                            "`caisson quota list` shows it)");
        fetch_fail(fetch, ERROR_UNAVAILABLE, &why, 5);
    } else {
        if (++fetch->n_settles % LINK_TICKS == 0) {
            link_shared_blobs(fetch);
        }
        uv_timer_start(timer, settle_cb, SETTLE_TICK_MS, 0);
    }
}

/* --- blobs ------------------------------------------------------------------------------------ */

/* A blob under way. */
struct slot {
    struct image_fetch *fetch;
    struct follower *follower;
    struct growing_file_reader reader;
    uint64_t size;
};

static void slot_end(struct slot *slot)
{
    struct image_fetch *fetch = slot->fetch;

    PRE(fetch->n_busy > 0);
    fetch->done_bytes += slot->size;
    fetch->n_busy--;
    if (slot->follower != NULL) {
        follower_leave(slot->follower);
    }
    free(slot);
    blobs_next(fetch);
}

static void arrived_cb(struct growing_file_reader *reader)
{
    struct slot *slot = reader->data;
    struct reason why = {""};
    uint64_t readable;
    enum error error = growing_file_poll(slot->follower->growing, &readable, &why);

    if (error != OK) {
        note_error(slot->fetch, error == ERROR_FULL ? error : ERROR_UNAVAILABLE, &why, 5);
    }
    slot_end(slot);
}

static void joined_cb(struct follower *follower)
{
    struct slot *slot = follower->data;

    slot->follower = follower;
    if (follower->error != OK) {
        note_error(slot->fetch, follower->error == ERROR_IO ? ERROR_UNAVAILABLE : follower->error,
                   &follower->why, follower->retry_s);
        slot_end(slot);
    } else {
        slot->reader.data = slot;
        growing_file_wait(follower->growing, &slot->reader, slot->size - 1,
                          &slot->fetch->worker->mailbox, arrived_cb);
    }
}

static void confirmed_cb(void *data, enum error error, const struct reason *why, unsigned retry_s)
{
    struct slot *slot = data;

    if (error != OK) {
        note_error(slot->fetch, error, why, retry_s);
    }
    slot_end(slot);
}

/* is_cached: another repository of the remote has the blob. */
static void blob_start(struct image_fetch *fetch, const struct image_blob *blob, bool is_cached)
{
    const struct follower_options options = {.repository = bytes_of_string(fetch->repository),
                                             .digest = blob->digest,
                                             .size = blob->size,
                                             .need = FOLLOW_STORED};
    struct slot *slot = memory_zero(sizeof *slot);

    slot->fetch = fetch;
    slot->size = blob->size;
    fetch->n_busy++;
    if (is_cached) {
        confirm_blob(fetch->worker, options.repository, &blob->digest, blob->size, confirmed_cb,
                     slot);
    } else {
        follower_join(fetch->worker->remotes->downloads, fetch->worker, &options, slot, joined_cb);
    }
}

static void blob_fetch(struct image_fetch *fetch, const struct image_blob *blob)
{
    struct bytes repository = bytes_of_string(fetch->repository);
    struct catalog_txn txn;

    catalog_read(fetch->worker->catalog, &txn);
    if (catalog_link(&txn, repository, &blob->digest) == OK) {
        fetch->done_bytes += blob->size;
    } else {
        blob_start(fetch, blob, confirm_is_needed(&txn, repository, &blob->digest));
    }
    catalog_read_end(&txn);
}

static void blobs_next(struct image_fetch *fetch)
{
    while (fetch->error == OK && fetch->next_blob < fetch->n_blobs &&
           fetch->n_busy < fetch->slots) {
        blob_fetch(fetch, &fetch->blobs[fetch->next_blob++]);
    }
    if (fetch->n_busy > 0) {
        return;
    }
    if (fetch->error != OK) {
        fetch_end(fetch);
    } else {
        fetch->settle_ms = clock_monotonic_ms() + SETTLE_MS;
        uv_timer_start(&fetch->timer, settle_cb, 0, 0);
    }
}

/* --- the start -------------------------------------------------------------------------------- */

static void tag_cb(struct remote_tag_request *request)
{
    struct image_fetch *fetch = request->data;

    if (request->error != OK) {
        fetch_fail(fetch, request->error, &request->why, request->retry_s);
        return;
    }
    fetch->root = request->digest;
    add_manifest(fetch, &fetch->root, 0, true);
    manifest_next(fetch);
}

static void begin_cb(uv_timer_t *timer)
{
    struct image_fetch *fetch = timer->data;

    if (fetch->tag[0] != '\0') {
        remote_tag(fetch->worker, &fetch->tag_request, bytes_of_string(fetch->repository),
                   bytes_of_string(fetch->tag), tag_cb);
    } else {
        add_manifest(fetch, &fetch->root, 0, !fetch->is_attestation);
        manifest_next(fetch);
    }
}

void image_fetch_start(struct worker *worker, struct image_fetch *fetch, struct bytes repository,
                       struct bytes reference, image_fetch_cb cb)
{
    image_fetch_start_slowly(worker, fetch, repository, reference, NULL, UINT64_MAX, cb);
    fetch->slots = IMAGE_FETCH_SLOTS; /* Nothing has started yet. */
}

void image_fetch_start_slowly(struct worker *worker, struct image_fetch *fetch,
                              struct bytes repository, struct bytes reference,
                              const struct remote_names *platforms, uint64_t pulls_max,
                              image_fetch_cb cb)
{
    void *data = fetch->data;

    PRE(repository.size <= NAME_MAX_SIZE);
    *fetch = (struct image_fetch){.data = data, .worker = worker, .cb = cb};
    fetch->platforms = platforms != NULL && platforms->n > 0 ? platforms : NULL;
    fetch->slots = 1;
    fetch->pulls_max = pulls_max;
    snprintf(fetch->repository, sizeof fetch->repository, BYTES_FMT, BYTES_ARG(repository));
    if (digest_parse(reference, &fetch->root) != OK) {
        PRE(reference.size <= TAG_MAX_SIZE);
        fetch->root = (struct digest){};
        snprintf(fetch->tag, sizeof fetch->tag, BYTES_FMT, BYTES_ARG(reference));
    }
    fetch->tag_request.data = fetch->manifest.data = fetch->referrers.data = fetch;
    CHECK(uv_timer_init(&worker->loop, &fetch->timer) == 0);
    fetch->timer.data = fetch;
    /* A manifest in memory is loaded at once, and the callback must not come inside this call. */
    uv_timer_start(&fetch->timer, begin_cb, 0, 0);
}

void image_fetch_start_attestation(struct worker *worker, struct image_fetch *fetch,
                                   struct bytes repository, const struct digest *digest,
                                   image_fetch_cb cb)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    image_fetch_start_slowly(worker, fetch, repository, bytes_of_string(text), NULL, UINT64_MAX,
                             cb);
    fetch->is_attestation = true; /* Nothing has started yet. */
}

void image_fetch_give_up(struct image_fetch *fetch)
{
    note_error(fetch, ERROR_CANCELED, &(struct reason){"no client is waiting for the image"}, 0);
}
