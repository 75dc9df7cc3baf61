#include "promotion/holds/holds.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/promotion/hold_covering.h"
#include "node/api/promotion/hold_json.h"
#include "node/api/promotion/hold_promotions.h"
#include "node/api/promotion/hold_rights.h"
#include "node/api/promotion/promotion.h"
#include "node/api/read.h"
#include "node/api/readable.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/events/event.h"
#include "node/http/exchange.h"
#include "promotion/holds/followed_holds.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/command.h"
#include "store/catalog/content/platforms.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

/* The routes of freezes and quarantines. node/api/promotion/hold_rights.h decides who may use them.
 */

/* "until" or "for", or neither. "for" counts from the start. */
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
        out->until_ms = (out->from_ms != 0 ? out->from_ms : now_ms) + ms;
        out->for_ms = ms;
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
        return fail(why, ERROR_INVALID, "%s: %s is empty; to %s, omit it", place, empty,
                    out->kind == HOLD_FREEZE ? "freeze everything" : "cover all your repositories");
    }
    if ((out->pipeline.size > 0 && !pipeline_name_is_valid(out->pipeline)) ||
        (out->stage.size > 0 && !pipeline_name_is_valid(out->stage))) {
        return fail(why, ERROR_INVALID,
                    "pipeline and stage must be names, and repositories must be a pattern such as "
                    "prod/**; omit any of them to match all");
    }
    return repositories_check(out->repositories, why);
}

/* A start in the past is accepted, so that a job can be repeated after it. */
static enum error read_start(const json_t *body, unsigned level, struct hold *out,
                             struct reason *why)
{
    if (json_object_get(body, "from") == NULL) {
        return OK;
    }
    if (clock_parse(json_member_bytes(body, "from"), &out->from_ms) != OK || out->from_ms == 0) {
        return fail(why, ERROR_INVALID,
                    "from must be a time, such as \"2099-12-23T18:00:00+01:00\"");
    }
    return level >= LEVEL_12 ? OK
                             : fail(why, ERROR_INVALID,
                                    "a node runs an older version that cannot schedule a freeze: "
                                    "upgrade that node first");
}

static enum error read_freeze(const json_t *body, unsigned level, uint64_t now_ms, struct hold *out,
                              struct reason *why)
{
    static const char *const allowed[] = {"pipeline", "stage", "repositories", "reason",
                                          "from",     "until", "for",          NULL};
    static const char place[] = "the freeze";
    enum error error = document_check_members(body, place, allowed, NULL, why);

    error = error != OK ? error : read_scope(body, place, out, why);
    error = error != OK ? error : read_reason(body, place, out, why);
    error = error != OK ? error : read_start(body, level, out, why);
    error = error != OK ? error : read_end(body, place, now_ms, out, why);
    if (error == OK && (hold_has_ended(out, now_ms) || hold_has_ended(out, out->from_ms))) {
        return fail(why, ERROR_INVALID, "the freeze must end after its start, and in the future");
    }
    return error;
}

static enum error read_quarantine(const json_t *body, unsigned level, uint64_t now_ms,
                                  struct hold *out, struct reason *why)
{
    static const char *const allowed[] = {"digest", "repositories", "mode", "reason",
                                          "until",  "for",          NULL};
    static const char *const modes[] = {"block-promotion", "block-pull", NULL};
    static const char place[] = "the quarantine";
    size_t mode = level >= LEVEL_12 ? 1 : 0; /* All nodes of a cluster have the same default. */
    enum error error = document_check_members(body, place, allowed, NULL, why);

    if (error == OK) {
        error = document_choice(body, place, "mode", modes, &mode, why);
    }
    if (error == OK) {
        error = read_scope(body, place, out, why);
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
    if (hold.kind == HOLD_FREEZE && catalog_level(call->txn) >= LEVEL_12) {
        command_freeze_put(call->command, call->id, call->actor, &hold);
    } else {
        command_hold_put(call->command, call->id, call->actor, &hold);
    }
    call->answer = json_pack("{s:s, s:s}", "id", id, "kind", hold_kind_name(hold.kind));
}

static enum error freeze_post(struct api_call *call)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct hold hold = {.kind = HOLD_FREEZE};
    enum error error = read_freeze(call->body, catalog_level(call->txn), now_ms, &hold, call->why);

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
    error = hold_check_new(call, &hold);
    if (error == OK && hold.pipeline.size > 0) { /* The log's refusal would list its stages. */
        error = pipeline_check_visible(call->exchange, call->txn, hold.pipeline, call->why);
    }
    if (error == OK) {
        write_hold(call, hold, now_ms);
    }
    return error;
}

/* A freeze that was lifted at once has only its id and its kind. */
static enum error freeze_show(struct api_call *call)
{
    struct bytes record, id;
    struct unpacker in;
    struct hold hold;

    unpack_start(&in, call->result->body);
    id = unpack_string(&in, PROMOTION_ID_SIZE);
    if (id.size > 0) {
        json_object_set_new(call->answer, "id", json_of_text(id));
        json_object_set_new(call->answer, "repeated", json_true());
        call->status = 200;
    }
    id = json_member_bytes(call->answer, "id");
    if (table_get(call->txn, TABLE_HOLDS, id, &record) == OK) {
        hold_read(id, record, &hold);
        json_object_update_new(call->answer,
                               hold_json(call->txn, &hold, agreed_time_ms(call->worker)));
    }
    return OK;
}

constexpr unsigned PATTERNS_MAX = 20; /* The most patterns in one request for a quarantine. */

/* A hold has one pattern, so a team's quarantine without a scope becomes one hold for each of the
 * team's patterns that has the content. */
struct quarantining {
    json_t *patterns, *holds;
};

static void quarantining_release(void *state)
{
    struct quarantining *quarantining = state;

    json_decref(quarantining->patterns);
    json_decref(quarantining->holds);
}

static enum error find_patterns(struct api_call *call, const struct hold *hold)
{
    struct quarantining *state = call->state;
    bool is_given = hold->repositories.size > 0 ||
                    exchange_may_in(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE);

    state->holds = json_array();
    state->patterns = is_given ? json_pack("[o]", json_of_text(hold->repositories))
                               : hold_rights_patterns_of(call->exchange, call->txn, &hold->digest);
    if (json_array_size(state->patterns) == 0) {
        return fail(call->why, ERROR_DENIED, "no repository that you administer has this digest");
    }
    return json_array_size(state->patterns) <= PATTERNS_MAX
               ? OK
               : fail(call->why, ERROR_INVALID,
                      "this digest is in too many of your repositories: choose some with "
                      "--repositories PATTERN");
}

static enum error quarantine_post(struct api_call *call)
{
    struct quarantining *state = call->state;
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct hold hold = {.kind = HOLD_QUARANTINE};
    enum error error =
        read_quarantine(call->body, catalog_level(call->txn), now_ms, &hold, call->why);

    if (error == OK && state->patterns == NULL) {
        error = find_patterns(call, &hold);
    }
    if (error == OK) {
        hold.repositories =
            json_bytes(json_array_get(state->patterns, json_array_size(state->holds)));
        error = hold_check_new(call, &hold);
    }
    if (error != OK) {
        return error;
    }
    write_hold(call, hold, now_ms);
    json_array_append_new(state->holds,
                          json_pack("{s:O, s:o}", "id", json_object_get(call->answer, "id"),
                                    "repositories", json_of_text(hold.repositories)));
    if (hold.repositories.size > 0) {
        json_object_set(call->answer, "holds", state->holds);
    }
    call->has_more = json_array_size(state->holds) < json_array_size(state->patterns);
    return OK;
}

static enum error hold_delete(struct api_call *call)
{
    struct bytes reason = api_query(call, "reason");
    enum error error;

    if (reason.size > HOLD_REASON_MAX) {
        return fail(call->why, ERROR_INVALID, "reason must be at most %d bytes", HOLD_REASON_MAX);
    }
    error = hold_check_lift(call, call->name);
    if (error != OK) {
        return error;
    }
    command_hold_lift(call->command, call->id, call->actor, call->name, reason);
    return OK;
}

constexpr unsigned PLATFORMS_SHOWN = 256; /* For one hold. */

/* NULL: the caller may not lift it, and may read neither its digest nor one of its platforms. */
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
    } else if (digest_is_readable(call->exchange, call->txn, &hold->digest) ||
               hold_may_lift(call->exchange, call->txn, hold)) {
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
    struct settings_viewer viewer;
    struct hold hold;

    settings_viewer_init(&viewer, call->exchange, call->txn);
    HOLD_FOR_EACH_PLANNED (hold, call->txn, now_ms) {
        bool is_quarantine = hold.kind == HOLD_QUARANTINE;
        json_t *object = !hold_is_visible(&viewer, call->txn, &hold) ? NULL
                         : is_quarantine ? quarantine_json(call, &hold)
                                         : hold_json(call->txn, &hold, now_ms);

        if (object != NULL) {
            json_object_set_new(object, "may_lift",
                                json_boolean(hold_may_lift(call->exchange, call->txn, &hold)));
            json_array_append_new(list, object);
        } else if (is_quarantine && !hold.is_of_team && hidden != NULL) {
            json_array_append_new(hidden, view_hidden_hold(&hold));
        }
    }
    call->answer = json_pack("{s:o, s:o*, s:b, s:o*}", "holds", list, "hidden", hidden,
                             "is_complete", !viewer.is_cut, "cluster",
                             hidden != NULL ? json_of_text(event_history(call->txn)) : NULL);
    return hold_covering_add(call);
}

const struct route routes_holds[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/holds", ACCESS_LOGIN, .view = holds_list,
              .is_long = true),
    API_ROUTE(HTTP_POST_, "/api/v1/holds", ACCESS_LOGIN, .check = hold_check_caller,
              .body = API_BODY_JSON, .reads_first = true, .patterns = "holds",
              .change = freeze_post, .view = freeze_show, .status = 201),
    API_ROUTE(HTTP_DELETE_, "/api/v1/holds/{id}", ACCESS_LOGIN, .reads_first = true,
              .change = hold_delete),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/holds/{id}/promotions", ACCESS_LOGIN,
              .view = hold_promotions_list, .is_long = true),
    API_ROUTE(HTTP_POST_, "/api/v1/quarantines", ACCESS_LOGIN, .check = hold_check_caller,
              .body = API_BODY_JSON, .state_size = sizeof(struct quarantining),
              .state_release = quarantining_release, .reads_first = true, .patterns = "quarantines",
              .change = quarantine_post, .status = 201),
    {},
};
