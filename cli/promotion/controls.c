#include "base/error.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/record/promotion.h"

#include <stdio.h>
#include <string.h>

/* `caisson status-check`, `freeze`, `quarantine`, `holds`: controls of promotions other than
 * gates. */

static struct {
    const char *context, *state, *url, *description, *ttl;
    const char *pipeline, *repositories, *reason, *until, *duration;
    bool all, blocks_pull;
} given;

/* Send the body; print the answer as JSON or by print. */
static int post(const struct cli_client *client, const char *path, json_t *body,
                void (*print)(const json_t *body))
{
    return cli_show(client, &(struct cli_call){.method = "POST", .path = path, .body = body}, print,
                    NULL);
}

/* --- status-check ----------------------------------------------------------------------------- */

static void print_report(const json_t *body)
{
    printf("%s: %s is %s\n", cli_text(body, "digest"), cli_text(body, "context"),
           cli_text(body, "state"));
}

static void print_reports(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"CONTEXT", "context"}, {"STATE", "state"}, {"REPORTER", "reporter"},
        {"TIME", "time"},       {"URL", "url"},     {0},
    };

    cli_table_list(columns, json_object_get(body, "statuses"));
}

static const struct cli_option check_options[] = {
    CLI_OPTION("--context", given.context), CLI_OPTION("--state", given.state),
    CLI_OPTION("--url", given.url),         CLI_OPTION("--description", given.description),
    CLI_OPTION("--ttl", given.ttl),         {0},
};

static int run_status_check(const struct cli_args *args)
{
    json_t *body;

    if (given.context == NULL && given.state == NULL) {
        return cli_get(args->client, CLI_PATH("/api/v1/statuses?digest=%s", args->items[0]),
                       print_reports);
    }
    if (given.context == NULL || given.state == NULL) {
        return cli_fail(CLI_USAGE, "a report needs both --context and --state");
    }
    body = json_pack("{s:s, s:s, s:s, s:s*, s:s*, s:s*}", "digest", args->items[0], "context",
                     given.context, "state", given.state, "url", given.url, "description",
                     given.description, "ttl", given.ttl);
    return post(args->client, "/api/v1/statuses", body, print_report);
}

/* --- freeze, quarantine ----------------------------------------------------------------------- */

static void print_held(const json_t *body)
{
    const char *kind = cli_text(body, "kind"), *id = cli_text(body, "id");

    printf("%s %s is in force; lift it with: caisson %s lift %s\n", kind, id, kind, id);
}

static const struct cli_option freeze_options[] = {
    CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("--repositories", given.repositories),
    CLI_OPTION("--all", given.all),
    CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--until", given.until),
    CLI_OPTION("--for", given.duration),
    {0},
};

static int run_freeze(const struct cli_args *args)
{
    char utc[CLOCK_TEXT_MAX];
    json_t *body;

    if (args->n == 0 && given.pipeline == NULL && given.repositories == NULL && !given.all) {
        return cli_usage(args);
    }
    if (given.reason == NULL) {
        return cli_fail(CLI_USAGE, "--reason is needed: everyone who is stopped sees it");
    }
    body = json_pack("{s:s*, s:s*, s:s*, s:s, s:s*, s:s*}", "stage",
                     args->n == 1 ? args->items[0] : NULL, "pipeline", given.pipeline,
                     "repositories", given.repositories, "reason", given.reason, "until",
                     cli_utc(given.until, utc), "for", given.duration);
    return post(args->client, "/api/v1/holds", body, print_held);
}

static const struct cli_option quarantine_options[] = {
    CLI_OPTION("--block-pull", given.blocks_pull),
    CLI_OPTION("--reason", given.reason),
    CLI_OPTION("--until", given.until),
    CLI_OPTION("--for", given.duration),
    {0},
};

static int run_quarantine(const struct cli_args *args)
{
    char utc[CLOCK_TEXT_MAX];
    json_t *body;

    if (given.reason == NULL) {
        return cli_fail(CLI_USAGE, "--reason is needed: everyone who is stopped sees it");
    }
    body = json_pack("{s:s, s:s, s:s, s:s*, s:s*}", "digest", args->items[0], "mode",
                     given.blocks_pull ? "block-pull" : "block-promotion", "reason", given.reason,
                     "until", cli_utc(given.until, utc), "for", given.duration);
    return post(args->client, "/api/v1/quarantines", body, print_held);
}

/* `freeze lift` must not end a quarantine, nor the other way round, since the id may be a typing
 * error. */
static int check_kind(const struct cli_client *client, const char *id, bool is_quarantine)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/holds"};
    struct cli_reply reply;
    const json_t *hold;
    int code = cli_send(client, &call, &reply);
    size_t i;

    if (code != CLI_OK) {
        return code;
    }
    json_array_foreach(json_object_get(reply.body, "holds"), i, hold)
    {
        bool is_other = (strcmp(cli_text(hold, "kind"), "quarantine") == 0) != is_quarantine;

        if (strcmp(cli_text(hold, "id"), id) == 0 && is_other) {
            code = cli_fail(CLI_USAGE, "this is a %s: caisson %s lift %s",
                            is_quarantine ? "freeze" : "quarantine",
                            is_quarantine ? "freeze" : "quarantine", id);
        }
    }
    cli_reply_release(&reply);
    return code;
}

static int lift_one(const struct cli_client *client, const char *id)
{
    const struct cli_call request = {.method = "DELETE", .path = CLI_PATH("/api/v1/holds/%s", id)};

    return cli_send_and_say(client, &request, "%s is lifted", id);
}

/* A digest may be in several quarantines, and is free only when all have ended. */
static int lift_digest(const struct cli_client *client, const char *digest)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/holds"};
    struct cli_reply reply;
    const json_t *hold;
    int code = cli_send(client, &call, &reply);
    size_t n = 0, i;

    if (code != CLI_OK) {
        return code;
    }
    json_array_foreach(json_object_get(reply.body, "holds"), i, hold)
    {
        if (code == CLI_OK && strcmp(cli_text(hold, "kind"), "quarantine") == 0 &&
            strcmp(cli_text(hold, "digest"), digest) == 0) {
            code = lift_one(client, cli_text(hold, "id"));
            n++;
        }
    }
    cli_reply_release(&reply);
    return n > 0 ? code : cli_fail(CLI_FAILED, "%s is not quarantined: see caisson holds", digest);
}

static bool is_hold(const char *text)
{
    return strlen(text) == PROMOTION_ID_SIZE &&
           text[strspn(text, "0123456789ABCDEFGHJKMNPQRSTVWXYZ")] == '\0';
}

static bool is_hold_or_digest(const char *text)
{
    return is_hold(text) || cli_is_digest(text);
}

static int lift(const struct cli_args *args, bool is_quarantine)
{
    int code = check_kind(args->client, args->items[0], is_quarantine);

    return code == CLI_OK ? lift_one(args->client, args->items[0]) : code;
}

static int run_freeze_lift(const struct cli_args *args)
{
    return lift(args, false);
}

static int run_quarantine_lift(const struct cli_args *args)
{
    return is_hold(args->items[0]) ? lift(args, true) : lift_digest(args->client, args->items[0]);
}

static void scope_cell(struct cli_table *table, const json_t *hold)
{
    static const char *const parts[] = {"pipeline", "stage", "repositories"};
    const char *digest = cli_text(hold, "digest");
    char scope[512] = "";
    size_t used = 0;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0] && used < sizeof scope; i++) {
        const char *part = cli_text(hold, parts[i]);

        if (part[0] != '\0') {
            used += (size_t)snprintf(scope + used, sizeof scope - used, "%s%s", used > 0 ? " " : "",
                                     part);
        }
    }
    cli_table_cell(table, "%s", digest[0] != '\0' ? digest : scope);
}

static void print_holds(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"ID", "id"},
        {"KIND", "kind"},
        {"SCOPE", .cell = scope_cell, .blank = "everything"},
        {"UNTIL", "until", .blank = "(no end)"},
        {"BY", "by"},
        {"REASON", "reason"},
        {0},
    };
    const json_t *list = json_object_get(body, "holds");

    if (json_array_size(list) == 0) {
        printf("nothing is frozen or quarantined\n");
    } else {
        cli_table_list(columns, list);
    }
}

static int run_holds(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/holds", print_holds);
}

#define END_OPTIONS                                                                                \
    "  --reason TEXT        shown to everyone who is stopped\n"                                    \
    "  --until TIME         time at which it ends, such as 2030-12-24T18:00:00Z\n"                 \
    "  --for TIME           how long it lasts, such as 4h\n"

const struct cli_command cli_controls_commands[] = {
    {"status-check", CLI_KEPT, "report the result of a check for a digest, or list reports",
     "Usage: caisson status-check DIGEST --context NAME --state STATE [OPTIONS]\n"
     "       caisson status-check DIGEST\n"
     "\n"
     "  --context NAME       the check: e2e\n"
     "  --state STATE        pending, success, failure or error\n"
     "  --url URL            its log\n"
     "  --description TEXT\n"
     "  --ttl TIME           how long the report is valid, such as 24h\n"
     "\n"
     "The account that is logged in is the reporter; a gate of type status lists the reporters\n"
     "that it accepts.\n"
     "\n"
     "Example:\n"
     "  caisson status-check sha256:4f53...a1 --context e2e --state success --url "
     "https://ci.example/7\n",
     CLI_ACTION(run_status_check, ONE_DIGEST, check_options)},
    {"freeze", CLI_KEPT, "stop promotions: of a stage, a pipeline, some repositories, or all",
     "Usage: caisson freeze [STAGE] --reason TEXT [OPTIONS]\n"
     "\n"
     "  --pipeline NAME      only this pipeline\n"
     "  --repositories GLOB  only these repositories, as source or target\n"
     "  --all                everything\n" END_OPTIONS "\nExample:\n"
     "  caisson freeze prod --pipeline shop --for 4h --reason 'incident 1042'\n",
     CLI_ACTION(run_freeze,
                {0, 1, "say what to freeze: a stage, --pipeline, --repositories or --all",
                 cli_is_pipeline_name},
                freeze_options)},
    {"freeze lift", CLI_KEPT, "end a freeze",
     "Usage: caisson freeze lift ID\n\nExample:\n"
     "  caisson freeze lift 01KAEXAMP1E0000000000000AB\n",
     CLI_ACTION(run_freeze_lift, {1, 1, "name one by its id: see caisson holds", is_hold})},
    {"quarantine", CLI_KEPT, "block promotions of images with a digest, or pulls, too",
     "Usage: caisson quarantine DIGEST --reason TEXT [OPTIONS]\n"
     "\n"
     "DIGEST is that of a manifest, a config or a layer. Every image that contains it is blocked.\n"
     "\n"
     "  --block-pull         refuse pulls, too\n" END_OPTIONS "\nExample:\n"
     "  caisson quarantine sha256:4f53...a1 --block-pull --reason CVE-2026-1111\n",
     CLI_ACTION(run_quarantine, ONE_DIGEST, quarantine_options)},
    {"quarantine lift", CLI_KEPT, "end a quarantine",
     "Usage: caisson quarantine lift ID\n"
     "       caisson quarantine lift DIGEST\n"
     "\n"
     "With a digest, all its quarantines end.\n"
     "\nExample:\n"
     "  caisson quarantine lift 01KAEXAMP1E0000000000000AB\n",
     CLI_ACTION(run_quarantine_lift,
                {1, 1, "name one by its id or its digest: see caisson holds", is_hold_or_digest})},
    {"holds", CLI_KEPT, "list freezes and quarantined images",
     "Usage: caisson holds\n\nExample:\n  caisson holds -o json\n", CLI_ACTION(run_holds)},
    {0},
};
