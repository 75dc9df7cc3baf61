/* Commands on manifests and tags: manifest.put, manifest.delete, tag.delete. */

#include "store/catalog/repositories/manifest_commands.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/origin_people.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/awaited.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_depth.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

constexpr int TAGS_MAX = 1000;
constexpr int MEDIA_TYPE_MAX = 255;
constexpr unsigned ANNOTATIONS_MAX = 512 * 1024;
constexpr unsigned REFERENCES_SIZE = 1024 * 1024;
/* The most digests of missing content in a result. Results are stored for repeated commands, so
 * they must not list 10,000. */
constexpr int MISSING_MAX = 256;

/* --- manifest.put: [repository, digest, size, media type, artifact type, subject, annotations,
 *     references, [tag, ...], [holder, ...], as of, allow missing, condition, expected
 *     (, date, is loose)(, content)] --------------------------------------------------------------
 * references is a bin that holds [[kind, digest, size, flags(, platform(, note))], ...].
 * ERROR_MANIFEST_BLOB_UNKNOWN has a body: an array of the digests that are missing (packed form),
 * at most 256. */

void command_manifest_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct manifest_put *put)
{
    bool has_content = put->content.size > 0;
    struct buffer references;
    size_t i;

    buffer_init(&references, REFERENCES_SIZE);
    references_pack(&references, put->references, put->n_references);
    CHECK(buffer_status(&references) == OK);
    command_begin(out, COMMAND_MANIFEST_PUT, id, actor);
    pack_array(out, (put->date.ms > 0 ? 16u : 14u) + has_content);
    pack_string(out, put->repository);
    pack_digest(out, &put->digest);
    pack_uint(out, put->size);
    pack_string(out, put->media_type);
    pack_string(out, put->artifact_type);
    pack_digest(out, &put->subject);
    pack_string(out, put->annotations);
    pack_bin(out, buffer_view(&references));
    pack_array(out, put->n_tags);
    for (i = 0; i < put->n_tags; i++) {
        pack_string(out, put->tags[i]);
    }
    holders_pack(out, put->holders, has_content ? 0 : put->n_holders);
    pack_uint(out, has_content ? CLAIM_OF_CONTENT : put->as_of_ms);
    pack_bool(out, put->allow_missing);
    pack_uint(out, (uint64_t)put->condition);
    pack_digest(out, &put->expected);
    tag_date_pack(out, put->date);
    if (has_content) {
        pack_bin(out, put->content);
    }
    buffer_release(&references);
}

struct put_body {
    struct bytes repository;
    struct digest digest, expected;
    struct manifest_record facts;
    struct unpacker tags; /* At the first one. An array of all would be cleared for each command. */
    uint64_t holders[HOLDERS_MAX];
    size_t n_tags;
    struct claim claim;
    bool allow_missing;
    uint64_t condition;
    struct tag_date date;
};

static void put_body_unpack(struct catalog_txn *txn, struct unpacker *in, struct put_body *put)
{
    size_t n = unpack_array(in), i;
    bool has_date = (n == 16 || n == 17) && !replays_below(txn, LEVEL_7);
    bool has_content = n == 15 || n == 17;

    if (n != 14 && n != 15 && !has_date && unpack_status(in) == OK) {
        in->error = ERROR_INVALID;
    }
    put->repository = unpack_string(in, NAME_MAX_SIZE);
    unpack_digest(in, &put->digest);
    put->facts = (struct manifest_record){.size = unpack_uint(in)};
    put->facts.media_type = unpack_string(in, MEDIA_TYPE_MAX);
    put->facts.artifact_type = unpack_string(in, MEDIA_TYPE_MAX);
    unpack_digest(in, &put->facts.subject);
    put->facts.annotations = unpack_string(in, ANNOTATIONS_MAX);
    put->facts.references = unpack_bin(in, REFERENCES_SIZE);
    put->n_tags = unpack_array(in);
    if (put->n_tags > TAGS_MAX) {
        in->error = ERROR_INVALID;
        put->n_tags = 0;
    }
    put->tags = *in;
    for (i = 0; i < put->n_tags; i++) {
        (void)unpack_string(in, TAG_MAX_SIZE);
    }
    put->claim = (struct claim){.holders = put->holders};
    put->claim.n_holders = holders_unpack(in, put->holders);
    put->claim.as_of_ms = unpack_uint(in);
    put->allow_missing = unpack_bool(in);
    put->condition = unpack_uint(in);
    unpack_digest(in, &put->expected);
    put->date = has_date ? tag_date_unpack(in) : TAG_DATE_NONE;
    if (has_content) {
        put->claim.content = unfiled_unpack(txn, in, &put->digest, put->facts.size);
    }
}

/* Reject malformed commands, independent of the catalog's state. */
static bool put_is_valid(const struct put_body *put, struct outcome *outcome)
{
    struct unpacker tags = put->tags;
    size_t i;

    if (put->digest.algorithm == 0 || put->condition > CONDITION_MATCH ||
        (put->condition == CONDITION_MATCH && put->expected.algorithm == 0) ||
        references_check(put->facts.references) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "manifest.put: malformed command");
        return false;
    }
    if (put->condition != CONDITION_NONE && put->n_tags != 1) {
        (void)outcome_fail(
            outcome, ERROR_INVALID,
            "If-Match and If-None-Match require exactly one tag, but the request has %zu",
            put->n_tags);
        return false;
    }
    for (i = 0; i < put->n_tags; i++) {
        if (!tag_is_valid(unpack_string(&tags, TAG_MAX_SIZE))) {
            (void)outcome_fail(outcome, ERROR_INVALID, "invalid tag");
            return false;
        }
    }
    return true;
}

/* Does the tag point at expected, or, if that has no digest, not exist? */
static bool tag_is_as_expected(struct catalog_txn *txn, struct bytes repository, struct bytes name,
                               const struct digest *expected, struct outcome *outcome)
{
    struct tag_record tag;
    char text[DIGEST_TEXT_MAX];
    bool exists = catalog_tag(txn, repository, name, &tag) == OK;

    if (expected->algorithm == 0 ? !exists : exists && digest_equal(&tag.digest, expected)) {
        return true;
    }
    if (exists) {
        digest_format(&tag.digest, text);
        (void)outcome_fail(outcome, ERROR_CONFLICT, "tag " BYTES_FMT " points to %s",
                           BYTES_ARG(name), text);
    } else {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "there is no tag " BYTES_FMT, BYTES_ARG(name));
    }
    return false;
}

static bool condition_holds(struct catalog_txn *txn, const struct put_body *put,
                            struct outcome *outcome)
{
    static const struct digest none = {};
    struct unpacker tags = put->tags;

    return put->condition == CONDITION_NONE ||
           tag_is_as_expected(txn, put->repository, unpack_string(&tags, TAG_MAX_SIZE),
                              put->condition == CONDITION_ABSENT ? &none : &put->expected, outcome);
}

/* --- references of a manifest ----------------------------------------------------------------- */

static bool is_present(struct catalog_txn *txn, struct bytes repository,
                       const struct reference *reference)
{
    struct table_key key = key_of_name_digest(repository, &reference->digest);
    enum table table = reference->kind == REFERENCE_MANIFEST ? TABLE_REPOSITORY_MANIFESTS
                                                             : TABLE_LINKS;
    struct bytes value;

    return table_get(txn, table, table_key_view(&key), &value) == OK;
}

/* The distinct references that the repository lacks; returns their number. */
static size_t list_missing(struct catalog_txn *txn, const struct put_body *put,
                           struct digest out[MISSING_MAX])
{
    struct reference reference;
    size_t n = 0;

    REFERENCE_FOR_EACH (reference, &put->facts) {
        size_t i = 0;

        if (reference.external || is_present(txn, put->repository, &reference)) {
            continue;
        }
        while (i < n && !digest_equal(&out[i], &reference.digest)) {
            i++;
        }
        if (i == n) {
            out[n++] = reference.digest;
        }
        if (n == MISSING_MAX) {
            break;
        }
    }
    return n;
}

static void refuse_missing(struct catalog_txn *txn, const struct put_body *put,
                           struct outcome *outcome)
{
    struct digest missing[MISSING_MAX];
    size_t n = list_missing(txn, put, missing);
    char text[DIGEST_TEXT_MAX];

    pack_array(&outcome->body, n);
    for (size_t i = 0; i < n; i++) {
        pack_digest(&outcome->body, &missing[i]);
    }
    digest_format(&missing[0], text);
    (void)outcome_fail(outcome, ERROR_MANIFEST_BLOB_UNKNOWN,
                       "repository " BYTES_FMT " lacks %s%s, which the manifest refers to: push "
                       "that first",
                       BYTES_ARG(put->repository), text, n > 1 ? " and more" : "");
}

static bool references_are_present(struct catalog_txn *txn, const struct put_body *put,
                                   struct outcome *outcome)
{
    struct reference reference;

    if (put->allow_missing) {
        return true;
    }
    REFERENCE_FOR_EACH (reference, &put->facts) {
        if (!reference.external && !is_present(txn, put->repository, &reference)) {
            refuse_missing(txn, put, outcome);
            return false;
        }
    }
    return true;
}

static bool put_size_check(struct catalog_txn *txn, const struct put_body *put,
                           struct outcome *outcome)
{
    struct blob_record blob;

    if (catalog_blob(txn, &put->digest, &blob) == OK && blob.size != put->facts.size) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the content has %llu bytes, not %llu",
                           (unsigned long long)blob.size, (unsigned long long)put->facts.size);
        return false;
    }
    return true;
}

/* A manifest that is large enough to have an object heals it like a blob. */
static bool put_copies_check(const struct command_context *context, const struct put_body *put,
                             struct outcome *outcome)
{
    if (put->facts.size > OBJECT_SMALL_MAX && !replays_below(context->txn, LEVEL_8)) {
        blob_renew_object(context->txn, &put->digest, context->stamp_ms);
    }
    return write_quorum_check(context->txn, put->repository, &put->digest, &put->claim, outcome);
}

static bool is_index(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind != REFERENCE_LAYER) {
            return reference.kind == REFERENCE_MANIFEST;
        }
    }
    return false;
}

/* From now on the manifest keeps its content. Without a tag, it may itself wait for an index. */
static void end_waits(const struct command_context *context, const struct put_body *put)
{
    struct content_name name = {put->repository, put->digest};
    struct reference reference;

    if (put->n_tags == 0 && put->facts.subject.algorithm == 0) {
        awaited_note_sent(context->txn, context->actor, &name, PUSH_MANIFESTS, context->stamp_ms);
    } else {
        awaited_end(context->txn, context->actor, &name);
    }
    REFERENCE_FOR_EACH (reference, &put->facts) {
        name.digest = reference.digest;
        awaited_end(context->txn, context->actor, &name);
    }
}

/* Add the manifest to the repository, with who pushed it. */
static bool admit_pushed(const struct command_context *context, const struct put_body *put,
                         struct outcome *outcome)
{
    struct image_origin origin = origin_of_action(context);
    struct manifest_record facts = put->facts;
    struct buffer packed;
    bool is_admitted;

    buffer_init(&packed, ORIGIN_SIZE_MAX);
    origin_write(&packed, &origin);
    facts.pusher = context->actor;
    facts.origin = buffer_view(&packed);
    is_admitted = manifest_admit(context, put->repository, &put->digest, &facts, outcome);
    buffer_release(&packed);
    return is_admitted;
}

void apply_manifest_put(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct put_body put;
    size_t i;

    put_body_unpack(context->txn, body, &put);
    if (!body_check(body, outcome) || !put_is_valid(&put, outcome) ||
        !repository_check_push(context->txn, put.repository, outcome) ||
        !put_size_check(context->txn, &put, outcome) ||
        !claim_check(context->txn, &put.digest, put.claim.as_of_ms, outcome) ||
        !put_copies_check(context, &put, outcome) ||
        !condition_holds(context->txn, &put, outcome) ||
        !references_are_present(context->txn, &put, outcome)) {
        return;
    }
    blob_register(context->txn, &put.digest, put.facts.size, placement_slot_of_digest(&put.digest),
                  &put.claim, context->stamp_ms);
    if (!admit_pushed(context, &put, outcome)) {
        return;
    }
    end_waits(context, &put);
    kept_evidence_note_push(context->txn, put.repository, &put.facts.subject, &put.digest);
    for (i = 0; i < put.n_tags; i++) {
        struct bytes tag = unpack_string(&put.tags, TAG_MAX_SIZE);
        const struct tag_date date = {stamp_at(context->txn, put.date.ms), put.date.is_loose};

        kept_evidence_note_tag(context->txn, put.repository, tag, &put.digest);
        tag_set_dated(context, put.repository, tag, &put.digest, date);
        if (put.date.ms == 0) { /* Copying an image again does not make it new. */
            tag_push_note(context, put.repository, tag);
        }
        if (put.n_tags == 1 && is_index(&put.facts)) { /* Such clients push one tag at a time. */
            tag_forget_parts(context, put.repository, tag);
        }
    }
    if (catalog_is_cache(context->txn, put.repository)) {
        pull_note(context->txn, put.repository, &put.digest, context->stamp_ms);
    }
}

/* --- manifest.delete: [repository, digest, untagged since (optional)] -> has it more tags? ---- */

/* The cost of removing a tag, whose history changes too, in bytes of references. */
constexpr unsigned TAG_WEIGHT = 128;
/* The cost of a command that may remove or change many images. */
constexpr unsigned IMAGES_WEIGHT = 256 * 1024;

void command_manifest_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes repository, const struct digest *digest)
{
    command_begin(out, COMMAND_MANIFEST_DELETE, id, actor);
    pack_array(out, 2);
    pack_string(out, repository);
    pack_digest(out, digest);
}

void command_manifest_delete_untagged(struct buffer *out, const struct command_id *id,
                                      struct bytes actor, struct bytes repository,
                                      const struct digest *digest, uint64_t since_ms)
{
    PRE(since_ms != 0);
    command_begin(out, COMMAND_MANIFEST_DELETE, id, actor);
    pack_array(out, 3);
    pack_string(out, repository);
    pack_digest(out, digest);
    pack_uint(out, since_ms);
}

/* Returns the stamp of command_manifest_delete_untagged(), or 0. */
static uint64_t delete_body_unpack(struct unpacker *in, bool knows_stamp, struct bytes *repository,
                                   struct digest *digest)
{
    struct unpacker ahead = *in;
    bool has_stamp = knows_stamp && unpack_array(&ahead) == 3;

    unpack_array_of(in, has_stamp ? 3 : 2);
    *repository = unpack_string(in, NAME_MAX_SIZE);
    unpack_digest(in, digest);
    return has_stamp ? unpack_uint(in) : 0;
}

void apply_manifest_delete(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct manifest_record manifest;
    struct bytes repository;
    struct digest digest;
    uint64_t untagged_ms =
        delete_body_unpack(body, !replays_below(context->txn, LEVEL_10), &repository, &digest);
    enum error error;
    bool is_last;

    if (!body_check(body, outcome) || !repository_check_open(context->txn, repository, outcome)) {
        return;
    }
    if (digest.algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "no digest");
        return;
    }
    error = catalog_manifest(context->txn, repository, &digest, &manifest);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "repository " BYTES_FMT " has no such manifest",
                           BYTES_ARG(repository));
        return;
    }
    if (untagged_ms != 0 && untagged_since(context->txn, repository, &digest) != untagged_ms) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the image was pushed or tagged meanwhile");
        return;
    }
    if (!leases_check(context, repository, &digest, outcome)) {
        return;
    }
    if (!replays_below(context->txn, LEVEL_3) &&
        catalog_is_referred(context->txn, repository, &digest)) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "an index in " BYTES_FMT
                           " references the manifest: delete the index first",
                           BYTES_ARG(repository));
        return;
    }
    kept_evidence_note_deletion(context->txn, repository, &digest);
    deleted_keep(context, repository, &digest);
    is_last = tags_clear_of(context, repository, &digest, MANIFEST_DELETE_TAGS);
    if (is_last) {
        manifest_remove(context->txn, repository, &digest);
    }
    pack_bool(&outcome->body, !is_last);
}

bool manifest_delete_has_more(const struct command_result *result)
{
    struct unpacker in;
    bool has_more;

    unpack_start(&in, result->body);
    has_more = unpack_bool(&in);
    return unpack_end(&in) == OK && has_more;
}

static bool changes_many_images(uint64_t kind)
{
    return kind == COMMAND_REMOTE_DELETE || kind == COMMAND_REMOTE_DROP ||
           kind == COMMAND_REMOTE_EVICT || kind == COMMAND_CACHE_PUT ||
           kind == COMMAND_REPOSITORY_RENAME || kind == COMMAND_REPOSITORY_DELETE ||
           kind == COMMAND_RETENTION_BATCH || kind == COMMAND_UNDELETE ||
           kind == COMMAND_SETTINGS_BUNDLE; /* It may contain some of these. */
}

/* References and tags cost as much to remove as they did in the commands that added them. */
size_t command_cost(struct catalog *catalog, struct bytes command)
{
    struct manifest_record manifest;
    struct catalog_txn txn;
    struct bytes repository;
    struct digest digest;
    struct unpacker in;
    size_t weight = command.size, i;
    uint64_t version, kind;

    unpack_start(&in, command);
    (void)unpack_array(&in);
    version = unpack_uint(&in);
    kind = unpack_uint(&in);
    if (version != COMMAND_VERSION || kind != COMMAND_MANIFEST_DELETE) {
        return version == COMMAND_VERSION && changes_many_images(kind) ? weight + IMAGES_WEIGHT
                                                                       : weight;
    }
    for (i = 2; i < COMMAND_FIELDS - 1; i++) {
        unpack_skip(&in);
    }
    unpack_start(&in, unpack_raw(&in));
    (void)delete_body_unpack(&in, true, &repository, &digest);
    if (unpack_end(&in) != OK || digest.algorithm == 0) {
        return weight;
    }
    catalog_read(catalog, &txn);
    if (catalog_manifest(&txn, repository, &digest, &manifest) == OK) {
        size_t n_tags = catalog_count_tags(&txn, repository, &digest, MANIFEST_DELETE_TAGS);
        weight += manifest.references.size + n_tags * TAG_WEIGHT;
    }
    catalog_read_end(&txn);
    return weight;
}

/* --- tag.delete: [repository, tag, expected] ------------------------------------------------- */

void command_tag_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes repository, struct bytes tag, const struct digest *expected)
{
    static const struct digest any = {};

    command_begin(out, COMMAND_TAG_DELETE, id, actor);
    pack_array(out, 3);
    pack_string(out, repository);
    pack_string(out, tag);
    pack_digest(out, expected != NULL ? expected : &any);
}

void apply_tag_delete(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct bytes repository, tag;
    struct tag_record present;
    struct digest expected;
    enum error error;

    unpack_array_of(body, 3);
    repository = unpack_string(body, NAME_MAX_SIZE);
    tag = unpack_string(body, TAG_MAX_SIZE);
    unpack_digest(body, &expected);
    /* A tag that does not exist is not found, whatever the condition (RFC 9110, 13.2.1). */
    if (!body_check(body, outcome) || !repository_check_open(context->txn, repository, outcome) ||
        (expected.algorithm != 0 && catalog_tag(context->txn, repository, tag, &present) == OK &&
         !tag_is_as_expected(context->txn, repository, tag, &expected, outcome))) {
        return;
    }
    kept_evidence_note_tag(context->txn, repository, tag, NULL);
    if (catalog_tag(context->txn, repository, tag, &present) == OK) {
        /* A rule with a shorter undo period may remove the image meanwhile. */
        undo_period_begin(context->txn, &present.digest, context->stamp_ms);
    }
    error = tag_clear(context, repository, tag);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "repository " BYTES_FMT " has no tag " BYTES_FMT,
                           BYTES_ARG(repository), BYTES_ARG(tag));
    }
}
