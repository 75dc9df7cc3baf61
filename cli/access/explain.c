#include "base/bytes.h"
#include "base/json.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

/* `caisson access why` and `caisson request show`: why somebody may or may not do something, now or
 * in a past request. */

#define EXPLAIN "/api/v1/access/explain"

static void print_grant(const json_t *grant)
{
    const char *through = json_member_string(grant, "through");
    struct buffer actions;
    json_t *action;
    size_t i;

    buffer_init(&actions, 4096);
    json_array_foreach(json_object_get(grant, "actions"), i, action)
    {
        buffer_print(&actions, "%s%s", i > 0 ? "," : "", json_string_value(action));
    }
    cli_line("  %s %s:%s%s%s",
             json_is_true(json_object_get(grant, "denies")) ? "refuses" : "allows",
             buffer_string(&actions), cli_text_or(grant, "pattern", "-"),
             through == NULL ? "" : " through ", through == NULL ? "" : through);
    buffer_release(&actions);
}

static void status_cell(struct cli_table *table, const json_t *item)
{
    cli_table_cell(table, "%lld%s", (long long)json_member_int(item, "status", 0),
                   json_is_true(json_object_get(item, "cut")) ? ", cut" : "");
}

static void request_cell(struct cli_table *table, const json_t *item)
{
    cli_table_cell(table, "%s %s", cli_text_or(item, "method", "-"),
                   cli_text_or(item, "path", "-"));
}

/* The work of each node on the request; times are by the node's own clock. */
static void print_handled(const json_t *handled)
{
    static const struct cli_column columns[] = {
        {"NODE", "node", .absent = "-"},
        {"TIME", "time", .absent = "-", .is_minor = true},
        {"STATUS", .cell = status_cell},
        {"MS", "ms", cli_cell_number, .is_minor = true},
        {"REQUEST", .cell = request_cell},
        {"REASON", "because", .absent = "-"},
        {},
    };

    if (json_array_size(handled) > 0) {
        cli_line("%s", "");
        cli_table_list(columns, handled);
    }
}

static void print_answer(const json_t *answer)
{
    const char *way_out = json_member_string(answer, "way_out");
    bool is_allowed = json_is_true(json_object_get(answer, "allowed"));
    bool is_past = json_member_string(answer, "request") != NULL;
    json_t *grant;
    size_t i;

    if (is_past) {
        cli_line("%s  %s  %s", cli_text_or(answer, "time", "-"), cli_text_or(answer, "user", "-"),
                 cli_text_or(answer, "path", "-"));
    }
    /* "allowed: node-2 answered 503" would read like good news. */
    cli_line("%s%s",
             !is_allowed ? "not allowed: "
             : is_past   ? ""
                         : "allowed: ",
             cli_text_or(answer, "because", "-"));
    json_array_foreach(json_object_get(answer, "grants"), i, grant)
    {
        print_grant(grant);
    }
    if (way_out != NULL) {
        cli_line("to fix: %s", way_out);
    }
    print_handled(json_object_get(answer, "handled"));
}

static int judge(const json_t *answer)
{
    return json_is_true(json_object_get(answer, "allowed")) ? CLI_OK : CLI_BLOCKED;
}

static bool is_plain(const char *text)
{
    return cli_is_plain(text, ":/@", 400);
}

static int show(const struct cli_args *args, const char *path)
{
    return cli_show(args->client, &(struct cli_call){"GET", path},
                    cli_is_quiet() ? NULL : print_answer, judge);
}

static int show_request(const struct cli_args *args, const char *id)
{
    return is_plain(id) ? show(args, CLI_PATH(EXPLAIN "?request=%s", id)) : cli_usage(args);
}

static int run_request(const struct cli_args *args)
{
    return show_request(args, args->items[0]);
}

static int run_why(const struct cli_args *args)
{
    const char *action = args->items[args->n - 2], *repository = args->items[args->n - 1];
    const char *path = CLI_PATH(EXPLAIN "?action=%s&repository=%s", action, repository);

    if (!is_plain(action) || !is_plain(repository)) {
        return cli_usage(args);
    }
    if (args->n == 2) {
        return show(args, path);
    }
    return cli_subject_check(args) == CLI_OK
               ? show(args, CLI_PATH("%s&user=%s", path, CLI_ENCODED(args->items[0])))
               : CLI_USAGE;
}

const struct cli_command cli_explain_commands[] = {
    {"access why", "explain why a user is allowed or denied an action",
     "Usage: caisson access why [USER] ACTION REPOSITORY\n"
     "\n"
     "For promote, add :TAG to REPOSITORY to check whether the next stage accepts the\n"
     "tag. For delete, add @DIGEST to check whether the image is in use. Without USER,\n"
     "the command checks your own access. To check others, you need audit or admin on\n"
     "the repository.\n"
     "\n"
     "Exit codes: 0 allowed, 2 denied\n"
     "\n"
     "Example:\n"
     "  caisson access why alice push prod/shop/web\n",
     CLI_ACTION(run_why, {2, 3, "specify a user (optional), an action and a repository"})},
    {"request show", "show how each node handled a request",
     "Usage: caisson request show ID\n"
     "\n"
     "ID is the value of the X-Request-Id header in the response to the request.\n"
     "\n"
     "Exit codes: 0 it was allowed, 2 denied\n"
     "\n"
     "Example:\n"
     "  caisson request show 4c6f0a94d7e21b35\n",
     CLI_ACTION(run_request, {1, 1, "specify one request by its X-Request-Id"})},
    {},
};
