#include "node/api/promotion/withdrawn.h"

#include "base/digest.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/promotion/visible.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/release_check.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

#include <stdio.h>

constexpr int IMAGE_NAME_MAX = NAME_MAX_SIZE + DIGEST_TEXT_MAX + 1;
constexpr unsigned KEPT_TAGS_MAX = 20;

json_t *withdrawn_by_json(struct catalog_txn *txn, const struct access_view *access,
                          struct bytes repository, const struct digest *digest)
{
    const struct withdrawal withdrawal = withdrawal_find(txn, repository, digest);
    struct promotion rollback;
    json_t *value;

    if (!withdrawal_is_in_force(&withdrawal) ||
        promotion_load(txn, bytes_of_string(withdrawal.promotion), &rollback) != OK) {
        return json_null();
    }
    value = json_pack("{s:b, s:o, s:I, s:o, s:o, s:o}", "is_by_name",
                      withdrawal.state == WITHDRAWAL_BY_NAME, "promotion",
                      json_of_text(rollback.id), "revision", (json_int_t)rollback.stage_revision,
                      "requester", json_of_text(rollback.requester), "reason",
                      promotion_visible_reason(access, &rollback), "time",
                      stamp_json(txn, rollback.committed_ms));
    promotion_destroy(&rollback);
    return value;
}

/* images: an object with a key "repository@digest" for each withdrawn release. */
static bool is_stopped(const struct pipeline *pipeline, const struct stage *stage,
                       const struct promotion *promotion, const json_t *images)
{
    char digest[DIGEST_TEXT_MAX];
    bool is_found = false;
    struct buffer name;

    buffer_init(&name, IMAGE_NAME_MAX);
    for (size_t i = 0; i < promotion->n_items && !is_found; i++) {
        buffer_clear(&name);
        if (release_check_depends_on(pipeline, stage, promotion, &promotion->items[i], &name)) {
            digest_format(&promotion->items[i].root, digest);
            buffer_print(&name, "@%s", digest);
            is_found = json_object_get(images, buffer_string(&name)) != NULL;
        }
    }
    buffer_release(&name);
    return is_found;
}

json_t *withdrawn_stops_json(const struct exchange *exchange, struct catalog_txn *txn,
                             const struct pipeline *pipeline, const struct stage *stage,
                             const json_t *withdrawn)
{
    json_t *ids = json_array(), *images;
    struct promotion promotion;
    char name[IMAGE_NAME_MAX];
    struct bytes id;

    if (json_array_size(withdrawn) == 0) {
        return ids;
    }
    images = json_object();
    for (size_t i = 0; i < json_array_size(withdrawn); i++) {
        const json_t *image = json_array_get(withdrawn, i);

        snprintf(name, sizeof name, BYTES_FMT "@" BYTES_FMT,
                 BYTES_ARG(json_member_bytes(image, "repository")),
                 BYTES_ARG(json_member_bytes(image, "digest")));
        json_object_set_new(images, name, json_true());
    }
    OPEN_PROMOTION_FOR_EACH (id, txn) {
        if (promotion_load(txn, id, &promotion) != OK) {
            continue;
        }
        if (bytes_equal_string(promotion.pipeline, pipeline->name) &&
            is_stopped(pipeline, stage, &promotion, images) &&
            promotion_is_visible(exchange, txn, &promotion)) {
            json_array_append_new(ids, json_of_text(id));
        }
        promotion_destroy(&promotion);
    }
    json_decref(images);
    return ids;
}

static void remove_hidden(const struct access_view *access, json_t *images)
{
    for (size_t i = json_array_size(images); i-- > 0;) {
        struct bytes repository = json_member_bytes(json_array_get(images, i), "repository");

        if (!promotion_item_is_visible(
                access, &(struct promotion_item){.source = repository, .target = repository})) {
            json_array_remove(images, i);
        }
    }
}

/* The tags that the rollback deletes name the release even after they are gone. */
static void describe_release(struct catalog_txn *txn, const struct access_view *access,
                             const struct promotion *promotion, json_t *image)
{
    struct bytes repository = json_member_bytes(image, "repository");
    struct withdrawal withdrawal;

    for (size_t i = promotion->n_items; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct digest digest;

        if (item->keeps_release || !bytes_equal(item->target, repository) ||
            digest_parse(json_member_bytes(image, "digest"), &digest) != OK ||
            !digest_equal(&digest, &item->root)) {
            continue;
        }
        json_object_set_new(image, "version", promotion_item_version(txn, access, item));
        if (promotion->state == PROMOTION_OPEN) {
            withdrawal = withdrawal_find(txn, repository, &digest);
            json_object_set_new(image, "is_withdrawn",
                                json_boolean(withdrawal_is_in_force(&withdrawal)));
        }
    }
}

static json_t *undoes_json(struct catalog_txn *txn, const struct access_view *access,
                           const struct promotion *rollback)
{
    json_t *list = json_array(), *ids = json_array();

    for (size_t i = 0; i < rollback->n_items; i++) {
        const struct promotion_item *item = &rollback->items[i];
        json_t *undone = promotion_item_is_visible(access, item)
                             ? withdrawn_by_json(txn, access, item->target, &item->root)
                             : NULL;

        if (json_is_object(undone) && !json_list_has(ids, json_member_bytes(undone, "promotion"))) {
            json_array_append(ids, json_object_get(undone, "promotion"));
            json_array_append(list, undone);
        }
        json_decref(undone);
    }
    json_decref(ids);
    return list;
}

static void add_kept_tag(void *data, struct bytes repository, struct bytes tag, bool is_channel)
{
    if (json_array_size(data) < KEPT_TAGS_MAX) {
        json_array_append_new(data,
                              json_pack("{s:o, s:o, s:b}", "repository", json_of_text(repository),
                                        "tag", json_of_text(tag), "is_channel", (int)is_channel));
    }
}

/* A channel without an earlier release stays on the withdrawn image. */
static void add_kept_channels(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion *rollback, size_t index, json_t *tags)
{
    const struct promotion_item *item = &rollback->items[index];
    const struct withdrawal withdrawal = withdrawal_find(txn, item->target, &item->root);
    bool is_open = rollback->state == PROMOTION_OPEN;
    struct bytes channels[KEPT_TAGS_MAX];
    size_t n;

    if (index < rollback->n_items || item->keeps_release ||
        !(is_open || withdrawal_is_in_force(&withdrawal))) {
        return;
    }
    n = release_channels_of(txn, stage, item->target, &item->root, channels, KEPT_TAGS_MAX);
    for (size_t i = 0; i < n; i++) {
        bool is_planned = false;

        for (size_t k = 0; k < promotion_size(rollback) && is_open; k++) {
            is_planned |= bytes_equal(rollback->items[k].target, item->target) &&
                          item_tag(&rollback->items[k], channels[i]) != NULL;
        }
        if (!is_planned) {
            add_kept_tag(tags, item->target, channels[i], true);
        }
    }
}

static json_t *kept_tags_json(struct catalog_txn *txn, const struct access_view *access,
                              const struct stage *stage, const struct promotion *rollback)
{
    /* An earlier rollback has left its tags in the list. */
    bool hides_tags = catalog_level(txn) >= LEVEL_12 &&
                      (rollback->state == PROMOTION_OPEN ||
                       rollback->committed_ms > catalog_level_since(txn, LEVEL_12));
    json_t *tags = json_array();

    for (size_t i = 0; i < promotion_size(rollback) && json_array_size(tags) < KEPT_TAGS_MAX; i++) {
        const struct promotion_item *item = &rollback->items[i];

        if (!promotion_item_is_visible(access, item)) {
            continue;
        }
        if (hides_tags) {
            add_kept_channels(txn, stage, rollback, i, tags);
        } else if (promotion_begins_target(rollback, i)) {
            kept_tags_find(txn, stage, item->target, rollback, add_kept_tag, tags);
        }
    }
    return tags;
}

void withdrawn_describe(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct promotion *promotion, json_t *document)
{
    json_t *withdrawn = json_object_get(document, "withdrawn");
    struct pipeline *pipeline = NULL;
    const struct stage *stage = NULL;
    struct access_view access;

    if (!promotion_is(promotion, KIND_ROLLBACK)) {
        return;
    }
    exchange_view_access(exchange, txn, &access);
    remove_hidden(&access, withdrawn);
    remove_hidden(&access, json_object_get(document, "deleted_tags"));
    for (size_t i = 0; i < json_array_size(withdrawn); i++) {
        describe_release(txn, &access, promotion, json_array_get(withdrawn, i));
    }
    if (promotion->state == PROMOTION_OPEN) {
        json_object_set_new(document, "undoes", undoes_json(txn, &access, promotion));
    } else if (promotion->state != PROMOTION_COMMITTED) {
        return;
    }
    if (policy_load(txn, promotion->pipeline, &pipeline, NULL) == OK) {
        stage = pipeline_stage(pipeline, promotion->to);
    }
    if (stage != NULL) {
        json_object_set_new(document, "kept_tags", kept_tags_json(txn, &access, stage, promotion));
    }
    if (stage != NULL && withdrawn != NULL && promotion->state == PROMOTION_OPEN) {
        json_object_set_new(document, "stops",
                            withdrawn_stops_json(exchange, txn, pipeline, stage, withdrawn));
    }
    pipeline_release(pipeline);
}
