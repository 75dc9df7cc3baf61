#include "node/api/config/config_plan.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/access/leavers.h"
#include "node/api/config/kinds.h"
#include "node/api/mirrors/mirrors.h"
#include "node/api/removals.h"
#include "node/api/setting_patterns.h"
#include "node/http/handler/propose.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Objects are compared by the commands that would create them: "1h" and "60m", or a list in another
 * order, are equal if the cluster stores the same for both. */

struct planning {
    struct config_plan *plan;
    struct catalog_txn *txn;
    struct bytes actor;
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
                            .actor = planning->actor,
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

/* Do both give the same command? */
static bool is_same(struct planning *planning, struct bytes name, json_t *before, json_t *after)
{
    json_t *plain = without_secret(planning->kind, after);
    struct buffer a = {}, b = {};
    struct reason *why = planning->why, unused;
    bool same = json_equal(before, plain);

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
static void blame(struct planning *planning, const struct config_step *step)
{
    struct reason what;

    config_plan_step_name(step, &what);
    reason_prefix(planning->why, "%s", what.text);
    planning->plan->refused = config_plan_step_detail(step);
}

/* Takes ownership of the objects. */
static enum error add_step(struct planning *planning, enum config_action action, struct bytes name,
                           json_t *before, json_t *after)
{
    struct config_plan *plan = planning->plan;
    struct config_step step = {planning->handler, action, name, before, after, {}, false};
    const struct pattern_scope scope = {planning->txn, planning->all};
    enum error error = setting_patterns_check(&scope, planning->kind->list, after, before,
                                              plan->patterns, planning->why);

    error = error != OK ? error : write_command(planning, name, after, &step.command);
    if (error == OK && buffer_status(&step.command) != OK) {
        error = fail(planning->why, ERROR_TOO_LARGE, "this is too large for one change");
    }
    if (error != OK) {
        blame(planning, &step);
    } else if (step.command.size > 0 && plan->n == BUNDLE_MAX) {
        error = refuse_more(planning->why);
    }
    if (error != OK || step.command.size == 0) { /* No command: the object stays. */
        step_release(&step);
        return error;
    }
    if (after != NULL && planning->handler->conceal != NULL) {
        planning->handler->conceal(planning->txn, name, after);
    }
    plan->steps = memory_resize_array(plan->steps, plan->n + 1, sizeof *plan->steps);
    plan->steps[plan->n++] = step;
    return OK;
}

/* A mirror has its deny list among its tags. */
static json_t *deny_of(const json_t *object)
{
    const json_t *tags = json_object_get(object, "tags");

    return json_object_get(json_is_object(tags) ? tags : object, "deny");
}

static enum error plan_object(struct planning *planning, const char *key, json_t *after)
{
    json_t *before = json_object_get(planning->current, key);
    const json_t *stated = deny_of(after);
    struct bytes name;

    (void)!name_of(planning->kind, after, &name);
    if (before == NULL && planning->handler->hidden != NULL) {
        before = planning->handler->hidden(planning->txn, name);
        if (before != NULL) { /* planning->current owns it. */
            json_object_set_new(planning->current, key, before);
        }
    }
    if (removals_settle(planning->kind, before, after, BYTES_NONE, planning->why) != OK) {
        blame(planning, &(struct config_step){.handler = planning->handler, .name = name});
        return ERROR_INVALID;
    }
    if (stated == NULL && json_array_size(deny_of(after)) > 0) {
        json_array_append_new(planning->plan->kept,
                              json_pack("{s:s, s:o, s:O}", "kind", planning->kind->list, "name",
                                        json_of_text(name), "deny", deny_of(after)));
    }
    if (before != NULL && is_same(planning, name, before, after)) {
        return OK;
    }
    return add_step(planning, before != NULL ? CONFIG_CHANGE : CONFIG_ADD, name,
                    json_incref(before), json_incref(after));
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

static enum error plan_removals(struct planning *planning)
{
    enum error error = OK;
    const char *key;
    json_t *before;

    if (planning->handler->remove == NULL) {
        return OK;
    }
    json_object_foreach(planning->current, key, before)
    {
        struct bytes name;

        if (error == OK && json_object_get(planning->wanted, key) == NULL) {
            (void)!name_of(planning->kind, before, &name);
            error = add_step(planning, CONFIG_REMOVE, name, json_incref(before), NULL);
        }
    }
    return error;
}

static enum error plan_kind(struct planning *planning, const json_t *wanted, bool removes)
{
    json_t *list = planning->handler->list(planning->txn);
    enum error error = index_objects(planning, list, &planning->current);

    planning->wanted = NULL;
    error = error != OK ? error : index_objects(planning, wanted, &planning->wanted);
    if (error == OK) {
        error = removes ? plan_removals(planning) : plan_objects(planning);
    }
    json_decref(planning->current);
    json_decref(planning->wanted);
    json_decref(list);
    return error;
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
            blame(planning, step);
        }
    }
    json_decref(changed);
    return error;
}

/* --- all kinds -------------------------------------------------------------------------------- */

static enum error check_kinds(const json_t *wanted, struct reason *why)
{
    const char *names[KINDS + 1] = {NULL};
    enum error error;

    for (size_t i = 0; i < KINDS; i++) {
        names[i] = form_kinds[i].list;
    }
    if (!json_is_object(wanted)) {
        return fail(why, ERROR_INVALID,
                    "settings must be lists grouped by kind, such as {\"groups\": [...]}");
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

enum error config_plan_make(struct catalog_txn *txn, const json_t *wanted, bool prune,
                            struct bytes actor, struct config_plan *out, struct reason *why)
{
    struct planning planning = {.plan = out, .txn = txn, .actor = actor, .why = why};
    enum error error = check_kinds(wanted, why);
    json_t *all;

    *out = (struct config_plan){};
    if (error != OK) {
        return error;
    }
    out->patterns = json_object();
    out->kept = json_array();
    planning.all = all = mirrors_with_remotes(txn, wanted);
    command_id_make(&planning.id);
    out->seen = catalog_settings_index(txn);
    for (size_t i = 0; i < 2 * (size_t)KINDS && error == OK; i++) {
        bool removes = i >= KINDS;
        const json_t *list;

        planning.handler = setting_handlers[removes ? 2 * (size_t)KINDS - 1 - i : i];
        planning.kind = planning.handler->kind;
        list = json_object_get(all, planning.kind->list);
        /* Only kinds that the files themselves have are pruned. */
        if (removes ? prune && json_object_get(wanted, planning.kind->list) != NULL
                    : list != NULL) {
            error = plan_kind(&planning, list, removes);
        }
    }
    error = error != OK ? error : check_leavers(&planning);
    json_decref(all);
    return error;
}

json_t *config_export(struct catalog_txn *txn)
{
    json_t *all = json_object();

    for (size_t i = 0; i < KINDS; i++) {
        json_object_set_new(all, form_kinds[i].list, setting_handlers[i]->list(txn));
    }
    return all;
}

/* --- for people ------------------------------------------------------------------------------- */

/* The members in which an object differs from another one (NULL: all), without its secret. */
static json_t *difference(const struct form_kind *kind, const json_t *object, const json_t *other)
{
    json_t *shown = json_object(), *value;
    const char *key;

    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        const json_t *there = json_object_get(other, key);

        if (there == NULL || !json_equal(value, there)) {
            json_object_set(shown, key, value);
        }
    }
    for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
        if (field->is_secret && json_object_get(shown, form_api_name(field)) != NULL) {
            json_object_set_new(shown, form_api_name(field), json_string("(new)"));
        }
    }
    return shown;
}

static json_t *spelled(const struct form_kind *kind, json_t *object, bool as_document)
{
    return as_document && object != NULL ? form_write(kind, object) : json_incref(object);
}

json_t *config_plan_json(const struct config_plan *plan, bool as_documents)
{
    static const char *const actions[] = {
        [CONFIG_ADD] = "add", [CONFIG_CHANGE] = "change", [CONFIG_REMOVE] = "remove"};
    json_t *list = json_array();

    for (size_t i = 0; i < plan->n; i++) {
        const struct config_step *step = &plan->steps[i];
        json_t *object = json_pack("{s:s, s:o, s:s}", "kind", step->handler->kind->list, "name",
                                   json_of_text(step->name), "action", actions[step->action]);
        json_t *before = spelled(step->handler->kind, step->before, as_documents);
        json_t *after = spelled(step->handler->kind, step->after, as_documents);

        json_object_set_new(object, "before",
                            before != NULL ? difference(step->handler->kind, before, after)
                                           : json_null());
        json_object_set_new(object, "after",
                            after != NULL ? difference(step->handler->kind, after, before)
                                          : json_null());
        json_decref(before);
        json_decref(after);
        json_array_append_new(list, object);
    }
    return list;
}
