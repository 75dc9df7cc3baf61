#include "node/api/promotion/hold_covering.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "node/api/readable.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/closure.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/glob_pairs.h"

constexpr unsigned REPOSITORIES_MAX = 1000; /* In which one request examines an image. */

static void add_hold(void *data, const struct hold *hold)
{
    json_t *list = data;

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (bytes_equal(json_member_bytes(json_array_get(list, i), "id"), hold->id)) {
            return;
        }
    }
    json_array_append_new(list, json_pack("{s:o, s:s}", "id", json_of_text(hold->id), "kind",
                                          hold_kind_name(hold->kind)));
}

/* --- a stage ---------------------------------------------------------------------------------- */

/* The pattern of a hold applies to the source of a promotion as well as to its target. */
static bool reaches(struct bytes glob, const struct stage *stage)
{
    return glob.size == 0 || repository_globs_overlap(glob, stage->repos.text) ||
           (stage->from != NULL && repository_globs_overlap(glob, stage->from->repos.text));
}

bool hold_covers_stage(const struct hold *hold, struct bytes pipeline, const struct stage *stage)
{
    return hold->kind != HOLD_QUARANTINE &&
           (hold->pipeline.size == 0 || bytes_equal(hold->pipeline, pipeline)) &&
           (hold->stage.size == 0 || bytes_equal_string(hold->stage, stage->name)) &&
           reaches(hold->repositories, stage);
}

static void add_for_stage(struct api_call *call, struct bytes name)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct settings_viewer viewer;
    const struct stage *stage;
    struct pipeline *pipeline;
    struct hold hold;

    if (policy_load(call->txn, name, &pipeline, NULL) != OK) {
        return;
    }
    stage = pipeline_stage(pipeline, api_query(call, "stage"));
    settings_viewer_init(&viewer, call->exchange, call->txn);
    if (stage != NULL && setting_is_visible(&viewer, ACTIONS_ALL, stage->repos.text)) {
        json_t *list = json_array();

        HOLD_FOR_EACH (hold, call->txn, now_ms) {
            if (hold_covers_stage(&hold, name, stage)) {
                add_hold(list, &hold);
            }
        }
        json_object_set_new(call->answer, "covering", list);
    }
    pipeline_release(pipeline);
}

/* --- an image --------------------------------------------------------------------------------- */

struct visitor {
    hold_visit visit;
    void *data;
};

/* It accepts no hold, so that the search visits them all. */
static bool visit_quarantine(const void *data, const struct hold *hold)
{
    const struct visitor *visitor = data;

    if (hold->kind == HOLD_QUARANTINE) {
        visitor->visit(visitor->data, hold);
    }
    return false;
}

static bool has_quarantines(struct catalog_txn *txn, uint64_t now_ms)
{
    struct hold hold;

    HOLD_FOR_EACH (hold, txn, now_ms) {
        if (hold.kind == HOLD_QUARANTINE) {
            return true;
        }
    }
    return false;
}

bool quarantines_of_image(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, uint64_t now_ms, hold_visit visit,
                          void *data)
{
    struct promotion_item item = {.source = repository, .target = repository, .root = *digest};
    const struct promotion probe = {.items = &item, .n_items = 1};
    struct reason why;
    struct hold hold;

    if (!has_quarantines(txn, now_ms)) {
        return true;
    }
    if (closure_find(txn, repository, digest, &item.closure, &why) != OK) {
        return false;
    }
    (void)hold_find_among(txn, &probe, now_ms, visit_quarantine, &(struct visitor){visit, data},
                          &hold);
    closure_release(&item.closure);
    return true;
}

static void set_quarantined(void *object, const struct hold *)
{
    json_object_set_new(object, "is_quarantined", json_true());
}

void quarantine_mark(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                     uint64_t now_ms, json_t *object)
{
    (void)quarantines_of_image(txn, repository, digest, now_ms, set_quarantined, object);
}

static void add_for_digest(struct api_call *call, const struct digest *digest)
{
    struct manifest_record manifest;
    json_t *list = json_array();
    struct bytes repository;
    bool is_complete = true;
    size_t n = 0;

    CONTENT_USER_FOR_EACH (repository, call->txn, digest) {
        if (!exchange_may_in(call->exchange, call->txn, ACTION_PULL, repository) ||
            catalog_manifest(call->txn, repository, digest, &manifest) != OK) {
            continue;
        }
        if (n++ == REPOSITORIES_MAX ||
            !quarantines_of_image(call->txn, repository, digest, agreed_time_ms(call->worker),
                                  add_hold, list)) {
            is_complete = false;
            break;
        }
    }
    json_object_set_new(call->answer, "covering", list);
    json_object_set_new(call->answer, "is_covering_complete", json_boolean(is_complete));
}

enum error hold_covering_add(struct api_call *call)
{
    struct bytes pipeline = api_query(call, "pipeline"), text = api_query(call, "digest");
    struct digest digest;

    if (text.size > 0 && digest_parse(text, &digest) != OK) {
        return fail(call->why, ERROR_DIGEST, "digest must be \"sha256:\" and 64 hex digits");
    }
    if (text.size > 0) {
        add_for_digest(call, &digest);
    } else if (pipeline.size > 0) {
        add_for_stage(call, pipeline);
    }
    return OK;
}
