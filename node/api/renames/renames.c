#include "node/api/renames/renames.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/config/unmatched.h"
#include "node/api/operation.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/http/dry_run.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/retention/retention_plan.h"
#include "store/catalog/command.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/name.h"

#define PLACE "the new name"
/* How long a renaming waits for a long history. After that, the leader moves the rest. */
constexpr unsigned HISTORY_WAIT_MS = 10000;

static enum error alias_list(struct api_call *call)
{
    json_t *list = json_array();
    struct alias alias;

    ALIAS_FOR_EACH (alias, call->txn) {
        json_array_append_new(list, json_pack("{s:o, s:o, s:o}", "name", json_of_text(alias.name),
                                              "repository", json_of_text(alias.repository), "until",
                                              json_of_time(alias.until_ms)));
    }
    call->answer = json_pack("{s:o}", "aliases", list);
    return OK;
}

static enum error alias_delete(struct api_call *call)
{
    struct bytes name = api_query(call, "name");

    if (name.size == 0 || name.size > NAME_MAX_SIZE) {
        return fail(call->why, ERROR_INVALID, "specify the alias: ?name=dev/web");
    }
    command_alias_delete(call->command, call->id, call->actor, name);
    return OK;
}

/* --- renaming --------------------------------------------------------------------------------- */

struct renaming {
    const char *from, *to; /* Borrowed from the body. */
    uint64_t until_ms;     /* Monotonic: the end of its waiting for the history. */
};

static enum error read_rename(const json_t *body, const char **from, const char **to,
                              uint64_t *alias_ms, struct reason *why)
{
    static const char *const allowed[] = {"from", "to", "alias_for", NULL};
    enum error error = document_check_members(body, PLACE, allowed, NULL, why);

    if (error == OK) {
        error = document_string(body, PLACE, "from", from, why);
    }
    if (error == OK) {
        error = document_string(body, PLACE, "to", to, why);
    }
    if (error == OK) {
        error = document_duration(body, PLACE, "alias_for", alias_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == OK && (!repository_name_is_valid(bytes_of_string(*from)) ||
                        !repository_name_is_valid(bytes_of_string(*to)))) {
        error = fail(why, ERROR_INVALID,
                     PLACE ": from and to must be repository names, such as dev/web");
    }
    return error;
}

/* Renaming must not free an image from a freeze or a quarantine. */
static enum error check_holds(struct api_call *call, struct bytes from, struct bytes to)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct hold hold;

    HOLD_FOR_EACH_PLANNED (hold, call->txn, now_ms) {
        if (hold.repositories.size > 0 && repository_glob_match(hold.repositories, from) &&
            !repository_glob_match(hold.repositories, to)) {
            return fail(call->why, ERROR_BUSY,
                        BYTES_FMT " is %s, and " BYTES_FMT
                                  " would not be: lift the %s of " BYTES_FMT ", or wait",
                        BYTES_ARG(from), hold.digest.algorithm != 0 ? "under quarantine" : "frozen",
                        BYTES_ARG(to), hold.digest.algorithm != 0 ? "quarantine" : "freeze",
                        BYTES_ARG(hold.repositories));
        }
    }
    return OK;
}

/* The rename also changes the name that promotions give the images in the target stage. */
static enum error check_holds_in(struct api_call *call, const struct stage *source,
                                 const struct stage *target, struct bytes from, struct bytes to)
{
    struct buffer before, after;
    enum error error = OK;

    buffer_init(&before, 2 * NAME_MAX_SIZE);
    buffer_init(&after, 2 * NAME_MAX_SIZE);
    if (repository_pattern_map(&source->repos, &target->repos, from, &before, NULL) == OK &&
        repository_pattern_map(&source->repos, &target->repos, to, &after, NULL) == OK) {
        error = check_holds(call, buffer_view(&before), buffer_view(&after));
    }
    buffer_release(&before);
    buffer_release(&after);
    return error;
}

static enum error check_holds_of_stages(struct api_call *call, struct bytes from, struct bytes to)
{
    struct policy_record policy;
    enum error error = OK;

    POLICY_FOR_EACH (policy, call->txn) {
        struct pipeline *pipeline;

        if (error != OK || policy_load(call->txn, policy.name, &pipeline, NULL) != OK) {
            continue;
        }
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            for (size_t k = 0; k < pipeline->n_stages && error == OK; k++) {
                error = check_holds_in(call, &pipeline->stages[i], &pipeline->stages[k], from, to);
            }
        }
        pipeline_release(pipeline);
    }
    return error;
}

struct removals {
    struct retention_plan plan;
    json_t *by_rule; /* Name -> [tag, ...] */
};

static bool removal_visit(void *data, struct bytes tag, const struct digest *digest)
{
    struct removals *removals = data;

    (void)digest;
    if (json_object_get(removals->by_rule, removals->plan.rule) == NULL) {
        json_object_set_new(removals->by_rule, removals->plan.rule, json_array());
    }
    json_array_append_new(json_object_get(removals->by_rule, removals->plan.rule),
                          json_of_text(tag));
    return true;
}

/* Append a sentence for each retention rule that would remove tags under the new name. */
static void warn_of_removals(struct api_call *call, struct bytes from, struct bytes to,
                             json_t *warnings)
{
    struct removals removals = {.plan = {.new_name = to}};
    struct usage usage;
    const char *rule;
    json_t *tags;

    catalog_usage(call->txn, from, &usage);
    /* A tag has at least three records, so a repository that takes long to judge is refused. */
    if (usage.tags > RENAME_RECORDS_MAX / 3) {
        return;
    }
    removals.by_rule = json_object();
    retention_plan_repository(call->txn, deletion_time_preview_ms(call->worker), from,
                              &removals.plan, removal_visit, &removals);
    json_object_foreach(removals.by_rule, rule, tags)
    {
        json_array_append_new(
            warnings,
            json_sprintf("the retention rule %s applies to " BYTES_FMT
                         ", and removes %zu of its tags "
                         "right after the rename, such as %s: see `caisson retention show %s`",
                         rule, BYTES_ARG(to), json_array_size(tags),
                         json_string_value(json_array_get(tags, 0)), rule));
    }
    json_decref(removals.by_rule);
    retention_plan_release(&removals.plan);
}

static enum error rename_begin(struct api_call *call)
{
    struct renaming *renaming = call->state;
    struct digest holds; /* Identifies the holds that were checked here. */
    uint64_t alias_ms = 0;
    struct bytes from, to;
    enum error error;

    *renaming = (struct renaming){"", "", clock_monotonic_ms() + HISTORY_WAIT_MS};
    error = read_rename(call->body, &renaming->from, &renaming->to, &alias_ms, call->why);
    from = bytes_of_string(renaming->from);
    to = bytes_of_string(renaming->to);
    error = error != OK ? error : check_holds(call, from, to);
    error = error != OK ? error : check_holds_of_stages(call, from, to);
    if (error == OK && exchange_is_dry_run(call->exchange)) {
        json_t *fields = json_pack("{s:o}", "warnings", settings_left_by_rename(call, from, to));

        warn_of_removals(call, from, to, json_object_get(fields, "warnings"));
        dry_run_add(call->exchange, fields);
        json_decref(fields);
    }
    if (error == OK) {
        catalog_holds_mark(call->txn, &holds);
        command_repository_rename(call->command, call->id, call->actor, from, to, alias_ms, &holds);
    }
    return error;
}

/* First the name, then the history of its tags, part by part. */
static enum error rename_step(struct api_call *call)
{
    const struct renaming *renaming = call->state;

    call->has_more = !exchange_is_dry_run(call->exchange); /* Only the history follows. */
    if (call->result == NULL) {
        return rename_begin(call);
    }
    if (catalog_history_is_due(call->txn) && clock_monotonic_ms() < renaming->until_ms) {
        command_history_move(call->command, call->id, call->actor);
    }
    return OK;
}

/* The new name stands, whatever becomes of the history. */
static enum error rename_refused(struct api_call *call, const struct command_result *result)
{
    call->has_more = false;
    return call->result != NULL ? OK : result->error;
}

static enum error rename_show(struct api_call *call)
{
    const struct renaming *renaming = call->state;

    call->answer = json_pack("{s:s, s:s}", "from", renaming->from, "to", renaming->to);
    return OK;
}

/* Each node resolves names by the entries that it has applied, so changes wait for all. */
const struct route routes_renames[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/renames", ACCESS_ADMIN, .body = API_BODY_JSON,
              .state_size = sizeof(struct renaming), .change = rename_step,
              .refused = rename_refused, .waits_for_all = true, .view = rename_show),
    API_ROUTE(HTTP_GET_, "/api/v1/aliases", ACCESS_AUDIT, .view = alias_list),
    API_ROUTE(HTTP_DELETE_, "/api/v1/aliases", ACCESS_ADMIN, .change = alias_delete,
              .waits_for_all = true),
    {},
};
