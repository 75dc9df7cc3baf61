#include "promotion/holds/holds.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/promotion/hold_promotions.h"
#include "node/api/promotion/promotion.h"
#include "node/api/read.h"
#include "node/api/readable.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "promotion/holds/followed_holds.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "store/catalog/command.h"
#include "store/catalog/content/platforms.h"
#include "store/catalog/table.h"

/* Freezes and quarantines: administrators set and lift them. Users see those that affect their
 * repositories or content, or a whole stage. */

/* "until" or "for", or neither. */
static enum error read_end(const json_t *body, const char *place, uint64_t now_ms, struct hold *out,
                           struct reason *why)
{
    struct bytes until = BYTES_NONE;
    uint64_t ms = 0;
    enum error error = document_text(body, place, "until", &until, why);

    if (error == OK) {
        error = document_duration(body, place, "for", &ms, why);
    }
    if (error == OK) {
        out->until_ms = now_ms + ms;
    } else if (error != ERROR_NOT_FOUND) {
        return error;
    }
    if (json_object_get(body, "until") == NULL) {
        return OK;
    }
    if (ms > 0 || clock_parse(until, &out->until_ms) != OK || out->until_ms <= now_ms) {
        return fail(why, ERROR_INVALID,
                    "until must be a time in the future, such as \"2099-12-24T18:00:00+01:00\"; or "
                    "use \"for\": \"4h\"");
    }
    return OK;
}

static enum error read_reason(const json_t *body, const char *place, struct hold *out,
                              struct reason *why)
{
    enum error error = document_text(body, place, "reason", &out->reason, why);

    if (error != OK) {
        return error;
    }
    if (out->reason.size == 0) {
        return fail(why, ERROR_INVALID,
                    "reason is missing: it is shown to everybody affected (1 to %d bytes)",
                    HOLD_REASON_MAX);
    }
    return out->reason.size <= HOLD_REASON_MAX
               ? OK
               : fail(why, ERROR_INVALID, "%s: reason must be at most %d bytes", place,
                      HOLD_REASON_MAX);
}

/* An empty scope, perhaps from a script with an unset variable, must not stop everything. */
static enum error read_scope(const json_t *body, const char *place, struct hold *out,
                             struct reason *why)
{
    static const char *const keys[] = {"pipeline", "stage", "repositories"};
    struct bytes *const texts[] = {&out->pipeline, &out->stage, &out->repositories};
    const char *empty = NULL;
    bool is_narrow = false;

    for (size_t i = 0; i < 3; i++) {
        enum error error = document_text(body, place, keys[i], texts[i], why);

        if (error != OK) {
            return error;
        }
        is_narrow = is_narrow || texts[i]->size > 0;
        empty = json_object_get(body, keys[i]) != NULL && texts[i]->size == 0 ? keys[i] : empty;
    }
    if (empty != NULL && !is_narrow) {
        return fail(why, ERROR_INVALID, "%s: %s is empty; to freeze everything, omit it", place,
                    empty);
    }
    if ((out->pipeline.size > 0 && !pipeline_name_is_valid(out->pipeline)) ||
        (out->stage.size > 0 && !pipeline_name_is_valid(out->stage))) {
        return fail(why, ERROR_INVALID,
                    "pipeline and stage must be names, and repositories must be a pattern such as "
                    "prod/**; omit any of them to match all");
    }
    return repositories_check(out->repositories, why);
}

static enum error read_freeze(const json_t *body, uint64_t now_ms, struct hold *out,
                              struct reason *why)
{
    static const char *const allowed[] = {"pipeline", "stage", "repositories", "reason", "until",
                                          "for",      NULL};
    static const char place[] = "the freeze";
    enum error error = document_check_members(body, place, allowed, NULL, why);

    if (error == OK) {
        error = read_scope(body, place, out, why);
    }
    if (error == OK) {
        error = read_reason(body, place, out, why);
    }
    return error != OK ? error : read_end(body, place, now_ms, out, why);
}

static enum error read_quarantine(const json_t *body, uint64_t now_ms, struct hold *out,
                                  struct reason *why)
{
    static const char *const allowed[] = {"digest", "mode", "reason", "until", "for", NULL};
    static const char *const modes[] = {"block-promotion", "block-pull", NULL};
    static const char place[] = "the quarantine";
    size_t mode = 0;
    enum error error = document_check_members(body, place, allowed, NULL, why);

    if (error == OK) {
        error = document_choice(body, place, "mode", modes, &mode, why);
    }
    if (error != OK) {
        return error;
    }
    out->blocks_pull = mode == 1;
    if (digest_parse(json_member_bytes(body, "digest"), &out->digest) != OK) {
        return fail(why, ERROR_INVALID, "digest must be \"sha256:\" and 64 hex digits");
    }
    error = read_reason(body, place, out, why);
    return error != OK ? error : read_end(body, place, now_ms, out, why);
}

/* --- steps ------------------------------------------------------------------------------------ */

static void write_hold(struct api_call *call, struct hold hold, uint64_t now_ms)
{
    char id[PROMOTION_ID_SIZE + 1];

    promotion_id_make(now_ms, id);
    hold.id = bytes_of(id, PROMOTION_ID_SIZE);
    command_hold_put(call->command, call->id, call->actor, &hold);
    call->answer = json_pack("{s:s, s:s}", "id", id, "kind", hold_kind_name(hold.kind));
}

static enum error freeze_post(struct api_call *call)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct hold hold = {.kind = HOLD_FREEZE};
    enum error error = read_freeze(call->body, now_ms, &hold, call->why);

    if (error != OK) {
        return error;
    }
    /* After a typing error, the user would believe that the stage is frozen. If the pipeline is
     * given, too, the log checks the stage. */
    if (hold.stage.size > 0 && hold.pipeline.size == 0 && !stage_exists(call->txn, hold.stage)) {
        return fail(call->why, ERROR_INVALID,
                    "no pipeline has a stage \"" BYTES_FMT "\": see caisson stage list",
                    BYTES_ARG(hold.stage));
    }
    write_hold(call, hold, now_ms);
    return OK;
}

static enum error quarantine_post(struct api_call *call)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct hold hold = {.kind = HOLD_QUARANTINE};
    enum error error = read_quarantine(call->body, now_ms, &hold, call->why);

    if (error == OK) {
        write_hold(call, hold, now_ms);
    }
    return error;
}

static enum error hold_delete(struct api_call *call)
{
    struct bytes reason = api_query(call, "reason");

    if (reason.size > HOLD_REASON_MAX) {
        return fail(call->why, ERROR_INVALID, "reason must be at most %d bytes", HOLD_REASON_MAX);
    }
    if (call->name.size != PROMOTION_ID_SIZE) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "there is no freeze or quarantine with this id: see GET /api/v1/holds");
    }
    command_hold_lift(call->command, call->id, call->actor, call->name, reason);
    return OK;
}

#define PLATFORMS_SHOWN 256u /* For one hold. */

/* NULL: the caller may read neither its digest nor one of its platforms. */
static json_t *quarantine_json(struct api_call *call, const struct hold *hold)
{
    json_t *readable = json_array(), *object = NULL;
    struct platforms platforms;
    struct digest platform;

    hold_platforms(call->txn, hold, &platforms);
    DIGEST_LIST_FOR_EACH (platform, buffer_view(&platforms.found)) {
        if (json_array_size(readable) < PLATFORMS_SHOWN &&
            digest_is_readable(call->exchange, call->txn, &platform)) {
            json_array_append_new(readable, json_of_digest(&platform));
        }
    }
    platforms_release(&platforms);
    if (json_array_size(readable) > 0) {
        object = view_hold(call->txn, hold);
        json_object_set(object, "platforms", readable);
    } else if (digest_is_readable(call->exchange, call->txn, &hold->digest)) {
        object = view_hold(call->txn, hold);
    }
    json_decref(readable);
    return object;
}

static enum error holds_list(struct api_call *call)
{
    json_t *list = json_array();
    json_t *hidden = query_is(call->exchange, "hidden", "true") ? json_array() : NULL;
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct hold hold;

    HOLD_FOR_EACH (hold, call->txn, now_ms) {
        bool is_quarantine = hold.kind == HOLD_QUARANTINE;
        json_t *quarantine = is_quarantine ? quarantine_json(call, &hold) : NULL;

        if (quarantine != NULL) {
            json_array_append_new(list, quarantine);
        } else if (!is_quarantine &&
                   pattern_is_readable(call->exchange, call->txn, hold.repositories)) {
            json_array_append_new(list, view_hold(call->txn, &hold));
        } else if (is_quarantine && hidden != NULL) {
            json_array_append_new(hidden, view_hidden_hold(&hold));
        }
    }
    call->answer = json_pack("{s:o, s:o*}", "holds", list, "hidden", hidden);
    return OK;
}

const struct route routes_holds[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/holds", ACCESS_LOGIN, .view = holds_list,
              .is_long = true),
    API_ROUTE(HTTP_POST_, "/api/v1/holds", ACCESS_ADMIN, .body = API_BODY_JSON, .reads_first = true,
              .patterns = "holds", .change = freeze_post, .status = 201),
    API_ROUTE(HTTP_DELETE_, "/api/v1/holds/{id}", ACCESS_ADMIN, .change = hold_delete),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/holds/{id}/promotions", ACCESS_ADMIN,
              .view = hold_promotions_list, .is_long = true),
    API_ROUTE(HTTP_POST_, "/api/v1/quarantines", ACCESS_ADMIN, .body = API_BODY_JSON,
              .reads_first = true, .change = quarantine_post, .status = 201),
    {0},
};
