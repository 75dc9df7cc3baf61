/* How much is untagged, and which of those images garbage collection would delete now. */

#include "node/api/content/gc.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/retention/deletion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <string.h>

/* Some untagged images, and the space that only they use in their repositories. */
struct tally {
    uint64_t images, bytes;
    json_t *seen; /* Digest -> number of their references to it, in the current repository. */
};

struct survey {
    struct catalog_txn *txn;
    struct deletion deletion;
    struct bytes repository;
    struct tally all, due;
    struct gc_wait *waits;
    size_t work;
    json_t *items;
};

/* Returns true if the tally now has all references to the digest. */
static bool take_reference(const struct survey *survey, struct tally *tally,
                           const struct digest *digest)
{
    uint64_t wanted = reference_count(survey->txn, survey->repository, digest);
    char text[DIGEST_TEXT_MAX];
    json_int_t n;

    if (wanted <= 1) {
        return wanted == 1;
    }
    digest_format(digest, text);
    n = json_integer_value(json_object_get(tally->seen, text)) + 1;
    json_object_set_new(tally->seen, text, json_integer(n));
    return (uint64_t)n == wanted;
}

/* Add the manifest and its blobs, and append those of its parts to `left` that nothing else needs.
 */
static void tally_manifest(struct survey *survey, struct tally *tally, const struct digest *digest,
                           struct buffer *left)
{
    struct manifest_record manifest;
    struct reference reference;

    if (catalog_manifest(survey->txn, survey->repository, digest, &manifest) != OK) {
        return;
    }
    tally->bytes += manifest.size;
    REFERENCE_FOR_EACH (reference, &manifest) {
        survey->work++;
        if (!take_reference(survey, tally, &reference.digest)) {
            continue;
        }
        if (reference.kind != REFERENCE_MANIFEST) {
            bool is_stored = catalog_link(survey->txn, survey->repository, &reference.digest) == OK;

            tally->bytes += is_stored ? reference.size : 0;
        } else if (untagged_since(survey->txn, survey->repository, &reference.digest) != 0) {
            buffer_append(left, bytes_of(&reference.digest, sizeof reference.digest));
        }
    }
}

/* Returns the bytes that the image adds. Shared content counts with the last image that has it. */
static uint64_t tally_image(struct survey *survey, struct tally *tally, const struct digest *digest)
{
    uint64_t before = tally->bytes;
    struct buffer left; /* struct digest, ... */

    buffer_init(&left, (size_t)1 << 40);
    tally->images++;
    tally_manifest(survey, tally, digest, &left);
    for (size_t at = 0; at < left.size; at += sizeof *digest) {
        struct digest part;

        memcpy(&part, left.data + at, sizeof part);
        tally_manifest(survey, tally, &part, &left);
    }
    buffer_release(&left);
    return tally->bytes - before;
}

static void survey_due(struct survey *survey, const struct untagged *image, size_t images_max)
{
    uint64_t bytes = tally_image(survey, &survey->due, &image->digest);
    uint64_t pulled_ms = catalog_last_pull(survey->txn, image->repository, &image->digest);
    struct manifest_record manifest;

    if (json_array_size(survey->items) < images_max &&
        catalog_manifest(survey->txn, image->repository, &image->digest, &manifest) == OK) {
        json_array_append_new(survey->items,
                              json_pack("{s:s, s:o, s:o, s:I, s:I, s:o, s:o}", "what", "manifest",
                                        "repository", json_of_text(image->repository), "digest",
                                        json_of_digest(&image->digest), "size",
                                        (json_int_t)manifest.size, "bytes", (json_int_t)bytes,
                                        "since", stamp_json(survey->txn, image->since_ms),
                                        "last_pull", stamp_json(survey->txn, pulled_ms)));
    }
}

/* NULL: the image is due, or in use. */
static struct gc_wait *wait_of(const struct survey *survey, const struct untagged *image,
                               enum keep_reason reason)
{
    static const struct {
        enum keep_reason kept;
        enum gc_wait_reason waits;
    } reasons[] = {{KEEP_REASON_GRACE, GC_WAIT_PUSH},
                   {KEEP_REASON_UNDO, GC_WAIT_UNDO},
                   {KEEP_REASON_PULL, GC_WAIT_PULL},
                   {KEEP_REASON_SETTING, GC_WAIT_UNTAGGED},
                   {KEEP_REASON_RESTORED, GC_WAIT_RESTORED}};

    if (reason == KEEP_REASON_GRACE && !survey->deletion.ignores_limit &&
        catalog_grace_is_of_deletion(survey->txn, image->repository, &image->digest)) {
        return &survey->waits[GC_WAIT_DELETED];
    }
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        if (reasons[i].kept == reason) {
            return &survey->waits[reasons[i].waits];
        }
    }
    return NULL;
}

static void survey_manifest(struct survey *survey, const struct untagged *image, size_t images_max)
{
    struct keep_decision decision =
        deletion_decide(&survey->deletion, image->repository, BYTES_NONE, &image->digest, NULL);
    enum keep_reason reason = decision.reason;
    struct gc_wait *wait = wait_of(survey, image, reason);
    uint64_t bytes;

    survey->work++;
    if (reason == KEEP_REASON_TAG || reason == KEEP_REASON_INDEX || reason == KEEP_REASON_SUBJECT ||
        reason == KEEP_REASON_REMOTE) {
        return;
    }
    if (!bytes_equal(survey->repository, image->repository)) {
        survey->repository = image->repository;
        json_object_clear(survey->all.seen);
        json_object_clear(survey->due.seen);
    }
    bytes = tally_image(survey, &survey->all, &image->digest);
    if (reason == KEEP_REASON_NONE) {
        survey_due(survey, image, images_max);
    } else if (wait != NULL) {
        gc_wait_add(wait, bytes, decision.until_ms != 0 ? decision.until_ms : UINT64_MAX);
    }
}

json_t *gc_untagged_json(struct catalog_txn *txn, uint64_t now_ms,
                         const struct gc_preview_options *options,
                         struct gc_wait waits[GC_WAIT_REASONS])
{
    /* The preview of a setting shows its effect, even if that begins only after a wait. */
    struct survey survey = {
        .txn = txn,
        .deletion = {.txn = txn,
                     .deleter = DELETER_UNTAGGED,
                     .mode = options->draft != NULL ? DELETION_REQUESTED : DELETION_AUTOMATIC,
                     .now_ms = now_ms,
                     .draft = options->draft,
                     .ignores_limit = options->ignores_limit},
        .waits = waits,
        .all.seen = json_object(),
        .due.seen = json_object(),
        .items = json_array()};
    bool is_complete = true;
    struct untagged image;

    UNTAGGED_FOR_EACH (image, txn, BYTES_NONE) {
        if (survey.work + survey.deletion.n_searches * DELETION_SEARCH_WORK >= options->work_max) {
            is_complete = false;
            break;
        }
        survey_manifest(&survey, &image, options->images_max);
    }
    deletion_release(&survey.deletion);
    json_decref(survey.all.seen);
    json_decref(survey.due.seen);
    return json_pack("{s:I, s:I, s:b, s:o, s:{s:I, s:I, s:o}}", "images",
                     (json_int_t)survey.all.images, "bytes", (json_int_t)survey.all.bytes,
                     "is_complete", (int)is_complete, "waits_until",
                     json_of_time(deletion_waits_until(txn, now_ms)), "due", "images",
                     (json_int_t)survey.due.images, "bytes", (json_int_t)survey.due.bytes, "items",
                     survey.items);
}
