/* The content that a collection would remove now: reads grace periods and untagged manifests from a
 * snapshot, like apply. */

#include "node/api/content/gc.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* The most grace periods that one request examines. */
#define EXAMINED_MAX 10000u

struct preview {
    struct catalog_txn *txn;
    uint64_t now_ms, links, blobs, bytes;
    size_t rows_max, examined;
    json_t *rows; /* Content to remove. */
    json_t *seen; /* Digest -> number of its links to remove; the content goes with the last one. */
};

static void preview_row(struct preview *preview, struct bytes repository,
                        const struct digest *digest, uint64_t size)
{
    if (json_array_size(preview->rows) < preview->rows_max) {
        json_array_append_new(preview->rows,
                              json_pack("{s:s, s:o, s:o, s:I}", "what", "blob", "repository",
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
        preview_row(preview, grace->repository, &grace->digest, blob.size);
    }
}

json_t *gc_preview_json(struct worker *worker, struct catalog_txn *txn,
                        const struct gc_preview_options *options)
{
    struct preview preview = {.txn = txn,
                              .now_ms = log_time_now(worker->log_time),
                              .rows_max = options->rows_max,
                              .rows = json_array(),
                              .seen = json_object()};
    json_t *untagged = gc_untagged_json(txn, deletion_time_preview_ms(worker), options);
    const json_t *due = json_object_get(untagged, "due"), *images = json_object_get(due, "items");
    bool is_complete = json_is_true(json_object_get(untagged, "is_complete")) ||
                       !catalog_has_untagged_lifetime(txn);
    struct grace grace;

    GRACE_FOR_EACH(grace, txn)
    {
        if (grace.until_ms > preview.now_ms || ++preview.examined > EXAMINED_MAX) {
            break;
        }
        preview_grace(&preview, &grace);
    }
    for (size_t i = 0;
         i < json_array_size(images) && json_array_size(preview.rows) < preview.rows_max; i++) {
        json_array_append(preview.rows, json_array_get(images, i));
    }
    json_decref(preview.seen);
    return json_pack("{s:I, s:I, s:I, s:O, s:b, s:o, s:o}", "blobs", (json_int_t)preview.blobs,
                     "bytes", (json_int_t)preview.bytes, "links", (json_int_t)preview.links,
                     "manifests", json_object_get(due, "images"), "is_complete",
                     (int)(is_complete && preview.examined < EXAMINED_MAX), "items", preview.rows,
                     "untagged", untagged);
}
