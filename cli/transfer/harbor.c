#include "cli/transfer/harbor.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/transfer/registry_source.h"
#include "node/remotes/upstream/reader.h"
#include "store/catalog/access/account_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* https://github.com/goharbor/harbor/blob/main/api/v2.0/swagger.yaml */

constexpr unsigned PER_PAGE = 100;
constexpr int PATH_SIZE = 1024;
constexpr unsigned GRANTS_MAX =
    128; /* The limit for one robot: BINDINGS_MAX in node/access/bindings.h. */

enum { ROLE_ADMIN = 1, ROLE_DEVELOPER, ROLE_GUEST, ROLE_MAINTAINER, ROLE_LIMITED_GUEST };

struct harbor {
    struct reader *reader;
    const struct names *names;
    json_t *out, *projects;
    bool has_local_users; /* Harbor stores their passwords itself. */
};

/* --- requests --------------------------------------------------------------------------------- */

static bool keep(void *list, json_t *item)
{
    return json_array_append(list, item) == 0;
}

/* *out: the items of all pages, also after an error. */
static enum error get(struct harbor *harbor, const char *path, const struct page_form *form,
                      json_t **out, struct reason *why)
{
    enum error error;

    *out = json_array();
    error = reader_pages(harbor->reader, &(struct api_ask){.path = path, .form = form}, keep, *out,
                         why);
    if (error != OK) {
        reason_prefix(why, "Harbor's %.*s", (int)strcspn(path, "?"), path);
    }
    return error;
}

/* path ends with a parameter. */
static enum error get_list(struct harbor *harbor, const char *path, json_t **out,
                           struct reason *why)
{
    char first[PATH_SIZE + 64];

    snprintf(first, sizeof first, "%s&page_size=%u", path, PER_PAGE);
    return get(harbor, first, &(struct page_form){.full = PER_PAGE}, out, why);
}

/* --- names and actions ------------------------------------------------------------------------ */

const char *harbor_role_actions(int64_t role)
{
    switch (role) {
    case ROLE_ADMIN:
    case ROLE_MAINTAINER:
        return "pull,push";
    case ROLE_DEVELOPER: /* May push, but not delete. */
        return "pull,add,retag,attach";
    case ROLE_GUEST:
    case ROLE_LIMITED_GUEST:
        return "pull";
    default:
        return NULL;
    }
}

static bool allows(const json_t *access, const char *resource, const char *action)
{
    json_t *item;
    size_t i;

    json_array_foreach(access, i, item)
    {
        const char *on = json_member_string(item, "resource");
        const char *what = json_member_string(item, "action");
        const char *effect = json_member_string(item, "effect");

        if (on != NULL && what != NULL && (strcmp(on, resource) == 0 || strcmp(on, "*") == 0) &&
            (strcmp(what, action) == 0 || strcmp(what, "*") == 0) &&
            (effect == NULL || strcmp(effect, "deny") != 0)) {
            return true;
        }
    }
    return false;
}

void harbor_robot_actions(const json_t *access, struct buffer *out)
{
    bool may_push = allows(access, "repository", "push");
    bool may_delete = allows(access, "repository", "delete") ||
                      allows(access, "artifact", "delete") || allows(access, "tag", "delete");

    if (allows(access, "repository", "pull") || may_push) {
        buffer_append_string(out, "pull");
    }
    if (may_push) {
        buffer_append_string(out, ",add,retag,attach");
    }
    if (may_delete) {
        buffer_print(out, "%sdelete", out->size > 0 ? "," : "");
    }
}

/* The pattern that matches a project's repositories here; "" if none does. project "*": everything
 * below --into. */
static void pattern_of(const struct harbor *harbor, const char *project,
                       char out[NAME_MAX_SIZE + 8])
{
    char inside[NAME_MAX_SIZE + 8], name[NAME_MAX_SIZE + 1];
    size_t size;

    out[0] = '\0';
    if (strcmp(project, "*") == 0) {
        snprintf(out, NAME_MAX_SIZE + 8, "%s%s**", harbor->names->into,
                 harbor->names->into[0] != '\0' ? "/" : "");
        return;
    }
    snprintf(inside, sizeof inside, "%s/x", project);
    if (names_find(harbor->names, inside, name, NULL) != OK) {
        return;
    }
    size = strlen(name);
    if (size > 2 && strcmp(name + size - 2, "/x") == 0) {
        snprintf(out, NAME_MAX_SIZE + 8, "%.*s/**", (int)(size - 2), name);
    }
}

/* Add a grant to the account's row, which is created if need be. */
static void add_grant(struct harbor *harbor, const char *kind, const char *name,
                      const char *actions, const char *project)
{
    char pattern[NAME_MAX_SIZE + 8], here[ACCOUNT_NAME_PLAIN_MAX + 1];
    json_t *row = NULL, *item;
    size_t i;

    pattern_of(harbor, project, pattern);
    if (pattern[0] == '\0' || actions == NULL || actions[0] == '\0') {
        return;
    }
    if (strcmp(kind, "user") == 0 && !harbor->has_local_users) { /* As their login names them. */
        (void)account_name_from_outside(bytes_of_string(name), here);
        name = here;
    }
    json_array_foreach(harbor->out, i, item)
    {
        if (strcmp(json_member_string(item, "kind"), kind) == 0 &&
            strcmp(json_member_string(item, "name"), name) == 0) {
            row = item;
        }
    }
    if (row == NULL) {
        row = json_pack("{s:s, s:s, s:[]}", "kind", kind, "name", name, "grants");
        json_array_append_new(harbor->out, row);
        if (strcmp(kind, "user") == 0) {
            json_object_set_new(row, "is_local", json_boolean(harbor->has_local_users));
        }
        if (strcmp(kind, "anonymous") != 0 &&
            account_name_check_new(bytes_of_string(name), NULL) != OK) {
            json_object_set_new(row, "problem",
                                json_string(strcmp(kind, "group") == 0
                                                ? "map it to a group here: caisson directory"
                                                : "not a valid account name in Caisson"));
        }
    }
    json_array_append_new(json_object_get(row, "grants"), json_sprintf("%s:%s", actions, pattern));
}

/* --- requests for members and robots ---------------------------------------------------------- */

static enum error read_members(struct harbor *harbor, const char *project, struct reason *why)
{
    char path[PATH_SIZE];
    struct buffer escaped;
    json_t *members, *member;
    size_t i;
    enum error error;

    buffer_init(&escaped, PATH_SIZE / 2);
    escape_append(&escaped, bytes_of_string(project));
    snprintf(path, sizeof path,
             "/api/v2.0/projects/%s/members?entityname=", buffer_string(&escaped));
    buffer_release(&escaped);
    error = get_list(harbor, path, &members, why);
    json_array_foreach(members, i, member)
    {
        const char *name = json_member_string(member, "entity_name");
        const char *type = json_member_string(member, "entity_type");
        bool is_group = type != NULL && strcmp(type, "g") == 0;

        /* Harbor adds its first administrator to every project that this user creates. */
        if (name != NULL && (is_group || strcmp(name, "admin") != 0)) {
            add_grant(harbor, is_group ? "group" : "user", name,
                      harbor_role_actions(json_member_int(member, "role_id", 0)), project);
        }
    }
    json_decref(members);
    return error;
}

/* project "*" means all of Harbor's projects, not all repositories here. */
static void add_robot_grant(struct harbor *harbor, const char *name, const char *actions,
                            const char *project)
{
    json_t *one;
    size_t i;

    if (strcmp(project, "*") != 0 ||
        (json_array_size(harbor->projects) > GRANTS_MAX && harbor->names->into[0] != '\0')) {
        add_grant(harbor, "robot", name, actions, project);
        return;
    }
    json_array_foreach(harbor->projects, i, one)
    {
        const char *each = json_member_string(one, "name");

        if (each != NULL) {
            add_grant(harbor, "robot", name, actions, each);
        }
    }
}

static bool is_over(const json_t *robot)
{
    int64_t end_s = json_member_int(robot, "expires_at", -1); /* -1: never. */

    return json_is_true(json_object_get(robot, "disable")) ||
           (end_s > 0 && (uint64_t)end_s <= clock_wall_ms() / 1000);
}

/* Robots named "robot$ci" and "robot$shop+ci" become ci and shop-ci here. */
static void add_robot(struct harbor *harbor, const json_t *robot)
{
    const char *full = json_member_string(robot, "name");
    const char *start = full != NULL ? strchr(full, '$') : NULL;
    char *name = memory_string(start != NULL ? start + 1 : full != NULL ? full : "");
    json_t *permission;
    size_t i;

    for (char *at = name; *at != '\0'; at++) {
        *at = *at == '+' ? '-' : *at;
    }
    json_array_foreach(json_object_get(robot, "permissions"), i, permission)
    {
        const char *kind = json_member_string(permission, "kind");
        const char *project = json_member_string(permission, "namespace");
        struct buffer actions;

        buffer_init(&actions, 256);
        harbor_robot_actions(json_object_get(permission, "access"), &actions);
        if (kind != NULL && strcmp(kind, "project") == 0 && project != NULL) {
            add_robot_grant(harbor, name, buffer_string(&actions), project);
        }
        buffer_release(&actions);
    }
    free(name);
}

static enum error read_robots(struct harbor *harbor, const char *query, struct reason *why)
{
    char path[PATH_SIZE];
    json_t *robots, *robot;
    size_t i;
    enum error error;

    snprintf(path, sizeof path, "/api/v2.0/robots?q=%s", query);
    error = get_list(harbor, path, &robots, why);
    json_array_foreach(robots, i, robot)
    {
        if (!is_over(robot)) {
            add_robot(harbor, robot);
        }
    }
    json_decref(robots);
    return error;
}

static enum error read_projects(struct harbor *harbor, struct reason *why)
{
    json_t *project;
    size_t i;
    enum error error =
        get_list(harbor, "/api/v2.0/projects?with_detail=true", &harbor->projects, why);

    json_array_foreach(harbor->projects, i, project)
    {
        const char *name = json_member_string(project, "name");
        const char *is_public = json_member_string(json_object_get(project, "metadata"), "public");
        char query[96];

        if (name == NULL || error != OK) {
            continue;
        }
        if (is_public != NULL && strcmp(is_public, "true") == 0) {
            add_grant(harbor, "anonymous", "anonymous", "pull", name);
        }
        error = read_members(harbor, name, why);
        if (error == OK) {
            snprintf(query, sizeof query, "Level%%3Dproject%%2CProjectID%%3D%" PRId64,
                     json_member_int(project, "project_id", 0));
            error = read_robots(harbor, query, why);
        }
    }
    return error;
}

static enum error read_quotas(struct harbor *harbor, struct reason *why)
{
    json_t *quotas, *quota;
    size_t i;
    enum error error = get_list(harbor, "/api/v2.0/quotas?reference=project", &quotas, why);

    json_array_foreach(quotas, i, quota)
    {
        const char *project = json_member_string(json_object_get(quota, "ref"), "name");
        int64_t bytes = json_member_int(json_object_get(quota, "hard"), "storage", -1);
        char pattern[NAME_MAX_SIZE + 8] = "";

        if (project != NULL && bytes > 0) {
            pattern_of(harbor, project, pattern);
        }
        if (pattern[0] != '\0') {
            json_array_append_new(harbor->out, json_pack("{s:s, s:s, s:I}", "kind", "quota", "name",
                                                         pattern, "max_bytes", (json_int_t)bytes));
        }
    }
    json_decref(quotas);
    return error;
}

static enum error read_all(struct harbor *harbor, struct reason *why)
{
    json_t *system;
    const char *mode;
    enum error error =
        get(harbor, "/api/v2.0/systeminfo", &(struct page_form){.is_single = true}, &system, why);

    mode = json_member_string(json_array_get(system, 0), "auth_mode");
    if (error == OK && mode == NULL) {
        error = fail(why, ERROR_INVALID, "%.200s is not Harbor, and --access needs Harbor",
                     reader_url(harbor->reader));
    }
    harbor->has_local_users = mode != NULL && strcmp(mode, "db_auth") == 0;
    json_decref(system);
    if (error == OK) {
        error = read_projects(harbor, why);
    }
    if (error == OK) {
        error = read_robots(harbor, "Level%3Dsystem", why);
    }
    return error == OK ? read_quotas(harbor, why) : error;
}

enum error harbor_read(const struct source_options *given, const struct names *names, json_t **out,
                       struct reason *why)
{
    struct harbor harbor = {.names = names, .out = json_array()};
    enum error error = given->user == NULL
                           ? fail(why, ERROR_INVALID,
                                  "Harbor shows project members only to administrators: specify "
                                  "--source-user and --source-password-file")
                           : registry_source_reader(given, &harbor.reader, why);

    if (error == OK) {
        error = read_all(&harbor, why);
    }
    json_decref(harbor.projects);
    reader_close(harbor.reader);
    if (error != OK) {
        json_decref(harbor.out);
        return error;
    }
    *out = harbor.out;
    return OK;
}
