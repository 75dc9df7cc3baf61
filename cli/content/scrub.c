#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/report.h"

#include <inttypes.h>
#include <stdio.h>

/* `caisson scrub status` and `scrub start`, for the node that answers. */

static struct {
    const char *rate;
} given;

static const char *const status_usage =
    "Usage: caisson scrub status [CLIENT OPTIONS]\n"
    "\n"
    "Shows how many of its blobs the node has checked again, and which were damaged or missing.\n"
    "Exit code 1: the latest pass found some.\n"
    "\n"
    "Example:\n"
    "  caisson scrub status --server http://10.0.0.2:5000 --user admin --password-file pw\n";

static void print_pass(const char *title, const json_t *pass)
{
    const char *started = json_member_string(pass, "started");
    const char *finished = json_member_string(pass, "finished");

    if (started == NULL) {
        return;
    }
    printf("%s: begun %s, %s%s\n", title, started, finished == NULL ? "under way" : "ended ",
           finished == NULL ? "" : finished);
    printf("  %" PRId64 " blob%s, %" PRId64 " bytes read; %" PRId64 " damaged, %" PRId64
           " missing; %" PRId64 " of them healed\n",
           json_member_int(pass, "blobs", 0), cli_plural(json_member_int(pass, "blobs", 0)),
           json_member_int(pass, "bytes", 0), json_member_int(pass, "damaged", 0),
           json_member_int(pass, "missing", 0), json_member_int(pass, "healed", 0));
}

static void print_status(const json_t *body)
{
    json_t *pass = json_object_get(body, "pass"), *finding;
    size_t i;

    printf("This node holds %" PRId64 " blob%s, %" PRId64 " bytes.\n",
           json_member_int(body, "held_blobs", 0),
           cli_plural(json_member_int(body, "held_blobs", 0)),
           json_member_int(body, "held_bytes", 0));
    if (!json_is_object(pass)) {
        printf("No pass yet.\n");
    }
    print_pass("pass", pass);
    print_pass("before", json_object_get(body, "last"));
    json_array_foreach(json_object_get(body, "findings"), i, finding)
    {
        printf("  %s %s, %s\n", json_member_string(finding, "time"),
               json_member_string(finding, "digest"), json_member_string(finding, "what"));
    }
}

static int judge_status(const json_t *body)
{
    const json_t *pass = json_object_get(body, "pass");

    return json_member_int(pass, "damaged", 0) + json_member_int(pass, "missing", 0) > 0
               ? CLI_FAILED
               : CLI_OK;
}

static int run_status(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/scrub"};

    return cli_show(args->client, &call, print_status, judge_status);
}

static const char *const start_usage =
    "Usage: caisson scrub start [--rate BYTES] [CLIENT OPTIONS]\n"
    "\n"
    "  --rate BYTES    bytes per second (default: as fast as the disk can)\n"
    "\n"
    "Makes the node read and hash all of its blobs now. Damaged blobs are moved to quarantine/\n"
    "and fetched again from another node.\n"
    "\n"
    "Example:\n"
    "  caisson scrub start --rate 50000000 --user admin --password-file pw\n";

static void print_started(const json_t *body)
{
    printf("Scrubbing %" PRId64 " blob%s, %" PRId64 " bytes.\n",
           json_member_int(body, "held_blobs", 0),
           cli_plural(json_member_int(body, "held_blobs", 0)),
           json_member_int(body, "held_bytes", 0));
}

static const struct cli_option start_options[] = {CLI_OPTION("--rate", given.rate), {0}};

static int run_start(const struct cli_args *args)
{
    struct cli_call call = {.method = "POST", .path = "/api/v1/scrub"};
    struct reason why;
    uint64_t rate = 0;

    if (given.rate != NULL &&
        byte_size_parse(bytes_of_string(given.rate), INT64_MAX, &rate, &why) != OK) {
        return cli_fail(CLI_USAGE, "--rate, in bytes per second: %s", why.text);
    }
    call.body = json_pack("{s:I}", "bytes_per_second", (json_int_t)rate);
    return cli_show(args->client, &call, print_started, NULL);
}

const struct cli_command cli_scrub_commands[] = {
    {"scrub status", CLI_KEPT, "show the progress of a node's scrub, and the damage found",
     status_usage, CLI_ACTION(run_status)},
    {"scrub start", CLI_KEPT, "make a node read and check all of its blobs now", start_usage,
     CLI_ACTION(run_start, CLI_NONE("start"), start_options)},
    {0},
};
