#include "node/scans/need.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pins.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stage_rules.h"

/* Indexes may name each other many times over. Images beyond these limits are still scanned once,
 * as manifests of their repository. */
#define DEPTH_MAX     4u
#define MANIFESTS_MAX 2000u

const char *scan_reason_name(enum scan_reason reason)
{
    static const char *const names[SCAN_REASON_N] = {
        [SCAN_REASON_PROMOTION] = "promotion",
        [SCAN_REASON_REQUEST] = "request",
        [SCAN_REASON_NEW] = "new",
        [SCAN_REASON_PRODUCTION] = "production",
        [SCAN_REASON_STAGE] = "stage",
        [SCAN_REASON_PULLED] = "pulled",
        [SCAN_REASON_OLD] = "old",
        [SCAN_REASON_FAILED] = "failed",
    };

    return names[reason];
}

/* --- the images of a manifest ----------------------------------------------------------------- */

struct descent {
    struct catalog_txn *txn;
    void (*visit)(void *data, const struct scan_image *image);
    void *data;
    size_t n;
};

/* NOLINTNEXTLINE(misc-no-recursion): at most DEPTH_MAX deep. */
static void descend(struct descent *descent, const struct scan_image *image, unsigned depth)
{
    struct manifest_record manifest;
    struct reference child;

    descent->n++;
    if (catalog_manifest(descent->txn, image->repository, image->digest, &manifest) != OK) {
        return;
    }
    if (manifest_is_runnable(&manifest)) {
        descent->visit(descent->data, image);
        return;
    }
    REFERENCE_FOR_EACH (child, &manifest) {
        if (child.kind == REFERENCE_MANIFEST && depth < DEPTH_MAX && descent->n < MANIFESTS_MAX) {
            descend(descent, &(struct scan_image){image->repository, &child.digest, child.platform},
                    depth + 1);
        }
    }
}

size_t scan_images_each(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest,
                        void (*visit)(void *data, const struct scan_image *image), void *data)
{
    struct descent descent = {.txn = txn, .visit = visit, .data = data};

    descend(&descent, &(struct scan_image){repository, digest, ""}, 0);
    return descent.n;
}

/* --- one image -------------------------------------------------------------------------------- */

uint64_t scan_tried_ms(const struct scan_record *row)
{
    return row->has_failure ? row->failure.time_ms : row->result.time_ms;
}

/* A failure that names no database counts for all that had been built by then. */
static uint64_t tried_database_ms(const struct scan_record *row)
{
    uint64_t of_result = row->has_result ? row->result.database_ms : 0;
    uint64_t of_failure = !row->has_failure              ? 0
                          : row->failure.database_ms > 0 ? row->failure.database_ms
                                                         : row->failure.time_ms;

    return of_result > of_failure ? of_result : of_failure;
}

bool scan_need_for(const struct scan_context *context, const struct scan_image *image,
                   enum scan_reason reason, struct scan_need *out)
{
    struct scan_record row;

    *out = (struct scan_need){.image = *image, .reason = reason};
    if (catalog_scan(context->txn, image->digest, context->scanner, &row) != OK) {
        return reason != SCAN_REASON_FAILED;
    }
    out->has_result = row.has_result;
    switch (reason) {
    case SCAN_REASON_PROMOTION:
    case SCAN_REASON_REQUEST:
        out->database_from_ms = row.has_result ? row.result.database_ms : 0;
        return true;
    case SCAN_REASON_PRODUCTION:
    case SCAN_REASON_STAGE:
    case SCAN_REASON_PULLED:
        out->database_from_ms = tried_database_ms(&row) + 1;
        return context->database_ms >= out->database_from_ms;
    case SCAN_REASON_FAILED:
        return row.has_failure;
    case SCAN_REASON_NEW:
    case SCAN_REASON_OLD:
    case SCAN_REASON_N:
        break;
    }
    return false;
}

/* --- the use of a manifest -------------------------------------------------------------------- */

enum scan_reason scan_reason_of_tags(struct catalog_txn *txn, struct bytes repository)
{
    struct bytes last = BYTES_NONE;
    struct write_rule own;
    struct stage_rule rule;

    catalog_write_rule(txn, repository, &own);
    if (own.stage.size == 0) {
        return SCAN_REASON_OLD;
    }
    STAGE_RULE_FOR_EACH (rule, txn) {
        if (rule.stage.size > 0 && bytes_equal(rule.pipeline, own.pipeline)) {
            last = rule.stage;
        }
    }
    return bytes_equal(last, own.stage) ? SCAN_REASON_PRODUCTION : SCAN_REASON_STAGE;
}

static enum scan_reason use_of(const struct scan_context *context, struct bytes repository,
                               enum scan_reason of_tags, const struct digest *digest)
{
    uint64_t pulled_ms;
    struct pin pin;

    PIN_FOR_EACH (pin, context->txn, repository, digest, context->now_ms) {
        if (!pin_is_reserved(pin.holder)) {
            return SCAN_REASON_PRODUCTION;
        }
    }
    if (of_tags != SCAN_REASON_OLD && catalog_count_tags(context->txn, repository, digest, 1) > 0) {
        return of_tags;
    }
    pulled_ms = catalog_last_pull(context->txn, repository, digest);
    return pulled_ms != 0 && pulled_ms + SCAN_PULLED_MS > context->now_ms ? SCAN_REASON_PULLED
                                                                          : SCAN_REASON_OLD;
}

/* The images of an index are used as the index is. */
struct judgement {
    const struct scan_context *context;
    enum scan_reason use;
    bool is_new;
    void (*visit)(void *data, const struct scan_need *need);
    void *data;
};

static void judge(void *data, const struct scan_image *image)
{
    const struct judgement *judgement = data;
    const struct scan_context *context = judgement->context;
    struct scan_need need;

    if ((judgement->is_new && scan_need_for(context, image, SCAN_REASON_NEW, &need)) ||
        scan_need_for(context, image, judgement->use, &need) ||
        scan_need_for(context, image, SCAN_REASON_FAILED, &need)) {
        judgement->visit(judgement->data, &need);
    }
}

size_t scan_needs_each(const struct scan_context *context, struct bytes repository,
                       enum scan_reason of_tags, const struct digest *digest,
                       void (*visit)(void *data, const struct scan_need *need), void *data)
{
    struct judgement judgement = {.context = context, .visit = visit, .data = data};
    struct manifest_record manifest;

    if (catalog_manifest(context->txn, repository, digest, &manifest) != OK) {
        return 1;
    }
    judgement.use = use_of(context, repository, of_tags, digest);
    judgement.is_new = manifest.since_ms + SCAN_NEW_MS > context->now_ms;
    return scan_images_each(context->txn, repository, digest, judge, &judgement);
}
