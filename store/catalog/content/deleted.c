/* Deleted manifests, and their return: manifest.undelete.
 *   TABLE_DELETED: digest, repository -> [media type, time_ms, actor, pusher, origin, [tag, ...],
 *                                         [digest, ...]]
 * The manifest may still exist, if only a tag of it expired or was removed by a rule. */

#include "store/catalog/content/deleted.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned MEDIA_TYPE_MAX = 255;
constexpr unsigned TAGS_SIZE = DELETED_TAGS_MAX * (TAG_MAX_SIZE + 3u) + 8u;
constexpr unsigned GAPS_SIZE = REFERENCES_MAX * (DIGEST_RAW_MAX + 4u) + 8u;
constexpr unsigned RECORD_SIZE = TAGS_SIZE + GAPS_SIZE + MEDIA_TYPE_MAX + 2u * ACTOR_MAX +
                                 ORIGIN_SIZE_MAX + 64u;
constexpr unsigned DEPTH_BEFORE = 4; /* The depth limit below LEVEL_8. */
/* The most intervals of a tag's history that are searched for its former place. */
constexpr unsigned INTERVALS_MAX = 16;
/* This only bounds the recursion. It is far above the limit for pushes, because a repository may
 * hold deeper indexes, and their deletion must be reversible, too. */
constexpr unsigned RESTORE_DEPTH_MAX = 100;

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key deleted_key(struct bytes repository, const struct digest *digest)
{
    struct table_key key = key_of_digest(digest);

    table_key_add(&key, repository);
    return key;
}

static void deleted_unpack(struct bytes value, struct deleted_manifest *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 7);
    out->media_type = unpack_string(&in, MEDIA_TYPE_MAX);
    out->time_ms = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->pusher = unpack_string(&in, ACTOR_MAX);
    out->origin = unpack_bin(&in, ORIGIN_SIZE_MAX);
    out->tags = unpack_raw(&in);
    out->gaps = unpack_raw(&in);
    record_check(&in, TABLE_DELETED);
}

enum error catalog_deleted_manifest(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *digest, struct deleted_manifest *out)
{
    struct table_key key;
    struct bytes value;

    if (!repository_name_is_valid(repository) || digest->algorithm == 0) {
        return ERROR_NOT_FOUND;
    }
    key = deleted_key(repository, digest);
    if (table_get(txn, TABLE_DELETED, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    out->repository = repository;
    out->digest = *digest;
    deleted_unpack(value, out);
    return OK;
}

struct table_cursor deleted_manifest_cursor(struct catalog_txn *txn, struct bytes repository,
                                            const struct digest *digest)
{
    struct table_key after = deleted_key(repository, digest);

    return table_cursor_after(txn, TABLE_DELETED, table_key_view(&after), 0);
}

bool deleted_manifest_next(struct table_cursor *cursor, struct deleted_manifest *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    key_take_digest(&cursor->key, &out->digest);
    out->repository = cursor->key;
    deleted_unpack(cursor->value, out);
    return true;
}

/* --- deletion --------------------------------------------------------------------------------- */

struct packed_list {
    struct buffer packed; /* Without the head of the array. */
    size_t n;
};

/* Add a tag unless the list has it, or is full. */
static void name_add(struct packed_list *names, struct bytes tag)
{
    bool is_new = names->n < DELETED_TAGS_MAX;
    struct unpacker in;

    unpack_start(&in, buffer_view(&names->packed));
    for (size_t i = 0; i < names->n && is_new; i++) {
        is_new = !bytes_equal(unpack_string(&in, TAG_MAX_SIZE), tag);
    }
    if (is_new) {
        pack_string(&names->packed, tag);
        names->n++;
    }
}

/* Add the manifest's references that the repository lacks. */
static void gaps_add(struct packed_list *gaps, struct catalog_txn *txn, struct bytes repository,
                     const struct manifest_record *manifest)
{
    struct manifest_record child;
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        enum error error = reference.kind == REFERENCE_MANIFEST
                               ? catalog_manifest(txn, repository, &reference.digest, &child)
                               : catalog_link(txn, repository, &reference.digest);

        if (error != OK && !reference.external) {
            pack_digest(&gaps->packed, &reference.digest);
            gaps->n++;
        }
    }
}

static void names_add(struct packed_list *names, struct bytes packed)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, packed);
    n = unpack_array(&in);
    for (size_t i = 0; i < n; i++) {
        name_add(names, unpack_string(&in, TAG_MAX_SIZE));
    }
}

void deleted_note(const struct command_context *context, struct bytes repository,
                  const struct digest *digest)
{
    struct table_key key = deleted_key(repository, digest);
    struct packed_list names = {.n = 0}, gaps = {.n = 0};
    struct manifest_record manifest;
    struct deleted_manifest before;
    struct bytes tag;
    struct buffer value;

    if (replays_below(context->txn, LEVEL_6) ||
        catalog_manifest(context->txn, repository, digest, &manifest) != OK) {
        return;
    }
    buffer_init(&names.packed, TAGS_SIZE);
    TAG_OF_FOR_EACH (tag, context->txn, repository, digest) {
        if (names.n == DELETED_TAGS_MAX) {
            break;
        }
        name_add(&names, tag);
    }
    /* Include the tags that it has already lost, because removing many takes several commands. */
    if (catalog_deleted_manifest(context->txn, repository, digest, &before) == OK &&
        before.time_ms > manifest.since_ms) {
        names_add(&names, before.tags);
    }
    buffer_init(&gaps.packed, GAPS_SIZE);
    gaps_add(&gaps, context->txn, repository, &manifest);
    buffer_init(&value, RECORD_SIZE);
    pack_array(&value, 7);
    pack_string(&value, manifest.media_type);
    pack_uint(&value, context->stamp_ms);
    pack_string(&value, context->actor);
    pack_string(&value, manifest.pusher);
    pack_bin(&value, manifest.origin);
    pack_array(&value, names.n);
    buffer_append(&value, buffer_view(&names.packed));
    pack_array(&value, gaps.n);
    buffer_append(&value, buffer_view(&gaps.packed));
    CHECK(buffer_status(&value) == OK && buffer_status(&names.packed) == OK &&
          buffer_status(&gaps.packed) == OK);
    table_put(context->txn, TABLE_DELETED, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    buffer_release(&gaps.packed);
    buffer_release(&names.packed);
}

/* Copy memory borrowed from a table, which is not valid after a change. */
static struct buffer copy_of(struct bytes bytes)
{
    struct buffer copy;

    buffer_init(&copy, bytes.size + 1);
    buffer_append(&copy, bytes);
    CHECK(buffer_status(&copy) == OK);
    return copy;
}

/* Keep the manifest and its references for an undo period that began at this stamp. */
static void keep_since(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest, uint64_t began_ms)
{
    struct manifest_record manifest;
    struct reference reference;
    struct blob_record blob;
    struct buffer references;

    if (catalog_level(txn) < LEVEL_12 ||
        catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return;
    }
    references = copy_of(manifest.references);
    manifest.references = buffer_view(&references);
    undo_period_begin(txn, digest, began_ms);
    REFERENCE_FOR_EACH (reference, &manifest) {
        /* Deleting its images is the way to accept the loss of a layer. */
        if (catalog_blob(txn, &reference.digest, &blob) == OK &&
            !catalog_blob_is_lost(txn, &blob)) {
            undo_period_begin(txn, &reference.digest, began_ms);
        }
    }
    buffer_release(&references);
}

void deleted_keep(const struct command_context *context, struct bytes repository,
                  const struct digest *digest)
{
    deleted_note(context, repository, digest);
    keep_since(context->txn, repository, digest, context->stamp_ms);
}

void deleted_keep_expired(const struct command_context *context, struct bytes repository,
                          const struct digest *digest)
{
    uint64_t until_ms = catalog_undo_until(context->txn, digest);

    deleted_note(context, repository, digest);
    if (retired_until(context->txn, repository, digest) == 0) {
        keep_since(context->txn, repository, digest, context->stamp_ms);
    } else if (until_ms > context->stamp_ms) { /* A user has deleted its index, or a tag of it. */
        keep_since(context->txn, repository, digest,
                   stamp_at(context->txn, stamp_time(context->txn, until_ms) - UNDO_PERIOD_MS));
    }
}

uint64_t deleted_until(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest)
{
    struct manifest_record manifest;
    struct deleted_manifest deleted;

    return catalog_manifest(txn, repository, digest, &manifest) != OK &&
                   catalog_deleted_manifest(txn, repository, digest, &deleted) == OK
               ? catalog_undo_until(txn, digest)
               : 0;
}

void deleted_forget(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key prefix = key_of_digest(digest);

    table_delete_under(txn, TABLE_DELETED, table_key_view(&prefix));
}

bool deleted_rename(struct catalog_txn *txn, struct bytes from, struct bytes to, uint64_t before_ms,
                    size_t max)
{
    struct deleted_manifest deleted;
    struct buffer digests; /* struct digest, ... */

    PRE(max > 0);
    buffer_init(&digests, (size_t)1 << 40);
    DELETED_FOR_EACH (deleted, txn) {
        if (bytes_equal(deleted.repository, from) && deleted.time_ms < before_ms) {
            buffer_append(&digests, bytes_of(&deleted.digest, sizeof deleted.digest));
            if (--max == 0) {
                break;
            }
        }
    }
    for (size_t at = 0; at < digests.size; at += sizeof(struct digest)) {
        struct table_key key;
        struct digest digest;
        struct buffer record;
        struct bytes value;
        enum error error;

        memcpy(&digest, digests.data + at, sizeof digest);
        key = deleted_key(from, &digest);
        error = table_get(txn, TABLE_DELETED, table_key_view(&key), &value);
        CHECK(error == OK);
        record = copy_of(value);
        error = table_delete(txn, TABLE_DELETED, table_key_view(&key));
        CHECK(error == OK);
        key = deleted_key(to, &digest);
        table_put(txn, TABLE_DELETED, table_key_view(&key), buffer_view(&record));
        buffer_release(&record);
    }
    buffer_release(&digests);
    return max > 0;
}

/* --- manifest.undelete: [repository, tag or "", digest, ...] -> number of tags ---------------- */

void command_undelete(struct buffer *out, const struct command_id *id, struct bytes actor,
                      struct bytes repository, struct bytes tag, const struct digest *digest)
{
    command_undelete_all(out, id, actor, repository, &(struct undeletion){tag, *digest}, 1);
}

void command_undelete_all(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes repository, const struct undeletion *items, size_t n)
{
    PRE(n >= 1 && n <= UNDELETE_MAX);
    command_begin(out, COMMAND_UNDELETE, id, actor);
    pack_array(out, 1 + 2 * n);
    pack_string(out, repository);
    for (size_t i = 0; i < n; i++) {
        pack_string(out, items[i].tag);
        pack_digest(out, &items[i].digest);
    }
}

struct restoring {
    const struct command_context *context;
    struct bytes repository;
    struct outcome *outcome;
    unsigned depth;
    bool has_rules;
};

static bool restore(const struct restoring *restoring, const struct digest *digest);

/* False: the outcome has failed. */
static bool restore_reference(const struct restoring *restoring, const struct reference *reference)
{
    struct catalog_txn *txn = restoring->context->txn;
    struct manifest_record manifest;
    char text[DIGEST_TEXT_MAX];

    if (reference->kind == REFERENCE_MANIFEST) {
        struct restoring deeper = *restoring;

        deeper.depth++;
        return catalog_manifest(txn, restoring->repository, &reference->digest, &manifest) == OK ||
               restore(&deeper, &reference->digest);
    }
    /* The repository had it, so it may have it again, even if only others have it now. */
    catalog_force_link(txn, restoring->repository, &reference->digest,
                       restoring->context->stamp_ms);
    if (catalog_link(txn, restoring->repository, &reference->digest) == OK) {
        return true;
    }
    digest_format(&reference->digest, text);
    (void)outcome_fail(
        restoring->outcome, ERROR_MANIFEST_BLOB_UNKNOWN,
        "cannot restore the image: it requires %s, which garbage collection has removed", text);
    return false;
}

/* Restore all references but the gaps: the repository never had those, and does not get them now.
 */
static void restore_references(const struct restoring *restoring,
                               const struct manifest_record *manifest, struct bytes gaps)
{
    struct reference reference;
    struct unpacker in;
    struct digest gap; /* The next one; algorithm 0 after the last. */

    unpack_start(&in, gaps);
    (void)unpack_array(&in);
    unpack_digest(&in, &gap);
    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.external) {
            continue;
        }
        if (digest_equal(&reference.digest, &gap)) {
            unpack_digest(&in, &gap);
        } else if (!restore_reference(restoring, &reference)) {
            return;
        }
    }
}

static void tag_restore(const struct restoring *restoring, struct bytes tag,
                        const struct digest *digest);

/* Restore the tags of attachments that retired_remove() took away with the manifest, at removed_ms.
 * A user did not withdraw those. */
static void restore_attachment_tags(const struct restoring *restoring, const struct digest *digest,
                                    uint64_t removed_ms)
{
    static const char *const suffixes[] = {"", ".sig", ".att", ".sbom"};
    struct catalog_txn *txn = restoring->context->txn;
    char text[DIGEST_TEXT_MAX], name[DIGEST_TEXT_MAX + sizeof ".sbom"];

    if (catalog_level(txn) < LEVEL_12 || digest->algorithm != DIGEST_SHA256) {
        return;
    }
    digest_format(digest, text);
    text[sizeof "sha256" - 1] = '-';
    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
        struct digest attachment = {};
        struct tag_interval last;

        snprintf(name, sizeof name, "%s%s", text, suffixes[i]);
        INTERVAL_FOR_EACH_BACK (last, txn, restoring->repository, bytes_of_string(name), 1) {
            attachment = last.to_ms == removed_ms ? last.digest : attachment;
        }
        if (attachment.algorithm != 0 &&
            retired_until(txn, restoring->repository, &attachment) != 0) {
            tag_restore(restoring, bytes_of_string(name), &attachment);
        }
    }
}

/* Restore a deleted manifest with all its references. False: the outcome has failed. */
static bool restore(const struct restoring *restoring, const struct digest *digest)
{
    const struct command_context *context = restoring->context;
    struct table_key key = deleted_key(restoring->repository, digest);
    struct deleted_manifest deleted = {.time_ms = 0};
    struct manifest_record facts = {.size = 0};
    struct buffer record, references;
    struct bytes value;

    if (restoring->depth > RESTORE_DEPTH_MAX) {
        (void)outcome_fail(restoring->outcome, ERROR_TOO_LARGE,
                           "at most %u levels of nested indexes can be restored at once: restore "
                           "an inner index first",
                           RESTORE_DEPTH_MAX);
        return false;
    }
    if ((restoring->depth > DEPTH_BEFORE && replays_below(context->txn, LEVEL_8)) ||
        table_get(context->txn, TABLE_DELETED, table_key_view(&key), &value) != OK) {
        (void)outcome_fail(restoring->outcome, ERROR_MANIFEST_UNKNOWN,
                           "repository " BYTES_FMT
                           " never had this image, or garbage collection has removed its content",
                           BYTES_ARG(restoring->repository));
        return false;
    }
    record = copy_of(value);
    deleted_unpack(buffer_view(&record), &deleted);
    facts.media_type = deleted.media_type;
    manifest_facts(context->txn, digest, &facts);
    references = copy_of(facts.references);
    facts.references = buffer_view(&references);
    restore_references(restoring, &facts, deleted.gaps);
    if (restoring->outcome->error == OK) {
        facts.pusher = deleted.pusher;
        facts.origin = deleted.origin;
        manifest_make(context->txn, restoring->repository, digest, &facts, context->stamp_ms);
        (void)table_delete(context->txn, TABLE_DELETED, table_key_view(&key));
        restore_attachment_tags(restoring, digest, deleted.time_ms);
    }
    buffer_release(&references);
    buffer_release(&record);
    return restoring->outcome->error == OK;
}

/* The tag returns to its place among the newest, so that it displaces none that stayed. */
static void tag_restore(const struct restoring *restoring, struct bytes tag,
                        const struct digest *digest)
{
    const struct command_context *context = restoring->context;
    struct tag_date date = {TAG_DATE_UNKNOWN, true};
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, context->txn, restoring->repository, tag, INTERVALS_MAX) {
        if (digest_equal(&interval.digest, digest)) {
            /* Earlier intervals do not say whether the image was pushed again. */
            bool is_early = interval.to_ms < catalog_level_since(context->txn, LEVEL_7);

            date = interval.date.ms > 0 ? interval.date
                                        : (struct tag_date){interval.from_ms, is_early};
            break;
        }
    }
    /* A rule in force would remove it again at once. */
    date.is_loose = date.is_loose || restoring->has_rules;
    tag_set_dated(context, restoring->repository, tag, digest, date);
}

/* Set those tags of a packed array that are free; returns their number. */
static uint64_t set_tags(const struct restoring *restoring, struct bytes packed,
                         const struct digest *digest)
{
    struct tag_record present;
    struct unpacker in;
    uint64_t n_set = 0;
    size_t n;

    unpack_start(&in, packed);
    n = packed.size > 0 ? unpack_array(&in) : 0;
    for (size_t i = 0; i < n; i++) {
        struct bytes tag = unpack_string(&in, TAG_MAX_SIZE);

        if (unpack_status(&in) == OK &&
            catalog_tag(restoring->context->txn, restoring->repository, tag, &present) != OK) {
            tag_restore(restoring, tag, digest);
            n_set++;
        }
    }
    return n_set;
}

/* False: the outcome has failed. */
static bool tag_is_free(const struct command_context *context, struct bytes repository,
                        struct bytes tag, const struct digest *digest, struct outcome *outcome)
{
    struct tag_record present;

    if (catalog_tag(context->txn, repository, tag, &present) != OK ||
        digest_equal(&present.digest, digest)) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_CONFLICT,
                       "tag " BYTES_FMT " now points to another image: delete the tag first, or "
                       "restore the old image by its digest",
                       BYTES_ARG(tag));
    return false;
}

/* tag: empty if the image was asked for by its digest. */
static void audit_restored(const struct restoring *restoring, const struct digest *digest,
                           struct bytes tag, uint64_t n_tags)
{
    char text[DIGEST_TEXT_MAX];
    struct buffer object;
    json_t *after;

    if (replays_below(restoring->context->txn, LEVEL_7)) {
        return;
    }
    digest_format(digest, text);
    buffer_init(&object, NAME_MAX_SIZE + TAG_MAX_SIZE + DIGEST_TEXT_MAX);
    buffer_append(&object, restoring->repository);
    buffer_append_string(&object, tag.size > 0 ? ":" : "@");
    buffer_append(&object, tag.size > 0 ? tag : bytes_of_string(text));
    after = json_pack("{s:s, s:I}", "digest", text, "tags", (json_int_t)n_tags);
    audit_append_change(restoring->context, "manifest.restored", buffer_view(&object), NULL, after);
    json_decref(after);
    buffer_release(&object);
}

/* Returns the number of tags that were set. The outcome may have failed. */
static uint64_t undelete_one(const struct restoring *restoring, struct bytes tag,
                             const struct digest *digest)
{
    const struct command_context *context = restoring->context;
    struct deleted_manifest deleted = {.time_ms = 0};
    struct manifest_record manifest;
    struct buffer tags;
    uint64_t n = 1;

    if (digest->algorithm == 0 || (tag.size > 0 && !tag_is_valid(tag))) {
        (void)outcome_fail(restoring->outcome, ERROR_INVALID,
                           "manifest.undelete: malformed command");
        return 0;
    }
    if (tag.size > 0 &&
        !tag_is_free(context, restoring->repository, tag, digest, restoring->outcome)) {
        return 0;
    }
    if (catalog_deleted_manifest(context->txn, restoring->repository, digest, &deleted) != OK) {
        deleted.tags = BYTES_NONE; /* It exists with all its tags, or cannot return. */
    }
    tags = copy_of(deleted.tags);
    if (catalog_manifest(context->txn, restoring->repository, digest, &manifest) == OK ||
        restore(restoring, digest)) {
        if (tag.size > 0) {
            tag_restore(restoring, tag, digest);
        } else {
            struct table_key key = deleted_key(restoring->repository, digest);

            n = set_tags(restoring, buffer_view(&tags), digest);
            (void)table_delete(context->txn, TABLE_DELETED, table_key_view(&key));
            retired_end(context->txn, restoring->repository, digest); /* Also without a tag. */
            if (!replays_below(context->txn, LEVEL_9)) {
                /* Otherwise a time limit below the undo period would delete it at once. */
                untagged_renew(context->txn, restoring->repository, digest);
            }
        }
        audit_restored(restoring, digest, tag, n);
    }
    buffer_release(&tags);
    return n;
}

void undelete_apply(const struct command_context *context, struct unpacker *body,
                    bool (*has_rules)(struct catalog_txn *txn, struct bytes repository),
                    struct outcome *outcome)
{
    struct restoring restoring = {.context = context, .outcome = outcome};
    size_t most = replays_below(context->txn, LEVEL_7) ? 1 : UNDELETE_MAX;
    size_t n_fields = unpack_array(body), n = n_fields / 2;
    struct undeletion items[UNDELETE_MAX];
    uint64_t n_tags = 0;

    if (n_fields % 2 == 0 || n == 0 || n > most) {
        body->error = ERROR_INVALID;
        n = 0;
    }
    restoring.repository = unpack_string(body, NAME_MAX_SIZE);
    for (size_t i = 0; i < n; i++) {
        items[i].tag = unpack_string(body, TAG_MAX_SIZE);
        unpack_digest(body, &items[i].digest);
    }
    if (!body_check(body, outcome) ||
        !repository_check_push(context->txn, restoring.repository, outcome)) {
        return;
    }
    restoring.has_rules = has_rules(context->txn, restoring.repository);
    for (size_t i = 0; i < n && outcome->error == OK; i++) {
        n_tags += undelete_one(&restoring, items[i].tag, &items[i].digest);
    }
    if (outcome->error == OK) {
        pack_uint(&outcome->body, n_tags);
    }
}
