#include "base/json.h"
#include "cli/access/repository_access.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/grants.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

/* `caisson access ...`: the grants of one subject. */

#define SUBJECTS           "/api/v1/access/subjects/"
#define NAME_A_SUBJECT     "specify a subject (a user or robot, group:NAME or anonymous)"
#define SUBJECT_AND_GRANTS {2, CLI_ANY, NAME_A_SUBJECT ", then grants such as pull,push:dev/**"}

static struct {
    bool is_deny;
    const char *repository;
} given;

static void print_rows(struct cli_table *table, const json_t *list, const char *says)
{
    json_t *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        const char *through = json_member_string(item, "through");
        const char *glob = json_member_string(item, "repositories");
        bool administers = json_is_true(json_object_get(item, "administers_cluster"));

        cli_table_cell(table, "%s", says);
        cli_grant_cells(table, "", item);
        cli_table_cell(table, "%s", through == NULL ? "-" : through);
        cli_table_cell(table, "%s",
                       !administers                             ? "-"
                       : glob != NULL && strcmp(glob, "*") == 0 ? "administers the cluster: an old "
                                                                  "grant of '*'"
                                                                : "administers the cluster");
    }
}

static void print_subject(const json_t *reply)
{
    static const char *const headings[] = {"GRANT", "ACTIONS", "WHERE", "THROUGH", "NOTE"};
    struct cli_table table;

    if (cli_is_quiet()) {
        cli_line("%s", cli_text(reply, "subject"));
        return;
    }
    cli_table_init(&table, 5, headings);
    print_rows(&table, json_object_get(reply, "grants"), "allow");
    print_rows(&table, json_object_get(reply, "deny"), "deny");
    cli_table_print(&table);
}

/* kind: the member of the request that holds the grants. */
static int change_grants(const struct cli_args *args, const char *kind)
{
    struct cli_change change = {{.method = "POST"}, args->items[0], .print = print_subject};
    json_t *grants;

    if (cli_subject_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    grants = cli_grants_read((const char *const *)&args->items[1], args->n - 1);
    if (grants == NULL) {
        return CLI_USAGE;
    }
    change.call.path = CLI_PATH(SUBJECTS "%s", CLI_ENCODED(args->items[0]));
    change.call.body = json_pack("{s:o}", kind, grants);
    return cli_change(args, &change);
}

static int run_list(const struct cli_args *args)
{
    if (given.repository != NULL) {
        return args->n == 0
                   ? cli_repository_access_list(args->client, given.repository)
                   : cli_fail(CLI_USAGE, "specify a subject or a repository; `caisson access why` "
                                         "explains one permission of a user on a repository");
    }
    if (args->n == 1 && strchr(args->items[0], '/') != NULL) { /* No subject has one. */
        return cli_repository_access_list(args->client, args->items[0]);
    }
    if (args->n == 0) {
        return cli_get(args->client, "/api/v1/access/own", print_subject);
    }
    if (cli_subject_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    return cli_get(args->client, CLI_PATH(SUBJECTS "%s", CLI_ENCODED(args->items[0])),
                   print_subject);
}

static int run_grant(const struct cli_args *args)
{
    return change_grants(args, "grant");
}

static int run_revoke(const struct cli_args *args)
{
    return change_grants(args, given.is_deny ? "revoke_deny" : "revoke");
}

static int run_deny(const struct cli_args *args)
{
    return change_grants(args, "deny");
}

static const struct cli_option list_options[] = {CLI_OPTION("--repository", given.repository), {}};
static const struct cli_option revoke_options[] = {CLI_OPTION("--deny", given.is_deny), {}};

const struct cli_command cli_access_commands[] = {
    {"access list", "list permissions and where they come from",
     "Usage: caisson access list [SUBJECT|REPOSITORY] [OPTIONS]\n"
     "\n"
     "  --repository NAME  the repository, if its name has no '/'\n"
     "\n"
     "SUBJECT is a user, a robot, group:NAME, or anonymous (everyone, including\n"
     "clients that are not logged in). Without SUBJECT, the command lists your own\n"
     "permissions.\n"
     "\n"
     "For a REPOSITORY, it lists who can pull, push or approve, with the grants and\n"
     "deny rules that apply. This needs audit or admin on the repository. APPROVE\n"
     "means that a gate of the repository's stage accepts the user's approval, unless\n"
     "it excludes them as the requester or builder of a particular image. Users of a\n"
     "directory or issuer are listed once they have an account.\n"
     "\n"
     "Examples:\n"
     "  caisson access list alice\n"
     "  caisson access list prod/shop/web\n",
     CLI_ACTION(run_list, {0, 1, NAME_A_SUBJECT ", or a repository"}, list_options)},
    {"access grant", "grant permissions to a user, a group or everyone",
     "Usage: caisson access grant SUBJECT ACTIONS:PATTERN...\n"
     "\n"
     "SUBJECT is a user, a robot, group:NAME, or anonymous (everyone, including\n"
     "clients that are not logged in). For actions and patterns, see\n"
     "`caisson help user create`. A grant never overrides or removes a deny rule.\n"
     "\n"
     "Examples:\n"
     "  caisson access grant alice 'add,attach:dev/**'\n"
     "  caisson access grant anonymous 'pull:public/**'\n",
     CLI_ACTION(run_grant, SUBJECT_AND_GRANTS, .changes = true)},
    {"access revoke", "revoke grants or deny rules",
     "Usage: caisson access revoke SUBJECT ACTIONS:PATTERN... [OPTIONS]\n"
     "\n"
     "  --deny   remove a deny rule instead of a grant\n"
     "\n"
     "The pattern must be exactly that of the grant or the rule. Without --deny, the\n"
     "command never removes a deny rule.\n"
     "\n"
     "Examples:\n"
     "  caisson access revoke alice 'push:dev/**'\n"
     "  caisson access revoke alice 'push:dev/secret/**' --deny\n",
     CLI_ACTION(run_revoke, SUBJECT_AND_GRANTS, revoke_options, .changes = true)},
    {"access deny", "deny actions, even if a grant allows them",
     "Usage: caisson access deny SUBJECT ACTIONS:PATTERN...\n"
     "\n"
     "Creates a deny rule for the subject, or for all members of a group. A deny rule\n"
     "overrides all grants. Denying push also denies add, retag, delete, attach and\n"
     "promote. Deny rules do not apply to cluster administrators.\n"
     "\n"
     "Example:\n"
     "  caisson access deny alice 'push:dev/secret/**'\n",
     CLI_ACTION(run_deny, SUBJECT_AND_GRANTS, .changes = true)},
    {},
};
