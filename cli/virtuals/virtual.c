#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson virtual ...`: virtual repositories, one name for the repositories of several members. */

/* --- put -------------------------------------------------------------------------------------- */

static const char *const put_usage =
    "Usage: caisson virtual put NAME --members A,B,C [--claims A='acme/**']... [--push A]\n"
    "                           [CLIENT OPTIONS]\n"
    "\n"
    "NAME/acme/web is then A/acme/web, B/acme/web or C/acme/web, from the first member that\n"
    "has it. Members are remotes, or the first part of repository names. Settings that you do\n"
    "not give stay unchanged.\n"
    "\n"
    "  --members A,B,C        the members in their order, local ones before remotes\n"
    "  --claims A=PATTERN     names that always belong to the member A, even if others have\n"
    "                         them; adds to its claims, and may be given more than once. 'A='\n"
    "                         removes all claims of A\n"
    "  --push A               the member for pushes to NAME/...; without it, pushes are\n"
    "                         refused\n"
    "\n"
    "Examples:\n"
    "  caisson virtual put all --members apps,base,hub --claims apps='acme/**' --push apps\n"
    "  caisson virtual put all --claims base='library/nginx'\n";

static struct {
    const char *members, *push;
    struct cli_list claims;
} given;

/* Split "a,b,c" into a list. */
static json_t *split(const char *text)
{
    json_t *list = json_array();

    while (*text != '\0') {
        size_t size = strcspn(text, ",");

        json_array_append_new(list, json_stringn(text, size));
        text += size + (text[size] == ',' ? 1 : 0);
    }
    return list;
}

/* CLI_OK, or the exit code after a message. */
static int add_claim(json_t *claims, const char *text)
{
    const char *end = strchr(text, '=');
    char member[64];
    json_t *list;

    if (end == NULL || end == text || (size_t)(end - text) >= sizeof member) {
        return cli_fail(CLI_USAGE, "a claim is written as MEMBER='PATTERN', not \"%s\"", text);
    }
    snprintf(member, sizeof member, "%.*s", (int)(end - text), text);
    if (end[1] == '\0') {
        json_object_del(claims, member);
        return CLI_OK;
    }
    list = json_object_get(claims, member);
    if (list == NULL) {
        list = json_array();
        json_object_set_new(claims, member, list);
    }
    json_array_append_new(list, json_string(end + 1));
    return CLI_OK;
}

/* Drop the claims of removed members. */
static void drop_claims(json_t *claims, const json_t *members)
{
    const char *name;
    json_t *list, *member;
    void *next;
    size_t i;

    json_object_foreach_safe(claims, next, name, list)
    {
        bool is_member = false;

        json_array_foreach(members, i, member)
        {
            is_member = is_member || strcmp(json_string_value(member), name) == 0;
        }
        if (!is_member) {
            json_object_del(claims, name);
        }
    }
}

static int set_options(json_t *body)
{
    json_t *claims = json_object_get(body, "claims");
    int code = CLI_OK;

    if (!json_is_object(claims)) {
        claims = json_object();
        json_object_set_new(body, "claims", claims);
    }
    if (given.members != NULL) {
        json_object_set_new(body, "members", split(given.members));
        drop_claims(claims, json_object_get(body, "members"));
    }
    if (given.push != NULL) {
        json_object_set_new(body, "push", json_string(given.push));
    }
    for (size_t i = 0; i < given.claims.n && code == CLI_OK; i++) {
        code = add_claim(claims, given.claims.items[i]);
    }
    return code;
}

static void print_put(const json_t *reply)
{
    char members[1200];

    cli_join(json_object_get(reply, "members"), ", ", members, sizeof members);
    cli_line("%s/... has the repositories of %s, in this order", cli_text(reply, "name"), members);
}

static const struct cli_option put_options[] = {
    CLI_OPTION("--members", given.members),
    CLI_OPTION("--claims", given.claims),
    CLI_OPTION("--push", given.push),
    {0},
};

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT",
                            .path = CLI_PATH("/api/v1/virtuals/%s", args->items[0])};
    int code = cli_fetch_or_new(args->client, call.path, &call.body);

    if (code != CLI_OK) {
        return code;
    }
    if (given.members == NULL && json_object_get(call.body, "members") == NULL) {
        json_decref(call.body);
        return cli_fail(CLI_USAGE, "a new virtual repository needs --members A,B,C");
    }
    code = set_options(call.body);
    if (code != CLI_OK) {
        json_decref(call.body);
        return code;
    }
    return cli_show(args->client, &call, print_put, NULL);
}

/* --- list, show, remove ----------------------------------------------------------------------- */

static const struct cli_column virtual_columns[] = {
    {"VIRTUAL", "name"},
    {"MEMBERS", "members", cli_cell_list},
    {"PUSHES GO TO", "push", .blank = "-"},
    {0},
};

static void print_virtuals(const json_t *reply)
{
    cli_table_list(virtual_columns, json_object_get(reply, "virtuals"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/virtuals", print_virtuals);
}

static void print_virtual(const json_t *reply)
{
    struct cli_table table;
    const char *member;
    json_t *list, *claim;
    size_t i;

    cli_table_open(&table, virtual_columns);
    cli_table_row(&table, virtual_columns, reply);
    cli_table_print(&table);
    json_object_foreach(json_object_get(reply, "claims"), member, list)
    {
        json_array_foreach(list, i, claim)
        {
            cli_line("%s claims %s", member, json_string_value(claim));
        }
    }
}

#define ONE_VIRTUAL {1, 1, "name one virtual repository", remote_is_name}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH("/api/v1/virtuals/%s", args->items[0]), print_virtual);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/virtuals/%s", args->items[0]),
                                  .timeout_ms = REMOTE_LONG_MS};

    return cli_send_and_say(args->client, &call, "removed %s; its members stay", args->items[0]);
}

/* --- explain ---------------------------------------------------------------------------------- */

static void print_explanation(const json_t *reply)
{
    static const struct cli_column columns[] = {
        {"MEMBER", "member"},
        {"REPOSITORY", "repository"},
        {"KIND", "kind"},
        {"HAS IT", "has", cli_cell_yes},
        {0},
    };
    const char *repository = cli_text(reply, "repository");

    cli_line("%s is %s: %s", cli_text(reply, "name"),
             repository[0] != '\0' ? repository : "nowhere", cli_text(reply, "because"));
    cli_table_list(columns, json_object_get(reply, "members"));
}

static bool is_virtual_name(const char *text)
{
    const char *slash = strchr(text, '/');

    return slash != NULL && slash != text && slash[1] != '\0' && strlen(text) <= 300 &&
           text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789._-/")] == '\0';
}

static int run_explain(const struct cli_args *args)
{
    const char *name = args->items[0];
    int slash = (int)strcspn(name, "/");

    return cli_get(
        args->client,
        CLI_PATH("/api/v1/virtuals/%.*s/explain?repository=%s", slash, name, name + slash + 1),
        print_explanation);
}

const struct cli_command cli_virtual_commands[] = {
    {"virtual put", CLI_KEPT, "serve the repositories of several members under one name", put_usage,
     CLI_ACTION(run_put, {1, 1, "name one virtual repository, and its --members", remote_is_name},
                put_options)},
    {"virtual list", CLI_KEPT, "list the virtual repositories",
     "Usage: caisson virtual list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson virtual list\n",
     CLI_ACTION(run_list)},
    {"virtual show", CLI_KEPT, "show the members and claims of a virtual repository",
     "Usage: caisson virtual show NAME [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson virtual show all\n",
     CLI_ACTION(run_show, ONE_VIRTUAL)},
    {"virtual remove", CLI_KEPT, "remove a virtual repository; its members stay",
     "Usage: caisson virtual remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson virtual remove all\n",
     CLI_ACTION(run_remove, ONE_VIRTUAL)},
    {"virtual explain", CLI_KEPT, "show which member a name belongs to, and why",
     "Usage: caisson virtual explain NAME/REPOSITORY [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson virtual explain all/library/nginx\n",
     CLI_ACTION(run_explain, {1, 1, "name a repository by its virtual name, such as all/acme/web",
                              is_virtual_name})},
    {0},
};
