/* `caisson scrub`: a node reads its blobs again, to find damage. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/user_value.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <inttypes.h>

#define PATH "/api/v1/scrub"

static struct {
    const char *rate, *node;
} given;

/* "12 blobs, 1.2 GiB", in storage that lasts until the end of the enclosing block. */
#define AMOUNT(object, blobs, bytes)                                                               \
    CLI_PATH("%" PRId64 " blob%s, %s", json_member_int(object, blobs, 0),                          \
             cli_plural(json_member_int(object, blobs, 0)),                                        \
             CLI_SIZE((uint64_t)json_member_int(object, bytes, 0)))
#define HELD(body) AMOUNT(body, "held_blobs", "held_bytes")

static int check_node(void)
{
    return given.node == NULL || cli_is_plain(given.node, "", 255)
               ? CLI_OK
               : cli_fail(CLI_USAGE, "--node must be a node name or id: see `caisson node list`");
}

/* --- show ------------------------------------------------------------------------------------- */

static void print_pass(const char *title, const json_t *pass)
{
    uint64_t started_ms = cli_time_of(json_object_get(pass, "started"));
    uint64_t finished_ms = cli_time_of(json_object_get(pass, "finished"));

    if (started_ms == 0) {
        return;
    }
    cli_line("%s: started %s, %s%s", title, CLI_TIME(started_ms),
             finished_ms == 0 ? "under way" : "ended ",
             finished_ms == 0 ? "" : CLI_TIME(finished_ms));
    cli_line("  %s read; %" PRId64 " damaged, %" PRId64 " missing; %" PRId64 " of them repaired",
             AMOUNT(pass, "blobs", "bytes"), json_member_int(pass, "damaged", 0),
             json_member_int(pass, "missing", 0), json_member_int(pass, "healed", 0));
}

static void print_status(const json_t *body)
{
    json_t *pass = json_object_get(body, "pass"), *finding;
    size_t i;

    if (cli_is_quiet()) {
        cli_line("%s", cli_text(body, "node"));
        return;
    }
    cli_line("%s holds %s.", given.node != NULL ? given.node : "This node", HELD(body));
    if (!json_is_object(pass)) {
        cli_line("No scrub has run yet.");
    }
    print_pass("pass", pass);
    print_pass("before", json_object_get(body, "last"));
    json_array_foreach(json_object_get(body, "findings"), i, finding)
    {
        cli_line("  %s %s, %s", CLI_TIME(cli_time_of(json_object_get(finding, "time"))),
                 cli_text(finding, "digest"), cli_text(finding, "what"));
    }
}

static int judge_status(const json_t *body)
{
    const json_t *pass = json_object_get(body, "pass");

    return json_member_int(pass, "damaged", 0) + json_member_int(pass, "missing", 0) > 0
               ? CLI_FAILED
               : CLI_OK;
}

static int run_show(const struct cli_args *args)
{
    const struct cli_call call = {
        .method = "GET", .path = given.node != NULL ? CLI_PATH(PATH "/%s", given.node) : PATH};
    int code = check_node();

    return code != CLI_OK ? code : cli_show(args->client, &call, print_status, judge_status);
}

/* --- run -------------------------------------------------------------------------------------- */

static void print_started(const json_t *body)
{
    cli_line("%s", cli_is_quiet() ? cli_text(body, "node") : CLI_PATH("Scrubbing %s.", HELD(body)));
}

static void print_planned(const json_t *body)
{
    cli_line("%s", cli_is_quiet()
                       ? cli_text(body, "node")
                       : CLI_PATH("The scrub would read %s. Nothing was changed.", HELD(body)));
}

static int run_run(const struct cli_args *args)
{
    struct cli_call call = {.method = "POST", .path = PATH};
    struct reason why;
    uint64_t rate = 0;
    int code = check_node();

    if (code != CLI_OK) {
        return code;
    }
    if (given.rate != NULL &&
        user_size_parse(bytes_of_string(given.rate), INT64_MAX, &rate, &why) != OK) {
        return cli_fail(CLI_USAGE, "--rate, in bytes per second: %s", why.text);
    }
    if (args->is_dry_run) {
        return cli_get(args->client, given.node != NULL ? CLI_PATH(PATH "/%s", given.node) : PATH,
                       print_planned);
    }
    call.path = given.node != NULL
                    ? CLI_PATH(PATH "/%s?bytes_per_second=%" PRIu64, given.node, rate)
                    : PATH;
    call.body = given.node != NULL ? NULL
                                   : json_pack("{s:I}", "bytes_per_second", (json_int_t)rate);
    return cli_show(args->client, &call, print_started, NULL);
}

#define NODE_HELP "  --node NAME   the node; default: the node that receives the request\n"

static const struct cli_option show_options[] = {CLI_OPTION("--node", given.node), {}};
static const struct cli_option run_options[] = {
    CLI_OPTION("--node", given.node), CLI_OPTION("--rate", given.rate), {}};

const struct cli_command cli_scrub_commands[] = {
    {"scrub show", "show the progress and results of a scrub",
     "Usage: caisson scrub show [OPTIONS]\n"
     "\n" NODE_HELP "\n"
     "Shows how many blobs a node has checked, and which were damaged or missing. The\n"
     "exit code is 1 if the latest scrub found damaged or missing blobs.\n"
     "\n"
     "Example:\n  caisson scrub show --node node-2\n",
     CLI_ACTION(run_show, .options = show_options)},
    {"scrub run", "check all blobs on a node for damage now",
     "Usage: caisson scrub run [OPTIONS]\n"
     "\n" NODE_HELP "  --rate SIZE   bytes per second, such as 50MB; default: no limit\n"
     "\n"
     "Damaged blobs are moved to quarantine/ and fetched again from another node. To\n"
     "follow the progress, use `caisson scrub show`.\n"
     "\n"
     "Example:\n  caisson scrub run --node node-2 --rate 50MB\n",
     CLI_ACTION(run_run, .options = run_options, .changes = true)},
    {},
};
