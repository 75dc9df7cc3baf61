#include "store/catalog/content/kept_evidence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_EVIDENCE: "k", subject, "d", evidence, id of the scope -> [evidence, scope, [layer]]. Each
 * record is one use of the evidence and of each of its layers. */

struct table_key subject_records_key(const struct digest *subject, const char *kind)
{
    struct table_key key = key_of_name_digest(BYTES_LITERAL("k"), subject);

    table_key_add(&key, bytes_of_string(kind));
    return key;
}

/* evidence NULL: all about the subject. */
static struct table_key prefix_of(const struct digest *subject, const struct digest *evidence)
{
    struct table_key key = subject_records_key(subject, "d");

    if (evidence != NULL) {
        table_key_add_digest(&key, evidence);
    }
    return key;
}

static void kept_evidence_unpack(struct bytes value, struct kept_evidence *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    unpack_digest(&in, &out->evidence);
    result_scope_unpack(&in, &out->scope);
    out->layers = unpack_raw(&in);
    record_check(&in, TABLE_EVIDENCE);
}

struct table_cursor kept_evidence_cursor(struct catalog_txn *txn, const struct digest *subject,
                                         const struct digest *evidence)
{
    struct table_key prefix = prefix_of(subject, evidence);

    return table_cursor_under(txn, TABLE_EVIDENCE, table_key_view(&prefix));
}

bool kept_evidence_next(struct table_cursor *cursor, struct kept_evidence *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    kept_evidence_unpack(cursor->value, out);
    return true;
}

bool evidence_has_scope(struct catalog_txn *txn, const struct digest *subject,
                        const struct digest *evidence, result_scope_filter accepts,
                        const void *data)
{
    struct kept_evidence kept;
    struct bytes repository;

    KEPT_EVIDENCE_FOR_EACH_OF (kept, txn, subject, evidence) {
        if (accepts(txn, &kept.scope, data)) {
            return true;
        }
    }
    CONTENT_USER_FOR_EACH (repository, txn, evidence) {
        struct buffer memory;
        struct result_scope scope = result_scope_of(txn, repository, &memory);
        bool is_accepted = accepts(txn, &scope, data);

        buffer_release(&memory);
        if (is_accepted) {
            return true;
        }
    }
    return false;
}

/* --- uses of content -------------------------------------------------------------------------- */

static void release_use(struct catalog_txn *txn, const struct digest *digest)
{
    if (content_unref(txn, digest)) {
        grace_grant(txn, BYTES_NONE, digest, GRACE_DELETION, command_stamp(txn));
    }
}

/* value: a record, which must not be borrowed from the transaction. */
static void change_uses(struct catalog_txn *txn, struct bytes value,
                        void (*change)(struct catalog_txn *txn, const struct digest *digest))
{
    struct kept_evidence kept;
    struct unpacker in;
    struct digest layer;

    kept_evidence_unpack(value, &kept);
    change(txn, &kept.evidence);
    unpack_start(&in, kept.layers);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        unpack_digest(&in, &layer);
        change(txn, &layer);
    }
}

static void release_under(struct catalog_txn *txn, struct table_key prefix)
{
    struct table_key key;
    struct buffer value;

    buffer_init(&value, SIZE_MAX / 8);
    while (table_take_first(txn, TABLE_EVIDENCE, table_key_view(&prefix), &key, &value)) {
        change_uses(txn, buffer_view(&value), release_use);
    }
    buffer_release(&value);
}

void kept_evidence_release(struct catalog_txn *txn, const struct digest *subject,
                           const struct digest *evidence)
{
    release_under(txn, prefix_of(subject, evidence));
}

void subject_records_forget(struct catalog_txn *txn, const struct digest *subject)
{
    struct table_key prefix = subject_records_key(subject, "");

    kept_evidence_release(txn, subject, NULL);
    table_delete_under(txn, TABLE_EVIDENCE, table_key_view(&prefix));
}

/* --- keeping ---------------------------------------------------------------------------------- */

constexpr uint64_t LEVEL_11_BYTES_MAX = 60 * 1024 * 1024;

struct layers {
    struct digest digests[KEPT_EVIDENCE_LAYERS_MAX];
    size_t n;
};

/* Returns false if the manifest is not one that gates could read as evidence about the subject.
 * Content that includes the subject is refused too, because it would keep the subject for ever. */
static bool list_layers(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *subject, const struct digest *evidence,
                        struct layers *out)
{
    struct manifest_record manifest;
    struct reference reference;
    struct blob_record blob;
    uint64_t room = catalog_level(txn) >= LEVEL_12 ? KEPT_EVIDENCE_BYTES_MAX : LEVEL_11_BYTES_MAX;

    out->n = 0;
    if (digest_equal(evidence, subject) ||
        catalog_manifest(txn, repository, evidence, &manifest) != OK ||
        manifest_is_runnable(&manifest) || manifest_is_build_attestation(txn, &manifest)) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (reference.kind == REFERENCE_CONFIG) {
            continue;
        }
        if (out->n == KEPT_EVIDENCE_LAYERS_MAX || digest_equal(&reference.digest, subject) ||
            catalog_linked_blob(txn, repository, &reference.digest, &blob) != OK ||
            blob.size > room) {
            return false;
        }
        room -= blob.size;
        out->digests[out->n++] = reference.digest;
    }
    return true;
}

static bool includes(const struct layers *whole, const struct layers *part)
{
    for (size_t i = 0; i < part->n; i++) {
        size_t k = 0;

        while (k < whole->n && !digest_equal(&whole->digests[k], &part->digests[i])) {
            k++;
        }
        if (k == whole->n) {
            return false;
        }
    }
    return true;
}

static struct table_key key_of(const struct digest *subject, const struct digest *evidence,
                               const struct result_scope *scope)
{
    struct table_key key = prefix_of(subject, evidence);
    struct digest id = result_scope_id(scope);

    table_key_add_digest(&key, &id);
    return key;
}

static void save(struct catalog_txn *txn, const struct digest *subject,
                 const struct digest *evidence, const struct result_scope *scope,
                 const struct layers *layers)
{
    struct table_key key = key_of(subject, evidence, scope);
    struct buffer value;
    struct bytes before;

    if (table_get(txn, TABLE_EVIDENCE, table_key_view(&key), &before) == OK) {
        return;
    }
    buffer_init(&value, SIZE_MAX / 8);
    pack_array(&value, 3);
    pack_digest(&value, evidence);
    result_scope_pack(&value, scope);
    pack_array(&value, layers->n);
    for (size_t i = 0; i < layers->n; i++) {
        pack_digest(&value, &layers->digests[i]);
    }
    table_put(txn, TABLE_EVIDENCE, table_key_view(&key), buffer_view(&value));
    change_uses(txn, buffer_view(&value), content_ref);
    buffer_release(&value);
}

/* Keep the manifest that a client adds, and the one that it removes. Either may be NULL. For each
 * new attestation, cosign writes a manifest that repeats all earlier ones. Then only the new one is
 * needed. */
static void keep(struct catalog_txn *txn, struct bytes repository, const struct digest *subject,
                 const struct digest *added, const struct digest *removed)
{
    struct layers added_layers, removed_layers;
    struct result_scope scope;
    struct blob_record blob;
    struct buffer memory;

    if (replays_below(txn, LEVEL_9) || catalog_blob(txn, subject, &blob) != OK) {
        return;
    }
    scope = result_scope_of(txn, repository, &memory);
    if (result_scope_pipeline(&scope).size > 0) {
        bool keeps_added = added != NULL &&
                           list_layers(txn, repository, subject, added, &added_layers);

        if (removed != NULL && list_layers(txn, repository, subject, removed, &removed_layers)) {
            if (keeps_added && includes(&added_layers, &removed_layers)) {
                release_under(txn, key_of(subject, removed, &scope));
            } else {
                save(txn, subject, removed, &scope, &removed_layers);
            }
        }
        if (keeps_added) {
            save(txn, subject, added, &scope, &added_layers);
        }
    }
    buffer_release(&memory);
}

void kept_evidence_note_push(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *subject, const struct digest *digest)
{
    if (subject->algorithm != 0) {
        keep(txn, repository, subject, digest, NULL);
    }
}

static bool is_tag_of_attestations(struct bytes tag, struct digest *subject)
{
    return attachment_subject(tag, subject) &&
           bytes_equal_string(bytes_slice(tag, tag.size - 4, tag.size), ".att");
}

void kept_evidence_note_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                            const struct digest *next)
{
    struct tag_record record;
    struct digest subject;

    if (is_tag_of_attestations(tag, &subject)) {
        keep(txn, repository, &subject, next,
             catalog_tag(txn, repository, tag, &record) == OK ? &record.digest : NULL);
    }
}

static bool find_tagged_subject(struct catalog_txn *txn, struct bytes repository,
                                const struct digest *digest, struct digest *out)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (is_tag_of_attestations(tag, out)) {
            return true;
        }
    }
    return false;
}

void kept_evidence_note_deletion(struct catalog_txn *txn, struct bytes repository,
                                 const struct digest *digest)
{
    struct manifest_record manifest;
    struct digest subject;

    if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return;
    }
    subject = manifest.subject;
    /* Images may have very many tags, which are not searched. */
    if (subject.algorithm != 0 || (!manifest_is_runnable(&manifest) &&
                                   find_tagged_subject(txn, repository, digest, &subject))) {
        keep(txn, repository, &subject, NULL, digest);
    }
}
