/* Manifests of repositories. Facts derived from a manifest's bytes and media type are stored once,
 * under both. A body need not name its media type, so the same bytes may be an image here and an
 * index there, and a first push with a wrong type must not affect other repositories. Each
 * repository has its own record for the rest. */

#include "store/catalog/content/manifests.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_depth.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <stdio.h>

constexpr int MEDIA_TYPE_MAX = 255;

/* --- references ------------------------------------------------------------------------------ */

constexpr unsigned FLAG_EXTERNAL = 1;
constexpr unsigned FLAG_RUNNABLE = 2;

uint64_t reference_note(struct bytes annotations)
{
    struct digest digest;
    uint64_t note;

    digest_of(DIGEST_SHA256, annotations, &digest);
    memcpy(&note, digest.raw, sizeof note);
    return note;
}

/* [[kind, digest, size, flags], ...]; then the platform, if known, and for a reference with
 * annotations the platform (or "") and a note. */
void references_pack(struct buffer *out, const struct reference *references, size_t n)
{
    size_t i;

    PRE(n <= REFERENCES_MAX);
    pack_array(out, n);
    for (i = 0; i < n; i++) {
        bool has_note = references[i].note != 0;
        bool has_platform = references[i].platform[0] != '\0' || has_note;

        pack_array(out, has_note ? 6 : has_platform ? 5 : 4);
        pack_uint(out, (uint64_t)references[i].kind);
        pack_digest(out, &references[i].digest);
        pack_uint(out, references[i].size);
        pack_uint(out, (references[i].external ? FLAG_EXTERNAL : 0) |
                           (references[i].is_runnable ? FLAG_RUNNABLE : 0));
        if (has_platform) {
            pack_text(out, references[i].platform);
        }
        if (has_note) {
            pack_uint(out, references[i].note);
        }
    }
}

static void reference_unpack(struct unpacker *in, struct reference *out)
{
    size_t fields = unpack_array(in);
    struct bytes platform = BYTES_NONE;
    uint64_t kind, flags;

    kind = unpack_uint(in);
    unpack_digest(in, &out->digest);
    out->size = unpack_uint(in);
    flags = unpack_uint(in);
    out->external = (flags & FLAG_EXTERNAL) != 0;
    out->is_runnable = (flags & FLAG_RUNNABLE) != 0;
    if (fields >= 5) {
        platform = unpack_string(in, PLATFORM_TEXT_MAX);
    }
    out->note = fields == 6 ? unpack_uint(in) : 0;
    snprintf(out->platform, sizeof out->platform, "%.*s", BYTES_ARG(platform));
    if (unpack_status(in) == OK &&
        (fields < 4 || fields > 6 || kind > REFERENCE_MANIFEST ||
         flags > (FLAG_EXTERNAL | FLAG_RUNNABLE) || out->digest.algorithm == 0)) {
        in->error = ERROR_INVALID;
        return;
    }
    out->kind = (enum reference_kind)kind;
}

enum error references_check(struct bytes packed)
{
    struct reference reference;
    struct unpacker in;
    size_t n, i;

    unpack_start(&in, packed);
    n = unpack_array(&in);
    if (n > REFERENCES_MAX) {
        return ERROR_INVALID;
    }
    for (i = 0; i < n && unpack_status(&in) == OK; i++) {
        reference_unpack(&in, &reference);
    }
    return unpack_end(&in);
}

bool reference_next(struct unpacker *in, struct reference *out)
{
    if (unpack_end(in) == OK) {
        return false;
    }
    reference_unpack(in, out);
    /* With only some of its references, an image could be promoted or collected in part. */
    if (unpack_status(in) != OK) {
        record_check(in, TABLE_MANIFESTS);
    }
    return true;
}

bool manifest_is_runnable(const struct manifest_record *manifest)
{
    bool has_config = false, has_layer = false;
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        has_config = has_config || (reference.is_runnable && reference.kind == REFERENCE_CONFIG);
        has_layer = has_layer || (reference.is_runnable && reference.kind == REFERENCE_LAYER);
    }
    return has_config && has_layer;
}

/* --- facts ----------------------------------------------------------------------------------- */

static struct table_key facts_key(const struct digest *digest, struct bytes media_type)
{
    struct table_key key = key_of_digest(digest);

    PRE(media_type.size <= MEDIA_TYPE_MAX);
    table_key_add(&key, media_type);
    return key;
}

/* TABLE_MANIFESTS: digest, media type -> [size, artifact type, subject, annotations, references].
 * Like the content, the facts stay until a collection after the last repository has removed the
 * manifest. */
static void facts_put(struct catalog_txn *txn, const struct digest *digest,
                      const struct manifest_record *facts)
{
    struct table_key key = facts_key(digest, facts->media_type);
    struct buffer value;
    struct bytes present;

    if (table_get(txn, TABLE_MANIFESTS, table_key_view(&key), &present) == OK) {
        return;
    }
    buffer_init(&value,
                512 + facts->annotations.size + facts->references.size + facts->artifact_type.size);
    pack_array(&value, 5);
    pack_uint(&value, facts->size);
    pack_string(&value, facts->artifact_type);
    pack_digest(&value, &facts->subject);
    pack_string(&value, facts->annotations);
    pack_bin(&value, facts->references);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_MANIFESTS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

void manifest_facts(struct catalog_txn *txn, const struct digest *digest,
                    struct manifest_record *out)
{
    struct table_key key = facts_key(digest, out->media_type);
    struct unpacker in;
    struct bytes value;
    enum error error = table_get(txn, TABLE_MANIFESTS, table_key_view(&key), &value);

    CHECK(error == OK);
    unpack_start(&in, value);
    unpack_array_of(&in, 5);
    out->size = unpack_uint(&in);
    out->artifact_type = unpack_string(&in, SIZE_MAX);
    unpack_digest(&in, &out->subject);
    out->annotations = unpack_string(&in, SIZE_MAX);
    out->references = unpack_bin(&in, SIZE_MAX);
    record_check(&in, TABLE_MANIFESTS);
}

/* TABLE_REPOSITORY_MANIFESTS: repository, digest -> [media type, since_ms, pusher(, origin)]. */
enum error catalog_manifest(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, struct manifest_record *out)
{
    enum error error = catalog_repository_exists(txn, repository);
    struct unpacker in;
    struct table_key key;
    struct bytes value;
    size_t n;

    if (error != OK) {
        return error;
    }
    key = key_of_name_digest(repository, digest);
    if (table_get(txn, TABLE_REPOSITORY_MANIFESTS, table_key_view(&key), &value) != OK) {
        return ERROR_MANIFEST_UNKNOWN;
    }
    *out = (struct manifest_record){};
    unpack_start(&in, value);
    n = unpack_array(&in);
    out->media_type = unpack_string(&in, MEDIA_TYPE_MAX);
    out->since_ms = unpack_uint(&in);
    out->pusher = unpack_string(&in, ACTOR_MAX);
    out->origin = n > 3 ? unpack_bin(&in, ORIGIN_SIZE_MAX) : BYTES_NONE;
    record_check(&in, TABLE_REPOSITORY_MANIFESTS);
    manifest_facts(txn, digest, out);
    return OK;
}

/* The content is gone: forget its facts under every media type. */
void facts_forget(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key prefix = key_of_digest(digest);

    table_delete_under(txn, TABLE_MANIFESTS, table_key_view(&prefix));
}

/* --- a repository's manifests ---------------------------------------------------------------- */

bool catalog_is_referred(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest)
{
    return reference_count(txn, repository, digest) > 0;
}

/* Change the counts of all references of a manifest. Works on a copy of the packed list, because
 * memory borrowed from a table is not valid after a change. */
static void count_references(struct catalog_txn *txn, struct bytes repository,
                             struct bytes references, int change)
{
    struct manifest_record manifest = {};
    struct reference reference;
    struct buffer copy;

    buffer_init(&copy, references.size);
    buffer_append(&copy, references);
    manifest.references = buffer_view(&copy);
    REFERENCE_FOR_EACH (reference, &manifest) {
        reference_count_add(txn, repository, &reference.digest, change);
    }
    buffer_release(&copy);
}

/* TABLE_REFERRERS: repository, subject, digest -> (nothing). */
static struct table_key referrer_key(struct bytes repository, const struct digest *subject,
                                     const struct digest *digest)
{
    struct table_key key = key_of_name_digest(repository, subject);

    table_key_add_digest(&key, digest);
    return key;
}

/* Uses the stored facts, so that removing the manifest undoes exactly this. */
static void manifest_add(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, const struct manifest_record *facts,
                         uint64_t time_ms)
{
    struct table_key key = key_of_name_digest(repository, digest);
    struct manifest_record stored = {.media_type = facts->media_type};
    struct buffer value;

    manifest_facts(txn, digest, &stored);
    usage_add(txn, repository, (int64_t)stored.size, 0);
    content_ref(txn, digest);
    copies_user_add(txn, repository, digest);
    untagged_begin(txn, repository, digest);
    manifest_facts(txn, digest, &stored);
    count_references(txn, repository, stored.references, 1);
    buffer_init(&value, 512 + facts->origin.size);
    pack_array(&value, facts->origin.size > 0 ? 4 : 3);
    pack_string(&value, facts->media_type);
    pack_uint(&value, time_ms);
    pack_string(&value, facts->pusher);
    if (facts->origin.size > 0) {
        pack_bin(&value, facts->origin);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_REPOSITORY_MANIFESTS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    if (stored.subject.algorithm != 0) {
        key = referrer_key(repository, &stored.subject, digest);
        table_put(txn, TABLE_REFERRERS, table_key_view(&key), BYTES_NONE);
    }
}

/* Remove it from the repository and all counts; the caller handles its tags, leases and grace
 * period. */
static void manifest_take_out(struct catalog_txn *txn, struct bytes repository,
                              const struct digest *digest)
{
    struct manifest_record manifest;
    struct table_key key = key_of_name_digest(repository, digest);
    struct table_key referrer;
    enum error error = catalog_manifest(txn, repository, digest, &manifest);

    CHECK(error == OK);
    if (manifest.subject.algorithm != 0) {
        referrer = referrer_key(repository, &manifest.subject, digest);
    }
    count_references(txn, repository, manifest.references, -1);
    usage_add(txn, repository, -(int64_t)manifest.size, 0);
    if (manifest.subject.algorithm != 0) {
        error = table_delete(txn, TABLE_REFERRERS, table_key_view(&referrer));
        CHECK(error == OK);
    }
    error = table_delete(txn, TABLE_REPOSITORY_MANIFESTS, table_key_view(&key));
    CHECK(error == OK);
    copies_user_remove(txn, repository, digest);
    untagged_end(txn, repository, digest);
    if (content_unref(txn, digest)) {
        grace_grant(txn, BYTES_NONE, digest, GRACE_DELETION, command_stamp(txn));
    }
}

void manifest_remove(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    manifest_take_out(txn, repository, digest);
    pull_forget(txn, repository, digest);
    undo_of_tags_end(txn, repository, digest);
    leases_end(txn, repository, digest);
    grace_end(txn, repository, digest);
    if (catalog_link(txn, repository, digest) == OK &&
        reference_count(txn, repository, digest) == 0) {
        grace_grant(txn, repository, digest, GRACE_DELETION,
                    command_stamp(txn)); /* It was also pushed as a blob. */
    }
    repository_end(txn, repository);
}

void manifest_make(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                   const struct manifest_record *facts, uint64_t time_ms)
{
    struct manifest_record present;
    bool is_tagged = false;

    if (catalog_manifest(txn, repository, digest, &present) == OK) {
        if (bytes_equal(present.media_type, facts->media_type)) {
            untagged_renew(txn, repository, digest);
            return;
        }
        /* The same bytes with another media type: their meaning changes here, but tags, leases and
         * grace period stay. */
        manifest_take_out(txn, repository, digest);
        is_tagged = catalog_count_tags(txn, repository, digest, 1) > 0;
    }
    repository_make(txn, repository, time_ms);
    facts_put(txn, digest, facts);
    manifest_add(txn, repository, digest, facts, time_ms);
    if (is_tagged) {
        untagged_end(txn, repository, digest);
    }
}

/* --- for promotion/ -------------------------------------------------------------------------- */

void catalog_force_link(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, uint64_t time_ms)
{
    struct blob_record blob;

    if (catalog_blob(txn, digest, &blob) == OK && catalog_link(txn, repository, digest) != OK) {
        link_make(txn, repository, digest, time_ms);
    }
}

/* Facts are borrowed from the transaction, whose tables are about to change: copy the parts of
 * variable size into memory (the caller's buffer) and let the record point there. */
static void facts_own(struct manifest_record *facts, struct buffer *memory)
{
    struct bytes *parts[] = {&facts->media_type, &facts->artifact_type, &facts->annotations,
                             &facts->references, &facts->pusher,        &facts->origin};
    size_t sizes[6], offset = 0, i;

    buffer_init(memory, (size_t)1 << 40);
    for (i = 0; i < 6; i++) {
        sizes[i] = parts[i]->size;
        buffer_append(memory, *parts[i]);
    }
    CHECK(buffer_status(memory) == OK);
    for (i = 0; i < 6; i++) {
        *parts[i] = bytes_slice(buffer_view(memory), offset, sizes[i]);
        offset += sizes[i];
    }
}

void catalog_force_manifest(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, const struct command_context *context,
                            struct bytes source_repository)
{
    struct manifest_record facts;
    struct buffer memory;

    if (catalog_manifest(txn, source_repository, digest, &facts) != OK) {
        return;
    }
    facts_own(&facts, &memory);
    manifest_make(txn, repository, digest, &facts, context->stamp_ms);
    buffer_release(&memory);
}

bool catalog_force_put(const struct command_context *context, struct bytes repository,
                       const struct made_manifest *made, struct outcome *outcome)
{
    struct blob_record blob;
    bool is_there = catalog_blob(context->txn, &made->digest, &blob) == OK;

    if (references_check(made->facts.references) != OK ||
        (is_there ? blob.size != made->facts.size : made->n_holders == 0)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the metadata of the manifest is malformed");
        return false;
    }
    if (!claim_check(context->txn, &made->digest, made->as_of_ms, outcome)) {
        return false;
    }
    blob_register(context->txn, &made->digest, made->facts.size,
                  placement_slot_of_digest(&made->digest),
                  &(struct claim){made->holders, made->n_holders, made->as_of_ms, BYTES_NONE},
                  context->stamp_ms);
    return manifest_admit(context, repository, &made->digest, &made->facts, outcome);
}

/* --- loops ----------------------------------------------------------------------------------- */

struct table_cursor manifest_cursor(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *from)
{
    struct table_key key = from->algorithm != 0 ? key_of_name_digest(repository, from)
                                                : key_of_names(repository, BYTES_NONE);

    return table_cursor(txn, TABLE_REPOSITORY_MANIFESTS, table_key_view(&key), repository.size + 1);
}

struct table_cursor referrer_cursor(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *subject)
{
    struct table_key prefix;

    if (subject == NULL || !repository_name_is_valid(repository)) {
        return repository_rows(txn, TABLE_REFERRERS, repository);
    }
    prefix = key_of_name_digest(repository, subject);
    return table_cursor_under(txn, TABLE_REFERRERS, table_key_view(&prefix));
}

bool manifest_record_next(struct table_cursor *cursor, struct digest *digest,
                          struct manifest_record *out)
{
    struct bytes repository;
    enum error error;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    repository = key_take_name(&cursor->key);
    key_take_digest(&cursor->key, digest);
    if (cursor->key.size > 0) { /* That was the subject of a referrer. */
        key_take_digest(&cursor->key, digest);
    }
    error = catalog_manifest(cursor->txn, repository, digest, out);
    CHECK(error == OK);
    return true;
}
