#include "cli/access/losses.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/grants.h"
#include "cli/options.h"
#include "cli/table.h"

/* `caisson group ...`: groups of people and robots that share grants. */

#define ONE_GROUP CLI_ONE_NAME("group")

static struct {
    struct edit_list members, grants, outside;
    bool lifts_deny;
} given;

/* --- the setting ------------------------------------------------------------------------------ */

static int read_group(const struct setting_call *, json_t *body)
{
    cli_add_list(body, "members", &given.members.all);
    cli_add_list(body, "add_members", &given.members.added);
    cli_add_list(body, "remove_members", &given.members.removed);
    cli_add_list(body, "outside", &given.outside.all);
    return cli_add_grants(body, "bindings", &given.grants.all);
}

static int prepare_group(struct setting_call *call)
{
    json_t *body = call->change.call.body, *outside;
    int code;

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    if (given.members.removed.n + given.grants.removed.n + given.outside.removed.n == 0) {
        call->change.question = NULL;
    }
    if (given.lifts_deny) {
        edit_add_query(call, "lift_deny", "true");
    }
    losses_of_lists(call);
    code = edit_apply_owner(call);
    code = code != CLI_OK
               ? code
               : cli_grants_edit(body, call->current, &given.grants.added, &given.grants.removed);
    if (code != CLI_OK || given.outside.added.n + given.outside.removed.n == 0) {
        return code;
    }
    outside = json_array();
    json_array_extend(outside, json_object_get(call->current, "outside"));
    json_object_set_new(body, "outside", outside);
    return edit_list_apply(outside, &given.outside);
}

static void print_group(const json_t *group)
{
    static const struct cli_column fields[] = {
        {"Group", "name"},
        {"Owner", "owner"},
        {"Members", "members", cli_cell_list, .blank = "none"},
        {"All of", "outside", cli_cell_list},
        {"Grants", "bindings", cli_cell_grants, .blank = "none"},
        {"Refusals", "deny", cli_cell_grants},
        {},
    };

    cli_fields_print(fields, group);
}

static const struct cli_setting group_setting = {"group", "/api/v1/groups", .read = read_group,
                                                 .prepare = prepare_group, .print = print_group};

/* --- commands --------------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson group create NAME [OPTIONS]\n"
    "\n"
    "  --member NAME            add a user, a robot, or a group as group:NAME\n"
    "  --grant ACTIONS:PATTERN  grant permissions to the members; see\n"
    "                           `caisson help user create`\n"
    "  --directory NAME:GROUP   include a directory group, by its full name\n"
    "  --claim ISSUER:VALUE     include users whose token from this issuer has the\n"
    "                           group VALUE\n"
    "  --owner PATTERN          the team that manages it: '*/shop/**'\n"
    "\n"
    "Each option except --owner may be repeated.\n"
    "\n"
    "Examples:\n"
    "  caisson group create web --member alice --grant 'developer:dev/web/**'\n"
    "  caisson group create ops --directory 'corp:CN=Ops,DC=example,DC=com'\n";

static const struct cli_option create_options[] = {CLI_OPTION("--member", given.members.all),
                                                   CLI_OPTION("--grant", given.grants.all),
                                                   CLI_OPTION("--directory", given.outside.all),
                                                   CLI_OPTION("--claim", given.outside.all),
                                                   EDIT_OWNER_OPTION,
                                                   {}};

static const char update_usage[] =
    "Usage: caisson group update NAME [OPTIONS]\n"
    "\n"
    "  --add-member NAME              add a user, a robot, or group:NAME\n"
    "  --remove-member NAME           remove a direct member\n"
    "  --add-grant ACTIONS:PATTERN    add a grant\n"
    "  --remove-grant GRANT           remove actions from a pattern's grant\n"
    "  --add-directory NAME:GROUP     include a directory group\n"
    "  --remove-directory NAME:GROUP  remove this mapping\n"
    "  --add-claim ISSUER:VALUE       include users with the group VALUE in a token\n"
    "  --remove-claim ISSUER:VALUE    remove this mapping\n"
    "  --lift-deny                    remove members even if they gain access because\n"
    "                                 the group's deny rules no longer apply to them\n"
    "  --owner PATTERN                the team that manages it: '*/shop/**'\n"
    "  --unset owner                  leave it to the cluster's administrators\n"
    "\n"
    "Changes only the options that you specify. You can repeat --add and --remove\n"
    "options.\n"
    "\n"
    "Example:\n"
    "  caisson group update web --add-member carol --remove-member bob\n";

static const struct cli_option update_options[] = {
    EDIT_LIST_OPTIONS("member", given.members),
    EDIT_LIST_OPTIONS("grant", given.grants),
    EDIT_LIST_OPTIONS("directory", given.outside),
    EDIT_LIST_OPTIONS("claim", given.outside),
    CLI_OPTION("--lift-deny", given.lifts_deny),
    EDIT_OWNER_OPTION,
    EDIT_UNSET_OPTION,
    {},
};

/* The members from a directory or an issuer are known only after they have logged in. */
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
        EDIT_OWNER_COLUMN,
        {},
    };

    cli_table_list(columns, json_object_get(body, "groups"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/groups", print_groups);
}

const struct cli_command cli_group_commands[] = {
    {"group list", "list groups",
     "Usage: caisson group list\n"
     "\n"
     "Example:\n"
     "  caisson group list\n",
     CLI_ACTION(run_list)},
    {"group show", "show the members and grants of a group",
     "Usage: caisson group show NAME\n"
     "\n"
     "Example:\n"
     "  caisson group show web\n",
     CLI_SETTING_SHOW(group_setting, ONE_GROUP)},
    {"group create", "create a group of users who share permissions", create_usage,
     CLI_SETTING(create, group_setting, ONE_GROUP, create_options)},
    {"group update", "add or remove members and grants", update_usage,
     CLI_SETTING(update, group_setting, ONE_GROUP, update_options)},
    {"group delete", "delete a group, but not its members",
     "Usage: caisson group delete NAME\n"
     "\n"
     "Deletes a group, and lists the gates and pipeline changes that then lack enough\n"
     "approvers. The command refuses if a member would gain access because the group's\n"
     "deny rules no longer apply.\n"
     "\n"
     "Example:\n"
     "  caisson group delete web\n",
     CLI_SETTING(delete, group_setting, ONE_GROUP)},
    {},
};
