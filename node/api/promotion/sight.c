#include "node/api/promotion/sight.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/nearest.h"
#include "node/access/decision.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/events/event.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/brief.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/promotion.h"
#include "promotion/views/topic.h"
#include "promotion/views/view.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr int SEES_SOURCE = ACTION_PULL | ACTION_PROMOTE;
constexpr int SEES_TARGET = ACTION_PULL | ACTION_PROMOTE | ACTION_APPROVE;
#define NOT_SHOWN "the details require permission to see all images of this promotion"

/* --- images ----------------------------------------------------------------------------------- */

bool promotion_target_is_visible(const struct access_view *access, struct bytes target)
{
    return access_view_may(access, SEES_TARGET, target);
}

bool candidate_image_is_visible(const struct access_view *access, struct bytes repository)
{
    return access_view_may(access, SEES_SOURCE, repository);
}

bool promotion_item_is_visible(const struct access_view *access, const struct promotion_item *item)
{
    return candidate_image_is_visible(access, item->source) ||
           promotion_target_is_visible(access, item->target);
}

bool promotion_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion)
{
    struct access_view access;

    exchange_view_access(exchange, txn, &access);
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (promotion_item_is_visible(&access, &promotion->items[i])) {
            return true;
        }
    }
    return false;
}

/* --- the decision ----------------------------------------------------------------------------- */

/* What one caller sees of the images of one promotion. */
struct sight {
    const struct access_view *access;
    size_t n_visible, n_hidden;
    bool has_hidden_target;
    /* The remaining fields are for documents, whose gates may have narrower topics. */
    const struct promotion *promotion;
    struct promotion part; /* The promotion with only its visible images, if some are hidden. */
    struct catalog_txn *txn;
    uint64_t now_ms;
};

/* Returns true if the image is visible. */
static bool sight_add(struct sight *sight, const struct promotion_item *item)
{
    bool sees_target = promotion_target_is_visible(sight->access, item->target);
    bool is_visible = sees_target || promotion_item_is_visible(sight->access, item);

    sight->n_visible += is_visible;
    sight->n_hidden += !is_visible;
    sight->has_hidden_target |= !sees_target;
    return is_visible;
}

/* promotion: NULL for a sight without images so far. */
static struct sight sight_of(const struct access_view *access, const struct promotion *promotion)
{
    struct sight sight = {.access = access, .promotion = promotion};

    for (size_t i = 0; promotion != NULL && i < promotion_size(promotion); i++) {
        (void)sight_add(&sight, &promotion->items[i]);
    }
    return sight;
}

static bool has_id(const void *id, const struct hold *hold)
{
    return bytes_equal(*(const struct bytes *)id, hold->id);
}

/* May the caller see a text about this topic? */
static bool sight_shows(const struct sight *sight, struct topic topic)
{
    bool sees_all = sight->n_visible > 0 && sight->n_hidden == 0;
    const struct promotion_item *item;
    struct hold hold;

    switch (topic.kind) {
    case TOPIC_PROMOTION:
        return sees_all && !(topic.is_of_targets && sight->has_hidden_target);
    case TOPIC_NO_IMAGE:
        return true;
    case TOPIC_ITEM:
        if (topic.item >= promotion_size(sight->promotion)) {
            return false;
        }
        item = &sight->promotion->items[topic.item];
        return topic.is_of_targets ? promotion_target_is_visible(sight->access, item->target)
                                   : promotion_item_is_visible(sight->access, item);
    case TOPIC_HOLD:
        return sees_all ||
               hold_find_among(sight->txn, &sight->part, sight->now_ms, has_id, &topic.hold, &hold);
    }
    return false;
}

bool promotion_is_all_visible(const struct exchange *exchange, struct catalog_txn *txn,
                              const struct promotion *promotion)
{
    struct access_view access;
    struct sight sight;

    exchange_view_access(exchange, txn, &access);
    sight = sight_of(&access, promotion);
    return sight_shows(&sight, TOPIC_WHOLE);
}

/* --- texts ------------------------------------------------------------------------------------ */

/* The text that stands for a hidden one with this code, which may be empty. */
static json_t *substitute(struct bytes code)
{
    const char *meaning = history_check_meaning(code);

    if (meaning == NULL) {
        return json_string(NOT_SHOWN);
    }
    return json_sprintf("an image %s; the details require the permission to pull from the target "
                        "stage",
                        meaning);
}

/* The object may be NULL, or lack the member. */
static void replace(json_t *object, const char *member, struct bytes code)
{
    if (json_member_bytes(object, member).size > 0) {
        json_object_set_new(object, member, substitute(code));
    }
}

static void replace_in_each(json_t *list, const char *member)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        replace(json_array_get(list, i), member, BYTES_NONE);
    }
}

/* For an object with a stored text, and with the code of that text. */
static void hide_stored(const struct sight *sight, json_t *object, const char *member)
{
    struct bytes code = json_member_bytes(object, "code");

    if (!sight_shows(sight, topic_of_code(code))) {
        replace(object, member, code);
    }
}

json_t *promotion_visible_reason(const struct access_view *access,
                                 const struct promotion *promotion)
{
    const struct sight sight = sight_of(access, promotion);

    if (promotion->reason.size > 0 && !sight_shows(&sight, TOPIC_WHOLE)) {
        return substitute(BYTES_NONE);
    }
    return json_of_text(promotion->reason);
}

/* --- documents -------------------------------------------------------------------------------- */

/* The caller frees sight->part.items. */
static void find_part(struct sight *sight)
{
    const struct promotion *promotion = sight->promotion;
    struct promotion *part = &sight->part;

    *part = *promotion;
    part->items = memory_zero_array(sight->n_visible + 1, sizeof *part->items);
    part->n_items = part->n_leaving = 0;
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (promotion_item_is_visible(sight->access, &promotion->items[i])) {
            part->items[part->n_items + part->n_leaving] = promotion->items[i];
            part->n_items += i < promotion->n_items;
            part->n_leaving += i >= promotion->n_items;
        }
    }
}

/* A member that is not listed is removed, so a new one is hidden until it is known to be safe. */
static void reduce_gate(json_t *gate)
{
    static const char *const kept[] = {"id",    "type", "result",   "code",       "detail", "fix",
                                       "short", "want", "ready_at", "by_scanner", "fixes",  NULL};
    struct bytes code = json_member_bytes(gate, "code");
    const char *member;
    json_t *value;
    void *next;

    json_object_foreach_safe(gate, next, member, value)
    {
        if (!name_is_listed(member, kept)) {
            json_object_del(gate, member);
        }
    }
    replace(gate, "detail", code);
    replace(gate, "fix", BYTES_NONE);
    if (gate_brief_names_findings(code)) {
        replace(gate, "short", BYTES_NONE);
    }
}

/* The summary keeps its beginning, which names a gate or a state. */
static void replace_summary(json_t *document, const char *noun, struct bytes name,
                            struct bytes code)
{
    if (history_check_meaning(code) != NULL) {
        replace(document, "summary", code);
    } else if (json_object_get(document, "summary") != NULL) {
        json_object_set_new(document, "summary",
                            json_sprintf("%s" BYTES_FMT ": " NOT_SHOWN, noun, BYTES_ARG(name)));
    }
}

static void hide_in_gate(const struct sight *sight, json_t *gate, json_t *document)
{
    struct topic topic = topic_of_gate(gate);
    bool is_shown = sight_shows(sight, topic);

    if (!is_shown && topic.is_in_summary) {
        replace_summary(document, "gate ", json_member_bytes(gate, "id"),
                        json_member_bytes(gate, "code"));
    }
    topic_remove(gate);
    if (sight_shows(sight, TOPIC_WHOLE)) {
        /* Only the detail tells the record of a target. */
        if (!is_shown) {
            replace(gate, "detail", json_member_bytes(gate, "code"));
        }
        return;
    }
    if (!is_shown) {
        reduce_gate(gate);
    }
    /* The evidence and the steps are collected from all images, whichever the detail is about. */
    json_object_del(gate, "evidence");
    view_narrow_gate(sight->txn, &sight->part, sight->now_ms, !is_shown, gate);
}

static void hide_what_people_wrote(json_t *document)
{
    json_t *answers = json_object_get(document, "answers"), *answer;
    const char *question;

    replace(document, "reason", BYTES_NONE);
    replace_in_each(json_object_get(document, "approvals"), "comment");
    replace_in_each(json_object_get(document, "overrides"), "reason");
    json_object_foreach(answers, question, answer)
    {
        (void)answer;
        replace(answers, question, BYTES_NONE);
    }
}

void promotion_hide_texts(struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion, json_t *document)
{
    json_t *gates = json_object_get(document, "gates");
    struct access_view access;
    struct sight sight;

    exchange_view_access(exchange, txn, &access);
    sight = sight_of(&access, promotion);
    sight.txn = txn;
    sight.now_ms = agreed_time_ms(exchange_worker(exchange));
    if (!sight_shows(&sight, TOPIC_WHOLE)) {
        find_part(&sight);
        hide_what_people_wrote(document);
    }
    for (size_t i = 0; i < json_array_size(gates); i++) {
        hide_in_gate(&sight, json_array_get(gates, i), document);
    }
    /* Without the gates of an open promotion, the summary quotes the stored text. */
    if (promotion->text.size > 0 && (promotion->state != PROMOTION_OPEN || gates == NULL) &&
        !sight_shows(&sight, topic_of_code(promotion->code))) {
        replace_summary(document, "", bytes_of_string(promotion_state_name(promotion->state)),
                        promotion->code);
        replace(document, "end_reason", promotion->code);
    }
    free(sight.part.items);
    view_reword_former_gates(txn, promotion, document);
}

/* --- events and audit records ----------------------------------------------------------------- */

/* image: an entry of a list of images. target: the member that has its target repository. */
static bool sight_add_entry(struct sight *sight, const json_t *image, const char *target)
{
    /* What leaves a stage has no source but its own repository. */
    const char *source = json_object_get(image, "from") != NULL ? "from" : target;

    return sight_add(sight, &(struct promotion_item){.source = json_member_bytes(image, source),
                                                     .target = json_member_bytes(image, target)});
}

/* Returns false if the details must not be shown. */
static bool hide_in_details(const struct sight *sight, json_t *details)
{
    if (!sight_shows(sight, TOPIC_WHOLE)) {
        return false;
    }
    hide_stored(sight, details, "text");
    hide_stored(sight, details, "detail"); /* An overridden gate has this. */
    hide_stored(sight, json_object_get(details, "warning"), "text");
    return true;
}

static void hide_in_list(struct sight *sight, json_t *images)
{
    for (size_t i = json_array_size(images); i-- > 0;) {
        json_t *image = json_array_get(images, i);

        if (!sight_add_entry(sight, image, "repository")) {
            json_array_remove(images, i);
        } else if (json_object_get(image, "version") != NULL &&
                   !access_view_may(sight->access, ACTION_PULL,
                                    json_member_bytes(image, "repository"))) {
            json_object_set_new(image, "version", json_null()); /* It is a tag of the target. */
        }
    }
}

bool promotion_hide_in_event(const struct access_view *access, json_t *data)
{
    struct sight sight = sight_of(access, NULL);

    for (size_t i = 0; event_image_lists[i] != NULL; i++) {
        hide_in_list(&sight, json_object_get(data, event_image_lists[i]));
    }
    if (!hide_in_details(&sight, json_object_get(data, "details"))) {
        json_object_set_new(data, "details", json_null());
        replace(data, "reason", BYTES_NONE);
    }
    return sight.n_visible > 0;
}

bool promotion_hide_in_details(const struct access_view *access, const struct promotion *promotion,
                               json_t *details)
{
    static const struct {
        const char *list, *target;
    } lists[] = {{"items", "to"}, {"withdrawn", "repository"}, {"deleted_tags", "repository"}};
    struct sight sight = sight_of(access, promotion);

    /* The record may have an earlier plan, with images that the promotion has lost since. */
    for (size_t k = 0; k < sizeof lists / sizeof lists[0]; k++) {
        const json_t *images = json_object_get(details, lists[k].list);

        for (size_t i = 0; i < json_array_size(images); i++) {
            (void)sight_add_entry(&sight, json_array_get(images, i), lists[k].target);
        }
    }
    if (json_object_get(details, "repository") != NULL) {
        (void)sight_add_entry(&sight, details, "repository");
    }
    return hide_in_details(&sight, details);
}

/* --- refusals --------------------------------------------------------------------------------- */

void promotion_hide_refusal(struct exchange *exchange, struct bytes id, enum error error,
                            struct reason *why)
{
    struct promotion promotion;
    struct catalog_txn txn;
    bool is_shown = false;

    /* A conflict is about the promotion's state or the hash of its plan. */
    if (error == OK || error == ERROR_CONFLICT) {
        return;
    }
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (promotion_load(&txn, id, &promotion) == OK) {
        is_shown = promotion_is_all_visible(exchange, &txn, &promotion);
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
    /* Whoever may approve in a repository sees its images, so this reason is always true. */
    if (!is_shown) {
        reason_set(why,
                   BYTES_FMT " cannot decide about this promotion, because it also has images that "
                             "you may not see: ask a user who has the approve permission on every "
                             "target repository",
                   BYTES_ARG(exchange_actor(exchange)));
    }
}
