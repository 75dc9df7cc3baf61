/* The content that a collection would remove now: reads grace periods and untagged manifests from a
 * snapshot, like apply. */

#include "node/api/content/gc.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <jansson.h>

/* The most grace periods and manifests that one request examines. */
#define EXAMINED_MAX 10000u

struct preview {
    struct catalog_txn *txn;
    uint64_t now_ms, links, blobs, bytes, manifests;
    size_t rows_max, examined;
    json_t *rows; /* Content to remove. */
    json_t *seen; /* Digest -> number of its links to remove; the content goes with the last one. */
};

static void preview_row(struct preview *preview, const char *what, struct bytes repository,
                        const struct digest *digest, uint64_t size)
{
    if (json_array_size(preview->rows) < preview->rows_max) {
        json_array_append_new(preview->rows,
                              json_pack("{s:s, s:o, s:o, s:I}", "what", what, "repository",
                                        json_of_text_or_null(repository), "digest",
                                        json_of_digest(digest), "size", (json_int_t)size));
    }
}

/* Like gc.collect: content goes with its last link, or with a grace period of its own that ends
 * later. */
static void preview_grace(struct preview *preview, const struct grace *grace)
{
    char text[DIGEST_TEXT_MAX];
    struct blob_record blob;
    json_int_t gone;

    if (catalog_blob(preview->txn, &grace->digest, &blob) != OK) {
        return;
    }
    digest_format(&grace->digest, text);
    gone = json_integer_value(json_object_get(preview->seen, text));
    if (grace->repository.size > 0 &&
        catalog_link(preview->txn, grace->repository, &grace->digest) == OK) {
        json_object_set_new(preview->seen, text, json_integer(++gone));
        preview->links++;
    }
    if ((uint64_t)gone == catalog_uses(preview->txn, &grace->digest) &&
        catalog_grace_until(preview->txn, BYTES_NONE, &grace->digest) <= preview->now_ms) {
        /* List each digest once. */
        json_object_set_new(preview->seen, text, json_integer(gone + 1));
        preview->blobs++;
        preview->bytes += blob.size;
        preview_row(preview, "blob", grace->repository, &grace->digest, blob.size);
    }
}

static void preview_untagged(struct preview *preview)
{
    struct manifest_record manifest;
    struct untagged one;

    UNTAGGED_FOR_EACH (one, preview->txn, BYTES_NONE) {
        if (catalog_keep_verdict(preview->txn, one.repository, &one.digest, preview->now_ms)
                    .reason == KEEP_REASON_NONE &&
            catalog_manifest(preview->txn, one.repository, &one.digest, &manifest) == OK) {
            preview->manifests++;
            preview_row(preview, "manifest", one.repository, &one.digest, manifest.size);
        }
        if (++preview->examined >= EXAMINED_MAX) {
            return;
        }
    }
}

json_t *gc_preview_json(struct catalog_txn *txn, uint64_t now_ms, size_t rows_max)
{
    struct preview preview = {.txn = txn,
                              .now_ms = now_ms,
                              .rows_max = rows_max,
                              .rows = json_array(),
                              .seen = json_object()};
    struct grace grace;

    GRACE_FOR_EACH(grace, txn)
    {
        if (grace.until_ms > now_ms || ++preview.examined > EXAMINED_MAX) {
            break;
        }
        preview_grace(&preview, &grace);
    }
    if (catalog_has_untagged_lifetime(txn)) {
        preview_untagged(&preview);
    }
    json_decref(preview.seen);
    return json_pack("{s:I, s:I, s:I, s:I, s:b, s:o}", "blobs", (json_int_t)preview.blobs, "bytes",
                     (json_int_t)preview.bytes, "links", (json_int_t)preview.links, "manifests",
                     (json_int_t)preview.manifests, "is_complete",
                     (int)(preview.examined < EXAMINED_MAX), "items", preview.rows);
}
