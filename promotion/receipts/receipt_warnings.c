#include "promotion/receipts/receipt_warnings.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/receipted.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* The stage's images that have receipts or wait for them, except those in repositories that match
 * kept (empty: no exception). */
static size_t count_images(struct catalog_txn *txn, const struct receipted_stage *stage,
                           struct bytes kept)
{
    const struct digest first = {.algorithm = 0};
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

/* It foresees what judge() in stage_receipts.c decides after stage_receipts_configure(). */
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

static void warn_of_document(struct catalog_txn *txn, struct bytes name, struct bytes document,
                             json_t *warnings)
{
    struct pipeline *pipeline = NULL;
    struct receipted_stage stage;
    struct reason why;

    /* A bad name or document is refused, and so withdraws nothing. */
    if (table_count(txn, TABLE_STAGE_RECEIPTS) == 0 || !pipeline_name_is_valid(name) ||
        (document.size > 0 && pipeline_parse(document, name, &pipeline, &why) != OK)) {
        return;
    }
    RECEIPTED_STAGE_FOR_EACH (stage, txn, name) {
        warn_of_stage(txn, &stage, pipeline, warnings);
    }
    pipeline_release(pipeline);
}

static void warn_of_command(struct catalog_txn *txn, struct bytes command, json_t *warnings)
{
    enum command_kind kind;
    struct bytes body, name;
    struct unpacker in;

    if (command_body_read(command, &kind, &body) != OK) {
        return;
    }
    unpack_start(&in, body);
    if (kind == COMMAND_PIPELINE_DELETE) {
        warn_of_document(txn, unpack_string(&in, PIPELINE_NAME_MAX), BYTES_NONE, warnings);
    } else if (kind == COMMAND_PIPELINE_PUT) {
        unpack_array_of(&in, 3);
        name = unpack_string(&in, PIPELINE_NAME_MAX);
        warn_of_document(txn, name, unpack_string(&in, PIPELINE_SIZE_MAX), warnings);
    } else if (kind == COMMAND_SETTINGS_BUNDLE) {
        unpack_array_of(&in, 2);
        unpack_skip(&in);
        for (size_t n = unpack_array(&in); n > 0; n--) {
            warn_of_command(txn, unpack_bin(&in, body.size), warnings);
        }
    }
}

static json_t *unless_empty(json_t *warnings)
{
    if (json_array_size(warnings) > 0) {
        return warnings;
    }
    json_decref(warnings);
    return NULL;
}

json_t *receipt_warnings_of_document(struct catalog_txn *txn, struct bytes name,
                                     struct bytes document)
{
    json_t *warnings = json_array();

    warn_of_document(txn, name, document, warnings);
    return unless_empty(warnings);
}

json_t *receipt_warnings_of_command(struct catalog_txn *txn, struct bytes command)
{
    json_t *warnings = json_array();

    warn_of_command(txn, command, warnings);
    return unless_empty(warnings);
}
