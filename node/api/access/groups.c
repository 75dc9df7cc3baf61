#include "node/api/access/groups.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "node/access/bindings.h"
#include "node/api/access/external_groups.h"
#include "node/api/access/leavers.h"
#include "node/api/access/name_page.h"
#include "node/api/access/subject_revision.h"
#include "node/api/access/subjects.h"
#include "node/api/access/void_denials.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

static const char no_group[] = "there is no such group";

/* --- GET -------------------------------------------------------------------------------------- */

static json_t *members_json(struct bytes packed)
{
    json_t *list = json_array();
    struct bytes member;

    NAME_FOR_EACH (member, packed) {
        json_array_append_new(list, json_of_text(member));
    }
    return list;
}

/* NULL: there is no such group. The rights of everybody are stored like one. */
static json_t *group_json(struct catalog_txn *txn, struct bytes name)
{
    struct group_record group;
    json_t *object, *external;

    if (catalog_group(txn, name, &group) != OK || bytes_equal_string(name, SUBJECT_ANONYMOUS)) {
        return NULL;
    }
    object = json_pack("{s:o, s:o, s:o}", "name", json_of_text(name), "members",
                       members_json(group.members), "bindings", grants_json(group.grants, 0));
    subject_show_deny(object, group.grants);
    external = external_groups_json(txn, name);
    if (json_array_size(external) > 0) {
        json_object_set(object, "outside", external);
    }
    json_decref(external);
    return object;
}

static json_t *show_group(struct api_call *call, const struct owner_reader *reader,
                          struct bytes name)
{
    json_t *group = owned_find(call->txn, &group_handler, name);
    char subject[SUBJECT_MAX + 1];

    if (group != NULL) {
        snprintf(subject, sizeof subject, SUBJECT_GROUP BYTES_FMT, BYTES_ARG(name));
        subject_show_inherited(group, call->txn, reader, bytes_of_string(subject));
    }
    return group;
}

static enum error groups_view(struct api_call *call)
{
    return name_page_view(call, TABLE_GROUPS, OWNED_GROUP, "groups", show_group);
}

static enum error group_view(struct api_call *call)
{
    call->answer = owned_find(call->txn, &group_handler, call->name);
    return call->answer != NULL ? OK : fail(call->why, ERROR_NOT_FOUND, no_group);
}

static json_t *groups_export(struct catalog_txn *txn)
{
    json_t *list = json_array();

    TABLE_FOR_EACH (row, txn, TABLE_GROUPS) {
        json_t *group = group_json(txn, row.key);

        if (group != NULL) {
            json_array_append_new(list, group);
        }
    }
    return list;
}

/* --- PUT, DELETE ------------------------------------------------------------------------------ */

static int compare_texts(const void *a, const void *b)
{
    return bytes_compare(bytes_of_string(*(const char *const *)a),
                         bytes_of_string(*(const char *const *)b));
}

/* Pack the members without duplicates, in bytewise order. */
static enum error pack_members(const json_t *list, struct buffer *out, struct reason *why)
{
    const char **names;
    size_t n = json_array_size(list), used = 0, i;

    if (!json_is_array(list) || n > GROUP_MEMBERS_MAX) {
        return fail(why, ERROR_INVALID, "members must be a list of at most %u users and groups",
                    GROUP_MEMBERS_MAX);
    }
    names = memory_zero_array(n + 1, sizeof *names);
    for (i = 0; i < n; i++) {
        names[i] = json_string_value(json_array_get(list, i));
        if (names[i] == NULL || names[i][0] == '\0' || strlen(names[i]) > SUBJECT_MAX) {
            free(names);
            return fail(why, ERROR_INVALID, "a member must be a user name or group:NAME");
        }
    }
    qsort(names, n, sizeof *names, compare_texts);
    for (i = 0; i < n; i++) {
        if (used == 0 || strcmp(names[used - 1], names[i]) != 0) {
            names[used++] = names[i];
        }
    }
    pack_array(out, used);
    for (i = 0; i < used; i++) {
        pack_text(out, names[i]);
    }
    free(names);
    if (buffer_status(out) != OK) {
        return fail(why, ERROR_TOO_LARGE,
                    "the names of a group's members are limited to %u KiB in total: move some "
                    "members into another group, and add that group to this one",
                    GROUP_MEMBERS_SIZE / 1024);
    }
    return OK;
}

static bool is_text_list(const json_t *list)
{
    size_t i = 0;

    while (json_is_string(json_array_get(list, i))) {
        i++;
    }
    return list == NULL || (json_is_array(list) && i == json_array_size(list));
}

/* Append the members to out, except those in less. ERROR_NOT_FOUND: one of those is no member; a
 * typing error must not look like a removal. */
static enum error copy_without(const json_t *members, const json_t *less, json_t *out,
                               struct reason *why)
{
    json_t *is_found = json_object(), *name;
    enum error error = OK;
    size_t i;

    json_array_foreach(less, i, name)
    {
        json_object_set_new(is_found, json_string_value(name), json_false());
    }
    json_array_foreach(members, i, name)
    {
        if (json_object_get(is_found, json_string_value(name)) == NULL) {
            json_array_append(out, name);
        } else {
            json_object_set_new(is_found, json_string_value(name), json_true());
        }
    }
    for (i = 0; i < json_array_size(less) && error == OK; i++) {
        const char *text = json_string_value(json_array_get(less, i));

        if (!json_is_true(json_object_get(is_found, text))) {
            error = fail(why, ERROR_NOT_FOUND,
                         "%.*s is not a direct member of this group: see caisson group list",
                         SUBJECT_MAX, text);
        }
    }
    json_decref(is_found);
    return error;
}

/* Pack "members", or else the old ones, with "add_members" and without "remove_members". */
static enum error change_members(const json_t *body, struct bytes old, struct buffer *out,
                                 struct reason *why)
{
    json_t *all = json_object_get(body, "members"), *more = json_object_get(body, "add_members");
    json_t *less = json_object_get(body, "remove_members"), *list;
    enum error error;

    if (more == NULL && less == NULL && all == NULL) {
        buffer_append(out, old);
        return buffer_status(out);
    }
    if (more == NULL && less == NULL) {
        return pack_members(all, out, why);
    }
    if (all != NULL || !is_text_list(more) || !is_text_list(less)) {
        return fail(why, ERROR_INVALID,
                    "add_members and remove_members must be lists of users and groups, and cannot "
                    "be combined with members");
    }
    all = members_json(old);
    json_array_extend(all, more);
    list = json_array();
    error = copy_without(all, less, list, why);
    if (error == OK) {
        error = pack_members(list, out, why);
    }
    json_decref(list);
    json_decref(all);
    return error;
}

/* People type the name that a directory has, such as o'brien, for an account that is called
 * otherwise here. */
static enum error check_spelling(struct api_call *call)
{
    static const char *const lists[] = {"members", "add_members", "remove_members"};

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const json_t *list = json_object_get(call->body, lists[i]);

        for (size_t k = 0; k < json_array_size(list); k++) {
            const json_t *member = json_array_get(list, k);
            struct bytes name = bytes_of(json_string_value(member), json_string_length(member));
            char here[ACCOUNT_NAME_PLAIN_MAX + 1];
            struct user_record user;

            if (name.size > 0 && name.size <= SUBJECT_MAX && !account_name_is_plain(name) &&
                bytes_find(name, ':') < 0 && catalog_user(call->txn, name, &user) != OK) {
                if (bytes_find(name, ',') >= 0) {
                    return fail(call->why, ERROR_NOT_FOUND,
                                "there is no user " BYTES_FMT ": this looks like a list, so give "
                                "each member separately (repeat the option on the command line)",
                                BYTES_ARG(name));
                }
                (void)account_name_from_outside(name, here);
                return fail(call->why, ERROR_NOT_FOUND,
                            "there is no user " BYTES_FMT
                            ": in this registry, a user with that name is called %s",
                            BYTES_ARG(name), here);
            }
        }
    }
    return OK;
}

/* after: the group's new object, which is taken over; null: it is deleted. For files, the plan
 * judges all changes together. */
static enum error check_leavers(struct api_call *call, json_t *after)
{
    json_t *changed = json_object();
    struct group_subject text;
    struct bytes subject = subject_of_group(call->name, &text);
    enum error error;

    json_object_setn_new(changed, (const char *)subject.data, subject.size, after);
    error = call->exchange != NULL ? leavers_check(call->txn, changed, call->name, call->why) : OK;
    json_decref(changed);
    return error;
}

static enum error check_removals(struct api_call *call, struct bytes members, struct bytes grants)
{
    json_t *external = json_object_get(call->body, "outside");

    if (call->exchange == NULL || bytes_equal_string(api_query(call, "lift_deny"), "true")) {
        return OK;
    }
    return check_leavers(
        call,
        json_pack("{s:o, s:o, s:o, s:o}", "members", members_json(members), "outside",
                  external != NULL ? json_incref(external)
                                   : external_groups_json(call->txn, call->name),
                  "bindings", grants_json(grants, 0), "deny", grants_json(grants, GRANT_DENIES)));
}

static enum error group_put(struct api_call *call)
{
    struct group_record old = {.grants = NO_GRANTS, .members = BYTES_LITERAL("\x90")};
    struct group_record group = {.name = call->name};
    const json_t *external = json_object_get(call->body, "outside");
    struct mapping mappings[EXTERNAL_GROUPS_OF_ONE];
    size_t n_mappings = 0;
    struct buffer packed_members, grants;
    struct group_subject subject;
    enum error error = account_name_check_in(call->txn, TABLE_GROUPS, group.name, call->why);

    buffer_init(&packed_members, GROUP_MEMBERS_SIZE);
    buffer_init(&grants, GRANTS_SIZE_MAX);
    group.revision = catalog_group(call->txn, group.name, &old) == OK ? old.revision : USER_NEW;
    error = error != OK ? error : setting_check_call(KIND_GROUP, call, "the group");
    if (error == OK) {
        error = json_body_check_name(call->body, "the group", group.name, call->why);
    }
    error = error != OK ? error : subject_revision_check_group(call);
    error = error != OK ? error : check_spelling(call);
    if (error == OK) {
        error = change_members(call->body, old.members, &packed_members, call->why);
    }
    if (error == OK) {
        error = subject_read_grants(call, old.grants, &grants);
    }
    if (error == OK) {
        error = void_denials_check(call, subject_of_group(group.name, &subject), old.grants,
                                   buffer_view(&grants));
    }
    if (error == OK && external != NULL) {
        error = external_groups_read(call, mappings, &n_mappings);
    }
    error = error != OK ? error
                        : check_removals(call, buffer_view(&packed_members), buffer_view(&grants));
    if (error == OK) {
        group.members = buffer_view(&packed_members);
        group.grants = buffer_view(&grants);
        if (external != NULL) {
            command_group_map(call->command, call->id, call->actor, &group, mappings, n_mappings);
        } else {
            command_group_put(call->command, call->id, call->actor, &group);
        }
    }
    buffer_release(&packed_members);
    buffer_release(&grants);
    return error;
}

static enum error group_delete(struct api_call *call)
{
    struct bytes name = call->name;
    struct group_record group;
    enum error error;

    if (catalog_group(call->txn, name, &group) != OK ||
        bytes_equal_string(name, SUBJECT_ANONYMOUS)) {
        return fail(call->why, ERROR_NOT_FOUND, no_group);
    }
    error = subject_revision_check_group(call);
    error = error != OK ? error : check_leavers(call, json_null());
    if (error == OK) {
        command_group_delete(call->command, call->id, call->actor, name);
    }
    return error;
}

const struct setting_handler group_handler = {
    &form_kinds[KIND_GROUP], groups_export,     group_put, group_delete,
    .owned = OWNED_GROUP,    .find = group_json};

const struct route routes_groups[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/groups", ACCESS_LOGIN, .check = owned_check_online,
              .view = groups_view, .is_long = true),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/groups/{group}", ACCESS_LOGIN,
              .check = owned_check_online, .owned = &group_handler, .view = group_view),
    API_ROUTE(HTTP_PUT_, "/api/v1/groups/{group}", ACCESS_OWNER, .body = API_BODY_JSON,
              .setting = &group_handler, .change = group_put, .retries = true,
              .waits_for_all = true, .view = group_view),
    API_ROUTE(HTTP_DELETE_, "/api/v1/groups/{group}", ACCESS_OWNER, .owned = &group_handler,
              .change = group_delete, .reads_first = true, .waits_for_all = true),
    {},
};
