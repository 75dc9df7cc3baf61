#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/linked.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/rollback.h"
#include "cli/promotion/stage_diff.h"
#include "cli/promotion/unseen.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* `caisson promotion approve`, `reject`, `override` and `cancel`: decisions about a promotion. */

static struct {
    const char *plan, *reason, *lifetime;
    struct cli_list gates;
    bool freeze;
    bool is_alone;
} given;

struct decision {
    const char *verb;   /* For sentences. */
    const char *route;  /* Below the promotion's. */
    bool is_about_plan; /* It is shown first, and the decision is for exactly this one. */
    const char *done;   /* For a decision that is safe to repeat: "approved". Otherwise NULL. */
};

/* Mention the user's earlier approval of this plan, which a new one may renew. */
static void print_earlier_approval(const struct cli_client *client, const json_t *promotion)
{
    const json_t *approval;
    size_t i;

    json_array_foreach(json_object_get(promotion, "approvals"), i, approval)
    {
        if (client->user != NULL && json_is_true(json_object_get(approval, "is_for_this_plan")) &&
            strcmp(cli_text(approval, "decision"), "approve") == 0 &&
            strcmp(cli_text(approval, "actor"), client->user) == 0) {
            printf("%s already approved this plan at %s; each person is counted only once\n",
                   client->user, CLI_TIME(cli_time_of(json_object_get(approval, "time"))));
        }
    }
}

/* The summary of a closed promotion begins with its state. */
static void print_state(const char *id, const json_t *promotion)
{
    const char *state = cli_text(promotion, "state");
    const char *summary = cli_text(promotion, "summary");
    const char *waits = CLI_PROMOTION_WAITS(promotion);
    bool is_named = cli_promotion_is_closed(promotion);
    char name[CLI_PROMOTION_TEXT_MAX];

    if (json_object_get(promotion, "linked") != NULL) {
        snprintf(name, sizeof name, "%s to %s", id, cli_text(promotion, "to"));
        id = name;
    }
    if (waits[0] != '\0') {
        cli_line("%s is %s: it still needs to pass %s", id, state, waits);
    } else {
        cli_line("%s is %s%s%s", id, is_named ? "" : state, is_named ? "" : ": ", summary);
    }
}

static void print_trial(const json_t *promotion, const char *verb)
{
    const char *id = cli_text(promotion, "id");
    bool finishes =
        strcmp(verb, "approve") == 0 &&
        json_is_true(json_object_get(json_object_get(promotion, "you"), "approval_finishes"));

    if (cli_is_quiet()) {
        cli_line("%s", id);
    } else if (cli_promotion_is_closed(promotion)) {
        cli_line("%s is already %s.", id, cli_text(promotion, "state"));
    } else {
        cli_line("You would %s %s%s.", verb, id,
                 finishes ? ", which would commit the promotion" : "");
    }
}

/* promotions: the one that the user named, and the linked ones that are decided with it. */
static int try_decision(const struct cli_client *client, const struct cli_call *call,
                        const char *verb, const json_t *promotions)
{
    const char *id = cli_text(json_array_get(promotions, 0), "id");
    json_t *trial;
    int code = cli_dry_run(client, call, &trial);

    json_decref(trial);
    if (code != CLI_OK) {
        return code;
    }
    if (cli_wants_data()) {
        json_t *result = json_pack("{s:[{s:s, s:s, s:s, s:{s:O}}]}", "changes", "kind", "promotion",
                                   "name", id, "action", "change", "after", verb, call->body);

        cli_print_data(result);
        json_decref(result);
        return CLI_OK;
    }
    for (size_t i = 0; i < json_array_size(promotions); i++) {
        print_trial(json_array_get(promotions, i), verb);
    }
    if (!cli_is_quiet()) {
        cli_line("This was a dry run: nothing was changed.");
    }
    return CLI_OK;
}

static void print_linked_states(const json_t *answer)
{
    const json_t *results = json_object_get(answer, "linked_decisions");

    for (size_t i = 0; i < json_array_size(results) && !cli_wants_data(); i++) {
        const json_t *result = json_array_get(results, i);
        const json_t *promotion = json_object_get(result, "promotion");

        if (!cli_is_quiet()) {
            print_state(cli_text(promotion, "id"), promotion);
        } else if (json_is_true(json_object_get(result, "is_recorded"))) {
            cli_promotion_print(promotion);
        }
    }
}

/* Like cli_fetch(), but the call's body is borrowed. *is_repeat: it said that nothing changed. */
static int fetch_decided(const struct cli_client *client, const struct cli_call *call,
                         const struct decision *decision, json_t **out, bool *is_repeat)
{
    struct cli_reply reply;
    bool is_first;
    int code;

    *is_repeat = false;
    if (decision->done == NULL) {
        json_incref(call->body);
        return cli_fetch(client, call, out);
    }
    code = cli_request_retrying(client, *call, &reply, &is_first);
    code = code != CLI_OK ? code : cli_reply_check(&reply);
    *out = code == CLI_OK ? json_incref(reply.body) : NULL;
    *is_repeat = is_first && json_is_true(json_object_get(*out, "is_repeat"));
    if (*is_repeat) {
        (void)fflush(stdout);
        cli_note("nothing changed: promotion %s was already %s", cli_text(*out, "id"),
                 decision->done);
    }
    cli_reply_release(&reply);
    return code;
}

static int send_decision(const struct cli_client *client, const struct cli_call *call,
                         const struct decision *decision, const char *id)
{
    json_t *promotion;
    bool is_repeat;
    int code = fetch_decided(client, call, decision, &promotion, &is_repeat);

    if (code == CLI_OK && (cli_wants_data() || cli_is_quiet())) {
        cli_promotion_print(promotion);
    } else if (code == CLI_OK && !(is_repeat && cli_is_brief())) {
        if (!is_repeat && !cli_promotion_is_closed(promotion)) {
            /* Alone, the state of a blocked promotion would read like a refusal. */
            cli_line("%s", decision->done != NULL ? decision->done : "your override was recorded");
        }
        print_state(id, promotion);
    }
    if (code == CLI_OK) {
        print_linked_states(promotion);
        code = cli_linked_report_decisions(promotion);
    } else if ((code == CLI_BLOCKED || code == CLI_CONFLICT) &&
               json_object_get(call->body, "linked") != NULL) {
        cli_note("your decision was not recorded for the linked promotions either: to decide them, "
                 "specify one of them");
    }
    json_decref(promotion);
    return code;
}

/* The freeze gate names all freezes. Its cause leaves out the count of earlier exemptions,
 * which this decision outdates. */
static void print_freezes(const json_t *promotion)
{
    const json_t *gate;
    size_t i;

    json_array_foreach(json_object_get(promotion, "gates"), i, gate)
    {
        if (strcmp(cli_text(gate, "type"), "freeze") == 0) {
            cli_line("the exemption is for: %s",
                     cli_text_or(gate, "cause", cli_text(gate, "detail")));
            printf("\n");
        }
    }
}

/* Show the plan, and name it in the body. */
static int bind_plan(const struct cli_client *client, json_t *promotion, json_t *body)
{
    const char *plan = given.plan != NULL ? given.plan : cli_text(promotion, "plan_hash");

    if (json_object_set_new(body, "plan_hash", json_string(plan)) != 0) {
        return cli_fail(CLI_USAGE,
                        "--plan must be a plan hash, as shown by `caisson promotion show`");
    }
    /* Nothing is left to review in a promotion that has ended. */
    if (!cli_wants_data() && !cli_is_quiet() &&
        !(cli_is_brief() && cli_promotion_is_closed(promotion))) {
        cli_promotion_print_plan(promotion, plan);
        if (given.freeze) {
            print_freezes(promotion);
        }
        cli_promotion_add_services(client, promotion);
        cli_promotion_print_services(promotion);
        cli_rollback_warn_if_undoing(promotion);
        if (strcmp(cli_text(body, "decision"), "approve") == 0) {
            print_earlier_approval(client, promotion);
        }
    }
    return CLI_OK;
}

/* Add the linked promotions that the caller may decide to the body and to the list, which has the
 * promotion that the user named. */
static int bind_linked(const struct cli_client *client, const struct decision *decision,
                       json_t *promotions, json_t *body)
{
    json_t *others, *entries = json_array();
    int code = cli_linked_fetch(client, json_array_get(promotions, 0), decision->verb, &others);

    for (size_t i = 0; i < json_array_size(others) && code == CLI_OK; i++) {
        json_t *other = json_array_get(others, i);
        json_t *entry = json_pack("{s:s}", "id", cli_text(other, "id"));

        code = decision->is_about_plan ? bind_plan(client, other, entry) : CLI_OK;
        json_array_append_new(entries, entry);
        json_array_append(promotions, other);
    }
    if (json_array_size(entries) > 0) {
        json_object_set(body, "linked", entries);
    }
    json_decref(entries);
    json_decref(others);
    return code;
}

/* body: taken over. */
static int decide(const struct cli_args *args, const struct decision *decision, json_t *body)
{
    /* --plan names the only plan that the user has reviewed. An override is for one stage's gates.
     */
    bool is_alone = given.is_alone || given.plan != NULL || strcmp(decision->verb, "override") == 0;
    json_t *promotion = NULL, *promotions;
    char id[CLI_ID_MAX];
    int code;

    if (body == NULL) {
        return cli_fail(CLI_USAGE, "names and texts must be valid UTF-8");
    }
    code = decision->done == NULL
               ? cli_promotion_find(args->client, args->items[0], CLI_PICK_OPEN, id)
               : cli_promotion_find_decided(args->client, args->items[0], decision->verb, is_alone,
                                            id);
    if (code == CLI_OK && (decision->is_about_plan || args->is_dry_run || !is_alone)) {
        const struct cli_call call = {.method = "GET",
                                      .path = CLI_PATH("/api/v1/promotions/%s", id)};

        code = cli_fetch(args->client, &call, &promotion);
    }
    if (code == CLI_OK && decision->is_about_plan) {
        code = bind_plan(args->client, promotion, body);
    }
    promotions = json_pack("[O*]", promotion);
    if (code == CLI_OK && !is_alone) {
        code = bind_linked(args->client, decision, promotions, body);
    }
    if (code == CLI_OK && decision->is_about_plan && given.plan == NULL &&
        !cli_is_id(args->items[0]) && !cli_promotion_is_closed(promotion)) {
        code = cli_unseen_confirm_promotion(args, promotion, decision->verb);
    }
    if (code == CLI_OK && given.plan == NULL && strcmp(decision->verb, "approve") == 0) {
        code = cli_unseen_confirm_warning(args, promotions);
    }
    if (code == CLI_OK) {
        const struct cli_call call = {
            "POST", CLI_PATH("/api/v1/promotions/%s/%s", id, decision->route), body};

        code = args->is_dry_run ? try_decision(args->client, &call, decision->verb, promotions)
                                : send_decision(args->client, &call, decision, id);
    }
    json_decref(promotions);
    json_decref(promotion);
    json_decref(body);
    return code;
}

static int vote(const struct cli_args *args, const char *verb, const char *done)
{
    return decide(args, &(struct decision){verb, "approvals", true, done},
                  json_pack("{s:s, s:s}", "decision", verb, "comment",
                            given.reason != NULL ? given.reason : ""));
}

static int run_approve(const struct cli_args *args)
{
    return vote(args, "approve", "approved by you");
}

static int run_reject(const struct cli_args *args)
{
    return vote(args, "reject", "rejected by you");
}

static int run_override(const struct cli_args *args)
{
    json_t *body;

    if ((given.gates.n == 0 && !given.freeze) || given.reason == NULL) {
        return cli_usage(args);
    }
    body = json_pack("{s:s, s:s*, s:o*}", "reason", given.reason, "ttl", given.lifetime, "freeze",
                     given.freeze ? json_true() : NULL);
    cli_add_list(body, "gates", &given.gates);
    return decide(args, &(struct decision){"override", "overrides", true, NULL}, body);
}

static int run_cancel(const struct cli_args *args)
{
    return decide(args, &(struct decision){"cancel", "cancel", false, "cancelled"},
                  json_pack("{s:s}", "reason", given.reason != NULL ? given.reason : ""));
}

/* --- the commands ----------------------------------------------------------------------------- */

#define REASON_OPTION CLI_OPTION("--reason", given.reason)
#define PLAN_OPTION   CLI_OPTION("--plan", given.plan)
#define ALONE_OPTION  CLI_OPTION("--no-linked", given.is_alone)
#define GATE_OPTION   CLI_OPTION("--gate", given.gates)

static const struct cli_option vote_options[] = {REASON_OPTION, PLAN_OPTION, ALONE_OPTION, {}};
static const struct cli_option cancel_options[] = {REASON_OPTION, ALONE_OPTION, {}};
static const struct cli_option override_options[] = {
    GATE_OPTION, CLI_OPTION("--freeze", given.freeze),         REASON_OPTION,
    PLAN_OPTION, CLI_DURATION_OPTION("--for", given.lifetime), {}};

#define OVERRIDE_ARITY                                                                             \
    {1, 1, "specify one promotion, the gates with --gate or --freeze, and a reason with --reason"}

#define WHICH_HELP                                                                                 \
    "\n"                                                                                           \
    "PROMOTION is an id, an id prefix, or an image that has one open promotion.\n"
#define REASON_HELP "  --reason TEXT    a reason to record with the decision\n"
#define PLAN_HELP                                                                                  \
    "  --plan HASH      fail unless this is still the plan; default: the plan that is\n"           \
    "                   shown\n"
#define ALONE_HELP "  --no-linked      leave out the promotions that are linked to this one\n"
#define LINKED_HELP                                                                                \
    "Promotions that were requested together for several stages are linked. Your\n"                \
    "decision also applies to each linked promotion that you may decide. When you\n"               \
    "specify an image, linked promotions count as one.\n"
#define EXIT_CODES                                                                                 \
    "\n"                                                                                           \
    "Exit codes: 0 recorded, 2 not allowed, 4 the plan changed, 5 no quorum.\n"
#define VOTE_HELP(name, reason)                                                                    \
    "Usage: caisson " name                                                                         \
    " PROMOTION [OPTIONS]\n\n" REASON_HELP PLAN_HELP ALONE_HELP WHICH_HELP LINKED_HELP             \
    "--plan implies --no-linked.\n\n"                                                              \
    "Shows what the promotion would change. Your decision applies only to that plan.\n"            \
    "If you specify an image, and its promotion has replaced an earlier promotion,\n"              \
    "you are asked to confirm at a terminal.\n" EXIT_CODES "\nExample:\n"                          \
    "  caisson " name " 01KAEXAMP1E000 --reason '" reason "'\n"

const struct cli_command cli_decision_commands[] = {
    {"promotion approve", "approve a promotion", VOTE_HELP("promotion approve", "tests are green"),
     CLI_ACTION(run_approve, ONE_PROMOTION, vote_options, .changes = true)},
    {"approve", "approve a promotion", VOTE_HELP("approve", "tests are green"),
     CLI_ACTION(run_approve, ONE_PROMOTION, vote_options, .changes = true)},
    {"promotion reject", "reject a promotion permanently",
     VOTE_HELP("promotion reject", "not before Monday"),
     CLI_ACTION(run_reject, ONE_PROMOTION, vote_options, .changes = true)},
    {"reject", "reject a promotion permanently", VOTE_HELP("reject", "not before Monday"),
     CLI_ACTION(run_reject, ONE_PROMOTION, vote_options, .changes = true)},
    {"promotion cancel", "cancel a promotion",
     "Usage: caisson promotion cancel PROMOTION [OPTIONS]\n\n" REASON_HELP ALONE_HELP
         WHICH_HELP LINKED_HELP "\nExample:\n"
     "  caisson promotion cancel 01KAEXAMP1E000 --reason 'wrong build'\n",
     CLI_ACTION(run_cancel, ONE_PROMOTION, cancel_options, .changes = true)},
    {"promotion override", "override gates, together with a second person",
     "Usage: caisson promotion override PROMOTION --gate GATE --reason TEXT [OPTIONS]\n"
     "       caisson promotion override PROMOTION --freeze --reason TEXT [OPTIONS]\n"
     "\n"
     "  --gate GATE      a gate id, as shown by caisson why; may be repeated\n"
     "  --freeze         exempt the promotion from the freezes that stop it now, if\n"
     "                   the stage's \"override\" setting has \"freezes: true\"\n" REASON_HELP
     "  --for DURATION   how long the override is valid; default: the maximum that the\n"
     "                   stage allows\n" PLAN_HELP WHICH_HELP "\n"
     "Use this in an emergency (break-glass). The stage's \"override\" setting defines\n"
     "how many people must run this command. An override applies only to the plan that\n"
     "is shown, expires, and is recorded. It cannot bypass mandatory gates,\n"
     "quarantines, missing copies or moved tags.\n" EXIT_CODES "\nExample:\n"
     "  caisson promotion override 01KAEXAMP1E000 --gate soak --reason INC-1042\n",
     CLI_ACTION(run_override, OVERRIDE_ARITY, override_options, .changes = true)},
    {},
};
