#include "node/api/promotion/body.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "node/http/exchange.h"
#include "promotion/lifecycle/create.h"
#include "promotion/plans/linked.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"

#include <stdio.h>
#include <stdlib.h>

static enum error add_tags(const json_t *item, const char *key, const char *place,
                           struct promotion_request_item *out, struct reason *why)
{
    const json_t *list = json_object_get(item, key);
    size_t i;

    if (list != NULL && !json_is_array(list)) {
        return fail(why, ERROR_INVALID, "%s: %s must be a list of tags", place, key);
    }
    for (i = 0; i < json_array_size(list); i++) {
        if (out->n_tags == PROMOTION_TAGS_MAX || !json_is_string(json_array_get(list, i))) {
            return fail(why, ERROR_INVALID, "%s: %s must be a list of at most %d tags, as strings",
                        place, key, PROMOTION_TAGS_MAX);
        }
        out->tags[out->n_tags++] = json_bytes(json_array_get(list, i));
    }
    return OK;
}

static enum error parse_image(const json_t *item, const char *place, const char *const *allowed,
                              struct promotion_request_item *out, struct reason *why)
{
    const json_t *digest = json_object_get(item, "digest");
    enum error error = document_check_members(item, place, allowed, NULL, why);

    error = error != OK ? error : document_text(item, place, "repo", &out->source, why);
    error = error != OK ? error : document_text(item, place, "tag", &out->tag, why);
    if (error == OK && digest != NULL && digest_parse(json_bytes(digest), &out->root) != OK) {
        return fail(why, ERROR_INVALID, "%s: digest must be \"sha256:\" and 64 hex digits", place);
    }
    return error;
}

static enum error parse_item(const json_t *item, size_t number, struct promotion_request_item *out,
                             struct reason *why)
{
    static const char *const allowed[] = {"repo", "digest", "tag", "tags", "channels", NULL};
    char place[32];
    enum error error;

    snprintf(place, sizeof place, "item %zu", number + 1);
    error = parse_image(item, place, allowed, out, why);
    error = error != OK ? error : add_tags(item, "tags", place, out, why);
    return error != OK ? error : add_tags(item, "channels", place, out, why);
}

static enum error parse_withdrawal(const json_t *item, size_t number,
                                   struct promotion_request_item *out, struct reason *why)
{
    static const char *const allowed[] = {"repo",         "digest",  "tag", "delete_tags",
                                          "keep_release", "release", NULL};
    char place[48];
    enum error error;

    snprintf(place, sizeof place, "withdraw, entry %zu", number + 1);
    error = parse_image(item, place, allowed, out, why);
    error = error != OK ? error : add_tags(item, "delete_tags", place, out, why);
    error = error != OK ? error : document_text(item, place, "release", &out->release, why);
    return error != OK ? error
                       : document_bool(item, place, "keep_release", &out->keeps_release, why);
}

static enum error parse_items(const json_t *document, struct promotion_request *out,
                              struct reason *why)
{
    const json_t *items = json_object_get(document, "items");
    const json_t *withdraw = json_object_get(document, "withdraw");
    size_t size = json_array_size(items) + json_array_size(withdraw);
    enum error error = OK;

    if ((withdraw != NULL && !json_is_array(withdraw)) ||
        json_array_size(withdraw) > PROMOTION_ITEMS_MAX) {
        return fail(why, ERROR_INVALID, "withdraw must be a list of at most %d images",
                    PROMOTION_ITEMS_MAX);
    }
    if ((items != NULL && !json_is_array(items)) || size == 0 ||
        json_array_size(items) > PROMOTION_ITEMS_MAX) {
        return fail(why, ERROR_INVALID, "items must be a list of 1 to %d images",
                    PROMOTION_ITEMS_MAX);
    }
    out->items = memory_zero_array(size, sizeof *out->items);
    for (; out->n_items < json_array_size(items) && error == OK; out->n_items++) {
        error = parse_item(json_array_get(items, out->n_items), out->n_items,
                           &out->items[out->n_items], why);
    }
    for (; out->n_leaving < json_array_size(withdraw) && error == OK; out->n_leaving++) {
        error = parse_withdrawal(json_array_get(withdraw, out->n_leaving), out->n_leaving,
                                 &out->items[out->n_items + out->n_leaving], why);
    }
    return error;
}

/* Call it after parse_items(). */
static enum error parse_terms(const json_t *document, struct promotion_request *out,
                              struct reason *why)
{
    static const char *const holds[] = {"stage", "repository",
                                        NULL}; /* As in enum rollback_hold. */
    static const char place[] = "promotion";
    struct rollback_terms *terms = &out->rollback;
    enum error error =
        document_number(document, place, "revision", 1, INT64_MAX, &terms->revision, why);
    size_t hold = out->n_items == 0 && terms->revision == 0 ? ROLLBACK_HOLDS_NONE
                                                            : ROLLBACK_HOLDS_STAGE;

    error = error != OK ? error
                        : document_number(document, place, "preview_index", 1, INT64_MAX,
                                          &terms->preview_index, why);
    error = error != OK ? error : document_choice(document, place, "hold", holds, &hold, why);
    terms->hold = (enum rollback_hold)hold;
    if (error == OK) {
        error = document_bool(document, place, "revision_is_chosen", &terms->is_chosen, why);
    }
    if (error == OK && terms->is_chosen && terms->revision == 0) {
        return fail(why, ERROR_INVALID, "revision_is_chosen requires revision");
    }
    return error != OK ? error
                       : document_bool(document, place, "retire", &terms->is_retirement, why);
}

static enum error parse_expect(json_t *expect, struct promotion_request *out, struct reason *why)
{
    void *iterator = json_object_iter(expect);

    if (expect != NULL && !json_is_object(expect)) {
        return fail(why, ERROR_INVALID, "expect must be an object: {\"repo:tag\": digest or null}");
    }
    out->expects = memory_zero_array(json_object_size(expect) + 1, sizeof *out->expects);
    for (; iterator != NULL; iterator = json_object_iter_next(expect, iterator)) {
        struct promotion_expect *item = &out->expects[out->n_expects++];
        struct bytes name = bytes_of_string(json_object_iter_key(iterator));
        const json_t *digest = json_object_iter_value(iterator);
        ptrdiff_t colon = bytes_find(name, ':');

        if (colon < 0 ||
            (!json_is_null(digest) && digest_parse(json_bytes(digest), &item->digest) != OK)) {
            return fail(why, ERROR_INVALID,
                        "expect: write \"repository:tag\" and its digest, or null for absent");
        }
        item->target = bytes_slice(name, 0, (size_t)colon);
        item->tag = bytes_slice(name, (size_t)colon + 1, name.size);
    }
    return OK;
}

/* Stored as one text with sorted keys. */
static enum error parse_answers(struct promotion_body *out, struct reason *why)
{
    const json_t *answers = json_object_get(out->document, "answers"), *answer;
    const char *key;

    buffer_init(&out->answers, ANSWERS_MAX);
    if (answers == NULL) {
        /* The plan's hash covers this text, and the command line and the web UI always send it. The
         * same request must have the same plan, whichever of them makes it. */
        out->request.answers = out->request.kind == KIND_PROMOTE ? BYTES_LITERAL("{}") : BYTES_NONE;
        return OK;
    }
    json_object_foreach((json_t *)(uintptr_t)answers, key, answer)
    {
        if (!pipeline_name_is_valid(bytes_of_string(key)) || !json_is_string(answer)) {
            answers = NULL;
            break;
        }
    }
    if (!json_is_object(answers)) {
        return fail(why, ERROR_INVALID,
                    "answers must be an object of strings, such as {\"ticket\": \"CHG-1042\"}");
    }
    json_write(&out->answers, answers);
    if (buffer_status(&out->answers) != OK) {
        return fail(why, ERROR_INVALID, "answers are longer than %zu bytes", ANSWERS_MAX);
    }
    out->request.answers = buffer_view(&out->answers);
    return OK;
}

static enum error parse_stages(struct promotion_body *out, const char *place, struct reason *why)
{
    const json_t *list = json_object_get(out->document, "to");
    struct linked_stages *stages = &out->stages;
    enum error error;

    out->has_stage_list = json_is_array(list);
    if (!out->has_stage_list) {
        error = document_text(out->document, place, "to", &out->request.to, why);
        stages->names[stages->n++] = out->request.to;
        return error;
    }
    if (json_array_size(list) == 0 || json_array_size(list) > LINKED_MAX) {
        return fail(why, ERROR_INVALID, "to must be a stage, or a list of 1 to %d stages",
                    LINKED_MAX);
    }
    for (; stages->n < json_array_size(list); stages->n++) {
        stages->names[stages->n] = json_bytes(json_array_get(list, stages->n));
    }
    out->request.to = stages->names[0];
    return linked_stages_check(stages, &out->request, why);
}

static enum error parse_texts(struct promotion_body *out, const char *place, struct reason *why)
{
    enum error error = document_text(out->document, place, "pipeline", &out->request.pipeline, why);

    if (error == OK) {
        error = parse_stages(out, place, why);
    }
    return error != OK ? error
                       : document_text(out->document, place, "reason", &out->request.reason, why);
}

static enum error parse_options(struct promotion_body *out, struct reason *why)
{
    const json_t *dry_run = json_object_get(out->document, "dry_run");
    int64_t wait_s = 0;

    if (dry_run != NULL && !json_is_boolean(dry_run)) {
        return fail(why, ERROR_INVALID, "dry_run must be true or false");
    }
    if (json_is_null(json_object_get(out->document, "wait")) ||
        document_time_count(out->document, "", "wait", 1000, 0, PROMOTION_WAIT_MAX_MS / 1000,
                            &wait_s, NULL) != OK) {
        return fail(why, ERROR_INVALID, "wait must be a number of seconds from 0 to %d",
                    PROMOTION_WAIT_MAX_MS / 1000);
    }
    out->is_dry_run = json_is_true(dry_run);
    out->wait_ms = (uint64_t)wait_s * 1000;
    return OK;
}

static void hash_body(struct promotion_body *out)
{
    struct buffer text;

    json_object_del(out->document, "dry_run");
    json_object_del(out->document, "wait");
    json_object_del(out->document, "preview_index");
    buffer_init(&text, (size_t)API_BODY_MAX * 6);
    json_write(&text, out->document);
    digest_of(DIGEST_SHA256, buffer_view(&text), &out->hash);
    buffer_release(&text);
}

enum error promotion_body_parse(struct bytes json, struct promotion_body *out, struct reason *why)
{
    static const char *const allowed[] = {
        "pipeline", "kind",          "to",      "items",  "expect",
        "reason",   "answers",       "dry_run", "wait",   "withdraw",
        "revision", "preview_index", "hold",    "retire", "revision_is_chosen",
        NULL};
    /* In the order of enum promotion_kind; automatic ones cannot be requested. */
    static const char *const kinds[] = {"promote", "rollback", "sync", NULL};
    size_t kind = 0;
    enum error error;

    *out = (struct promotion_body){};
    error = json_parse(json, API_BODY_MAX, &out->document, why);
    if (error == OK) {
        error = document_check_members(out->document, "promotion", allowed, NULL, why);
    }
    if (error == OK) {
        error = document_choice(out->document, "promotion", "kind", kinds, &kind, why);
        out->request.kind = (enum promotion_kind)kind;
    }
    if (error == OK) {
        error = parse_texts(out, "promotion", why);
    }
    if (error == OK) {
        error = parse_items(out->document, &out->request, why);
    }
    if (error == OK) {
        error = parse_terms(out->document, &out->request, why);
    }
    if (error == OK) {
        error = parse_expect(json_object_get(out->document, "expect"), &out->request, why);
    }
    if (error == OK) {
        error = parse_answers(out, why);
    }
    if (error == OK) {
        error = parse_options(out, why);
    }
    if (error == OK) {
        error = promotion_request_check(&out->request, why);
    }
    if (error == OK) {
        hash_body(out);
    }
    return error;
}

void promotion_body_rename(struct promotion_body *body, size_t item, struct bytes source)
{
    json_t *text = json_stringn((const char *)source.data, source.size);
    size_t n_items = body->request.n_items;
    json_t *list = json_object_get(body->document, item < n_items ? "items" : "withdraw");

    json_object_set_new(json_array_get(list, item < n_items ? item : item - n_items), "repo", text);
    body->request.items[item].source = json_bytes(text);
}

void promotion_body_release(struct promotion_body *body)
{
    free(body->request.items);
    free(body->request.expects);
    json_decref(body->document);
    buffer_release(&body->answers);
    *body = (struct promotion_body){};
}

unsigned promotion_request_actions(enum promotion_kind kind)
{
    return ACTION_PROMOTE | (kind == KIND_ROLLBACK ? ACTION_APPROVE : 0);
}
