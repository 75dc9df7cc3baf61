/* The content that a collection would remove now, and the content that waits: reads grace periods
 * and untagged manifests from a snapshot, like apply. */

#include "node/api/content/gc.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <stdio.h>

/* The most grace periods that one request examines, unless its work_max is lower. */
constexpr unsigned EXAMINED_MAX = 100000;
/* gc_advice() runs on a client's loop. It does this much work, and then reuses the result for that
 * many times as long as the work took. */
constexpr unsigned ADVICE_WORK = 20000;
constexpr unsigned ADVICE_REUSE = 200;
constexpr size_t GC_ADVICE_MAX = 128;

struct preview {
    struct catalog_txn *txn;
    uint64_t now_ms, links, blobs, bytes;
    size_t rows_max;
    size_t n_left; /* Grace periods that may still be examined. */
    json_t *rows;  /* Content to remove. */
    json_t *seen;  /* Digest -> number of its grace periods so far. */
    struct gc_wait waits[GC_WAIT_REASONS];
};

void gc_wait_add(struct gc_wait *wait, uint64_t bytes, uint64_t until_ms)
{
    wait->bytes += bytes;
    wait->until_ms = until_ms > wait->until_ms ? until_ms : wait->until_ms;
}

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

/* Like gc.collect: content goes when the grace periods of all its links, its own, and its undo
 * period have ended. Returns true if this is the last of them. */
static bool is_last_grace(struct preview *preview, const struct grace *grace)
{
    bool has_own = catalog_grace_until(preview->txn, BYTES_NONE, &grace->digest) != 0;
    char text[DIGEST_TEXT_MAX];
    json_int_t n;

    digest_format(&grace->digest, text);
    n = json_integer_value(json_object_get(preview->seen, text)) + 1;
    json_object_set_new(preview->seen, text, json_integer(n));
    return (uint64_t)n == catalog_uses(preview->txn, &grace->digest) + has_own;
}

/* wait: where its content counts; NULL: it is due. */
static void preview_grace(struct preview *preview, const struct grace *grace, struct gc_wait *wait)
{
    bool is_link = grace->repository.size > 0;
    struct blob_record blob;

    if (catalog_blob(preview->txn, &grace->digest, &blob) != OK ||
        (is_link && catalog_link(preview->txn, grace->repository, &grace->digest) != OK)) {
        return;
    }
    preview->links += is_link && wait == NULL;
    if (!is_last_grace(preview, grace)) {
        return;
    }
    if (wait != NULL) {
        gc_wait_add(wait, blob.size, stamp_time(preview->txn, grace->until_ms));
        return;
    }
    preview->blobs++;
    preview->bytes += blob.size;
    preview_row(preview, grace->repository, &grace->digest, blob.size);
}

/* Examine the grace periods of a cause that still run, or with wait NULL, those that are over. */
static void preview_graces(struct preview *preview, enum grace_cause cause, struct gc_wait *wait)
{
    struct grace grace;

    GRACE_FOR_EACH (grace, preview->txn, cause) {
        if (preview->n_left == 0 || (wait == NULL && grace.until_ms > preview->now_ms)) {
            return;
        }
        if (cause == GRACE_PUSH) { /* A slow push may have prolonged it. */
            grace.until_ms = catalog_grace_until(preview->txn, grace.repository, &grace.digest);
        }
        if ((wait == NULL) == (grace.until_ms <= preview->now_ms)) {
            preview->n_left--;
            preview_grace(preview, &grace, wait);
        }
    }
}

/* Returns false if it has not seen all that are due. Content counts with its last grace period, so
 * those that are hardest to end come last. */
static bool preview_all_graces(struct preview *preview)
{
    uint64_t backup_ms = catalog_backups_until(preview->txn, preview->now_ms);
    bool has_all_due;

    for (enum grace_cause cause = 0; cause < GRACE_CAUSES; cause++) {
        preview_graces(preview, cause, NULL);
    }
    has_all_due = preview->n_left > 0;
    preview_graces(preview, GRACE_DELETION, &preview->waits[GC_WAIT_DELETED]);
    preview_graces(preview, GRACE_UNDO, &preview->waits[GC_WAIT_DELETED]);
    preview_graces(preview, GRACE_UNKNOWN, &preview->waits[GC_WAIT_PUSH]);
    preview_graces(preview, GRACE_PUSH, &preview->waits[GC_WAIT_PUSH]);
    if (backup_ms > 0) {
        gc_wait_add(&preview->waits[GC_WAIT_BACKUP], preview->bytes,
                    stamp_time(preview->txn, backup_ms));
    }
    return has_all_due;
}

static json_t *waiting_json(const struct preview *preview, bool is_complete)
{
    static const char *const names[GC_WAIT_REASONS] = {
        [GC_WAIT_DELETED] = "deleted",   [GC_WAIT_UNDO] = "undo",
        [GC_WAIT_PUSH] = "push",         [GC_WAIT_PULL] = "pull",
        [GC_WAIT_UNTAGGED] = "untagged", [GC_WAIT_RESTORED] = "restored",
        [GC_WAIT_BACKUP] = "backup"};
    struct collection_setting setting;
    char lease[DURATION_TEXT_MAX];
    json_t *reasons = json_object();

    for (size_t i = 0; i < GC_WAIT_REASONS; i++) {
        const struct gc_wait *wait = &preview->waits[i];

        if (wait->bytes > 0) {
            json_object_set_new(
                reasons, names[i],
                json_pack("{s:I, s:o}", "bytes", (json_int_t)wait->bytes, "until",
                          json_of_time(wait->until_ms != UINT64_MAX ? wait->until_ms : 0)));
        }
    }
    catalog_collection_setting(preview->txn, &setting);
    duration_format_exact(setting.grace_ms, lease);
    return json_pack("{s:o, s:b, s:b, s:s}", "reasons", reasons, "is_complete", (int)is_complete,
                     "can_release", true, "lease", lease);
}

json_t *gc_preview_json(struct worker *worker, struct catalog_txn *txn,
                        const struct gc_preview_options *options)
{
    struct preview preview = {.txn = txn,
                              .now_ms = stamp_now(txn, agreed_time_ms(worker)),
                              .rows_max = options->rows_max,
                              .n_left = options->work_max < EXAMINED_MAX ? options->work_max
                                                                         : EXAMINED_MAX,
                              .rows = json_array(),
                              .seen = json_object()};
    json_t *untagged =
        gc_untagged_json(txn, deletion_time_preview_ms(worker), options, preview.waits);
    const json_t *due = json_object_get(untagged, "due"), *images = json_object_get(due, "items");
    bool has_all_images = json_is_true(json_object_get(untagged, "is_complete"));
    bool is_complete = preview_all_graces(&preview) &&
                       (has_all_images || !catalog_has_untagged_lifetime(txn));

    for (size_t i = 0;
         i < json_array_size(images) && json_array_size(preview.rows) < preview.rows_max; i++) {
        json_array_append(preview.rows, json_array_get(images, i));
    }
    json_decref(preview.seen);
    return json_pack("{s:I, s:I, s:I, s:O, s:b, s:o, s:o, s:o}", "blobs", (json_int_t)preview.blobs,
                     "bytes", (json_int_t)preview.bytes, "links", (json_int_t)preview.links,
                     "manifests", json_object_get(due, "images"), "is_complete", (int)is_complete,
                     "items", preview.rows, "untagged", untagged, "waiting",
                     waiting_json(&preview, has_all_images && preview.n_left > 0));
}

/* --- for the message of a full disk ----------------------------------------------------------- */

static json_int_t waiting_bytes(const json_t *waiting, const char *reason)
{
    return json_member_int(json_object_get(json_object_get(waiting, "reasons"), reason), "bytes",
                           0);
}

static void advice_make(struct worker *worker, char text[GC_ADVICE_MAX])
{
    char size[BYTE_SIZE_TEXT_MAX];
    const json_t *waiting;
    struct catalog_txn txn;
    json_t *preview;

    catalog_read(worker->catalog, &txn);
    preview = gc_preview_json(worker, &txn, &(struct gc_preview_options){.work_max = ADVICE_WORK});
    catalog_read_end(&txn);
    waiting = json_object_get(preview, "waiting");
    byte_size_format((uint64_t)(json_member_int(preview, "bytes", 0) +
                                waiting_bytes(waiting, "deleted") + waiting_bytes(waiting, "undo")),
                     size);
    snprintf(text, GC_ADVICE_MAX, "`caisson gc run --now` would free %s%s of deleted images",
             json_is_true(json_object_get(waiting, "is_complete")) ? "" : "at least ", size);
    json_decref(preview);
}

const char *gc_advice(struct worker *worker)
{
    static thread_local char text[GC_ADVICE_MAX];
    static thread_local uint64_t valid_until_ns;
    uint64_t began_ns = clock_monotonic_ns();

    if (began_ns >= valid_until_ns) {
        advice_make(worker, text);
        valid_until_ns = began_ns + ADVICE_REUSE * (clock_monotonic_ns() - began_ns);
    }
    return text;
}
