#include "cli/access/grants.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/table.h"

#include <stdio.h>

/* `caisson group ...`: groups of people and robots that share grants. */

static struct {
    struct cli_list members, added, removed, grants, external;
} given;

/* --- add, remove ------------------------------------------------------------------------------ */

static const char *const add_usage =
    "Usage: caisson group add NAME [--member USER|group:NAME]... [--grant GRANT]...\n"
    "                         [--directory DIRECTORY:GROUP]... [--claim ISSUER:VALUE]...\n"
    "                         [--add-member NAME]... [--remove-member NAME]... [CLIENT OPTIONS]\n"
    "\n"
    "  --member NAME            a user or robot, or group:NAME for all of another group\n"
    "  --add-member NAME        one more, beside those that the group has at that moment\n"
    "  --remove-member NAME     one less\n"
    "  --grant ACTIONS:PATTERN  what the members may do, as for \"caisson user add\"\n"
    "  --directory NAME:GROUP   everybody in this group of a directory, by its full name there\n"
    "  --claim ISSUER:VALUE     everybody whose token from this issuer names the group VALUE\n"
    "\n"
    "An existing group keeps its members unless --member is given, and its grants unless --grant\n"
    "is given: a given list replaces the old one. The same holds for --directory and --claim,\n"
    "which together are one list.\n"
    "\n"
    "Examples:\n"
    "  caisson group add web --member alice --member bob --grant 'developer:dev/web/**'\n"
    "  caisson group add web --add-member carol --remove-member bob\n"
    "  caisson group add everybody --member group:web --grant 'pull:**'\n"
    "  caisson group add web --directory 'corp:CN=Web,OU=Groups,DC=example,DC=com'\n";

static const struct cli_option add_options[] = {
    CLI_OPTION("--member", given.members),
    CLI_OPTION("--add-member", given.added),
    CLI_OPTION("--remove-member", given.removed),
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--directory", given.external),
    CLI_OPTION("--claim", given.external),
    {0},
};

static int run_add(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = CLI_PATH("/api/v1/groups/%s", args->items[0])};
    json_t *grants = given.grants.n > 0 ? cli_grants_read(given.grants.items, given.grants.n)
                                        : NULL;

    if (given.grants.n > 0 && grants == NULL) {
        return CLI_USAGE;
    }
    call.body = json_pack("{s:o*}", "bindings", grants);
    cli_add_list(call.body, "members", &given.members);
    cli_add_list(call.body, "add_members", &given.added);
    cli_add_list(call.body, "remove_members", &given.removed);
    cli_add_list(call.body, "outside", &given.external);
    return cli_show(args->client, &call, NULL, NULL);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/groups/%s", args->items[0])};

    return cli_show(args->client, &call, NULL, NULL);
}

/* --- list, show ------------------------------------------------------------------------------- */

/* Those of a directory or an issuer are known only after their logins. */
static void members_cell(struct cli_table *table, const json_t *group)
{
    size_t n = json_array_size(json_object_get(group, "members"));
    size_t n_outside = json_array_size(json_object_get(group, "outside"));

    if (n_outside == 0) {
        cli_table_cell(table, "%zu", n);
    } else {
        cli_table_cell(table, "%zu, and %zu outside group%s", n, n_outside,
                       n_outside == 1 ? "" : "s");
    }
}

static void grants_cell(struct cli_table *table, const json_t *group)
{
    size_t n = json_array_size(json_object_get(group, "bindings"));
    size_t n_more = json_array_size(json_object_get(json_object_get(group, "inherited"), "grants"));

    if (n_more == 0) {
        cli_table_cell(table, "%zu", n);
    } else {
        cli_table_cell(table, "%zu, and %zu inherited", n, n_more);
    }
}

static void print_groups(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"GROUP", "name", .absent = "?"},
        {"MEMBERS", NULL, members_cell},
        {"GRANTS", NULL, grants_cell},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "groups"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/groups", print_groups);
}

static void print_grants(const json_t *list, const char *heading)
{
    const struct cli_column columns[] = {
        {heading, "actions", cli_cell_words}, {"WHERE", "repositories", .absent = "?"}, {0}};

    cli_table_list(columns, list);
}

static void print_group(const json_t *group)
{
    const json_t *deny = json_object_get(group, "deny");
    json_t *item;
    size_t i;

    printf("members:");
    json_array_foreach(json_object_get(group, "members"), i, item)
    {
        printf(" %s", json_string_value(item));
    }
    json_array_foreach(json_object_get(group, "outside"), i, item)
    {
        printf("\nall of: %s", json_string_value(item));
    }
    printf("\n\n");
    print_grants(json_object_get(group, "bindings"), "MAY");
    if (deny != NULL) {
        printf("\n");
        print_grants(deny, "MAY NOT");
    }
}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH("/api/v1/groups/%s", args->items[0]), print_group);
}

const struct cli_command cli_group_commands[] = {
    {"group add", CLI_KEPT, "create or change a group of users", add_usage,
     CLI_ACTION(run_add, CLI_ONE_NAME("group"), add_options)},
    {"group list", CLI_KEPT, "list groups",
     "Usage: caisson group list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson group list\n",
     CLI_ACTION(run_list)},
    {"group show", CLI_KEPT, "show the members and grants of a group",
     "Usage: caisson group show NAME [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson group show web\n",
     CLI_ACTION(run_show, CLI_ONE_NAME("group"))},
    {"group remove", CLI_KEPT, "remove a group; its members stay",
     "Usage: caisson group remove NAME [CLIENT OPTIONS]\n\nExample:\n  caisson group remove web\n",
     CLI_ACTION(run_remove, CLI_ONE_NAME("group"))},
    {0},
};
