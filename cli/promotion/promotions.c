/* `caisson promotions`, `promotion show` and `why`, and the list of all commands about
 * promotions. */

#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"
#include "promotion/view.h"

#include <stdio.h>
#include <string.h>

#define EXIT_CODES                                                                                 \
    "\nExit codes: 0 committed, 2 blocked or rejected, 3 waiting, 4 a tag moved, 5 no quorum.\n"

static struct {
    const char *pipeline, *state;
} given;

static int run_show(const struct cli_args *args)
{
    char path[128];

    return cli_promotion_path(args->items[0], "", path, sizeof path)
               ? cli_get(args->client, path, cli_promotion_print)
               : CLI_USAGE;
}

/* Print the summary. The explanation of a rejected promotion lacks the person's name, so fetch
 * it. */
static void print_end(const struct cli_client *client, const json_t *explanation)
{
    char path[128];
    const struct cli_call call = {.method = "GET", .path = path};
    struct cli_reply reply;

    if (strcmp(cli_text(explanation, "state"), "rejected") == 0 &&
        cli_promotion_path(cli_text(explanation, "id"), "", path, sizeof path) &&
        cli_send(client, &call, &reply) == CLI_OK) {
        cli_promotion_print_summary(reply.body);
        cli_reply_release(&reply);
    } else {
        cli_promotion_print_summary(explanation);
    }
}

static int run_why(const struct cli_args *args)
{
    char path[128];
    const struct cli_call call = {.method = "GET", .path = path};
    struct cli_reply reply;
    int code = cli_promotion_path(args->items[0], "/explain", path, sizeof path)
                   ? cli_send(args->client, &call, &reply)
                   : CLI_USAGE;

    if (code != CLI_OK) {
        return code;
    }
    if (cli_wants_data()) {
        cli_reply_print(&reply);
    } else {
        printf("%s is %s\n\n", cli_text(reply.body, "id"), cli_text(reply.body, "state"));
        cli_promotion_print_gates(reply.body);
        print_end(args->client, reply.body);
    }
    code = cli_promotion_exit(reply.body);
    cli_reply_release(&reply);
    return code;
}

/* Add a filter to the path. Only names and states are valid. */
static bool add_filter(char *path, size_t size, const char *key, const char *value)
{
    size_t used = strlen(path);

    if (value == NULL) {
        return true;
    }
    if (value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789-_")] != '\0' ||
        strlen(value) > 64) {
        (void)cli_fail(CLI_USAGE, "--%s '%.64s' is not a name", key, value);
        return false;
    }
    snprintf(path + used, size - used, "%s%s=%s", strchr(path, '?') == NULL ? "?" : "&", key,
             value);
    return true;
}

static void image_cell(struct cli_table *table, const json_t *items)
{
    cli_table_cell(table, "%s%s", cli_text(json_array_get(items, 0), "target"),
                   json_array_size(items) > 1 ? ", ..." : "");
}

/* view_promotion() (promotion/view.c) writes the members that these commands print;
 * docs/openapi.yaml describes them. */
static void print_list(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"PROMOTION", "id"},
        {"PIPELINE", "pipeline"},
        {"STAGES", .cell = cli_promotion_stages_cell},
        {"STATE", "state"},
        {"IMAGE", "items", image_cell},
        {"ASKED BY", "requester"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "promotions"));
}

/* Check that the pipeline exists: an empty list would look like good news. */
static int check_pipeline(const struct cli_client *client, const char *pipeline)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/pipelines/%s", pipeline)};

    return cli_fetch(client, &call, NULL);
}

#define NOTHING (-1) /* No exit code. */

static int judge_list(const json_t *body)
{
    return json_array_size(json_object_get(body, "promotions")) == 0 ? NOTHING : CLI_OK;
}

static const struct cli_option list_options[] = {
    CLI_OPTION("--pipeline", given.pipeline),
    CLI_OPTION("--state", given.state),
    {0},
};

static int run_list(const struct cli_args *args)
{
    char path[256] = "/api/v1/promotions";
    struct cli_call call = {.method = "GET", .path = path};
    int code;

    if (given.state != NULL && !view_state_is_known(bytes_of_string(given.state))) {
        return cli_fail(CLI_USAGE, "'%.64s' is not a state: see caisson promotions --help",
                        given.state);
    }
    if (!add_filter(path, sizeof path, "pipeline", given.pipeline) ||
        !add_filter(path, sizeof path, "state", given.state)) {
        return CLI_USAGE;
    }
    code = cli_show(args->client, &call, print_list, judge_list);
    if (code != NOTHING) {
        return code;
    }
    return given.pipeline != NULL ? check_pipeline(args->client, given.pipeline) : CLI_OK;
}

/* --- the commands ----------------------------------------------------------------------------- */

#define DECIDE_OPTIONS                                                                             \
    "\n"                                                                                           \
    "  --comment TEXT   kept with the decision\n"                                                  \
    "  --plan HASH      decide only if this is still the plan (default: the one shown)\n"          \
    "\nExit codes: 0 recorded, 2 not allowed, 4 changed meanwhile, 5 no quorum.\n"

const struct cli_command cli_promotion_commands[] = {
    {"promote", CLI_KEPT, "request the promotion of images to the next stage",
     "Usage: caisson promote IMAGE... --to STAGE [OPTIONS]\n"
     "\n"
     "IMAGE is REPOSITORY:TAG or REPOSITORY@DIGEST of the previous stage. All images move\n"
     "together, with everything attached to them, or none does.\n"
     "\n"
     "  --to STAGE         the target stage\n"
     "  --pipeline NAME    default: the pipeline that has the repository\n"
     "  --set FILE         a release set, instead of IMAGE: YAML with \"images\", a list of\n"
     "                     IMAGEs or of objects {repo, tag or digest, tags, channels}; pipeline,\n"
     "                     reason\n"
     "  --candidate ID     a candidate of caisson candidates, with its tags, instead of IMAGE\n"
     "  --answer Q=TEXT    an answer for the stage's checklist; may be repeated\n"
     "  --tag TAG          a tag to set in the stage (default: the tag of IMAGE); may be\n"
     "                     repeated\n"
     "  --reason TEXT      shown to the approvers\n"
     "  --wait TIME        how long to wait for the result, such as 90s or 10m\n"
     "  --evidence         only bring new attachments of images that the stage has already\n"
     "  --dry-run          show the plan and its gates, and change nothing\n"
     "  --key KEY          Idempotency-Key: the same key gives the same promotion\n"
     "\n"
     "Examples:\n"
     "  caisson promote dev/shop/web:1.4.2 --to test --wait 1m\n"
     "  caisson promote test/shop/web:1.4.2 test/shop/api:2.0.1 --to prod --reason CHG-1042\n"
     "  caisson promote test/shop/web:1.4.2 --to prod --tag stable --dry-run\n"
     "  caisson promote test/shop/web:1.4.2 --to prod --evidence\n"
     "  caisson promote --set release.yaml --to prod --wait 10m\n" EXIT_CODES,
     &cli_promote_action},
    {"promotions", CLI_KEPT, "list promotions",
     "Usage: caisson promotions [--pipeline NAME] [--state STATE]\n"
     "\n"
     "  --pipeline NAME    only promotions of this pipeline\n"
     "  --state STATE      evaluating, awaiting_approval, blocked, ready, committed, rejected,\n"
     "                     cancelled, superseded or open (any of the first four)\n"
     "\n"
     "Examples:\n"
     "  caisson promotions --state open\n"
     "  caisson promotions --pipeline shop -o json\n",
     CLI_ACTION(run_list, {0, 0, "this command takes no names"}, list_options)},
    {"promotion show", CLI_KEPT, "show one promotion",
     "Usage: caisson promotion show ID\n\nExample:\n"
     "  caisson promotion show 01KAEXAMP1E0000000000000AB\n",
     CLI_ACTION(run_show, ONE_PROMOTION)},
    {"promotion cancel", CLI_KEPT, "cancel a promotion",
     "Usage: caisson promotion cancel ID [--comment TEXT]\n\nExample:\n"
     "  caisson promotion cancel 01KAEXAMP1E0000000000000AB --comment 'wrong build'\n",
     &cli_cancel_action},
    {"why", CLI_KEPT, "show why a promotion has not happened, and the remedy",
     "Usage: caisson why ID\n\nExample:\n"
     "  caisson why 01KAEXAMP1E0000000000000AB\n" EXIT_CODES,
     CLI_ACTION(run_why, ONE_PROMOTION)},
    {"approve", CLI_KEPT, "approve a promotion",
     "Usage: caisson approve ID [OPTIONS]\n"
     "\nShows what moves, then approves exactly that plan.\n" DECIDE_OPTIONS "\nExample:\n"
     "  caisson approve 01KAEXAMP1E0000000000000AB --comment 'tests are green'\n",
     &cli_approve_action},
    {"reject", CLI_KEPT, "reject a promotion, for good",
     "Usage: caisson reject ID [OPTIONS]\n" DECIDE_OPTIONS "\nExample:\n"
     "  caisson reject 01KAEXAMP1E0000000000000AB --comment 'not before Monday'\n",
     &cli_reject_action},
    {"override", CLI_KEPT, "override gates of a promotion, together with a second person",
     "Usage: caisson override ID --gate GATE... --reason TEXT [OPTIONS]\n"
     "\n"
     "Break-glass, for two or more people: as many as the stage's \"override\" demands have to "
     "run\n"
     "this command. An override is valid for the plan shown, expires, and stays on record. It\n"
     "never overrides mandatory gates, freezes, quarantines, missing copies and moved tags.\n"
     "\n"
     "  --gate GATE     id of the gate, as caisson why shows it; may be repeated\n"
     "  --reason TEXT   kept in the audit trail\n"
     "  --ttl TIME      time until it expires, such as 30m; default: the most that the stage\n"
     "                  allows\n"
     "  --plan HASH     only if this is still the plan (default: the one shown)\n"
     "\nExit codes: 0 recorded, 2 not allowed, 4 changed meanwhile, 5 no quorum.\n"
     "\nExample:\n"
     "  caisson override 01KAEXAMP1E0000000000000AB --gate soak --reason 'incident 1042'\n",
     &cli_override_action},
    {0},
};
