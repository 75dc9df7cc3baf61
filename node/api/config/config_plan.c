#include "node/api/config/config_plan.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/access/leavers.h"
#include "node/api/config/config_rights.h"
#include "node/api/config/kinds.h"
#include "node/api/config/proposals.h"
#include "node/api/config/prune.h"
#include "node/api/config/voters.h"
#include "node/api/mirrors/mirrors.h"
#include "node/api/owned.h"
#include "node/api/removals.h"
#include "node/api/setting_patterns.h"
#include "node/http/handler/propose.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Objects are compared by the commands that would create them: "1h" and "60m", or a list in another
 * order, are equal if the cluster stores the same for both. */

struct planning {
    struct config_plan *plan;
    const struct config_rights *rights;
    struct catalog_txn *txn;
    const struct config_request *request;
    struct prune_scope scope; /* It has no owner unless the request prunes. */
    struct command_id id;
    const json_t *all; /* All settings of the files. */
    const struct setting_handler *handler;
    const struct form_kind *kind; /* The handler's kind. */
    json_t *current;              /* Current objects of this kind, by name. */
    json_t *wanted;               /* Wanted objects of this kind, by name. */
    struct reason *why;
};

static void step_release(struct config_step *step)
{
    json_decref(step->before);
    json_decref(step->after);
    json_decref(step->waits);
    buffer_release(&step->command);
}

void config_plan_release(struct config_plan *plan)
{
    for (size_t i = 0; i < plan->n; i++) {
        step_release(&plan->steps[i]);
    }
    free(plan->steps);
    json_decref(plan->patterns);
    json_decref(plan->kept);
    json_decref(plan->leftovers);
    json_decref(plan->waiting);
    json_decref(plan->prunes_only);
    json_decref(plan->refused);
    *plan = (struct config_plan){};
}

void config_plan_step_name(const struct config_step *step, struct reason *out)
{
    snprintf(out->text, sizeof out->text, "the %s %.*s", form_kind_one(step->handler->kind),
             step->name.size > 0 ? (int)step->name.size : 14,
             step->name.size > 0 ? (const char *)step->name.data : "of the cluster");
}

json_t *config_plan_step_detail(const struct config_step *step)
{
    return json_pack("{s:s, s:o}", "kind", step->handler->kind->list, "name",
                     json_of_text(step->name));
}

/* --- one object ------------------------------------------------------------------------------- */

/* Read the name of an object, which is empty if it is omitted. false: it is no valid name. */
static bool name_of(const struct form_kind *kind, const json_t *object, struct bytes *out)
{
    const json_t *name = json_object_get(object, form_api_name(kind->fields));

    *out = BYTES_LITERAL("");
    if (name != NULL) {
        *out = bytes_of(json_string_value(name), json_string_length(name));
    }
    return name == NULL || (json_is_string(name) && out->size > 0 && out->size <= NAME_MAX_SIZE);
}

/* The command that makes the object; without one, the command that removes it. */
static enum error write_command(struct planning *planning, struct bytes name, json_t *object,
                                struct buffer *out)
{
    struct api_call call = {.txn = planning->txn,
                            .actor = planning->request->actor,
                            .name = name,
                            .body = object,
                            .together = planning->all,
                            .command = out,
                            .id = &planning->id,
                            .why = planning->why};
    enum error error;

    *out = api_command();
    error = object != NULL ? planning->handler->put(&call) : planning->handler->remove(&call);
    json_decref(call.answer);
    return error;
}

static json_t *without_secret(const struct form_kind *kind, json_t *object)
{
    json_t *copy = json_copy(object);

    for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
        if (field->is_secret) {
            json_object_del(copy, form_api_name(field));
        }
    }
    return copy;
}

static void set_owner(json_t *object, struct bytes owner)
{
    if (owner.size > 0) {
        json_object_set_new(object, "owner", json_of_text(owner));
    } else {
        json_object_del(object, "owner");
    }
}

/* Do both give the same command, apart from the owner? */
static bool is_same(struct planning *planning, struct bytes name, json_t *before, json_t *after)
{
    json_t *plain = without_secret(planning->kind, after);
    struct buffer a = {}, b = {};
    struct reason *why = planning->why, unused;
    bool same;

    if (planning->handler->owned != OWNED_NONE) {
        set_owner(plain, json_member_bytes(before, "owner"));
    }
    same = json_equal(before, plain);
    planning->why = &unused;
    if (!same) {
        same = write_command(planning, name, before, &a) == OK &&
               write_command(planning, name, plain, &b) == OK &&
               bytes_equal(buffer_view(&a), buffer_view(&b));
    }
    planning->why = why;
    buffer_release(&a);
    buffer_release(&b);
    json_decref(plain);
    return same;
}

static enum error refuse_more(struct reason *why)
{
    return fail(why, ERROR_TOO_LARGE,
                "there are more than %u changes, which is the limit for one request: apply a few "
                "kinds at a time (--kind)",
                BUNDLE_MAX);
}

/* Name the object that the error is about. */
static void blame(struct config_plan *plan, const struct config_step *step, struct reason *why)
{
    struct reason what;

    config_plan_step_name(step, &what);
    reason_prefix(why, "%s", what.text);
    plan->refused = config_plan_step_detail(step);
}

/* Takes ownership of what the step has. */
static enum error append_step(struct planning *planning, struct config_step *step)
{
    struct config_plan *plan = planning->plan;

    if (plan->n == BUNDLE_MAX) {
        step_release(step);
        return refuse_more(planning->why);
    }
    plan->steps = memory_resize_array(plan->steps, plan->n + 1, sizeof *plan->steps);
    plan->steps[plan->n++] = *step;
    return OK;
}

/* The step has no command yet, and its objects are borrowed. */
static enum error add_step(struct planning *planning, struct config_step step)
{
    const struct pattern_scope scope = {planning->txn, planning->all};
    enum error error = setting_patterns_check(&scope, planning->kind->list, step.after, step.before,
                                              planning->plan->patterns, planning->why);

    error = error != OK ? error : write_command(planning, step.name, step.after, &step.command);
    if (error == OK && buffer_status(&step.command) != OK) {
        error = fail(planning->why, ERROR_TOO_LARGE, "this is too large for one change");
    }
    if (error != OK) {
        blame(planning->plan, &step, planning->why);
    }
    if (error != OK || (step.command.size == 0 && !step.states_owner)) { /* The object stays. */
        buffer_release(&step.command);
        return error;
    }
    if (step.after != NULL && planning->handler->conceal != NULL) {
        planning->handler->conceal(planning->txn, step.name, step.after);
    }
    json_incref(step.before);
    json_incref(step.after);
    return append_step(planning, &step);
}

/* Leave in the step's new object the owner that it will have, or none. */
static enum error settle_owner(struct planning *planning, struct config_step *step)
{
    struct bytes stored = json_member_bytes(step->before, "owner"), stated;

    if (planning->handler->owned == OWNED_NONE) {
        return OK;
    }
    if (owned_read_owner(planning->txn, step->after, &stated, planning->why) != OK) {
        return ERROR_INVALID;
    }
    step->states_owner = stated.data != NULL &&
                         (step->before == NULL || !bytes_equal(stated, stored));
    set_owner(step->after, step->states_owner ? stated : stored);
    return OK;
}

/* Like add_step(), if only the owner differs. Without a command, a pipeline is not revised, and a
 * change that waits for its vote stays. */
static enum error add_owner_step(struct planning *planning, struct config_step step)
{
    struct bytes owner = json_member_bytes(step.after, "owner");

    step.after = json_copy(json_incref(step.before));
    set_owner(step.after, owner);
    (void)!name_of(planning->kind, step.before, &step.name);
    return append_step(planning, &step);
}

/* A mirror has its deny list among its tags. */
static json_t *deny_of(const json_t *object)
{
    const json_t *tags = json_object_get(object, "tags");

    return json_object_get(json_is_object(tags) ? tags : object, "deny");
}

/* *out is borrowed from planning->current. NULL: the object is new. */
static enum error find_current(struct planning *planning, const char *key, json_t **out)
{
    enum error error;

    *out = json_object_get(planning->current, key);
    if (*out != NULL) {
        return OK;
    }
    error = config_rights_find(planning->rights, planning->handler, bytes_of_string(key), out,
                               planning->why);
    if (*out != NULL) {
        json_object_set_new(planning->current, key, *out);
    }
    return error;
}

static enum error plan_object(struct planning *planning, const char *key, json_t *after)
{
    struct config_step step = {.handler = planning->handler, .after = after};
    bool has_deny = deny_of(after) != NULL;
    enum error error = find_current(planning, key, &step.before);

    (void)!name_of(planning->kind, after, &step.name);
    if (error == OK) {
        error = removals_settle(planning->kind, step.before, after, BYTES_NONE, planning->why);
    }
    error = error != OK ? error : settle_owner(planning, &step);
    if (error != OK) {
        blame(planning->plan, &step, planning->why);
        return error;
    }
    if (!has_deny && json_array_size(deny_of(after)) > 0) {
        json_array_append_new(planning->plan->kept,
                              json_pack("{s:s, s:o, s:O}", "kind", planning->kind->list, "name",
                                        json_of_text(step.name), "deny", deny_of(after)));
    }
    step.action = step.before != NULL ? CONFIG_CHANGE : CONFIG_ADD;
    if (step.before != NULL && is_same(planning, step.name, step.before, after)) {
        return step.states_owner ? add_owner_step(planning, step) : OK;
    }
    return add_step(planning, step);
}

/* --- one kind --------------------------------------------------------------------------------- */

/* The members that an object gets if a file omits them. The caller owns the result. */
static json_t *defaults_of(const struct form_kind *kind)
{
    json_t *defaults = json_object();

    for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
        if (field->is_reset && form_kind_has(kind, field)) {
            json_object_set_new(defaults, form_api_name(field), form_usual(field));
        }
    }
    return defaults;
}

/* Index objects by name, with defaults for omitted members. */
static enum error index_objects(struct planning *planning, const json_t *list, json_t **out)
{
    const struct form_kind *kind = planning->kind;
    json_t *defaults = defaults_of(kind);
    enum error error = OK;
    json_t *object;
    size_t i;

    *out = json_object();
    json_array_foreach(list, i, object)
    {
        json_t *whole = json_copy(object);
        struct bytes name;

        if (!json_is_object(object) || !name_of(kind, object, &name)) {
            error = fail(planning->why, ERROR_INVALID,
                         "%s, entry %zu: the string \"%s\" is missing", kind->list, i + 1,
                         form_api_name(kind->fields));
        } else if (json_object_getn(*out, (const char *)name.data, name.size) != NULL) {
            error = fail(planning->why, ERROR_INVALID, "%s: " BYTES_FMT " appears twice",
                         kind->list, BYTES_ARG(name));
        } else {
            json_object_update_missing(whole, defaults);
            json_object_setn(*out, (const char *)name.data, name.size, whole);
        }
        json_decref(whole);
        if (error != OK) {
            break;
        }
    }
    json_decref(defaults);
    return error;
}

/* Does the group have members that are new groups, and not planned yet? */
static bool waits_for_others(const struct planning *planning, const json_t *group,
                             const json_t *open)
{
    json_t *member;
    size_t i;

    json_array_foreach(json_object_get(group, "members"), i, member)
    {
        const char *name = json_string_value(member);

        if (name != NULL && strncmp(name, SUBJECT_GROUP, sizeof SUBJECT_GROUP - 1) == 0) {
            name += sizeof SUBJECT_GROUP - 1;
            if (json_object_get(open, name) != NULL &&
                json_object_get(planning->current, name) == NULL) {
                return true;
            }
        }
    }
    return false;
}

/* For nested groups, plan new inner groups first. If a round plans nothing, the remaining groups
 * form a cycle; if groups remain after many rounds, they are nested too deeply. Both are refused on
 * apply. */
static enum error plan_objects(struct planning *planning)
{
    json_t *open = json_copy(planning->wanted), *after;
    enum error error = OK;
    bool is_stuck = false;
    unsigned turns = 0;
    const char *key;
    void *next;

    while (error == OK && json_object_size(open) > 0) {
        size_t n = json_object_size(open);

        json_object_foreach_safe(open, next, key, after)
        {
            if (error == OK && (is_stuck || !waits_for_others(planning, after, open))) {
                error = plan_object(planning, key, after);
                json_object_del(open, key);
            }
        }
        is_stuck = json_object_size(open) == n || ++turns > GROUP_DEPTH_MAX;
    }
    json_decref(open);
    return error;
}

static enum error plan_removal(struct planning *planning, json_t *before)
{
    struct config_step step = {planning->handler, CONFIG_REMOVE, .before = before};

    (void)!name_of(planning->kind, before, &step.name);
    return add_step(planning, step);
}

static void spare(struct planning *planning, struct bytes owner)
{
    struct config_plan *plan = planning->plan;
    const char *key;
    json_t *value;

    if (plan->prunes_only == NULL && config_rights_manage(planning->rights, owner)) {
        plan->prunes_only = json_array();
        json_object_foreach(planning->scope.owners, key, value)
        {
            json_array_append_new(plan->prunes_only, json_string(key));
        }
    }
}

/* Does the request prune this kind? has_all_kinds: prune_scope_has_all_kinds() of the owner. */
static bool prunes_kind(const struct config_request *request, const struct setting_handler *handler,
                        bool has_all_kinds)
{
    return request->prunes && (json_object_get(request->settings, handler->kind->list) != NULL ||
                               (request->prunes_all_kinds && has_all_kinds));
}

/* Returns the new entry, which is borrowed. Pipelines come first, because they must be deleted
 * first: until then, other deletions may wait for their vote, or take their voters. */
static json_t *add_leftover(struct config_plan *plan, const struct setting_handler *handler,
                            struct bytes name)
{
    json_t *leftover =
        json_pack("{s:s, s:o}", "kind", handler->kind->list, "name", json_of_text(name));

    json_array_insert_new(plan->leftovers,
                          handler->owned == OWNED_PIPELINE ? 0 : json_array_size(plan->leftovers),
                          leftover);
    return leftover;
}

static enum error prune_object(struct planning *planning, struct bytes name, json_t *before)
{
    const struct setting_handler *handler = planning->handler;
    const struct ownership setting = {handler->owned, name, json_member_bytes(before, "owner")};
    enum prune_verdict verdict = prune_judge(&planning->scope, handler, setting.owner);
    struct reason why;

    if (!prunes_kind(planning->request, handler,
                     prune_scope_has_all_kinds(&planning->scope, setting.owner))) {
        return OK;
    }
    if (verdict == PRUNE_REMOVE) {
        if (config_rights_check_removal(planning->rights, planning->request->actor, &setting,
                                        &why) == OK) {
            return plan_removal(planning, before);
        }
        json_object_set_new(add_leftover(planning->plan, handler, name), "reason",
                            json_of_text(bytes_of_string(why.text)));
    } else if (verdict == PRUNE_SPARE) {
        spare(planning, setting.owner);
    } else if (planning->kind->always == NULL) {
        (void)add_leftover(planning->plan, handler, name);
    }
    return OK;
}

static enum error plan_pruning(struct planning *planning)
{
    enum error error = OK;
    const char *key;
    json_t *before;

    json_object_foreach(planning->current, key, before)
    {
        if (error == OK && json_object_get(planning->wanted, key) == NULL) {
            error = prune_object(planning, bytes_of_string(key), before);
        }
    }
    return error;
}

/* Removals by name. planning->current loses them, so that none is planned twice. */
static enum error plan_removals(struct planning *planning, const json_t *names)
{
    enum error error = OK;

    for (size_t i = 0; i < json_array_size(names) && error == OK; i++) {
        const char *key = json_string_value(json_array_get(names, i));
        json_t *before = key != NULL ? json_object_get(planning->current, key) : NULL;

        if (before == NULL || planning->handler->remove == NULL ||
            json_object_get(planning->wanted, key) != NULL) {
            return fail(
                planning->why, ERROR_INVALID,
                "remove: %s, entry %zu: this must be the name of a setting that exists, can "
                "be removed, and is not in settings",
                planning->kind->list, i + 1);
        }
        error = plan_removal(planning, before);
        json_object_del(planning->current, key);
    }
    return error;
}

/* Release the indexes with close_kind(), also after an error. */
static enum error open_kind(struct planning *planning, const struct setting_handler *handler)
{
    json_t *list = owned_list(planning->txn, handler, &planning->rights->reader);
    enum error error;

    planning->handler = handler;
    planning->kind = handler->kind;
    planning->wanted = NULL;
    error = index_objects(planning, list, &planning->current);
    json_decref(list);
    return error != OK
               ? error
               : index_objects(planning, json_object_get(planning->all, handler->kind->list),
                               &planning->wanted);
}

static void close_kind(struct planning *planning)
{
    json_decref(planning->current);
    json_decref(planning->wanted);
}

/* --- the voters of pipelines ------------------------------------------------------------------ */

/* The subject of a user or a group, which may be stored in text. Empty for other kinds. */
static struct bytes subject_of(const struct form_kind *kind, struct bytes name,
                               struct group_subject *text)
{
    if (kind == &form_kinds[KIND_GROUP]) {
        return subject_of_group(name, text);
    }
    return kind == &form_kinds[KIND_USER] ? name : BYTES_LITERAL("");
}

/* The users and groups that the plan removes, or advises to remove: an object with the leftover of
 * each subject, or true. */
static json_t *find_going(const struct config_plan *plan)
{
    json_t *going = json_object(), *leftover;
    struct group_subject text;
    struct bytes subject;
    size_t i;

    for (i = 0; i < plan->n; i++) {
        if (plan->steps[i].action == CONFIG_REMOVE) {
            subject = subject_of(plan->steps[i].handler->kind, plan->steps[i].name, &text);
            json_object_setn_new(going, (const char *)subject.data, subject.size, json_true());
        }
    }
    json_array_foreach(plan->leftovers, i, leftover)
    {
        if (json_object_get(leftover, "reason") == NULL) {
            subject = subject_of(form_kind_find(json_member_string(leftover, "kind")),
                                 json_member_bytes(leftover, "name"), &text);
            json_object_setn(going, (const char *)subject.data, subject.size, leftover);
        }
    }
    json_object_del(going, "");
    return going;
}

/* Turn the removals of voters that a pipeline needs into leftovers. */
static void keep_voters(struct planning *planning)
{
    struct config_plan *plan = planning->plan;
    json_t *going = find_going(plan), *pipeline;
    json_t *needed = voters_find_needed(planning->txn, planning->all, going);
    const char *key;
    size_t n = 0;

    for (size_t i = 0; i < plan->n; i++) {
        struct config_step *step = &plan->steps[i];
        struct group_subject text;
        struct bytes subject = subject_of(step->handler->kind, step->name, &text);

        if (json_object_getn(needed, (const char *)subject.data, subject.size) != NULL) {
            json_object_setn(going, (const char *)subject.data, subject.size,
                             add_leftover(plan, step->handler, step->name));
            step_release(step);
        } else {
            plan->steps[n++] = *step;
        }
    }
    plan->n = n;
    json_object_foreach(needed, key, pipeline)
    {
        json_object_set(json_object_get(going, key), "needed_by", pipeline);
    }
    json_decref(needed);
    json_decref(going);
}

/* --- changes that wait for a vote ------------------------------------------------------------- */

/* Do the files want the setting as it is, or, if it does not exist yet, not at all? Otherwise the
 * plan's own command continues or replaces the proposal, or the files are about other things. */
static bool is_unwanted(const struct planning *planning, const struct setting_proposal *proposal)
{
    const struct setting_handler *handler = proposal->handler;

    for (size_t i = 0; i < planning->plan->n; i++) {
        const struct config_step *step = &planning->plan->steps[i];

        if (step->handler == handler && step->command.size > 0 &&
            bytes_equal(step->name, proposal->name)) {
            return false;
        }
    }
    return owned_exists(planning->txn, handler->owned, proposal->name)
               ? setting_find(handler->kind, json_object_get(planning->all, handler->kind->list),
                              proposal->name, NULL) != NULL
               : prunes_kind(planning->request, handler,
                             prune_scope_has_all_kinds(&planning->scope, proposal->owner)) &&
                     prune_scope_has(&planning->scope, proposal->owner);
}

/* It comes first, because another step may end the vote, and the withdrawal would then fail. */
static void add_withdrawal(struct planning *planning, const struct setting_proposal *proposal)
{
    struct config_plan *plan = planning->plan;
    struct config_step step = {proposal->handler, CONFIG_WITHDRAW, .command = api_command()};

    step.before = json_pack("{s:o, s:o, s:o}", "name", json_of_text(proposal->name), "owner",
                            json_of_text(proposal->owner), "pending_change",
                            json_of_digest(&proposal->revision));
    step.name = json_member_bytes(step.before, "name");
    command_pipeline_decide(&step.command, &planning->id, planning->request->actor,
                            proposal->pipeline, &proposal->revision, false);
    plan->steps = memory_resize_array(plan->steps, plan->n + 1, sizeof *plan->steps);
    memmove(plan->steps + 1, plan->steps, plan->n++ * sizeof *plan->steps);
    plan->steps[0] = step;
}

static void plan_proposal(void *data, const struct setting_proposal *proposal)
{
    struct planning *planning = data;

    if (!is_unwanted(planning, proposal)) {
        return;
    }
    if (bytes_equal(proposal->author, planning->request->actor) && !planning->rights->is_auditor &&
        config_rights_manage(planning->rights, proposal->owner) &&
        catalog_level(planning->txn) >= LEVEL_12 && planning->plan->n < BUNDLE_MAX) {
        add_withdrawal(planning, proposal);
        return;
    }
    json_array_append_new(planning->plan->waiting, proposal_json(proposal));
}

/* --- members that leave groups ---------------------------------------------------------------- */

static bool is_of_group(const struct config_step *step)
{
    return step->handler->kind == &form_kinds[KIND_GROUP];
}

/* For leavers_check(). The caller owns it. */
static json_t *changed_subjects(const struct config_plan *plan)
{
    json_t *changed = json_object();

    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];
        struct group_subject text;
        struct bytes subject = is_of_group(step) ? subject_of_group(step->name, &text) : step->name;

        if (form_field_find(step->handler->kind->fields, "grants") != NULL) {
            json_object_setn(changed, (const char *)subject.data, subject.size,
                             step->after != NULL ? step->after : json_null());
        }
    }
    return changed;
}

static enum error check_leavers(struct planning *planning)
{
    json_t *changed = changed_subjects(planning->plan);
    enum error error = OK;

    for (size_t i = 0; i < planning->plan->n && error == OK; i++) {
        const struct config_step *step = &planning->plan->steps[i];

        if (is_of_group(step)) {
            error = leavers_check(planning->txn, changed, step->name, planning->why);
        }
        if (error != OK) {
            blame(planning->plan, step, planning->why);
        }
    }
    json_decref(changed);
    return error;
}

/* Two plans could each rely on a deny rule from which the other one releases a member. */
static bool depends_on_others(const struct planning *planning, const struct config_step *step)
{
    static const char *const keys[] = {"members", "outside"};

    for (size_t k = 0; k < sizeof keys / sizeof keys[0] && is_of_group(step); k++) {
        const json_t *members = json_object_get(step->before, keys[k]);

        if (json_array_size(members) > 0 &&
            !json_equal(members, json_object_get(step->after, keys[k]))) {
            return leavers_are_judged(planning->txn, step->name);
        }
    }
    return false;
}

static bool is_narrow(const struct planning *planning)
{
    for (size_t i = 0; i < planning->plan->n; i++) {
        if (depends_on_others(planning, &planning->plan->steps[i])) {
            return false;
        }
    }
    return catalog_level(planning->txn) >= LEVEL_12;
}

/* --- the caller ------------------------------------------------------------------------------- */

static enum error check_own_access(struct planning *planning)
{
    struct config_plan *plan = planning->plan;
    json_t *groups = json_object();
    enum error error = OK;

    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];

        if (step->action == CONFIG_REMOVE && is_of_group(step)) {
            json_object_setn_new(groups, (const char *)step->name.data, step->name.size,
                                 json_true());
        }
    }
    for (size_t i = 0; i < plan->n && error == OK; i++) {
        const struct config_step *step = &plan->steps[i];

        if (step->action == CONFIG_REMOVE) {
            error = prune_check_own_access(planning->txn, planning->request->actor, step->handler,
                                           step->name, groups, planning->why);
        }
        if (error != OK) {
            blame(plan, step, planning->why);
        }
    }
    json_decref(groups);
    return error;
}

enum error config_plan_check_rights(struct config_plan *plan, const struct config_rights *rights,
                                    struct reason *why)
{
    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];

        if (config_rights_check_change(rights, step->handler, step->before, step->after, why) !=
            OK) {
            blame(plan, step, why);
            return ERROR_DENIED;
        }
    }
    return OK;
}

/* --- all kinds -------------------------------------------------------------------------------- */

static enum error check_kinds(const json_t *wanted, const char *member, struct reason *why)
{
    const char *names[KINDS + 1] = {NULL};
    enum error error;

    for (size_t i = 0; i < KINDS; i++) {
        names[i] = form_kinds[i].list;
    }
    if (!json_is_object(wanted)) {
        return fail(why, ERROR_INVALID,
                    "%s must be lists grouped by kind, such as {\"groups\": [...]}", member);
    }
    error = document_check_members(wanted, "the settings", names, NULL, why);
    for (size_t i = 0; i < KINDS && error == OK; i++) {
        const json_t *list = json_object_get(wanted, names[i]);

        if (list != NULL && !json_is_array(list)) {
            error = fail(why, ERROR_INVALID, "%s is not a list", names[i]);
        }
    }
    return error;
}

static enum error check_request(const struct config_request *request, struct reason *why)
{
    enum error error = check_kinds(request->settings, "settings", why);

    if (error == OK && request->skipped != NULL) {
        error = check_kinds(request->skipped, "skipped", why);
    }
    return error == OK && request->remove != NULL ? check_kinds(request->remove, "remove", why)
                                                  : error;
}

/* A client prunes what every cluster has by sending its bare default. Leave those out. */
static void spare_defaults(json_t *all)
{
    FORM_KIND_FOR_EACH (kind) {
        json_t *list = json_object_get(all, kind->list), *always, *others, *object;
        size_t i;

        if (kind->always == NULL || list == NULL) {
            continue;
        }
        always = json_loads(kind->always, 0, NULL);
        others = json_array();
        json_array_foreach(list, i, object)
        {
            if (!json_equal(object, always)) {
                json_array_append(others, object);
            }
        }
        json_object_set_new(all, kind->list, others);
        json_decref(always);
    }
}

/* Objects come in the order of their kinds, and go in the reverse order. */
static enum error plan_kinds(struct planning *planning, const struct config_request *request)
{
    enum error error = OK;

    for (size_t i = 0; i < KINDS && error == OK; i++) {
        if (json_array_size(json_object_get(planning->all, form_kinds[i].list)) > 0) {
            error = open_kind(planning, setting_handlers[i]);
            error = error != OK ? error : plan_objects(planning);
            close_kind(planning);
        }
    }
    for (size_t i = KINDS; i > 0 && error == OK; i--) {
        const char *list = form_kinds[i - 1].list;
        const json_t *names = json_object_get(request->remove, list);
        bool prunes = prunes_kind(request, setting_handlers[i - 1],
                                  setting_handlers[i - 1]->owned != OWNED_NONE);

        if (prunes || names != NULL) {
            error = open_kind(planning, setting_handlers[i - 1]);
            error = error != OK ? error : plan_removals(planning, names);
            error = error != OK || !prunes ? error : plan_pruning(planning);
            close_kind(planning);
        }
    }
    return error;
}

enum error config_plan_make(const struct config_rights *rights,
                            const struct config_request *request, struct config_plan *out,
                            struct reason *why)
{
    struct planning planning = {out, rights, rights->txn, request, .why = why};
    enum error error = check_request(request, why);
    json_t *all;

    *out = (struct config_plan){};
    if (error != OK) {
        return error;
    }
    out->patterns = json_object();
    out->kept = json_array();
    out->leftovers = json_array();
    out->waiting = json_array();
    out->seen = catalog_settings_index(rights->txn);
    command_id_make(&planning.id);
    planning.all = all = mirrors_with_remotes(rights->txn, request->settings);
    if (request->prunes) {
        prune_scope_make(&planning.scope, rights, request->settings, request->skipped);
        if (!prune_scope_has(&planning.scope, BYTES_NONE)) {
            spare_defaults(all);
        }
    }
    error = plan_kinds(&planning, request);
    if (error == OK && request->prunes) {
        keep_voters(&planning);
    }
    if (error == OK) {
        proposals_walk(rights, request->now_ms, plan_proposal, &planning);
    }
    error = error != OK ? error : check_leavers(&planning);
    error = error != OK || rights->is_auditor ? error : check_own_access(&planning);
    out->is_narrow = error == OK && is_narrow(&planning);
    prune_scope_release(&planning.scope);
    json_decref(all);
    return error;
}

void config_plan_digest(const struct config_plan *plan, struct digest *out)
{
    struct hasher hasher;

    hasher_init(&hasher, DIGEST_SHA256);
    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];
        const struct form_kind *kind = step->handler->kind;
        json_t *change =
            json_pack("[s, O?, o?]", kind->list, step->before, without_secret(kind, step->after));
        char *text = json_dumps(change, JSON_COMPACT | JSON_SORT_KEYS);

        CHECK(text != NULL);
        hasher_update(&hasher, bytes_of_string(text));
        free(text);
        json_decref(change);
    }
    hasher_peek(&hasher, out);
}

json_t *config_export(const struct config_rights *rights)
{
    json_t *all = json_object();

    for (size_t i = 0; i < KINDS; i++) {
        json_object_set_new(all, form_kinds[i].list,
                            owned_list(rights->txn, setting_handlers[i], &rights->reader));
    }
    return all;
}
