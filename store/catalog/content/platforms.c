#include "store/catalog/content/platforms.h"

#include "base/assert.h"
#include "base/digest_set.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr size_t LIST_MAX = SIZE_MAX / 8;

bool digest_list_take(struct bytes *list, struct digest *out)
{
    struct unpacker in;
    struct bytes packed;

    if (list->size == 0) {
        return false;
    }
    unpack_start(&in, *list);
    packed = unpack_raw(&in);
    unpack_start(&in, packed);
    unpack_digest(&in, out);
    CHECK(unpack_end(&in) == OK);
    *list = bytes_slice(*list, packed.size, list->size);
    return true;
}

/* The same bytes may have been pushed with several media types: that of an index wins. False: the
 * catalog knows no such manifest. */
static bool find_manifest(struct catalog_txn *txn, const struct digest *digest,
                          struct manifest_record *out)
{
    struct table_key prefix = key_of_digest(digest);
    bool is_found = false;

    table_key_add(&prefix, BYTES_NONE);
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_MANIFESTS, table_key_view(&prefix))) {
        struct manifest_record record = {.media_type = table_cursor_rest(&row)};

        manifest_facts(txn, digest, &record);
        if (!is_found || manifest_has_index_type(&record) ||
            (!manifest_has_index_type(out) && manifest_is_runnable(&record))) {
            *out = record;
        }
        is_found = true;
    }
    return is_found;
}

struct walk {
    struct catalog_txn *txn;
    struct platforms *out;
    struct digest_set found, queued;
    struct buffer queue; /* An array of struct digest. */
    size_t n_entries;
};

static void enqueue(struct walk *walk, const struct digest *digest)
{
    if (digest_set_add(&walk->queued, digest)) {
        buffer_append(&walk->queue, bytes_of(digest, sizeof *digest));
    }
}

/* An engine also runs an image with unusual layers, if its index names a platform for it. */
static void take_entry(struct walk *walk, const struct reference *entry)
{
    bool is_attestation = strcmp(entry->platform, "unknown/unknown") == 0;
    struct manifest_record record;
    bool is_platform;

    if (!find_manifest(walk->txn, &entry->digest, &record)) {
        enqueue(walk, &entry->digest);
        is_platform = !is_attestation;
    } else if (manifest_has_index_type(&record)) {
        enqueue(walk, &entry->digest);
        is_platform = false;
    } else {
        is_platform = manifest_is_runnable(&record) ||
                      (entry->platform[0] != '\0' && !is_attestation);
    }
    if (is_platform && digest_set_add(&walk->found, &entry->digest)) {
        pack_digest(&walk->out->found, &entry->digest);
    }
}

static void read_manifest(struct walk *walk, const struct digest *digest)
{
    struct manifest_record record;
    struct reference entry;

    if (walk->n_entries >= IMAGE_ENTRIES_MAX || !find_manifest(walk->txn, digest, &record)) {
        pack_digest(&walk->out->unread, digest);
        return;
    }
    REFERENCE_FOR_EACH (entry, &record) {
        if (entry.kind == REFERENCE_MANIFEST) {
            walk->n_entries++;
            take_entry(walk, &entry);
        }
    }
}

void platforms_find(struct catalog_txn *txn, struct bytes known, struct bytes unread,
                    struct platforms *out)
{
    struct walk walk = {.txn = txn, .out = out};
    struct digest digest;

    buffer_init(&out->found, LIST_MAX);
    buffer_init(&out->unread, LIST_MAX);
    buffer_append(&out->found, known);
    if (unread.size == 0) {
        return;
    }
    buffer_init(&walk.queue, LIST_MAX);
    DIGEST_LIST_FOR_EACH (digest, known) {
        (void)digest_set_add(&walk.found, &digest);
    }
    DIGEST_LIST_FOR_EACH (digest, unread) {
        /* Not through the set, so that a digest which is no index costs one look-up. */
        buffer_append(&walk.queue, bytes_of(&digest, sizeof digest));
    }
    for (size_t at = 0; at < walk.queue.size; at += sizeof digest) {
        memcpy(&digest, walk.queue.data + at, sizeof digest);
        read_manifest(&walk, &digest);
    }
    buffer_release(&walk.queue);
    digest_set_release(&walk.found);
    digest_set_release(&walk.queued);
}

void platforms_release(struct platforms *platforms)
{
    buffer_release(&platforms->found);
    buffer_release(&platforms->unread);
}

bool image_fingerprint(const struct manifest_record *manifest, struct digest *out)
{
    uint8_t packed[DIGEST_RAW_MAX + 1];
    struct reference reference;
    struct hasher hasher;
    bool has_layer = false;

    if (!artifact_may_run(manifest)) {
        return false;
    }
    hasher_init(&hasher, DIGEST_SHA256);
    REFERENCE_FOR_EACH (reference, manifest) {
        has_layer = has_layer || reference.kind == REFERENCE_LAYER;
        hasher_update(&hasher, bytes_of(packed, digest_pack(&reference.digest, packed)));
    }
    hasher_peek(&hasher, out);
    return has_layer;
}

void image_fingerprints_add(struct catalog_txn *txn, struct bytes images,
                            struct buffer *fingerprints)
{
    struct digest_set known = {};
    struct digest image, fingerprint;
    struct manifest_record record;

    DIGEST_LIST_FOR_EACH (fingerprint, buffer_view(fingerprints)) {
        (void)digest_set_add(&known, &fingerprint);
    }
    DIGEST_LIST_FOR_EACH (image, images) {
        if (find_manifest(txn, &image, &record) && image_fingerprint(&record, &fingerprint) &&
            digest_set_add(&known, &fingerprint)) {
            pack_digest(fingerprints, &fingerprint);
        }
    }
    digest_set_release(&known);
}
