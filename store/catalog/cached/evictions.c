/* Eviction: choosing and removing images of remotes and caches (remote.evict, and room for
 * quotas). */

#include "store/catalog/cached/evictions.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/cached/freeable.h"
#include "store/catalog/cached/history.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/evictable.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/mirrors/mirrored_tags.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <jansson.h>
#include <stdlib.h>

#define SUBJECT_TAG "sha256-"
constexpr size_t SUBJECT_SIZE = sizeof SUBJECT_TAG - 1 + 64;
constexpr unsigned CACHE_SPARE = 16; /* A full cache frees this fraction of its size. */

/* --- the parts of an image -------------------------------------------------------------------- */

bool tag_subject(struct bytes tag, struct digest *out)
{
    char text[DIGEST_TEXT_MAX];

    if (!bytes_starts_with(tag, BYTES_LITERAL(SUBJECT_TAG)) || tag.size < SUBJECT_SIZE ||
        (tag.size > SUBJECT_SIZE && tag.data[SUBJECT_SIZE] != '.')) {
        return false;
    }
    memcpy(text, tag.data, SUBJECT_SIZE);
    text[sizeof SUBJECT_TAG - 2] = ':';
    return digest_parse(bytes_of(text, SUBJECT_SIZE), out) == OK;
}

/* The reason why the manifest is needed, apart from a frozen remote. *has_name: it has an ordinary
 * tag. */
static enum keep_reason find_need(struct catalog_txn *txn, struct bytes repository,
                                  const struct digest *digest, uint64_t now_ms, bool *has_name)
{
    struct manifest_record manifest, subject;
    struct digest named;
    struct bytes tag;
    struct lease lease;

    *has_name = false;
    if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return KEEP_REASON_TAG;
    }
    if (reference_count(txn, repository, digest) > 0) {
        return KEEP_REASON_INDEX;
    }
    if (manifest.subject.algorithm != 0 &&
        catalog_manifest(txn, repository, &manifest.subject, &subject) == OK) {
        return KEEP_REASON_SUBJECT;
    }
    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (!tag_subject(tag, &named)) {
            *has_name = true;
            if (tag_is_mirrored(txn, repository, tag)) {
                return KEEP_REASON_REMOTE;
            }
        } else if (catalog_manifest(txn, repository, &named, &subject) == OK) {
            return KEEP_REASON_SUBJECT; /* The tag attaches it to an existing manifest. */
        }
    }
    LEASE_FOR_EACH (lease, txn, repository, digest, now_ms) {
        return KEEP_REASON_LEASE;
    }
    return KEEP_REASON_NONE;
}

enum keep_reason eviction_keep_reason(struct catalog_txn *txn, struct bytes repository,
                                      const struct digest *digest, uint64_t now_ms)
{
    struct remote_record remote;
    bool has_name;
    enum keep_reason reason = find_need(txn, repository, digest, now_ms, &has_name);

    /* A frozen remote keeps its tagged images, because the next pull would fetch newer ones. */
    if (reason == KEEP_REASON_NONE && has_name && remote_of_repository(txn, repository, &remote) &&
        remote.frozen_ms > 0) {
        return KEEP_REASON_REMOTE;
    }
    return reason;
}

/* --- the size of an image --------------------------------------------------------------------- */

/* Add a lower bound for the space that removing the image frees in the repository: content shared
 * by several images does not count. ERROR_TOO_LARGE: only a part of the image was counted. */
static enum error add_own_bytes(struct catalog_txn *txn, struct bytes repository,
                                const struct digest *digest, uint64_t *bytes)
{
    struct image_cursor cursor;
    struct reference reference;

    image_cursor_open(&cursor, txn, repository, digest, 0);
    while (image_cursor_next(&cursor)) {
        if (reference_count(txn, repository, &cursor.at->digest) > 1) {
            image_cursor_skip(&cursor);
            continue;
        }
        *bytes += cursor.at->record.size;
        REFERENCE_FOR_EACH (reference, &cursor.at->record) {
            if (reference.kind != REFERENCE_MANIFEST &&
                reference_count(txn, repository, &reference.digest) <= 1 &&
                catalog_link(txn, repository, &reference.digest) == OK) {
                *bytes += reference.size;
            }
        }
    }
    return image_cursor_close(&cursor, NULL);
}

/* --- choosing --------------------------------------------------------------------------------- */

struct choosing {
    struct catalog_txn *txn;
    const struct eviction_goal *goal;
    struct bytes glob; /* Empty: all repositories. */
    struct eviction *out;
    size_t n, max;
    uint64_t bytes;
};

/* Choose the image if it may be evicted. False: enough are chosen. */
static bool choose(struct choosing *choosing, const struct last_pull *pull)
{
    const struct eviction_goal *goal = choosing->goal;
    struct eviction *image = &choosing->out[choosing->n];
    struct bytes repository = pull->repository;
    bool is_for_age = choosing->bytes >= goal->bytes;

    if (choosing->n == choosing->max || (is_for_age && pull->pulled_ms >= goal->before_ms)) {
        return false;
    }
    if ((choosing->glob.size > 0 && !repository_glob_match(choosing->glob, repository)) ||
        eviction_keep_reason(choosing->txn, repository, &pull->digest, goal->now_ms) !=
            KEEP_REASON_NONE ||
        (is_for_age && goal->may_age_out != NULL &&
         !goal->may_age_out(goal->data, repository, &pull->digest))) {
        return true;
    }
    CHECK(repository.size <= sizeof image->name);
    memcpy(image->name, repository.data, repository.size);
    image->name_size = repository.size;
    image->digest = pull->digest;
    image->pulled_ms = pull->pulled_ms;
    choosing->n++;
    if (goal->bytes > 0 &&
        add_own_bytes(choosing->txn, repository, &pull->digest, &choosing->bytes) != OK) {
        /* This image may be enough. Evict no other for space until the next round has measured. */
        choosing->bytes = goal->bytes;
    }
    return true;
}

/* False: enough are chosen. */
static bool choose_of_caches(struct choosing *choosing)
{
    struct last_pull pull;

    CACHE_PULL_FOR_EACH (pull, choosing->txn) {
        if (!choose(choosing, &pull)) {
            return false;
        }
    }
    return true;
}

static bool is_of(struct bytes remote, struct bytes repository)
{
    return repository.size > remote.size && bytes_starts_with(repository, remote) &&
           repository.data[remote.size] == '/';
}

/* remote empty: of all. */
static void choose_of_remotes(struct choosing *choosing, struct bytes remote)
{
    struct last_pull pull;

    REMOTE_PULL_FOR_EACH (pull, choosing->txn) {
        if ((remote.size == 0 || is_of(remote, pull.repository)) && !choose(choosing, &pull)) {
            return;
        }
    }
}

size_t catalog_evictions(struct catalog_txn *txn, struct bytes remote,
                         const struct eviction_goal *goal, struct eviction *out, size_t max)
{
    struct choosing choosing = {.txn = txn, .goal = goal, .out = out, .max = max};

    if (max > 0 && (remote.size > 0 || choose_of_caches(&choosing))) {
        choose_of_remotes(&choosing, remote);
    }
    return choosing.n;
}

/* --- removing --------------------------------------------------------------------------------- */

/* A manifest that may be removed with an image. */
struct wanted {
    struct digest digest;
    bool is_attached; /* Removed with its subject, even if it was pulled recently. */
};

struct taking {
    const struct command_context *context;
    struct bytes repository;
    uint64_t pulled_ms; /* When the image was last pulled. Parts that were pulled later stay. */
    struct buffer manifests; /* struct wanted, ... */
    struct buffer blobs;     /* struct digest, ... */
    struct evict_result *gone;
};

static void want(struct taking *taking, const struct digest *digest, bool is_attached)
{
    struct wanted wanted = {*digest, is_attached};

    buffer_append(&taking->manifests, bytes_of(&wanted, sizeof wanted));
}

/* Remember the manifest's attachments: its referrers, and the tags "sha256-HEX" with or without a
 * suffix. */
static void want_attached(struct taking *taking, const struct digest *digest)
{
    struct catalog_txn *txn = taking->context->txn;
    struct manifest_record manifest;
    char text[DIGEST_TEXT_MAX];
    struct tag_record record;
    struct digest referrer;
    struct bytes tag;

    REFERRER_FOR_EACH (referrer, manifest, txn, taking->repository, digest) {
        want(taking, &referrer, true);
    }
    if (digest->algorithm != DIGEST_SHA256) {
        return;
    }
    digest_format(digest, text);
    text[sizeof SUBJECT_TAG - 2] = '-';
    TAG_RECORD_FOR_EACH_UNDER (tag, record, txn, taking->repository, bytes_of(text, SUBJECT_SIZE)) {
        want(taking, &record.digest, true);
    }
}

void link_take_out(const struct command_context *context, struct bytes repository,
                   const struct digest *digest, struct evict_result *gone)
{
    struct blob_record blob;
    enum error error = catalog_blob(context->txn, digest, &blob);

    CHECK(error == OK);
    gone->blobs++;
    gone->bytes += blob.size;
    if (link_remove(context->txn, repository, digest) &&
        catalog_grace_until(context->txn, BYTES_NONE, digest) <= context->stamp_ms) {
        blob_drop(context->txn, digest, context->stamp_ms);
    }
}

/* Remove one manifest, and remember its references and attachments. */
static void manifest_take(struct taking *taking, const struct digest *digest)
{
    struct catalog_txn *txn = taking->context->txn;
    struct manifest_record manifest;
    struct reference reference;
    bool is_done;

    if (catalog_manifest(txn, taking->repository, digest, &manifest) != OK) {
        return;
    }
    taking->gone->manifests++;
    taking->gone->bytes += manifest.size;
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (reference.kind == REFERENCE_MANIFEST) {
            want(taking, &reference.digest, false);
        } else {
            buffer_append(&taking->blobs, bytes_of(&reference.digest, sizeof reference.digest));
        }
    }
    want_attached(taking, digest);
    taking->gone->tags += catalog_count_tags(txn, taking->repository, digest, SIZE_MAX);
    is_done = tags_clear_of(taking->context, taking->repository, digest, SIZE_MAX);
    CHECK(is_done);
    manifest_remove(txn, taking->repository, digest);
}

/* Is this part or attachment useless without the image? */
static bool goes_along(const struct taking *taking, const struct wanted *wanted)
{
    const struct command_context *context = taking->context;
    bool has_name;

    return find_need(context->txn, taking->repository, &wanted->digest, context->now_ms,
                     &has_name) == KEEP_REASON_NONE &&
           !has_name &&
           (wanted->is_attached || catalog_last_pull(context->txn, taking->repository,
                                                     &wanted->digest) <= taking->pulled_ms);
}

void image_take_out(const struct command_context *context, struct bytes repository,
                    const struct digest *digest, struct evict_result *gone)
{
    struct taking taking = {.context = context,
                            .repository = repository,
                            .pulled_ms = catalog_last_pull(context->txn, repository, digest),
                            .gone = gone};
    size_t at;

    buffer_init(&taking.manifests, (size_t)1 << 40);
    buffer_init(&taking.blobs, (size_t)1 << 40);
    at = gone->manifests;
    manifest_take(&taking, digest);
    gone->images += gone->manifests - at; /* Nothing, if it was removed with another image. */
    for (at = 0; at < taking.manifests.size; at += sizeof(struct wanted)) {
        struct wanted wanted;

        memcpy(&wanted, taking.manifests.data + at, sizeof wanted);
        if (goes_along(&taking, &wanted)) {
            manifest_take(&taking, &wanted.digest);
        }
    }
    for (at = 0; at < taking.blobs.size; at += sizeof(struct digest)) {
        struct digest blob;

        memcpy(&blob, taking.blobs.data + at, sizeof blob);
        if (reference_count(context->txn, repository, &blob) == 0 &&
            catalog_link(context->txn, repository, &blob) == OK) {
            link_take_out(context, repository, &blob, gone);
        }
    }
    buffer_release(&taking.manifests);
    buffer_release(&taking.blobs);
    history_tidy(context, repository);
}

/* One audit record for all images that one command evicted. object: their owner. */
static void audit_evicted(const struct command_context *context, struct bytes object,
                          const struct evict_result *gone)
{
    json_t *before;

    if (gone->images == 0) {
        return;
    }
    before = json_pack("{s:I, s:I, s:I, s:I}", "images", (json_int_t)gone->images, "manifests",
                       (json_int_t)gone->manifests, "blobs", (json_int_t)gone->blobs, "bytes",
                       (json_int_t)gone->bytes);
    audit_append_change(context, "images.evicted", object, before, NULL);
    json_decref(before);
    collected_add(context, &(struct collected){.manifests = gone->manifests, .links = gone->blobs});
}

/* --- room for quotas -------------------------------------------------------------------------- */

static uint64_t excess(uint64_t number, uint64_t max)
{
    return number > max ? number - max : 0;
}

/* Evict matching images until the pattern has lost this much, at most EVICT_IMAGES_MAX. Content of
 * the current command stays. preferred: extra bytes that a cache should free; the newest image of
 * each repository is not evicted for these alone. *is_short: that was not enough, and there may be
 * more to evict. False: nothing was evicted. */
static bool make_room(const struct command_context *context, struct bytes glob,
                      const struct usage *wanted, uint64_t preferred, bool *is_short)
{
    bool is_cache = catalog_has_cache(context->txn, glob);
    const struct eviction_goal goal = {.before_ms = context->stamp_ms, .now_ms = context->now_ms};
    struct choosing choosing = {
        .txn = context->txn, .goal = &goal, .glob = glob, .max = EVICT_IMAGES_MAX};
    struct command_context acting = *context;
    struct evict_result gone = {};

    /* The user who pushed is not the one who removes them. */
    acting.actor = BYTES_LITERAL("caisson");
    acting.from = acting.origin = acting.promotion = BYTES_NONE;
    choosing.out = memory_alloc_array(EVICT_IMAGES_MAX, sizeof *choosing.out);
    if (choose_of_caches(&choosing) && !is_cache) {
        choose_of_remotes(&choosing, BYTES_NONE);
    }
    for (size_t i = 0; i < choosing.n && (gone.bytes < preferred || gone.tags < wanted->tags);
         i++) {
        const struct eviction *image = &choosing.out[i];
        struct bytes name = bytes_of(image->name, image->name_size);
        bool is_needed = gone.bytes < wanted->bytes || gone.tags < wanted->tags;

        /* Uploading layers never evicts a repository's newest image. A new build often shares
         * layers with the newest image, and the client uploads only the layers that the cache
         * lacks. If these uploads filled the cache and evicted the newest image, the shared layers
         * would be gone, and the push would fail. The newest image can therefore be evicted only
         * when a manifest is pushed. */
        if (is_needed || !pull_is_newest(context->txn, name, &image->digest)) {
            image_take_out(&acting, name, &image->digest, &gone);
        }
    }
    free(choosing.out);
    audit_evicted(&acting, is_cache ? glob : BYTES_LITERAL("remotes"), &gone);
    *is_short = choosing.n == EVICT_IMAGES_MAX &&
                (gone.bytes < wanted->bytes || gone.tags < wanted->tags);
    return gone.images > 0;
}

bool evict_for_quota(const struct command_context *context, struct quota_breach *breach,
                     const struct quota *quota)
{
    const struct usage wanted = {
        .bytes = excess(quota->used.bytes - quota->used.unnamed, quota->max_bytes),
        .tags = excess(quota->used.tags, quota->max_tags)};
    struct bytes glob = bytes_of(breach->glob, breach->size);
    uint64_t preferred = wanted.bytes;
    bool is_short = false, has_room;

    if (catalog_has_cache(context->txn, glob) && quota->used.bytes > quota->max_bytes) {
        preferred = quota->used.bytes - quota->max_bytes + quota->max_bytes / CACHE_SPARE;
    }
    if (preferred + wanted.tags == 0 || !evictable_may_match(context->txn, glob)) {
        return false;
    }
    has_room = make_room(context, glob, &wanted, preferred, &is_short);
    if (is_short) {
        breach->short_bytes = wanted.bytes;
        breach->short_tags = wanted.tags;
    }
    return has_room;
}

void evict_after_refusal(const struct command_context *context, struct outcome *outcome)
{
    struct catalog *catalog = context->txn->catalog;
    struct outcome settled = {.error = OK};
    struct quota_breach breach = {.size = 0};
    bool is_old = replays_below(context->txn, LEVEL_7), is_in_vain = false, is_short;
    struct usage wanted;
    struct bytes glob;

    for (const struct quota_breach *each = catalog->breaches; each != NULL; each = each->next) {
        if (is_old ? each->short_bytes + each->short_tags > 0 : each->is_refused) {
            is_in_vain = (is_in_vain && !is_old) || !breach_can_be_repaired(context, each);
            breach = *each;
        }
    }
    quota_forget(catalog);
    glob = bytes_of(breach.glob, breach.size);
    wanted = (struct usage){.bytes = breach.short_bytes, .tags = breach.short_tags};
    if (breach.size > 0 && !is_in_vain &&
        make_room(context, glob, &wanted, wanted.bytes, &is_short)) {
        quota_check(context, evict_for_quota, &settled); /* Stores the usage. */
        (void)outcome_fail(outcome, ERROR_CANCELED,
                           "older images are being evicted to free space in the quota of " BYTES_FMT
                           ": try again",
                           BYTES_ARG(glob));
    }
}

/* --- remote.evict: [[repository, digest, pulled_ms], ...] -> [images, manifests, blobs, tags,
 *     bytes] ----------------------------------------------------------------------------------- */

void command_remote_evict(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct eviction *images, size_t n)
{
    PRE(n <= EVICT_IMAGES_MAX);
    command_begin(out, COMMAND_REMOTE_EVICT, id, actor);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 3);
        pack_string(out, bytes_of(images[i].name, images[i].name_size));
        pack_digest(out, &images[i].digest);
        pack_uint(out, images[i].pulled_ms);
    }
}

enum error evict_result_read(struct bytes body, struct evict_result *out)
{
    struct unpacker in;

    unpack_start(&in, body);
    unpack_array_of(&in, 5);
    out->images = unpack_uint(&in);
    out->manifests = unpack_uint(&in);
    out->blobs = unpack_uint(&in);
    out->tags = unpack_uint(&in);
    out->bytes = unpack_uint(&in);
    return unpack_end(&in);
}

void apply_remote_evict(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    size_t n = unpack_array(body);
    struct evict_result gone = {};

    for (size_t i = 0; i < n && i < EVICT_IMAGES_MAX && unpack_status(body) == OK; i++) {
        struct bytes repository;
        struct digest digest;
        uint64_t pulled_ms;

        unpack_array_of(body, 3);
        repository = unpack_string(body, NAME_MAX_SIZE);
        unpack_digest(body, &digest);
        pulled_ms = unpack_uint(body);
        if (unpack_status(body) == OK && gone.manifests + gone.blobs < REMOTE_DELETE_MAX &&
            digest.algorithm != 0 && repository_is_evictable(context->txn, repository) &&
            catalog_last_pull(context->txn, repository, &digest) <= pulled_ms &&
            eviction_keep_reason(context->txn, repository, &digest, context->now_ms) ==
                KEEP_REASON_NONE) {
            image_take_out(context, repository, &digest, &gone);
        }
    }
    if (!body_check(body, outcome)) {
        return;
    }
    audit_evicted(context, BYTES_LITERAL("remotes"), &gone);
    pack_array(&outcome->body, 5);
    pack_uint(&outcome->body, gone.images);
    pack_uint(&outcome->body, gone.manifests);
    pack_uint(&outcome->body, gone.blobs);
    pack_uint(&outcome->body, gone.tags);
    pack_uint(&outcome->body, gone.bytes);
}
