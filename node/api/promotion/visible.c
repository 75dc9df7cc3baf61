#include "node/api/promotion/visible.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/promotion/layers.h"
#include "node/api/promotion/withdrawn.h"
#include "node/api/promotion/you.h"
#include "node/api/version_tags.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/brief.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/linked.h"
#include "promotion/policy/pipeline.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/promotion.h"
#include "promotion/views/release_effect.h"
#include "promotion/views/view.h"
#include "promotion/wording/remedy.h"
#include "store/catalog/access/rights.h"

#include <stdio.h>
#include <string.h>

#define SEES_SOURCE (ACTION_PULL | ACTION_PROMOTE)
#define SEES_TARGET (ACTION_PULL | ACTION_PROMOTE | ACTION_APPROVE)
#define NOT_SHOWN   "about an image that you may not see"
/* Texts shorten digests to at least this many hex digits. */
#define SHORT_DIGITS 12

/* The images of a promotion that the caller may not see. */
struct hidden {
    const struct promotion *promotion;
    bool items[PROMOTION_SIZE_MAX];
    size_t n;
    bool has_target; /* The caller may not see one of the target repositories. */
};

bool promotion_item_is_visible(const struct access_view *access, const struct promotion_item *item)
{
    return access_view_may(access, SEES_SOURCE, item->source) ||
           access_view_may(access, SEES_TARGET, item->target);
}

static void hidden_find(struct hidden *hidden, const struct exchange *exchange,
                        struct catalog_txn *txn, const struct promotion *promotion)
{
    struct access_view access;
    size_t i;

    *hidden = (struct hidden){.promotion = promotion};
    exchange_view_access(exchange, txn, &access);
    for (i = 0; i < promotion_size(promotion); i++) {
        hidden->items[i] = !promotion_item_is_visible(&access, &promotion->items[i]);
        hidden->n += hidden->items[i];
        hidden->has_target |= !access_view_may(&access, SEES_TARGET, promotion->items[i].target);
    }
}

bool promotion_is_visible(const struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion)
{
    struct access_view access;
    bool is_visible = false;
    size_t i;

    exchange_view_access(exchange, txn, &access);
    for (i = 0; i < promotion_size(promotion) && !is_visible; i++) {
        is_visible = promotion_item_is_visible(&access, &promotion->items[i]);
    }
    return is_visible;
}

bool promotion_is_all_visible(const struct exchange *exchange, struct catalog_txn *txn,
                              const struct promotion *promotion)
{
    struct hidden hidden;

    hidden_find(&hidden, exchange, txn, promotion);
    return hidden.n == 0;
}

bool candidate_image_is_visible(const struct access_view *access, struct bytes repository)
{
    return access_view_may(access, SEES_SOURCE, repository);
}

/* --- texts ------------------------------------------------------------------------------------ */

static bool is_of_name(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '/' || c == '-' || c == '_';
}

/* "dev/web-admin" and "mydev/web" do not name "dev/web". */
static bool text_names(const char *text, struct bytes name)
{
    const char *end = text + strlen(text), *found = text;

    while ((found = memmem(found, (size_t)(end - found), name.data, name.size)) != NULL) {
        if ((found == text || !is_of_name(found[-1])) && !is_of_name(found[name.size])) {
            return true;
        }
        found++;
    }
    return false;
}

static bool text_is_hidden(const struct hidden *hidden, const char *text)
{
    size_t i;

    for (i = 0; i < promotion_size(hidden->promotion); i++) {
        const struct promotion_item *item = &hidden->promotion->items[i];
        char digest[DIGEST_TEXT_MAX];

        if (!hidden->items[i]) {
            continue;
        }
        digest_format(&item->root, digest);
        strchr(digest, ':')[1 + SHORT_DIGITS] = '\0';
        if (text_names(text, item->source) || text_names(text, item->target) ||
            strstr(text, digest) != NULL) {
            return true;
        }
    }
    return false;
}

static void hide_texts(const struct hidden *hidden, json_t *value)
{
    json_t *member;
    const char *key;
    size_t i;

    if (hidden->n == 0) {
        return;
    }
    json_object_foreach(value, key, member)
    {
        hide_texts(hidden, member);
    }
    json_array_foreach(value, i, member)
    {
        hide_texts(hidden, member);
    }
    if (json_is_string(value) && text_is_hidden(hidden, json_string_value(value))) {
        json_string_set(value, NOT_SHOWN);
    }
}

/* A gate's short text may repeat facts from its detail, without the image's name. */
static void hide_short(const struct hidden *hidden, json_t *gate)
{
    const char *detail = json_member_string(gate, "detail");
    const char *words = json_member_string(gate, "short");
    const char *code = json_member_string(gate, "code");

    if (detail != NULL && words != NULL && text_is_hidden(hidden, detail) &&
        (strstr(detail, words) != NULL || (code != NULL && gate_brief_names_findings(code)))) {
        json_object_set_new(gate, "short", json_string(NOT_SHOWN));
    }
}

/* Only these members may name images; ids and types come from the pipeline. */
static void hide_in_gates(const struct hidden *hidden, json_t *gates)
{
    json_t *gate;
    size_t i;

    json_array_foreach(gates, i, gate)
    {
        hide_short(hidden, gate);
        hide_texts(hidden, json_object_get(gate, "detail"));
        hide_texts(hidden, json_object_get(gate, "cause"));
        hide_texts(hidden, json_object_get(gate, "fix"));
        hide_texts(hidden, json_object_get(gate, "fixes"));
    }
}

/* The summary repeats the text of the gate that refuses, or else the promotion's stored text. */
static void hide_history(const struct promotion *promotion, json_t *document)
{
    struct bytes summary = json_member_bytes(document, "summary");
    bool is_by_history = bytes_starts_with(summary, BYTES_LITERAL("gate " HISTORY_CHECK ": "));
    json_t *gates = json_object_get(document, "gates"), *gate;
    size_t i;

    if (bytes_ends_with(summary, promotion->text)) {
        history_check_hide(promotion->code, document, "summary");
    }
    history_check_hide(promotion->code, document, "end_reason");
    json_array_foreach(gates, i, gate)
    {
        history_check_hide(json_member_bytes(gate, "code"), gate, "detail");
        if (is_by_history) {
            history_check_hide(json_member_bytes(gate, "code"), document, "summary");
        }
    }
}

static void hide_in_summary(const struct hidden *hidden, json_t *document)
{
    if (hidden->has_target) {
        hide_history(hidden->promotion, document);
    }
    hide_in_gates(hidden, json_object_get(document, "gates"));
    hide_texts(hidden, json_object_get(document, "summary"));
    remedy_add_to_promotion(document); /* Last, so that it repeats nothing that is hidden. */
}

/* --- documents -------------------------------------------------------------------------------- */

#define MOVED_NAME_MAX 512

/* The name of the item's tag in the member "moved". */
static void moved_name(const struct promotion_item *item, size_t i, char name[MOVED_NAME_MAX])
{
    snprintf(name, MOVED_NAME_MAX, "%.*s:%.*s", BYTES_ARG(item->target),
             BYTES_ARG(item->tags[i].name));
}

static void drop_moved(const struct promotion_item *item, json_t *moved)
{
    char name[MOVED_NAME_MAX];

    for (size_t i = 0; i < item->n_tags; i++) {
        moved_name(item, i, name);
        json_object_del(moved, name);
    }
}

json_t *promotion_item_version(struct catalog_txn *txn, const struct access_view *access,
                               const struct promotion_item *item)
{
    struct version_choice choice = {.in = {txn, access, item->target}, .digest = &item->root};
    bool sees_target = access_view_may(access, SEES_TARGET, item->target);
    json_t *version;

    if (!sees_target) {
        choice.in.repository = item->source;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        version_choice_add(&choice, item->tags[i].name);
    }
    version = version_choice_json(&choice);
    if (json_is_null(version) && sees_target &&
        access_view_may(access, SEES_SOURCE, item->source)) {
        json_decref(version);
        version = image_version_json(&(struct tags_view){txn, access, item->source}, &item->root);
    }
    return version;
}

/* Name the image of an item, and those that its tags leave. view: of the item. */
static void add_versions(struct catalog_txn *txn, const struct access_view *access,
                         const struct promotion_item *item, json_t *view, json_t *moved)
{
    const struct tags_view target = {txn, access, item->target};
    json_t *version = promotion_item_version(txn, access, item);
    bool sees_target = access_view_may(access, SEES_TARGET, item->target);
    char name[MOVED_NAME_MAX];

    for (size_t i = 0; i < item->n_tags; i++) {
        json_object_set_new(json_array_get(json_object_get(view, "tags"), i), "expect_version",
                            sees_target ? image_version_json(&target, &item->tags[i].expect)
                                        : json_null());
        moved_name(item, i, name);
        json_object_set(json_object_get(moved, name), "version", version);
    }
    json_object_set_new(view, "version", version);
}

void promotion_add_approvers(struct exchange *exchange, struct catalog_txn *txn,
                             const struct promotion *promotion, const struct evaluation *evaluation,
                             json_t *document)
{
    view_add_approvers(txn, promotion, agreed_time_ms(exchange_worker(exchange)), evaluation,
                       exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE),
                       json_object_get(document, "gates"));
}

/* For an open promotion, after its evaluation. */
static void add_for_caller(struct exchange *exchange, struct catalog_txn *txn,
                           const struct promotion *promotion, const struct evaluation *evaluation,
                           json_t *document)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage = NULL;
    struct promotion_you you;

    if (policy_load(txn, promotion->pipeline, &pipeline, NULL) == OK) {
        stage = pipeline_stage(pipeline, promotion->to);
    }
    view_add_briefs(txn, stage, promotion, agreed_time_ms(exchange_worker(exchange)), evaluation,
                    json_object_get(document, "gates"));
    promotion_add_approvers(exchange, txn, promotion, evaluation, document);
    if (promotion->id.size > 0) { /* Not a dry run. */
        promotion_you_find(exchange, txn, stage, promotion, evaluation, &you);
        json_object_set_new(document, "you", promotion_you_json(&you));
    }
    pipeline_release(pipeline);
}

/* Linked promotions that are hidden, or were removed from the history, are only counted. */
static void add_linked(const struct exchange *exchange, struct catalog_txn *txn,
                       const struct promotion *promotion, json_t *document)
{
    json_t *list = json_array();
    size_t n = linked_count(promotion->linked);

    for (size_t i = 0; i < n; i++) {
        struct bytes id = linked_id(promotion->linked, i);
        struct promotion other;

        if (bytes_equal(id, promotion->id) || promotion_load(txn, id, &other) != OK) {
            continue;
        }
        if (promotion_is_visible(exchange, txn, &other)) {
            json_array_append_new(list, json_pack("{s:o, s:o, s:s}", "id", json_of_text(id), "to",
                                                  json_of_text(other.to), "state",
                                                  promotion_state_name(other.state)));
        }
        promotion_destroy(&other);
    }
    json_object_set_new(document, "linked_omitted",
                        json_integer((json_int_t)(n - 1 - json_array_size(list))));
    json_object_set_new(document, "linked", list);
}

/* "releases": what the promotion does in each of its repositories that the caller may see. */
static void add_effects(struct catalog_txn *txn, const struct access_view *access,
                        const struct promotion *promotion, json_t *document)
{
    struct pipeline *pipeline = NULL;
    json_t *effects = json_array();

    for (size_t i = 0; i < promotion_size(promotion); i++) {
        struct bytes target = promotion->items[i].target;
        json_t *effect = promotion_begins_target(promotion, i) &&
                                 access_view_may(access, SEES_TARGET, target)
                             ? release_effect_json(txn, promotion, target, &pipeline)
                             : NULL;

        if (effect != NULL) {
            json_array_append_new(effects, effect);
        }
    }
    json_object_set_new(document, "releases", effects);
    pipeline_release(pipeline);
}

json_t *promotion_visible_view(struct exchange *exchange, struct catalog_txn *txn,
                               const struct promotion *promotion,
                               const struct evaluation *evaluation)
{
    json_t *document = view_promotion(txn, promotion, evaluation);
    json_t *items = json_object_get(document, "items"), *moved = json_object_get(document, "moved");
    struct access_view access;
    struct hidden hidden;
    size_t i;

    if (evaluation != NULL && promotion->state == PROMOTION_OPEN) {
        add_for_caller(exchange, txn, promotion, evaluation, document);
        layers_explain(exchange_worker(exchange), evaluation, document);
        json_object_set_new(document, "plan_number", json_integer((json_int_t)promotion->plans));
    }
    if (promotion->state != PROMOTION_OPEN && promotion->state != PROMOTION_COMMITTED) {
        json_object_set_new(document, "end_reason", json_of_text(promotion->text));
    }
    if (promotion->linked.size > 0) {
        add_linked(exchange, txn, promotion, document);
    }
    if (stage_receipts_are_pending(txn, promotion->id)) {
        json_object_set_new(document, "receipts_pending", json_true());
    }
    hidden_find(&hidden, exchange, txn, promotion);
    exchange_view_access(exchange, txn, &access);
    for (i = promotion->n_items; i-- > 0;) {
        if (hidden.items[i]) {
            json_array_remove(items, i);
            drop_moved(&promotion->items[i], moved);
        } else {
            add_versions(txn, &access, &promotion->items[i], json_array_get(items, i), moved);
        }
    }
    add_effects(txn, &access, promotion, document);
    withdrawn_describe(exchange, txn, promotion, document);
    hide_in_summary(&hidden, document);
    hide_texts(&hidden, json_object_get(document, "you"));
    hide_texts(&hidden, json_object_get(document, "end_reason"));
    return document;
}

void promotion_hide_texts(const struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion, json_t *document)
{
    struct hidden hidden;

    hidden_find(&hidden, exchange, txn, promotion);
    hide_in_summary(&hidden, document);
}
