/* gc.collect, lease.renew, gc.unknown, gc.release, gc.settings. See
 * store/catalog/content/collection.h. */

#include "store/catalog/content/collection.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_COLLECTION: "cluster" -> [grace_ms]; "collected" -> struct collected, as an array. */
#define CLUSTER_KEY   BYTES_LITERAL("cluster")
#define COLLECTED_KEY BYTES_LITERAL("collected")
constexpr uint64_t GRACE_MAX_MS = 3650ull * 24 * 3600 * 1000;
/* In TABLE_META, each with a stamp. */
#define RELEASED_KEY  BYTES_LITERAL("gc-released")
#define SHORTENED_KEY BYTES_LITERAL("gc-shortened")
#define OVER_KEY      BYTES_LITERAL("gc-over")

/* --- reading ---------------------------------------------------------------------------------- */

void catalog_collection_setting(struct catalog_txn *txn, struct collection_setting *out)
{
    struct unpacker in;
    struct bytes value;

    *out = (struct collection_setting){GRACE_DEFAULT_MS};
    if (table_get(txn, TABLE_COLLECTION, CLUSTER_KEY, &value) != OK) {
        return;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 1);
    out->grace_ms = unpack_uint(&in);
    record_check(&in, TABLE_COLLECTION);
}

uint64_t catalog_undo_period(struct catalog_txn *txn)
{
    return catalog_level(txn) >= LEVEL_12 ? UNDO_PERIOD_MS : UNDO_PERIOD_11_MS;
}

uint64_t catalog_released(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, RELEASED_KEY);
}

struct grace_changes catalog_grace_changes(struct catalog_txn *txn)
{
    return (struct grace_changes){number_get(txn, TABLE_META, SHORTENED_KEY),
                                  number_get(txn, TABLE_META, OVER_KEY)};
}

uint64_t grace_granted_ms(const struct collection_setting *setting)
{
    return setting->grace_ms + setting->grace_ms / 2;
}

/* Is a push sure of the grace period until then? gc.release can end that of a deletion any time. */
static bool is_promised(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, uint64_t until_ms)
{
    return catalog_grace_until(txn, repository, digest) >= until_ms &&
           !catalog_grace_is_of_deletion(txn, repository, digest);
}

bool catalog_grace_is_short(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, uint64_t now_ms)
{
    struct collection_setting setting;

    catalog_collection_setting(txn, &setting);
    if (catalog_grace_until(txn, repository, digest) == 0) {
        /* In this view, a manifest keeps it. */
        return now_ms > catalog_last_stamp(txn) + setting.grace_ms / 2;
    }
    return !is_promised(txn, repository, digest, now_ms + setting.grace_ms);
}

bool content_needs_grace(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, uint64_t now_ms)
{
    struct collection_setting setting;
    struct blob_record blob;

    if (catalog_blob(txn, digest, &blob) != OK) {
        return false; /* Nothing to lose. */
    }
    if (catalog_link(txn, repository, digest) == OK &&
        !catalog_grace_is_short(txn, repository, digest, now_ms)) {
        return false;
    }
    catalog_collection_setting(txn, &setting);
    return !is_promised(txn, BYTES_NONE, digest, now_ms + setting.grace_ms);
}

bool content_is_exposed(struct catalog_txn *txn, const struct content_name *name)
{
    if (catalog_grace_until(txn, name->repository, &name->digest) != 0) {
        return catalog_grace_is_of_deletion(txn, name->repository, &name->digest);
    }
    return untagged_since(txn, name->repository, &name->digest) != 0 &&
           reference_count(txn, name->repository, &name->digest) == 0;
}

/* --- the last collection ---------------------------------------------------------------------- */

void catalog_collected(struct catalog_txn *txn, struct collected *out)
{
    struct unpacker in;
    struct bytes value;

    *out = (struct collected){};
    if (table_get(txn, TABLE_COLLECTION, COLLECTED_KEY, &value) != OK) {
        return;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 6);
    out->began_ms = unpack_uint(&in);
    out->ended_ms = unpack_uint(&in);
    out->manifests = unpack_uint(&in);
    out->links = unpack_uint(&in);
    out->blobs = unpack_uint(&in);
    out->bytes = unpack_uint(&in);
    record_check(&in, TABLE_COLLECTION);
}

void collected_add(const struct command_context *context, const struct collected *more)
{
    struct collected all;
    struct buffer value;

    catalog_collected(context->txn, &all);
    if (context->stamp_ms - all.ended_ms > COLLECTION_PAUSE_MS) {
        all = (struct collected){.began_ms = context->stamp_ms};
    }
    buffer_init(&value, 64);
    pack_array(&value, 6);
    pack_uint(&value, all.began_ms);
    pack_uint(&value, context->stamp_ms);
    pack_uint(&value, all.manifests + more->manifests);
    pack_uint(&value, all.links + more->links);
    pack_uint(&value, all.blobs + more->blobs);
    pack_uint(&value, all.bytes + more->bytes);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_COLLECTION, COLLECTED_KEY, buffer_view(&value));
    buffer_release(&value);
}

/* --- gc.collect: [by_ms, max] -> [grace periods, links, blobs, bytes] ------------------------- */

void command_collect(struct buffer *out, const struct command_id *id, struct bytes actor,
                     uint64_t by_ms, uint64_t max)
{
    command_begin(out, COMMAND_COLLECT, id, actor);
    pack_array(out, 2);
    pack_uint(out, by_ms);
    pack_uint(out, max);
}

enum error collect_result_read(struct bytes body, struct collect_result *out)
{
    struct unpacker in;

    unpack_start(&in, body);
    unpack_array_of(&in, 4);
    out->graces = unpack_uint(&in);
    out->links = unpack_uint(&in);
    out->blobs = unpack_uint(&in);
    out->bytes = unpack_uint(&in);
    return unpack_end(&in);
}

static void content_collect(const struct command_context *context, const struct digest *digest,
                            struct collect_result *collected)
{
    struct blob_record blob;

    if (catalog_uses(context->txn, digest) > 0 || catalog_blob(context->txn, digest, &blob) != OK) {
        return;
    }
    collected->blobs++;
    collected->bytes += blob.size;
    blob_drop(context->txn, digest, context->stamp_ms);
}

/* Handle the end of a grace period: of a link, of the content itself (empty name), or of a
 * manifest, which is not linked and expires by other rules. The content is dropped with its last
 * use, unless its own grace period is still running. */
static void grace_collect(const struct command_context *context, uint64_t by_ms,
                          const struct grace_due *due, struct collect_result *collected)
{
    struct catalog_txn *txn = context->txn;
    struct bytes repository = bytes_of(due->name, due->name_size);

    collected->graces++;
    if (due->cause == GRACE_UNDO) {
        undo_period_end(txn, &due->digest);
        if (catalog_grace_until(txn, BYTES_NONE, &due->digest) <= by_ms) {
            content_collect(context, &due->digest, collected);
        }
        return;
    }
    if (catalog_grace_until(txn, repository, &due->digest) > by_ms) {
        grace_follow_push(txn, repository, &due->digest);
        return;
    }
    if (repository.size > 0 && catalog_link(txn, repository, &due->digest) != OK) {
        grace_end(txn, repository, &due->digest);
        return;
    }
    if (repository.size > 0) {
        bool is_kept = catalog_grace_until(txn, BYTES_NONE, &due->digest) > by_ms;

        collected->links++;
        if (!link_remove(txn, repository, &due->digest) || is_kept) {
            return;
        }
    } else {
        grace_end(txn, BYTES_NONE, &due->digest);
    }
    content_collect(context, &due->digest, collected);
}

void apply_collect(const struct command_context *context, struct unpacker *body,
                   struct outcome *outcome)
{
    struct collect_result collected = {};
    struct grace_due due;
    uint64_t by_ms, max;

    unpack_array_of(body, 2);
    by_ms = unpack_uint(body);
    max = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (max > COLLECT_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "at most %u leases are allowed at a time",
                           COLLECT_MAX);
        return;
    }
    by_ms = by_ms < context->stamp_ms ? by_ms : context->stamp_ms;
    if (catalog_backups_until(context->txn, context->stamp_ms) > 0) {
        max = 0; /* A running backup may still need the content. */
    }
    while (collected.graces < max && grace_first_due(context->txn, by_ms, &due)) {
        grace_collect(context, by_ms, &due, &collected);
    }
    if (collected.links + collected.blobs > 0) {
        collected_add(context, &(struct collected){.links = collected.links,
                                                   .blobs = collected.blobs,
                                                   .bytes = collected.bytes});
    }
    drops_forget(context->txn, context->stamp_ms, 2 * max);
    pack_array(&outcome->body, 4);
    pack_uint(&outcome->body, collected.graces);
    pack_uint(&outcome->body, collected.links);
    pack_uint(&outcome->body, collected.blobs);
    pack_uint(&outcome->body, collected.bytes);
}

/* --- lease.renew: [[repository, digest], ...] -> how many are gone ---------------------------- */

void command_grace_renew(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct content_name *names, size_t n)
{
    PRE(n <= GRACE_RENEW_MAX);
    command_begin(out, COMMAND_GRACE_RENEW, id, actor);
    content_names_pack(out, names, n);
}

/* May the grace period be renewed? A link without a grace period is kept by a manifest. A manifest
 * that another one refers to gets no grace period, because the end of that grace period would
 * remove a link that is needed. */
static bool may_renew(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct manifest_record manifest;
    struct blob_record blob;

    if (repository.size == 0) {
        return catalog_blob(txn, digest, &blob) == OK;
    }
    return catalog_grace_until(txn, repository, digest) != 0 ||
           (reference_count(txn, repository, digest) == 0 &&
            catalog_manifest(txn, repository, digest, &manifest) == OK);
}

static bool is_there(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct manifest_record manifest;
    struct blob_record blob;

    if (repository.size == 0) {
        return catalog_blob(txn, digest, &blob) == OK;
    }
    return catalog_link(txn, repository, digest) == OK ||
           catalog_manifest(txn, repository, digest, &manifest) == OK;
}

bool grace_renew_missed(struct bytes body)
{
    struct unpacker in;
    uint64_t n_gone;

    unpack_start(&in, body);
    n_gone = unpack_uint(&in);
    return unpack_end(&in) != OK || n_gone > 0;
}

void apply_grace_renew(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    size_t n = unpack_array(body);
    uint64_t n_gone = 0;

    for (size_t i = 0; i < n && i < GRACE_RENEW_MAX && unpack_status(body) == OK; i++) {
        struct content_name name;

        if (!content_name_unpack(body, &name)) {
            continue;
        }
        if (may_renew(context->txn, name.repository, &name.digest)) {
            grace_grant(context->txn, name.repository, &name.digest, GRACE_PUSH, context->stamp_ms);
        }
        n_gone += !is_there(context->txn, name.repository, &name.digest);
    }
    if (body_check(body, outcome)) {
        pack_uint(&outcome->body, n_gone);
    }
}

/* --- gc.unknown: [digest, ...] ---------------------------------------------------------------- */

void command_drop_unknown(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct digest *digests, size_t n)
{
    PRE(n <= COLLECT_MAX);
    command_begin(out, COMMAND_DROP_UNKNOWN, id, actor);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_digest(out, &digests[i]);
    }
}

void apply_drop_unknown(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    size_t n = unpack_array(body);

    for (size_t i = 0; i < n && i < COLLECT_MAX && unpack_status(body) == OK; i++) {
        struct blob_record blob;
        struct digest digest;

        unpack_digest(body, &digest);
        if (unpack_status(body) == OK && digest.algorithm != 0 &&
            catalog_blob(context->txn, &digest, &blob) != OK) {
            drop_note(context->txn, &digest, context->stamp_ms);
        }
    }
    (void)body_check(body, outcome);
}

/* --- gc.release: [as of] ---------------------------------------------------------------------- */

void command_collection_release(struct buffer *out, const struct command_id *id, struct bytes actor,
                                uint64_t as_of_ms)
{
    command_begin(out, COMMAND_COLLECTION_RELEASE, id, actor);
    pack_array(out, 1);
    pack_uint(out, as_of_ms);
}

void apply_collection_release(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome)
{
    uint64_t as_of_ms;

    unpack_array_of(body, 1);
    as_of_ms = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    as_of_ms = as_of_ms < context->stamp_ms ? as_of_ms : context->stamp_ms;
    if (as_of_ms > catalog_released(context->txn)) { /* Two releases may overtake each other. */
        number_put(context->txn, TABLE_META, RELEASED_KEY, as_of_ms);
    }
    audit_append_change(context, "blobs.released", BYTES_LITERAL("blobs"), NULL, NULL);
}

/* --- gc.settings: [grace_ms] ------------------------------------------------------------------ */

void command_collection_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct collection_setting *setting)
{
    command_begin(out, COMMAND_COLLECTION_PUT, id, actor);
    pack_array(out, 1);
    pack_uint(out, setting->grace_ms);
}

/* Call this before the setting changes to grace_ms. */
static void grace_changes_note(const struct command_context *context, uint64_t grace_ms)
{
    struct grace_changes changes = catalog_grace_changes(context->txn);
    struct collection_setting before;

    catalog_collection_setting(context->txn, &before);
    if (context->stamp_ms >= changes.shortened_ms + before.grace_ms &&
        context->stamp_ms > changes.over_ms + grace_granted_ms(&before)) {
        number_put(context->txn, TABLE_META, OVER_KEY,
                   context->stamp_ms - grace_granted_ms(&before));
    }
    if (grace_ms < before.grace_ms) {
        number_put(context->txn, TABLE_META, SHORTENED_KEY, context->stamp_ms);
    }
}

void apply_collection_put(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct buffer value;
    uint64_t grace_ms;

    unpack_array_of(body, 1);
    grace_ms = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (grace_ms < GRACE_MIN_MS || grace_ms > GRACE_MAX_MS) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a lease must last between one second and ten years");
        return;
    }
    if (!replays_below(context->txn, LEVEL_10)) {
        grace_changes_note(context, grace_ms);
    }
    buffer_init(&value, 32);
    pack_array(&value, 1);
    pack_uint(&value, grace_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_COLLECTION, CLUSTER_KEY, buffer_view(&value));
    buffer_release(&value);
}
