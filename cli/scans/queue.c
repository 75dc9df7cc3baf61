/* `caisson scan list` and `caisson scan run`: the queue of scans. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/cluster/local_change.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/repositories/vulnerabilities.h"
#include "cli/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

constexpr unsigned POLL_MS = 500;
constexpr uint64_t WAIT_MS = 10 * 60 * 1000;
constexpr int SHORT_DIGEST = 19; /* "sha256:" and twelve digits. */

static struct {
    const char *first, *wait;
} given;

/* --- scan list -------------------------------------------------------------------------------- */

static void cell_image(struct cli_table *table, const json_t *row)
{
    cli_table_cell(table, "%s@%.*s", cli_text(row, "repository"), SHORT_DIGEST,
                   cli_text(row, "digest"));
}

static void cell_database(struct cli_table *table, const json_t *scanner)
{
    cli_table_cell(table, "%s%s", CLI_AGE(cli_time_of(json_object_get(scanner, "database_time"))),
                   json_is_true(json_object_get(scanner, "database_is_old")) ? " (too old)" : "");
}

static const struct cli_column scanner_columns[] = {
    {.heading = "SCANNER", .key = "name"},
    {.heading = "TOOL", .key = "tool"},
    {.heading = "WORKERS", .key = "workers", .cell = cli_cell_number},
    {.heading = "DATABASE", .cell = cell_database},
    {.heading = "RUNNING", .key = "running", .cell = cli_cell_number},
    {.heading = "WAITING", .key = "waiting", .cell = cli_cell_number},
    {.heading = "FAILED", .key = "failed", .cell = cli_cell_number},
    {},
};

static const struct cli_column worker_columns[] = {
    {.heading = "WORKER", .key = "name"},
    {.heading = "SCANNER", .key = "scanner"},
    {.heading = "VERSION", .key = "tool_version", .is_minor = true},
    {.heading = "STATE", .key = "state"},
    {.heading = "DATABASE", .key = "database_time", .cell = cli_cell_age, .absent = "-"},
    {.heading = "LAST POLL", .key = "asked", .cell = cli_cell_age},
    {},
};

static const struct cli_column waiting_columns[] = {
    {.heading = "WAITING", .cell = cell_image},
    {.heading = "PLATFORM", .key = "platform", .absent = "-", .is_minor = true},
    {.heading = "SCANNER", .key = "scanner"},
    {.heading = "WHY", .key = "reason"},
    {.heading = "POSITION", .key = "position", .cell = cli_cell_number, .absent = "running"},
    {.heading = "ESTIMATED WAIT",
     .key = "wait_seconds",
     .cell = cli_cell_seconds,
     .absent = "-",
     .is_minor = true},
    {},
};

static const struct cli_column failure_columns[] = {
    {.heading = "FAILED", .cell = cell_image},
    {.heading = "SCANNER", .key = "scanner"},
    {.heading = "WHEN", .key = "time", .cell = cli_cell_age, .is_minor = true},
    {.heading = "CAUSE", .key = "cause"},
    {},
};

static void print_further(const struct cli_column *columns, const json_t *list)
{
    if (json_array_size(list) > 0) {
        printf("\n");
        cli_table_list(columns, list);
    }
}

static void print_remarks(const json_t *answer)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(answer, "scanners"), i, one)
    {
        uint64_t absent_ms = cli_time_of(json_object_get(one, "absent_since"));
        int64_t n_upgrading = json_member_int(one, "upgrading", 0);
        const char *name = cli_text(one, "name");

        if (absent_ms != 0) {
            cli_note(
                "SCANNER_ABSENT: no worker of %s has polled since %s: start `caisson scan worker`",
                name, CLI_TIME(absent_ms));
        }
        if (n_upgrading > 0) {
            cli_note("%s must match %" PRId64
                     " image%s again after the upgrade; gates wait for that",
                     name, n_upgrading, cli_plural(n_upgrading));
        }
        if (json_is_true(json_object_get(one, "counting"))) {
            cli_note("the leader is still counting the images for %s", name);
        } else if (json_is_true(json_object_get(one, "more"))) {
            cli_note("only the first images of %s are listed: see --first", name);
        }
    }
    json_array_foreach(json_object_get(answer, "workers"), i, one)
    {
        if (cli_text(one, "database_error")[0] != '\0') {
            cli_note("%s: %s", cli_text(one, "name"), cli_text(one, "database_error"));
        }
    }
}

static void print_list(const json_t *answer)
{
    const json_t *scanners = json_object_get(answer, "scanners"), *one;
    size_t i;

    if (cli_is_quiet()) {
        json_array_foreach(json_object_get(answer, "waiting"), i, one)
        {
            cli_line("%s@%s", cli_text(one, "repository"), cli_text(one, "digest"));
        }
    } else if (json_array_size(scanners) == 0) {
        cli_note("no scanner is configured to scan images: see `caisson scanner create --help`");
    } else {
        cli_table_list(scanner_columns, scanners);
        print_further(worker_columns, json_object_get(answer, "workers"));
        print_further(waiting_columns, json_object_get(answer, "waiting"));
        print_further(failure_columns, json_object_get(answer, "failures"));
    }
    print_remarks(answer);
}

static int run_list(const struct cli_args *args)
{
    uint64_t n = 20;

    if (given.first != NULL && bytes_to_uint(bytes_of_string(given.first), &n) != OK) {
        return cli_fail(CLI_USAGE, "--first must be a number of images, not '%s'", given.first);
    }
    return cli_get(args->client, CLI_PATH("/api/v1/scans?n=%" PRIu64, n), print_list);
}

/* --- scan run --------------------------------------------------------------------------------- */

static const json_t *first_in_state(const json_t *answer, const char *state)
{
    const json_t *scan;
    size_t i;

    json_array_foreach(json_object_get(answer, "scans"), i, scan)
    {
        if (strcmp(cli_text(scan, "state"), state) == 0) {
            return scan;
        }
    }
    return NULL;
}

/* What is still waited for, in words. False: nothing. */
static bool describe_wait(const json_t *answer, struct reason *out)
{
    const json_t *scan = first_in_state(answer, "waiting");
    const json_t *running = first_in_state(answer, "running");
    uint64_t wait_ms = (uint64_t)json_member_int(scan, "wait_seconds", 0) * 1000;

    if (scan != NULL && wait_ms == 0) {
        snprintf(out->text, sizeof out->text, "%s has no worker with a database",
                 cli_text(scan, "scanner"));
    } else if (scan != NULL) {
        snprintf(out->text, sizeof out->text, "position %" PRId64 " in the queue of %s, about %s",
                 json_member_int(scan, "position", 0), cli_text(scan, "scanner"),
                 CLI_DURATION(wait_ms));
    } else if (running != NULL) {
        snprintf(out->text, sizeof out->text, "%s is scanning it", cli_text(running, "scanner"));
    }
    return scan != NULL || running != NULL;
}

/* *answer: the last one, or NULL; it stays while the cluster elects a leader. */
static int ask(const struct cli_client *client, const struct cli_image *image, json_t **answer)
{
    struct cli_call call = {.method = "POST",
                            .path = "/api/v1/scans/request",
                            .is_quiet = *answer != NULL,
                            .body = json_pack("{s:s, s:s, s:O*}", "repository", image->repository,
                                              "digest", image->digest, "since",
                                              json_object_get(*answer, "since"))};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);

    if (*answer != NULL && (code == CLI_NO_QUORUM || reply.status >= 502)) {
        code = CLI_OK;
    } else if (code != CLI_OK && call.is_quiet) {
        cli_note("%s", reply.why.text);
    } else if (code == CLI_OK) {
        code = cli_reply_check(&reply);
        json_decref(*answer);
        *answer = code == CLI_OK ? json_incref(reply.body) : NULL;
    }
    cli_reply_release(&reply);
    return code;
}

static int conclude(const struct cli_image *image, const json_t *answer)
{
    const json_t *failed = first_in_state(answer, "failed");
    struct reason state;

    if (cli_wants_data()) {
        cli_print_data(answer);
    } else if (cli_is_quiet()) {
        cli_line("%s", image->digest);
    }
    if (failed != NULL) {
        return cli_fail(CLI_FAILED, "%s could not scan %s@%.*s: %s", cli_text(failed, "scanner"),
                        image->repository, SHORT_DIGEST, cli_text(failed, "digest"),
                        cli_text(failed, "cause"));
    }
    if (describe_wait(answer, &state)) {
        return cli_fail(CLI_WAITING, "the scan of %s has not finished: %s; see `caisson scan list`",
                        CLI_IMAGE_TEXT(image), state.text);
    }
    if (cli_vulnerabilities_note_absent(answer)) {
        return cli_fail(
            CLI_FAILED,
            "%s was only partially scanned; to see the findings, run caisson scan show %s",
            CLI_IMAGE_TEXT(image), CLI_IMAGE_TEXT(image));
    }
    if (!cli_wants_data() && !cli_is_quiet()) {
        cli_line("%s was scanned; to see the findings, run caisson scan show %s",
                 CLI_IMAGE_TEXT(image), CLI_IMAGE_TEXT(image));
    }
    return CLI_OK;
}

static int run_scan(const struct cli_args *args)
{
    uint64_t wait_ms = WAIT_MS, began_ms = clock_monotonic_ms();
    struct cli_image image;
    json_t *answer = NULL;
    struct reason why;
    int code;

    if (given.wait != NULL && cli_parse_duration(given.wait, &wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    code = cli_image_locate(args->client, args->items[0], &image);
    if (code == CLI_OK && args->is_dry_run) {
        return cli_show_local_dry_run("scan", CLI_IMAGE_TEXT(&image), NULL,
                                      json_pack("{s:s}", "digest", image.digest));
    }
    code = code != CLI_OK ? code : ask(args->client, &image, &answer);
    while (code == CLI_OK && describe_wait(answer, &why) &&
           clock_monotonic_ms() - began_ms < wait_ms) {
        progress_wait(began_ms, "waiting: %s", why.text);
        uv_sleep(POLL_MS);
        code = ask(args->client, &image, &answer);
    }
    progress_wait_end();
    code = code != CLI_OK ? code : conclude(&image, answer);
    json_decref(answer);
    return code;
}

static const struct cli_option list_options[] = {CLI_OPTION("--first", given.first), {}};
static const struct cli_option run_options[] = {CLI_DURATION_OPTION("--wait", given.wait), {}};

const struct cli_command cli_scan_queue_commands[] = {
    {"scan list", "list the workers, queued images and failed scans",
     "Usage: caisson scan list [--first N]\n"
     "\n"
     "  --first N  list up to N queued images and N failures (default 20, at most 300)\n"
     "\n"
     "Images are scanned in the following order. The WHY column shows the reason:\n"
     "  promotion   a gate is waiting for the result\n"
     "  request     a user ran `caisson scan run`\n"
     "  new         never scanned, and added less than a day ago\n"
     "  production  tagged in a pipeline's last stage, or leased\n"
     "  stage       tagged in an earlier stage\n"
     "  pulled      pulled within 30 days\n"
     "  old         any other image without a result, or with one of version 0.11\n"
     "\n"
     "Each database update queues the production, stage and pulled images again.\n"
     "Scans for promotions always come first. Among the other scans, every fourth\n"
     "takes the image that has been in the queue longest.\n"
     "\n"
     "The list shows only images that you can pull. Listing the workers requires the\n"
     "audit permission.\n"
     "\n"
     "Example:\n"
     "  caisson scan list\n",
     CLI_ACTION(run_list, CLI_NONE("scan list"), list_options)},
    {"scan run", "scan an image now and wait for the result",
     "Usage: caisson scan run IMAGE [--wait DURATION]\n"
     "\n"
     "  --wait DURATION  how long to wait (default 10m); 0 only queues the scan\n"
     "\n"
     "Scans each platform of the image with every scanner of the repository, even if\n"
     "an earlier scan failed. Only scans for promotions have a higher priority.\n"
     "\n"
     "Exit codes: 0 if the image was scanned, regardless of the findings; 1 if a scan\n"
     "failed, or a remote has not fetched one of the platforms; 3 if the scan has not\n"
     "finished.\n"
     "\n"
     "Example:\n"
     "  caisson scan run dev/shop/web:1.0\n",
     CLI_ACTION(run_scan, {1, 1, "specify one image"}, run_options, .changes = true)},
    {},
};
