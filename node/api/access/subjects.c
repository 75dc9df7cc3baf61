#include "node/api/access/subjects.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/access/bindings.h"
#include "node/access/owner_rights.h"
#include "node/api/access/groups.h"
#include "node/api/access/robots.h"
#include "node/api/access/subject_actions.h"
#include "node/api/access/subject_revision.h"
#include "node/api/access/void_denials.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/deny_rules.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/login_trail.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name_set.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* The record that holds a subject's own grants. */
struct subject {
    struct bytes name; /* Name of the user or the group. */
    bool is_group, is_known;
    struct user_record user;
    struct group_record group;
};

static void subject_read(struct catalog_txn *txn, struct bytes text, struct subject *out)
{
    bool is_anonymous = bytes_equal_string(text, SUBJECT_ANONYMOUS);

    *out = (struct subject){.name = text, .is_group = is_anonymous};
    out->group.members = BYTES_LITERAL("\x90");
    out->group.grants = NO_GRANTS;
    out->group.revision = USER_NEW;
    if (bytes_starts_with(text, BYTES_LITERAL(SUBJECT_GROUP))) {
        out->is_group = true;
        out->name = bytes_slice(text, sizeof SUBJECT_GROUP - 1, text.size);
    }
    out->is_known = out->is_group ? catalog_group(txn, out->name, &out->group) == OK
                                  : catalog_user(txn, out->name, &out->user) == OK;
    out->group.name = out->name;
    out->is_known = out->is_known || is_anonymous;
}

static enum error refuse_unknown(struct bytes subject, struct reason *why)
{
    return fail(why, ERROR_NOT_FOUND,
                "there is no " BYTES_FMT
                ": specify an existing user or robot, group:NAME or anonymous",
                BYTES_ARG(subject));
}

enum error subject_check_name(struct api_call *call)
{
    return account_name_check_new(call->name, call->why);
}

enum error subject_read_grants(struct api_call *call, struct bytes old, struct buffer *out)
{
    struct grant_list list = {.n = 0};
    enum error error;

    if (json_object_get(call->body, "bindings") == NULL) {
        grants_unpack(old, 0, &list);
    }
    if (json_object_get(call->body, "deny") == NULL) {
        grants_unpack(old, GRANT_DENIES, &list);
    }
    error = grants_read(call->body, "bindings", 0, &list, call->why);
    error = error != OK ? error : grants_read(call->body, "deny", GRANT_DENIES, &list, call->why);
    grants_pack(&list, out);
    return error != OK || buffer_status(out) == OK
               ? error
               : fail(call->why, ERROR_INVALID, "there are too many grants for one subject");
}

enum error subject_replace_grants(struct api_call *call, struct buffer *out)
{
    struct grant_list list = {.n = 0};
    struct user_record old;
    struct buffer deny;
    enum error error;

    if (catalog_user(call->txn, call->name, &old) == OK) {
        grants_unpack(old.bindings, GRANT_DENIES, &list);
    }
    buffer_init(&deny, GRANTS_SIZE_MAX);
    grants_pack(&list, &deny);
    error = subject_read_grants(call, buffer_view(&deny), out);
    buffer_release(&deny);
    return error;
}

void subject_show_deny(json_t *object, struct bytes grants)
{
    json_t *deny = grants_json(grants, GRANT_DENIES);

    if (json_array_size(deny) > 0) {
        json_object_set(object, "deny", deny);
    }
    json_decref(deny);
}

/* --- GET -------------------------------------------------------------------------------------- */

struct grant_listing {
    json_t *object;
    const struct owner_reader *reader; /* NULL: the subject itself asks, and sees all. */
};

static bool is_hidden(const struct grant_listing *listing, struct bytes through)
{
    return listing->reader != NULL && through.size > 0 &&
           !bytes_equal_string(through, SUBJECT_ANONYMOUS) &&
           !owner_reader_sees(listing->reader, OWNED_GROUP, through);
}

static void append_grants(json_t *lists, struct bytes through, struct bytes grants)
{
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        const char *list = (grant.bits & GRANT_DENIES) != 0 ? "deny" : "grants";

        json_array_append_new(json_object_get(lists, list),
                              grant_with_source_json(&grant, through));
    }
}

static void list_grants(void *data, struct bytes through, struct bytes grants)
{
    const struct grant_listing *listing = data;

    if (!is_hidden(listing, through)) {
        append_grants(listing->object, through, grants);
    }
}

static void list_inherited(void *data, struct bytes through, struct bytes grants)
{
    const struct grant_listing *listing = data;
    json_t *object = listing->object;

    if (through.size == 0 || bytes_equal(grants, NO_GRANTS) || is_hidden(listing, through)) {
        return;
    }
    if (json_object_get(object, "inherited") == NULL) {
        json_object_set_new(object, "inherited", json_pack("{s:[], s:[]}", "grants", "deny"));
    }
    append_grants(json_object_get(object, "inherited"), through, grants);
}

void subject_show_inherited(json_t *object, struct catalog_txn *txn,
                            const struct owner_reader *reader, struct bytes subject)
{
    subject_walk(txn, subject, list_inherited, &(struct grant_listing){object, reader});
}

/* Does the subject have a password in this registry? */
static bool has_password(struct catalog_txn *txn, const struct subject *subject)
{
    return subject->is_known && !subject->is_group && !catalog_is_robot(txn, subject->name) &&
           !user_is_external(txn, &subject->user);
}

bool subject_has_password(struct catalog_txn *txn, struct bytes text)
{
    struct subject subject;

    subject_read(txn, text, &subject);
    return has_password(txn, &subject);
}

json_t *subject_groups_json(struct catalog_txn *txn, struct bytes subject)
{
    struct names names = {.n = 0};
    json_t *list = json_array();

    subject_groups(txn, subject, &names);
    for (size_t i = 0; i < names.n; i++) {
        json_array_append_new(list, json_of_text(names_at(&names, i)));
    }
    free(names.more);
    return list;
}

static json_t *account_json(struct catalog_txn *txn, const struct user_record *user)
{
    struct external_identity person;
    json_t *sources = json_array(), *object;

    EXTERNAL_IDENTITY_FOR_EACH (person, txn, user->name) {
        json_array_append_new(sources, json_of_text(person.provider));
    }
    object = json_pack("{s:o, s:o, s:b}", "groups", subject_groups_json(txn, user->name), "sources",
                       sources, "disabled", user->is_blocked);
    last_use_show(object, txn, USED_ACCOUNT, user->name);
    last_login_show(object, txn, user->name);
    return object;
}

/* reader: as in struct grant_listing. */
static enum error show_subject(struct api_call *call, const struct owner_reader *reader,
                               struct bytes name)
{
    struct subject subject;

    subject_read(call->txn, name, &subject);
    if (!subject.is_known) {
        return refuse_unknown(name, call->why);
    }
    call->answer = json_pack("{s:o, s:b, s:[], s:[]}", "subject", json_of_text(name),
                             "has_password", has_password(call->txn, &subject), "grants", "deny");
    subject_walk(call->txn, name, list_grants, &(struct grant_listing){call->answer, reader});
    if (!subject.is_group && api_query(call, "account").size > 0 &&
        (reader == NULL || reader->reads_all)) {
        json_object_set_new(call->answer, "account", account_json(call->txn, &subject.user));
    }
    return OK;
}

static enum error subject_view(struct api_call *call)
{
    struct owner_reader reader;
    enum error error;

    owned_open_reader(call, &reader);
    error = show_subject(call, &reader, call->name);
    owner_reader_close(&reader);
    return error;
}

static enum error own_view(struct api_call *call)
{
    return show_subject(call, NULL, call->actor);
}

/* The kind of setting that has the subject's grants, if that is a group or a robot that the caller
 * may read; otherwise NULL. */
static const struct setting_handler *readable_kind(const struct api_call *call,
                                                   const struct subject *subject)
{
    const struct setting_handler *handler = subject->is_group ? &group_handler : &robot_handler;

    return owned_exists(call->txn, handler->owned, subject->name) &&
                   owned_is_readable(call->exchange, call->txn, handler->owned, subject->name)
               ? handler
               : NULL;
}

static const char *kind_of(struct catalog_txn *txn, const struct subject *subject)
{
    if (subject->is_group) {
        return bytes_equal_string(subject->name, SUBJECT_ANONYMOUS) ? "anonymous" : "group";
    }
    if (owned_exists(txn, OWNED_ROBOT, subject->name)) {
        return "robot";
    }
    return catalog_is_robot(txn, subject->name) ? "trust" : "user";
}

static enum error subject_get(struct api_call *call)
{
    bool is_own = owned_reads_own_account(call);
    struct subject subject;
    enum error error;

    subject_read(call->txn, call->name, &subject);
    if (!is_own && !exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE) &&
        readable_kind(call, &subject) == NULL) {
        return fail(call->why, ERROR_DENIED,
                    "you may list the permissions only of yourself, your groups, and your team's "
                    "groups and robots: others need audit:**");
    }
    error = is_own ? own_view(call) : subject_view(call);
    if (error == OK && api_query(call, "you").size > 0) {
        json_object_set_new(call->answer, "kind", json_string(kind_of(call->txn, &subject)));
        json_object_set_new(call->answer, "revision", subject_revision_json(call->txn, call->name));
        json_object_set_new(call->answer, "you", subject_actions_json(call));
    }
    return error;
}

static enum error shortfalls_view(struct api_call *call)
{
    call->answer = json_pack("{s:o, s:o}", "shortfalls", shortfalls_find(call->txn), "outdated",
                             shortfalls_find_outdated(call->txn, agreed_time_ms(call->worker)));
    return OK;
}

/* --- POST ------------------------------------------------------------------------------------- */

struct grant_change {
    struct grant_list more, less;
};

static enum error read_change(const json_t *body, struct grant_change *out, struct reason *why)
{
    static const char *const allowed[] = {"grant", "revoke", "deny", "revoke_deny", NULL};
    enum error error = document_check_members(body, "the change", allowed, NULL, why);

    if (error == OK) {
        error = grants_read(body, "revoke", 0, &out->less, why);
    }
    if (error == OK) {
        error = grants_read(body, "revoke_deny", GRANT_DENIES, &out->less, why);
    }
    if (error == OK) {
        error = grants_read(body, "grant", 0, &out->more, why);
    }
    if (error == OK) {
        error = grants_read(body, "deny", GRANT_DENIES, &out->more, why);
    }
    return error == OK && out->more.n + out->less.n == 0
               ? fail(why, ERROR_INVALID, "specify at least one grant in grant, revoke or deny")
               : error;
}

/* The grant's actions that the list grants (mark 0) or denies with exactly its pattern. */
static unsigned actions_in(const struct grant_list *list, const struct grant *grant, unsigned mark)
{
    unsigned actions = 0;

    for (size_t i = 0; i < list->n; i++) {
        if ((list->items[i].grant & GRANT_DENIES) == mark &&
            bytes_equal(list->items[i].glob, grant->glob)) {
            actions |= list->items[i].grant & ACTIONS_ALL;
        }
    }
    return grant->bits & ((actions & ACTION_PUSH) != 0 ? actions | ACTIONS_PUSH : actions);
}

/* Does a deny rule have the pattern and an action of a grant in asked? Then out has the command
 * that removes it. skips_granted: ignore those that the list also has as grants. */
static bool find_deny_rule(struct bytes subject, const struct grant_list *list,
                           const struct grant_list *asked, bool skips_granted, struct reason *out)
{
    for (size_t i = 0; i < asked->n; i++) {
        const struct grant grant = {asked->items[i].glob, asked->items[i].grant};
        const struct grant rule = {grant.glob, actions_in(list, &grant, GRANT_DENIES)};
        unsigned parts = (grant.bits & ACTION_PUSH) != 0 ? ACTIONS_PUSH : 0;

        if ((grant.bits & GRANT_DENIES) == 0 && rule.bits != 0 &&
            (!skips_granted ||
             actions_in(list, &(struct grant){grant.glob, grant.bits | parts}, 0) == 0)) {
            deny_rules_revoke_command(subject, &rule, out);
            return true;
        }
    }
    return false;
}

static enum error apply_change(struct bytes subject, struct grant_list *list,
                               const struct grant_change *asked, struct reason *why)
{
    struct reason command;
    enum error error;

    if (find_deny_rule(subject, list, &asked->less, true, &command)) {
        return fail(why, ERROR_NOT_FOUND,
                    "there is no such grant with exactly this pattern, only a deny rule: to remove "
                    "that, and so give access, run %s",
                    command.text);
    }
    error = grants_take(list, &asked->less, why);
    if (error == OK && find_deny_rule(subject, list, &asked->more, false, &command)) {
        return fail(
            why, ERROR_CONFLICT,
            "a deny rule overrides this grant: to give access, first remove the rule with %s",
            command.text);
    }
    return error != OK ? error : grants_add(list, &asked->more, why);
}

static enum error check_changer(struct api_call *call, const struct subject *subject)
{
    const struct setting_handler *handler;

    if (exchange_may_in(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE)) {
        return OK;
    }
    handler = readable_kind(call, subject);
    return handler != NULL
               ? owned_check_change(call, handler, subject->name)
               : fail(
                     call->why, ERROR_DENIED,
                     "you may change the permissions only of your team's groups and robots: add "
                     "a user to such a group with `caisson group update`, or ask an administrator");
}

static enum error subject_post(struct api_call *call)
{
    struct bytes text = call->name, old;
    struct grant_list list = {.n = 0};
    struct grant_change asked = {.more = {.n = 0}};
    struct subject subject;
    struct buffer grants;
    enum error error = read_change(call->body, &asked, call->why);

    subject_read(call->txn, text, &subject);
    error = error != OK ? error : check_changer(call, &subject);
    error = error != OK ? error : subject_revision_check(call, text);
    if (error != OK) {
        return error;
    }
    if (!subject.is_known) {
        return refuse_unknown(text, call->why);
    }
    old = subject.is_group ? subject.group.grants : subject.user.bindings;
    grants_unpack(old, 0, &list);
    grants_unpack(old, GRANT_DENIES, &list);
    error = apply_change(text, &list, &asked, call->why);
    buffer_init(&grants, GRANTS_SIZE_MAX);
    grants_pack(&list, &grants);
    if (error == OK && buffer_status(&grants) != OK) {
        error = fail(call->why, ERROR_INVALID, "there are too many grants for " BYTES_FMT,
                     BYTES_ARG(text));
    }
    error = error != OK ? error : void_denials_check(call, text, old, buffer_view(&grants));
    if (error == OK && !bytes_equal(buffer_view(&grants), old)) {
        if (subject.is_group) {
            subject.group.grants = buffer_view(&grants);
            command_group_put(call->command, call->id, call->actor, &subject.group);
        } else {
            subject.user.bindings = buffer_view(&grants);
            command_user_put(call->command, call->id, call->actor, &subject.user);
        }
    }
    buffer_release(&grants);
    return error;
}

/* --- everybody -------------------------------------------------------------------------------- */

static json_t *everybody_export(struct catalog_txn *txn)
{
    struct subject subject;
    json_t *object;

    subject_read(txn, BYTES_LITERAL(SUBJECT_ANONYMOUS), &subject);
    object = json_pack("{s:s, s:o}", "name", SUBJECT_ANONYMOUS, "bindings",
                       grants_json(subject.group.grants, 0));
    subject_show_deny(object, subject.group.grants);
    return json_pack("[o]", object);
}

static enum error everybody_put(struct api_call *call)
{
    struct subject subject;
    struct buffer grants;
    enum error error = setting_check_call(KIND_EVERYBODY, call, "the permissions of everybody");

    if (error != OK) {
        return error;
    }
    if (!bytes_equal_string(call->name, SUBJECT_ANONYMOUS)) {
        return fail(call->why, ERROR_INVALID,
                    "everybody can have only one entry, with the name " SUBJECT_ANONYMOUS);
    }
    subject_read(call->txn, call->name, &subject);
    buffer_init(&grants, GRANTS_SIZE_MAX);
    error = subject_read_grants(call, NO_GRANTS, &grants);
    if (error == OK) {
        subject.group.grants = buffer_view(&grants);
        command_group_put(call->command, call->id, call->actor, &subject.group);
    }
    buffer_release(&grants);
    return error;
}

const struct setting_handler everybody_handler = {&form_kinds[KIND_EVERYBODY], everybody_export,
                                                  everybody_put};

const struct route routes_subjects[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/access/own", ACCESS_LOGIN, .view = own_view),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/access/shortfalls", ACCESS_AUDIT,
              .view = shortfalls_view, .is_long = true),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/access/subjects/{subject}", ACCESS_LOGIN,
              .check = owned_check_online, .view = subject_get),
    API_ROUTE(HTTP_POST_, "/api/v1/access/subjects/{subject}", ACCESS_OWNER, .body = API_BODY_JSON,
              .patterns = "subjects", .change = subject_post, .retries = true,
              .waits_for_all = true, .view = subject_view),
    {},
};
