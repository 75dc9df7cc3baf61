#include "promotion/receipts/receipt_warnings.h"

#include "base/assert.h"
#include "base/digest.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/receipted.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* The stage's images that have receipts or wait for them, except those in repositories that match
 * kept (empty: no exception). */
static size_t count_images(struct catalog_txn *txn, const struct receipted_stage *stage,
                           struct bytes kept)
{
    const struct digest first = {};
    struct digest id;
    size_t n = 0;

    RECEIPTED_IMAGE_FOR_EACH (id, txn, &first) {
        struct receipted_image image;

        CHECK(receipted_image_load(txn, &id, &image));
        n += image.is_active && image.since_ms == stage->since_ms &&
             bytes_equal(image.pipeline, stage->pipeline) &&
             bytes_equal(image.stage, stage->name) &&
             (kept.size == 0 || !repository_glob_match(kept, image.repository));
        receipted_image_release(&image);
    }
    return n;
}

static json_t *consequence_of(const struct pipeline *pipeline, const struct stage *after,
                              bool is_same_place)
{
    if (after != NULL && after->receipts.size > 0 && !is_same_place) {
        return json_sprintf(
            "new receipts are created in " BYTES_FMT
            ", and admission control rejects pods until its policy uses that repository",
            BYTES_ARG(after->receipts));
    }
    return json_sprintf("%s, so admission control refuses pods with such an image",
                        pipeline == NULL ? "the pipeline is deleted"
                        : after == NULL  ? "the stage is removed or renamed"
                        : is_same_place  ? "the stage gets other repositories"
                                         : "the stage no longer creates receipts");
}

/* It predicts what judge() in stage_receipts.c decides after stage_receipts_configure(). */
static void warn_of_stage(struct catalog_txn *txn, const struct receipted_stage *before,
                          const struct pipeline *pipeline, json_t *warnings)
{
    const struct stage *after = pipeline != NULL ? pipeline_stage(pipeline, before->name) : NULL;
    bool is_same_place = after != NULL && bytes_equal(after->receipts, before->receipts);
    json_t *consequence;
    size_t n;

    if (is_same_place && bytes_equal(after->repos.text, before->pattern)) {
        return;
    }
    /* cppcheck-suppress nullPointer ; is_same_place implies after. */
    n = count_images(txn, before, is_same_place ? after->repos.text : BYTES_NONE);
    if (n == 0) {
        return;
    }
    consequence = consequence_of(pipeline, after, is_same_place);
    json_array_append_new(
        warnings, json_sprintf("%zu %s of stage " BYTES_FMT " in pipeline " BYTES_FMT
                               " %s in " BYTES_FMT ": %s",
                               n, n == 1 ? "image" : "images", BYTES_ARG(before->name),
                               BYTES_ARG(before->pipeline),
                               n == 1 ? "loses its receipts" : "lose their receipts",
                               BYTES_ARG(before->receipts), json_string_value(consequence)));
    json_decref(consequence);
}

void receipt_warnings_add(struct catalog_txn *txn, struct bytes name,
                          const struct pipeline *pipeline, json_t *warnings)
{
    struct receipted_stage stage;

    RECEIPTED_STAGE_FOR_EACH (stage, txn, name) {
        warn_of_stage(txn, &stage, pipeline, warnings);
    }
}
