/* Content of remotes from their upstreams: remote.manifest, remote.tag and remote.listed.
 *   TABLE_GONE_TAGS: repository, tag -> when the upstream was found without it */

#include "store/catalog/cached/cached.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/public.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr unsigned MEDIA_TYPE_MAX = 255;
constexpr unsigned ANNOTATIONS_MAX = 512 * 1024;
constexpr unsigned REFERENCES_SIZE = 1024 * 1024;
#define ACTOR_PREFIX "remote/"

/* --- the actor and the repository ------------------------------------------------------------- */

/* The remote itself counts as the pusher of its images, whichever node or client asked for them
 * first: if a user were the author, that user could not approve them. */
struct acting {
    struct command_context context;
    struct remote_record remote;
    struct bytes repository;
    char actor[sizeof ACTOR_PREFIX + REMOTE_NAME_MAX];
};

/* Fails the outcome unless a remote owns the repository and is not being deleted. */
static bool act_as_remote(const struct command_context *context, struct bytes repository,
                          struct acting *out, struct outcome *outcome)
{
    if (!repository_check(repository, outcome)) {
        return false;
    }
    if (!remote_of_repository(context->txn, repository, &out->remote) || out->remote.is_ending) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "the repository " BYTES_FMT " does not belong to a remote",
                           BYTES_ARG(repository));
        return false;
    }
    /* The record's borrowed strings end with the first change, except its name, which is the
     * command's. */
    out->remote.settings = out->remote.frozen_by = out->remote.frozen_why = BYTES_NONE;
    out->repository = repository;
    out->context = *context;
    snprintf(out->actor, sizeof out->actor, ACTOR_PREFIX BYTES_FMT, BYTES_ARG(out->remote.name));
    out->context.actor = bytes_of_string(out->actor);
    out->context.origin = BYTES_NONE;
    return true;
}

/* Fails the outcome if the digest is blocked from the remote. */
static bool is_allowed(const struct acting *acting, const struct digest *digest,
                       struct outcome *outcome)
{
    char text[DIGEST_TEXT_MAX];

    if (digest->algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "no digest");
        return false;
    }
    if (catalog_remote_blocks(acting->context.txn, acting->remote.name, digest, NULL)) {
        digest_format(digest, text);
        (void)outcome_fail(outcome, ERROR_DENIED, "%s is blocked for the remote " BYTES_FMT, text,
                           BYTES_ARG(acting->remote.name));
        return false;
    }
    return true;
}

/* --- tags ------------------------------------------------------------------------------------- */

uint64_t catalog_tag_gone(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct table_key key;

    if (!repository_name_is_valid(repository) || !tag_is_valid(tag)) {
        return 0;
    }
    key = key_of_names(repository, tag);
    return number_get(txn, TABLE_GONE_TAGS, table_key_view(&key));
}

struct table_cursor gone_tag_cursor(struct catalog_txn *txn, struct bytes remote,
                                    const struct gone_tag *after)
{
    struct table_key prefix, last = {.size = 0};

    if (remote.size == 0 || remote.size > REMOTE_NAME_MAX) {
        return table_cursor_none();
    }
    prefix = remote_prefix(remote);
    if (after != NULL && after->repository.size > 0) {
        last = key_of_names(after->repository, after->tag);
    }
    return table_cursor_page(txn, TABLE_GONE_TAGS, table_key_view(&prefix), table_key_view(&last));
}

bool gone_tag_next(struct table_cursor *cursor, struct gone_tag *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->repository = key_take_name(&cursor->key);
    out->tag = cursor->key;
    out->gone_ms = number_read(TABLE_GONE_TAGS, cursor->value);
    return true;
}

/* Fails the outcome if the remote is frozen and the tag would change. */
static bool may_change(const struct acting *acting, struct bytes tag, const struct digest *digest,
                       struct outcome *outcome)
{
    struct tag_record old;

    if (acting->remote.frozen_ms == 0 ||
        catalog_tag(acting->context.txn, acting->repository, tag, &old) != OK ||
        digest_equal(&old.digest, digest)) {
        return true;
    }
    (void)outcome_fail(
        outcome, ERROR_CONFLICT,
        "the remote " BYTES_FMT
        " is frozen, so its tags are not updated until you lift the freeze (caisson remote %s)",
        BYTES_ARG(acting->remote.name),
        !replays_below(acting->context.txn, LEVEL_7) ? "unfreeze" : "freeze --lift");
    return false;
}

static bool tag_point(const struct acting *acting, struct bytes tag, const struct digest *digest,
                      struct outcome *outcome)
{
    struct table_key key = key_of_names(acting->repository, tag);
    struct manifest_record manifest;

    if (!is_allowed(acting, digest, outcome) || !may_change(acting, tag, digest, outcome)) {
        return false;
    }
    if (catalog_manifest(acting->context.txn, acting->repository, digest, &manifest) != OK) {
        (void)outcome_fail(outcome, ERROR_MANIFEST_UNKNOWN,
                           "the manifest of " BYTES_FMT ":" BYTES_FMT " is not cached",
                           BYTES_ARG(acting->repository), BYTES_ARG(tag));
        return false;
    }
    tag_set(&acting->context, acting->repository, tag, digest);
    (void)table_delete(acting->context.txn, TABLE_GONE_TAGS, table_key_view(&key));
    return true;
}

/* --- content ---------------------------------------------------------------------------------- */

bool catalog_remote_has(struct catalog_txn *txn, struct bytes remote, const struct digest *digest)
{
    struct table_key prefix;

    if (remote.size == 0 || remote.size > REMOTE_NAME_MAX) {
        return false;
    }
    prefix = remote_prefix(remote);
    return catalog_first_user(txn, digest, table_key_view(&prefix)).size > 0;
}

/* --- remote.manifest: [repository, [manifest, ...], [[digest, size, [holder, ...]], ...], as of,
 *     [[tag, digest], ...]] -----------------------------------------------------------------------
 * manifest: [digest, size, media type, artifact type, subject, annotations, references,
 * [holder, ...], as of]; references as in manifest.put. */

static void manifest_pack(struct buffer *out, const struct made_manifest *made)
{
    pack_array(out, 9);
    pack_digest(out, &made->digest);
    pack_uint(out, made->facts.size);
    pack_string(out, made->facts.media_type);
    pack_string(out, made->facts.artifact_type);
    pack_digest(out, &made->facts.subject);
    pack_string(out, made->facts.annotations);
    pack_bin(out, made->facts.references);
    holders_pack(out, made->holders, made->n_holders);
    pack_uint(out, made->as_of_ms);
}

void command_remote_manifest(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct cached_image *image)
{
    size_t i;

    PRE(image->n_manifests <= REMOTE_MANIFESTS_MAX && image->n_tags <= REMOTE_TAGS_MAX &&
        image->n_blobs <= REMOTE_BLOBS_MAX);
    command_begin(out, COMMAND_REMOTE_MANIFEST, id, actor);
    pack_array(out, 5);
    pack_string(out, image->repository);
    pack_array(out, image->n_manifests);
    for (i = 0; i < image->n_manifests; i++) {
        manifest_pack(out, &image->manifests[i]);
    }
    pack_array(out, image->n_blobs);
    for (i = 0; i < image->n_blobs; i++) {
        pack_array(out, 3);
        pack_digest(out, &image->blobs[i].digest);
        pack_uint(out, image->blobs[i].size);
        holders_pack(out, image->blobs[i].holders, image->blobs[i].n_holders);
    }
    pack_uint(out, image->as_of_ms);
    pack_array(out, image->n_tags);
    for (i = 0; i < image->n_tags; i++) {
        pack_array(out, 2);
        pack_string(out, image->tags[i].name);
        pack_digest(out, &image->tags[i].digest);
    }
}

static bool count_check(size_t n, size_t max, const char *what, struct outcome *outcome)
{
    if (n <= max) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_INVALID, "remote.manifest: at most %zu %s", max, what);
    return false;
}

static void manifest_take_in(const struct acting *acting, struct unpacker *in,
                             struct outcome *outcome)
{
    const struct command_context *context = &acting->context;
    struct made_manifest made = {.n_holders = 0};
    struct claim claim;

    unpack_array_of(in, 9);
    unpack_digest(in, &made.digest);
    made.facts.size = unpack_uint(in);
    made.facts.media_type = unpack_string(in, MEDIA_TYPE_MAX);
    made.facts.artifact_type = unpack_string(in, MEDIA_TYPE_MAX);
    unpack_digest(in, &made.facts.subject);
    made.facts.annotations = unpack_string(in, ANNOTATIONS_MAX);
    made.facts.references = unpack_bin(in, REFERENCES_SIZE);
    made.n_holders = holders_unpack(in, made.holders);
    made.as_of_ms = unpack_uint(in);
    made.facts.pusher = context->actor;
    claim = (struct claim){made.holders, made.n_holders, made.as_of_ms, BYTES_NONE};
    if (unpack_status(in) == OK && is_allowed(acting, &made.digest, outcome) &&
        write_quorum_check(context->txn, acting->repository, &made.digest, &claim, outcome) &&
        catalog_force_put(context, acting->repository, &made, outcome)) {
        pull_note(context->txn, acting->repository, &made.digest, context->stamp_ms);
        public_see_cached(context->txn, acting->repository);
    }
}

struct cached_claim {
    struct digest digest;
    uint64_t size;
    struct claim claim;
};

/* Fails the outcome unless the content is here: on the claimed holders or, without any, in another
 * repository of the remote. Nodes check the right to see other repositories before they name
 * holders of such content. */
static bool blob_is_here(const struct acting *acting, const struct cached_claim *cached,
                         struct outcome *outcome)
{
    struct catalog_txn *txn = acting->context.txn;
    struct blob_record blob;
    bool is_known = catalog_blob(txn, &cached->digest, &blob) == OK;

    if (is_known && blob.size != cached->size) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the content has %llu bytes, not %llu",
                           (unsigned long long)blob.size, (unsigned long long)cached->size);
        return false;
    }
    if (cached->claim.n_holders == 0 &&
        !catalog_remote_has(txn, acting->remote.name, &cached->digest)) {
        (void)outcome_fail(
            outcome, ERROR_BLOB_UNKNOWN,
            "no node has the blob, and it is not in any repository of the remote " BYTES_FMT,
            BYTES_ARG(acting->remote.name));
        return false;
    }
    return claim_check(txn, &cached->digest, cached->claim.as_of_ms, outcome) &&
           write_quorum_check(txn, acting->repository, &cached->digest, &cached->claim, outcome);
}

/* Skips blobs that no manifest of the repository names. */
static void blob_take_in(const struct acting *acting, struct cached_claim *cached,
                         struct outcome *outcome)
{
    struct catalog_txn *txn = acting->context.txn;

    if (!is_allowed(acting, &cached->digest, outcome) ||
        reference_count(txn, acting->repository, &cached->digest) == 0 ||
        !blob_is_here(acting, cached, outcome)) {
        return;
    }
    blob_register(txn, &cached->digest, cached->size, placement_slot_of_digest(&cached->digest),
                  &cached->claim, acting->context.stamp_ms);
    if (catalog_link(txn, acting->repository, &cached->digest) != OK) {
        link_make(txn, acting->repository, &cached->digest, acting->context.stamp_ms);
    }
}

/* as_of_ms follows the blobs. */
static uint64_t as_of_behind(const struct unpacker *blobs, size_t n)
{
    struct unpacker in = *blobs;

    for (size_t i = 0; i < n && unpack_status(&in) == OK; i++) {
        unpack_skip(&in);
    }
    return unpack_uint(&in);
}

static void blobs_take_in(const struct acting *acting, struct unpacker *in, struct outcome *outcome)
{
    size_t n = unpack_array(in);
    uint64_t as_of_ms = as_of_behind(in, n), holders[HOLDERS_MAX];

    if (!count_check(n, REMOTE_BLOBS_MAX, "blobs", outcome)) {
        return;
    }
    for (size_t i = 0; i < n && outcome->error == OK && unpack_status(in) == OK; i++) {
        struct cached_claim cached = {.claim = {.holders = holders, .as_of_ms = as_of_ms}};

        unpack_array_of(in, 3);
        unpack_digest(in, &cached.digest);
        cached.size = unpack_uint(in);
        cached.claim.n_holders = holders_unpack(in, holders);
        if (unpack_status(in) == OK) {
            blob_take_in(acting, &cached, outcome);
        }
    }
    (void)unpack_uint(in); /* As of. */
}

static void tags_take_in(const struct acting *acting, struct unpacker *in, struct outcome *outcome)
{
    size_t n = unpack_array(in);

    if (!count_check(n, REMOTE_TAGS_MAX, "tags", outcome)) {
        return;
    }
    for (size_t i = 0; i < n && outcome->error == OK && unpack_status(in) == OK; i++) {
        struct digest digest;
        struct bytes tag;

        unpack_array_of(in, 2);
        tag = unpack_string(in, TAG_MAX_SIZE);
        unpack_digest(in, &digest);
        if (unpack_status(in) == OK && !tag_is_valid(tag)) {
            (void)outcome_fail(outcome, ERROR_INVALID, "invalid tag");
        } else if (unpack_status(in) == OK) {
            (void)tag_point(acting, tag, &digest, outcome);
        }
    }
}

void apply_remote_manifest(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct acting acting;
    struct bytes repository;
    size_t n, i;

    unpack_array_of(body, 5);
    repository = unpack_string(body, NAME_MAX_SIZE);
    n = unpack_array(body);
    if (unpack_status(body) != OK) {
        (void)body_check(body, outcome);
        return;
    }
    if (!act_as_remote(context, repository, &acting, outcome) ||
        !count_check(n, REMOTE_MANIFESTS_MAX, "manifests", outcome)) {
        return;
    }
    for (i = 0; i < n && outcome->error == OK && unpack_status(body) == OK; i++) {
        manifest_take_in(&acting, body, outcome);
    }
    if (outcome->error == OK) {
        blobs_take_in(&acting, body, outcome);
    }
    if (outcome->error == OK) {
        tags_take_in(&acting, body, outcome);
    }
    if (outcome->error == OK) {
        (void)body_check(body, outcome); /* Failing the command undoes all of it. */
    }
}

/* --- remote.tag: [repository, tag, digest, gone_ms] ------------------------------------------- */

void command_remote_tag(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct cached_tag_update *news)
{
    command_begin(out, COMMAND_REMOTE_TAG, id, actor);
    pack_array(out, 4);
    pack_string(out, news->repository);
    pack_string(out, news->tag);
    pack_digest(out, &news->digest);
    pack_uint(out, news->gone_ms);
}

/* The tag is gone upstream: at first record the time, later remove the tag. */
static void tag_lose(const struct acting *acting, struct bytes tag, uint64_t gone_ms,
                     struct outcome *outcome)
{
    static const struct digest none = {};
    struct catalog_txn *txn = acting->context.txn;
    struct table_key key = key_of_names(acting->repository, tag);
    struct tag_record old;
    enum error error = catalog_tag(txn, acting->repository, tag, &old);

    if (error != OK) {
        (void)outcome_fail(outcome, error, "the tag " BYTES_FMT " is not cached", BYTES_ARG(tag));
    } else if (gone_ms == 0) {
        if (may_change(acting, tag, &none, outcome)) {
            error = tag_clear(&acting->context, acting->repository, tag);
            CHECK(error == OK);
        }
    } else if (catalog_tag_gone(txn, acting->repository, tag) == 0) {
        gone_ms = gone_ms < acting->context.stamp_ms ? gone_ms : acting->context.stamp_ms;
        number_put(txn, TABLE_GONE_TAGS, table_key_view(&key), gone_ms);
    }
}

void apply_remote_tag(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct cached_tag_update news;
    struct acting acting;

    unpack_array_of(body, 4);
    news.repository = unpack_string(body, NAME_MAX_SIZE);
    news.tag = unpack_string(body, TAG_MAX_SIZE);
    unpack_digest(body, &news.digest);
    news.gone_ms = unpack_uint(body);
    if (!body_check(body, outcome) || !act_as_remote(context, news.repository, &acting, outcome)) {
        return;
    }
    if (!tag_is_valid(news.tag)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "invalid tag");
    } else if (news.digest.algorithm != 0) {
        (void)tag_point(&acting, news.tag, &news.digest, outcome);
    } else {
        tag_lose(&acting, news.tag, news.gone_ms, outcome);
    }
}

/* --- remote.listed: [repository, [[tag, is listed], ...]] ------------------------------------- */

void command_remote_listed(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes repository, const struct listed_tag *tags, size_t n)
{
    command_begin(out, COMMAND_REMOTE_LISTED, id, actor);
    pack_array(out, 2);
    pack_string(out, repository);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_string(out, tags[i].name);
        pack_bool(out, tags[i].is_listed);
    }
}

void apply_remote_listed(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct listed_tag tags[REMOTE_LISTED_MAX];
    struct acting acting;
    struct bytes repository;
    size_t n;

    unpack_array_of(body, 2);
    repository = unpack_string(body, NAME_MAX_SIZE);
    n = unpack_array(body);
    if (!count_check(n, REMOTE_LISTED_MAX, "tags", outcome)) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        unpack_array_of(body, 2);
        tags[i].name = unpack_string(body, TAG_MAX_SIZE);
        tags[i].is_listed = unpack_bool(body);
    }
    if (!body_check(body, outcome) || !act_as_remote(context, repository, &acting, outcome)) {
        return;
    }
    if (acting.remote.frozen_ms > 0) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the remote is frozen");
    }
    for (size_t i = 0; i < n && outcome->error == OK; i++) {
        if (!tag_is_valid(tags[i].name)) {
            (void)outcome_fail(outcome, ERROR_INVALID, "invalid tag");
        } else {
            (tags[i].is_listed ? tag_relist : tag_unlist)(context->txn, repository, tags[i].name);
        }
    }
}
