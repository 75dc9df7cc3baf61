
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* `caisson approve`, `reject`, `override`, `promotion cancel`: decisions about a promotion. */

static struct {
    const char *comment, *plan, *reason, *ttl;
    struct cli_list gates;
} given;

/* Mention the user's earlier approval of this plan: a new one replaces its time and comment. */
static void print_earlier_approval(const struct cli_client *client, const json_t *promotion)
{
    const json_t *approval;
    size_t i;

    json_array_foreach(json_object_get(promotion, "approvals"), i, approval)
    {
        if (client->user != NULL && json_is_true(json_object_get(approval, "is_for_this_plan")) &&
            strcmp(cli_text(approval, "decision"), "approve") == 0 &&
            strcmp(cli_text(approval, "actor"), client->user) == 0) {
            printf("%s approved this plan before, at %s; one person counts once\n", client->user,
                   cli_text(approval, "time"));
        }
    }
}

/* Show the promotion, and note its plan: the decision is for exactly this plan. */
static int show_promotion(const struct cli_args *args, bool is_approval, char *plan, size_t size)
{
    char path[128];
    struct cli_call call = {.method = "GET", .path = path};
    struct cli_reply reply;
    int code;

    if (!cli_promotion_path(args->items[0], "", path, sizeof path)) {
        return CLI_USAGE;
    }
    code = cli_send(args->client, &call, &reply);
    if (code != CLI_OK) {
        return code;
    }
    snprintf(plan, size, "%s", given.plan != NULL ? given.plan : cli_text(reply.body, "plan_hash"));
    if (!cli_wants_data()) {
        cli_promotion_print_items(reply.body);
        printf("plan %s\n\n", plan);
        if (is_approval) {
            print_earlier_approval(args->client, reply.body);
        }
    }
    cli_reply_release(&reply);
    return CLI_OK;
}

/* The summary of a closed promotion begins with its state. */
static void print_state(const char *id, const json_t *promotion)
{
    const char *state = cli_text(promotion, "state");
    const char *summary = cli_text(promotion, "summary");
    bool is_named = strncmp(summary, state, strlen(state)) == 0;

    cli_line("%s is %s%s%s", id, is_named ? "" : state, is_named ? "" : ": ", summary);
}

static int send_decision(const struct cli_args *args, const char *suffix, json_t *body)
{
    char path[128];
    struct cli_call call = {.method = "POST", .path = path, .body = body};
    struct cli_reply reply;
    int code;

    if (!cli_promotion_path(args->items[0], suffix, path, sizeof path)) {
        json_decref(body);
        return CLI_USAGE;
    }
    code = cli_send(args->client, &call, &reply);
    if (code != CLI_OK) {
        return code;
    }
    if (cli_wants_data()) {
        cli_reply_print(&reply);
    } else {
        print_state(args->items[0], reply.body);
    }
    cli_reply_release(&reply);
    return CLI_OK;
}

static int decide(const struct cli_args *args, const char *word)
{
    char plan[160];
    int code = show_promotion(args, strcmp(word, "approve") == 0, plan, sizeof plan);

    if (code != CLI_OK) {
        return code;
    }
    return send_decision(args, "/approvals",
                         json_pack("{s:s, s:s, s:s}", "decision", word, "comment",
                                   given.comment != NULL ? given.comment : "", "plan_hash", plan));
}

static int run_approve(const struct cli_args *args)
{
    return decide(args, "approve");
}

static int run_reject(const struct cli_args *args)
{
    return decide(args, "reject");
}

static int run_override(const struct cli_args *args)
{
    char plan[160];
    int code = given.gates.n > 0 && given.reason != NULL
                   ? show_promotion(args, false, plan, sizeof plan)
                   : cli_usage(args);
    json_t *body;

    if (code != CLI_OK) {
        return code;
    }
    body =
        json_pack("{s:s, s:s*, s:s}", "reason", given.reason, "ttl", given.ttl, "plan_hash", plan);
    cli_add_list(body, "gates", &given.gates);
    return send_decision(args, "/overrides", body);
}

static int run_cancel(const struct cli_args *args)
{
    return send_decision(args, "/cancel",
                         json_pack("{s:s}", "reason", given.comment != NULL ? given.comment : ""));
}

static const struct cli_option options[] = {
    CLI_OPTION("--comment", given.comment),
    CLI_OPTION("--plan", given.plan),
    {0},
};

static const struct cli_option override_options[] = {
    CLI_OPTION("--gate", given.gates),
    CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--ttl", given.ttl),
    CLI_OPTION("--plan", given.plan),
    {0},
};

const struct cli_action cli_approve_action = {run_approve, ONE_PROMOTION, options};
const struct cli_action cli_reject_action = {run_reject, ONE_PROMOTION, options};
const struct cli_action cli_cancel_action = {run_cancel, ONE_PROMOTION, options};
const struct cli_action cli_override_action = {
    run_override,
    {1, 1, "name one promotion by its id, the gates by --gate, and say why with --reason"},
    override_options};
