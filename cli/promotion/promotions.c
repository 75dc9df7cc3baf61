#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/text/instant.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/limit_option.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/plan_items.h"
#include "cli/promotion/promotion.h"
#include "cli/promotion/rollback.h"
#include "cli/promotion/stage_argument.h"
#include "cli/promotion/stage_diff.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/views/view.h"

#include <stdio.h>
#include <string.h>

/* `caisson promotion list`, `show`, `why` and `receipt`. view_promotion() (promotion/views/view.c)
 * writes the members that they print; docs/openapi.yaml describes them. */

static struct {
    const char *pipeline, *stage, *since, *state, *findings, *limit;
    bool scans;
} given;

/* --- one promotion ---------------------------------------------------------------------------- */

static int run_show(const struct cli_args *args)
{
    json_t *promotion = NULL;
    char id[CLI_ID_MAX];
    int code = cli_promotion_find(args->client, args->items[0], CLI_PICK_LATEST, id);

    if (code == CLI_OK) {
        code = cli_fetch(args->client,
                         &(struct cli_call){"GET", CLI_PATH("/api/v1/promotions/%s", id)},
                         &promotion);
    }
    if (code == CLI_OK) {
        cli_promotion_add_services(args->client, promotion);
        cli_promotion_print(promotion);
        cli_rollback_warn_if_undoing(promotion);
    }
    json_decref(promotion);
    return code;
}

/* Prints the bytes as they are stored, so that they can be checked against the signed digest. */
static int print_findings(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET", .text_type = "application/json"};
    char id[CLI_ID_MAX], path[CLI_URL_MAX];
    struct cli_reply reply;
    struct digest digest;
    int code;

    if (given.scans) {
        return cli_fail(CLI_USAGE, "specify either --scans or --findings, not both");
    }
    if (digest_parse(bytes_of_string(given.findings), &digest) != OK) {
        return cli_fail(CLI_USAGE,
                        "--findings requires the full digest, with sha256: and all its digits; "
                        "`caisson promotion receipt %s --scans` shows it",
                        args->items[0]);
    }
    code = cli_promotion_find(args->client, args->items[0], CLI_PICK_NONE, id);
    if (code != CLI_OK) {
        return code;
    }
    call.path = cli_path(path, "/api/v1/promotions/%s/findings?digest=%s", id, given.findings);
    code = cli_send(args->client, &call, &reply);
    if (code == CLI_OK && cli_wants_yaml()) {
        cli_reply_print(&reply);
    } else if (code == CLI_OK) {
        fputs(reply.text, stdout);
    }
    cli_reply_release(&reply);
    return code;
}

static const struct cli_option receipt_options[] = {
    CLI_OPTION("--scans", given.scans),
    CLI_OPTION("--findings", given.findings),
    {},
};

static int run_receipt(const struct cli_args *args)
{
    char id[CLI_ID_MAX];
    int code;

    if (given.findings != NULL) {
        return print_findings(args);
    }
    code = cli_promotion_find(args->client, args->items[0], CLI_PICK_NONE, id);
    return code != CLI_OK ? code
                          : cli_get(args->client,
                                    CLI_PATH("/api/v1/promotions/%s/%s", id,
                                             given.scans ? "scans" : "receipt"),
                                    cli_print_data);
}

static void print_explanation(const struct cli_client *client, const char *id,
                              const json_t *explanation)
{
    const struct cli_call call = {.method = "GET", .path = CLI_PATH("/api/v1/promotions/%s", id)};
    const char *state = cli_text(explanation, "state");
    json_t *promotion = NULL;
    bool is_waiting = strcmp(state, "awaiting_approval") == 0;

    cli_line("%s is %s", id, is_waiting ? "waiting for approval" : state);
    cli_plan_print_items(explanation); /* It has only what a rollback withdraws and deletes. */
    printf("\n");
    cli_promotion_print_gates(explanation);
    /* The explanation of a rejected promotion lacks the person's name. */
    if (strcmp(state, "rejected") == 0 && cli_fetch(client, &call, &promotion) == CLI_OK) {
        explanation = promotion;
    }
    cli_promotion_print_summary(explanation);
    json_decref(promotion);
}

static int run_why(const struct cli_args *args)
{
    struct cli_call call = {.method = "GET"};
    char id[CLI_ID_MAX];
    json_t *explanation;
    int code = cli_promotion_find(args->client, args->items[0], CLI_PICK_LATEST, id);

    if (code != CLI_OK) {
        return code;
    }
    call.path = CLI_PATH("/api/v1/promotions/%s/explain", id);
    code = cli_fetch(args->client, &call, &explanation);
    if (code != CLI_OK) {
        return code;
    }
    if (cli_wants_data() || cli_is_quiet()) {
        cli_promotion_print(explanation);
    } else {
        print_explanation(args->client, id, explanation);
    }
    code = cli_promotion_exit(explanation);
    json_decref(explanation);
    return code;
}

/* --- the list --------------------------------------------------------------------------------- */

/* Add a filter to the path. Only names and states are valid. */
static bool add_filter(char *path, size_t size, const char *key, const char *value)
{
    size_t used = strlen(path);

    if (value == NULL) {
        return true;
    }
    if (value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789-_")] != '\0' ||
        strlen(value) > 64) {
        (void)cli_fail(CLI_USAGE, "--%s '%.64s' is not a valid name", key, value);
        return false;
    }
    snprintf(path + used, size - used, "%s%s=%s", strchr(path, '?') == NULL ? "?" : "&", key,
             value);
    return true;
}

static bool add_since(char *path, size_t size)
{
    size_t used = strlen(path);
    char utc[CLOCK_TEXT_MAX];
    struct reason why = {""};
    uint64_t since_ms;

    if (given.since == NULL) {
        return true;
    }
    if (instant_parse(bytes_of_string(given.since), clock_wall_ms(), &since_ms, &why) != OK) {
        (void)cli_fail(CLI_USAGE, "--since: %s", why.text);
        return false;
    }
    clock_format(since_ms, utc);
    snprintf(path + used, size - used, "%ssince=%s", strchr(path, '?') == NULL ? "?" : "&", utc);
    return true;
}

static void waits_cell(struct cli_table *table, const json_t *promotion)
{
    cli_table_cell(table, "%s", CLI_PROMOTION_WAITS(promotion));
}

/* "awaiting_approval (4eyes)": only the rows that wait may need a second line. */
static void state_and_waits_cell(struct cli_table *table, const json_t *promotion)
{
    const char *waits = CLI_PROMOTION_WAITS(promotion);

    cli_table_cell(table, "%s%s%s%s", cli_text(promotion, "state"), waits[0] != '\0' ? " (" : "",
                   waits, waits[0] != '\0' ? ")" : "");
}

/* The row of a set names only its first image, which need not be the one that fails. */
static void print_failed_images(const json_t *promotion)
{
    const json_t *failure;
    size_t i;

    json_array_foreach(json_object_get(promotion, "failed_images"), i, failure)
    {
        if (i == 0) {
            printf("\n");
            cli_line("%s is blocked by:", cli_text(promotion, "id"));
        }
        cli_line("  %s: %s", cli_text(failure, "image"),
                 cli_text_or(failure, "detail", cli_text(failure, "short")));
    }
}

static void print_list(const json_t *body)
{
    static const struct cli_column narrow_columns[] = {
        {"PROMOTION", "id"},
        {"IMAGE", .cell = cli_promotion_image_cell},
        {"STATE", .cell = state_and_waits_cell},
        {"AGE", "created", cli_cell_age},
        {"BY", "requester", .is_minor = true},
        {},
    };
    static const struct cli_column columns[] = {
        {"PROMOTION", "id"},
        {"IMAGE", .cell = cli_promotion_image_cell},
        {"STATE", "state"},
        {"AGE", "created", cli_cell_age},
        {"WAITS FOR", .cell = waits_cell},
        {"BY", "requester", .is_minor = true},
        {"REASON", "reason", .is_minor = true},
        {},
    };
    const json_t *list = json_object_get(body, "promotions");

    cli_ids_shorten(list, "id", CLI_ID_SHORT);
    cli_limited_list(cli_promotion_is_narrow() ? narrow_columns : columns, list, given.limit);
    for (size_t i = 0; i < cli_limit_rows(list, given.limit) && !cli_is_quiet(); i++) {
        if (cli_plan_is_set(json_array_get(list, i))) {
            print_failed_images(json_array_get(list, i));
        }
    }
}

/* Check that the pipeline exists: an empty list would look like good news. */
static int check_pipeline(const struct cli_client *client, const char *pipeline)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/pipelines/%s", pipeline)};

    return cli_fetch(client, &call, NULL);
}

/* Check that a stage has this name, for the same reason. */
static int check_stage(const struct cli_client *client)
{
    json_t *answer = NULL, *pipeline, *stage;
    int code = cli_pipelines_get(client, given.pipeline, &answer);
    bool is_found = false;
    size_t i, k;

    json_array_foreach(json_object_get(answer, "pipelines"), i, pipeline)
    {
        json_array_foreach(json_object_get(json_object_get(pipeline, "document"), "stages"), k,
                           stage)
        {
            is_found |=
                strcmp(cli_text(stage, "name"), given.stage) == 0 &&
                (given.pipeline == NULL || strcmp(cli_text(pipeline, "name"), given.pipeline) == 0);
        }
    }
    json_decref(answer);
    return code != CLI_OK || is_found
               ? code
               : cli_fail(CLI_FAILED, "there is no stage %s%s: see caisson stage list", given.stage,
                          given.pipeline != NULL ? " in this pipeline" : "");
}

static int check_list(const struct cli_client *client, const json_t *list)
{
    int code;

    if (json_array_size(list) > 0) {
        return CLI_OK;
    }
    code = given.pipeline != NULL ? check_pipeline(client, given.pipeline) : CLI_OK;
    return code == CLI_OK && given.stage != NULL ? check_stage(client) : code;
}

/* The short form must not bury an open promotion under newer ones that have ended. body is the
 * answer to the call. */
static int put_open_first(const struct cli_client *client, struct cli_call call, json_t *body)
{
    json_t *answer, *open, *promotion;
    size_t i;
    int code;

    call.path = CLI_PATH("%s&state=open", call.path);
    code = cli_fetch(client, &call, &answer);
    if (code != CLI_OK) {
        return code;
    }
    open = json_object_get(answer, "promotions");
    json_array_foreach(json_object_get(body, "promotions"), i, promotion)
    {
        if (cli_find(open, "id", cli_text(promotion, "id")) == NULL) {
            json_array_append(open, promotion);
        }
    }
    json_object_set(body, "promotions", open);
    json_decref(answer);
    return CLI_OK;
}

static const struct cli_option list_options[] = {
    CLI_OPTION("--pipeline", given.pipeline),    CLI_OPTION("--stage", given.stage),
    CLI_DURATION_OPTION("--since", given.since), CLI_OPTION("--state", given.state),
    CLI_OPTION("--limit", given.limit),          {},
};

static int run_list(const struct cli_args *args)
{
    char path[512] = "/api/v1/promotions";
    struct cli_call call = {.method = "GET", .path = path};
    json_t *body;
    int code;

    if (given.state != NULL && !view_state_is_known(bytes_of_string(given.state))) {
        return cli_fail(CLI_USAGE,
                        "'%.64s' is not a valid state: see caisson promotion list --help",
                        given.state);
    }
    if (!add_filter(path, sizeof path, "pipeline", given.pipeline) ||
        !add_filter(path, sizeof path, "stage", given.stage) || !add_since(path, sizeof path) ||
        !add_filter(path, sizeof path, "state", given.state) ||
        !add_filter(path, sizeof path, "order",
                    given.limit != NULL || cli_is_brief() ? "newest" : NULL) ||
        cli_limit_read(given.limit, &call.most) != CLI_OK) {
        return CLI_USAGE;
    }
    code = cli_fetch(args->client, &call, &body);
    if (code == CLI_OK && cli_is_brief() && given.limit == NULL && given.state == NULL) {
        code = put_open_first(args->client, call, body);
    }
    if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(body);
    } else if (code == CLI_OK) {
        print_list(body);
    }
    code = code != CLI_OK ? code : check_list(args->client, json_object_get(body, "promotions"));
    json_decref(body);
    return code;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define WHICH_HELP                                                                                 \
    "\n"                                                                                           \
    "PROMOTION is an id, an id prefix, or an image. For an image, the command uses\n"              \
    "its open promotion, or its latest promotion if none is open.\n"
#define WHY_HELP(name)                                                                             \
    "Usage: caisson " name " PROMOTION\n" WHICH_HELP PROMOTION_EXIT_CODES "\nExamples:\n"          \
    "  caisson " name " test/shop/web:1.4.2\n"                                                     \
    "  caisson " name " 01KAEXAMP1E000\n"

static const struct cli_action why_action = {run_why, ONE_PROMOTION};

const struct cli_command cli_promotion_commands[] = {
    {"promotion list", "list promotions and what they are waiting for",
     "Usage: caisson promotion list [OPTIONS]\n"
     "\n"
     "  --pipeline NAME   list only promotions in this pipeline\n"
     "  --stage STAGE     list only promotions into this stage, and its rollbacks\n"
     "  --since TIME      list only promotions requested since a date (2026-11-23), a\n"
     "                    time, or a duration ago (7d)\n"
     "  --state STATE     evaluating, awaiting_approval, blocked, ready, committed,\n"
     "                    rejected, cancelled, superseded or open (the first four)\n"
     "  --limit N         list only the N newest promotions, newest first\n"
     "\n"
     "A terminal shows the open promotions, and then the newest of the others. A pipe\n"
     "and -o wide get all promotions, oldest first.\n"
     "\n"
     "Examples:\n"
     "  caisson promotion list --state open\n"
     "  caisson promotion list --stage prod --since 7d\n",
     CLI_ACTION(run_list, {0, 0, "this command accepts no arguments"}, list_options)},
    {"promotion show", "show a promotion with its images and gates",
     "Usage: caisson promotion show PROMOTION\n" WHICH_HELP "\nExample:\n"
     "  caisson promotion show 01KAEXAMP1E000\n",
     CLI_ACTION(run_show, ONE_PROMOTION)},
    {"promotion why", "explain what blocks a promotion and how to fix it",
     WHY_HELP("promotion why"), &why_action},
    {"why", "explain what blocks a promotion and how to fix it", WHY_HELP("why"), &why_action},
    {"promotion receipt", "print the signed receipt of a promotion",
     "Usage: caisson promotion receipt ID [OPTIONS]\n"
     "\n"
     "Prints a DSSE envelope with an in-toto statement about a committed promotion.\n"
     "The statement has the subjects, the plan, the approvals and the gate results.\n"
     "The keyid field identifies the cluster's Ed25519 key.\n"
     "\n"
     "  --scans             print the scan evidence of all images instead\n"
     "  --findings DIGEST   print a full scan result that the evidence refers to\n"
     "\n"
     "Example:\n"
     "  caisson promotion receipt 01KAEXAMP1E000 > receipt.json\n",
     CLI_ACTION(run_receipt, {1, 1, "specify one promotion by its id: see caisson promotion list"},
                receipt_options)},
    {},
};
