#include "base/bytes.h"
#include "base/json.h"
#include "cli/account_argument.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

/* `caisson explain`: why somebody may or may not do something. */

static struct {
    const char *request;
} given;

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
        {"TIME", "time", .absent = "-"},
        {"STATUS", .cell = status_cell},
        {"MS", "ms", cli_cell_number},
        {"REQUEST", .cell = request_cell},
        {"BECAUSE", "because", .absent = "-"},
        {0},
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
        cli_line("way out: %s", way_out);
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

static const struct cli_option options[] = {CLI_OPTION("--request", given.request), {0}};

static int run_explain(const struct cli_args *args)
{
    bool is_past = args->n == 0 && given.request != NULL && is_plain(given.request);
    bool is_now = args->n == 3 && given.request == NULL && is_plain(args->items[1]) &&
                  is_plain(args->items[2]);
    struct cli_call call = {.method = "GET"};

    if (!is_past && !is_now) {
        return cli_usage(args);
    }
    if (is_now && cli_subject_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    call.path = is_past ? CLI_PATH("/api/v1/access/explain?request=%s", given.request)
                        : CLI_PATH("/api/v1/access/explain?user=%s&action=%s&repository=%s",
                                   CLI_ENCODED(args->items[0]), args->items[1], args->items[2]);
    return cli_show(args->client, &call, print_answer, judge);
}

const struct cli_command cli_explain_commands[] = {
    {"explain", CLI_KEPT, "show why a user may do something, or not",
     "Usage: caisson explain USER ACTION REPOSITORY [-o json] [CLIENT OPTIONS]\n"
     "       caisson explain --request ID [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "  --request ID  how each node handled a request; the answer to the request\n"
     "                has the id (X-Request-Id)\n"
     "\n"
     "REPOSITORY may end with :TAG, for promote (may the next stage have this tag?), or with\n"
     "@DIGEST, for delete (is the image in use?).\n"
     "You can ask about yourself; administrators can ask about everybody.\n"
     "\n"
     "Exit codes: 0 allowed, 2 not\n"
     "\n"
     "Examples:\n"
     "  caisson explain alice push prod/shop/web\n"
     "  caisson explain --request 4c6f0a94d7e21b35\n",
     CLI_ACTION(run_explain,
                {0, 3, "name a user, an action and a repository, or only --request ID"}, options)},
    {0},
};
