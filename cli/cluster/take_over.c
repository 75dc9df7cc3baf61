/* `caisson site take-over`: the standby site becomes a cluster of its own. The nodes do the work,
 * and the request can be repeated, so the command sends it until the new cluster answers:
 *
 *   dry run --> ask --> request, again and again --> each node reports its files
 *           --> the bucket is verified --> broken tags */

#include "base/clock.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/backup/bucket_check.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"
#include "node/core/peers/node_name.h"
#include "store/catalog/member_labels.h"

#include <string.h>
#include <uv.h>

constexpr int POLL_MS = 250;
constexpr int READY_MS = 5000;
constexpr unsigned RESTART_MS = 10 * 1000;
constexpr unsigned SEARCH_MS =
    3600 * 1000; /* A node reads all records, and verifies the files it finds. */
constexpr int NAMES_MAX = 1100;

static struct {
    const char *timeout;
    bool is_forced;
} given;

static bool is_in_state(const json_t *answer, const char *state)
{
    return strcmp(cli_text(answer, "state"), state) == 0;
}

static struct cli_call take_over_call(const char *path)
{
    return (struct cli_call){
        .method = "POST", .path = path, .body = json_pack("{s:b}", "force", (int)given.is_forced)};
}

/* --- before ----------------------------------------------------------------------------------- */

/* A login in the environment remembers no members, and the lost site cannot list them. Its password
 * is meant for the holder of the certificate of CAISSON_URL, at whichever address that is. */
static void accept_name_of_environment(const struct cli_client *client)
{
    const char *url = cli_variable("CAISSON_URL");

    if (url != NULL && client->user != NULL && client->password_file == NULL &&
        cli_variable("CAISSON_PASSWORD") != NULL) {
        node_name_accept(client->server,
                         strstr(url, "://") != NULL ? url : CLI_PATH("https://%s", url));
    }
}

/* If a take-over has begun, the node may be restarting by itself. The caller owns *out. */
static int fetch_preview(const struct cli_args *args, json_t **out)
{
    const char *path = CLI_PATH("/api/v1/dry-run/sites/%s/take-over", args->items[0]);
    uint64_t began_ms = clock_monotonic_ms();
    struct cli_reply reply;
    int code;

    for (;;) {
        struct cli_call call = take_over_call(path);

        call.is_quiet = clock_monotonic_ms() - began_ms < RESTART_MS;
        code = cli_request(args->client, &call, &reply);
        if (code == CLI_OK || !call.is_quiet) {
            break;
        }
        progress_wait(began_ms, "waiting: %s", reply.why.text);
        cli_reply_release(&reply);
        uv_sleep(POLL_MS);
    }
    progress_wait_end();
    if (code == CLI_NO_QUORUM) {
        cli_note("to reach a node of the standby site, add --server with its address, and --user "
                 "admin");
    }
    code = code != CLI_OK ? code : cli_reply_check(&reply);
    *out = code == CLI_OK ? json_incref(reply.body) : NULL;
    cli_reply_release(&reply);
    return code;
}

static void print_survey(const json_t *preview, void (*print)(const char *format, ...))
{
    const char *given_up = json_member_string(preview, "given_up");
    char names[NAMES_MAX];

    cli_join(json_object_get(preview, "unasked"), ", ", names, sizeof names);
    if (names[0] != '\0') {
        print("These nodes of the other site could not be asked, and may have newer changes: %s.",
              names);
    }
    cli_join(json_object_get(preview, "lacking_files"), ", ", names, sizeof names);
    if (names[0] != '\0') {
        print(
            "WARNING: Blob files are missing on these nodes, so more content may be lost: %s. If a "
            "disk is not mounted, mount it and restart the node first.",
            names);
    }
    if (given_up != NULL) {
        print("WARNING: --force gives up changes that are within reach. %s.", given_up);
    }
}

static void print_preview(const json_t *preview, void (*print)(const char *format, ...))
{
    const json_t *site = json_object_get(preview, "site");
    int64_t lag_ms = json_member_int(site, "lag_ms", -1);
    int64_t cold_bytes = json_member_int(site, "bucket_only_bytes", 0);
    char names[NAMES_MAX];

    cli_join(json_object_get(preview, "absent"), ", ", names, sizeof names);
    if (is_in_state(preview, "done")) {
        print("This site has already taken over.");
        if (names[0] != '\0' && !given.is_forced) {
            print("The command waits for %s, unless you use --force.", names);
        }
        return;
    }
    if (is_in_state(preview, "begun")) {
        print("A take-over has already begun, and this command continues it.");
    }
    print("The lag of %s is %s, and it lacks %s of the content that it knows about. Changes that "
          "have not arrived will be lost.",
          cli_text(site, "name"), lag_ms < 0 ? "unknown" : CLI_DURATION((uint64_t)lag_ms),
          CLI_SIZE((uint64_t)json_member_int(site, "missing_bytes", 0)));
    if (cold_bytes > 0) {
        print("%s of content is only in the bucket, and can be pulled only if this site can read "
              "the bucket.",
              CLI_SIZE((uint64_t)cold_bytes));
    }
    print("The new cluster continues the log of %s.", cli_text(preview, "founder"));
    if (names[0] != '\0') {
        print("These nodes do not respond: %s.", names);
    }
    if (json_member_int(site, "nodes", 0) == 1) {
        print("The site has one node, so the new cluster keeps pushes on one disk until you add "
              "nodes.");
    } else if (json_member_int(preview, "voters", 0) < 3) {
        print("Fewer than three nodes of the site will vote, so the new cluster stops if a voter "
              "fails.");
    }
    print("While the link is down, the old site can still take writes, which are lost as well.");
    print(
        "When the link returns, the old site is shut down for good: its nodes serve nothing until "
        "they join the new cluster.");
    print_survey(preview, print);
}

/* --- waiting ---------------------------------------------------------------------------------- */

/* Returns false, with what is left to do, unless the new cluster has all the nodes that it can
 * have. With --force, those that were away at the start are not waited for. */
static bool is_complete(const json_t *answer, const json_t *preview, struct reason *why)
{
    const json_t *name;
    size_t i;

    if (!is_in_state(answer, "done")) {
        reason_set(why, "%.63s has not founded the new cluster yet; if it is down, start it",
                   cli_text(answer, "founder"));
        return false;
    }
    json_array_foreach(json_object_get(answer, "absent"), i, name)
    {
        if (!given.is_forced ||
            !json_list_has(json_object_get(preview, "absent"), json_bytes(name))) {
            reason_set(why,
                       "%.63s has not arrived in the new cluster yet; if it is down, start it, or "
                       "use --force if the site took over without it",
                       json_string_value(name));
            return false;
        }
    }
    return true;
}

/* Nodes restart meanwhile, so only a refusal ends the wait early. The caller owns *out. */
static int drive(const struct cli_args *args, const json_t *preview, uint64_t timeout_ms,
                 json_t **out)
{
    const char *path = CLI_PATH("/api/v1/sites/%s/take-over", args->items[0]);
    uint64_t began_ms = clock_monotonic_ms();
    struct reason why = {"the node does not respond"};

    *out = NULL;
    while (clock_monotonic_ms() - began_ms <= timeout_ms) {
        struct cli_call call = take_over_call(path);
        struct cli_reply reply;
        int code;

        call.is_quiet = call.is_repeated = true;
        code = cli_request(args->client, &call, &reply);
        if (code == CLI_OK && reply.status == 200 && is_complete(reply.body, preview, &why)) {
            *out = json_incref(reply.body);
        }
        if (*out != NULL || (code == CLI_OK && reply.status >= 400 && reply.status < 500)) {
            progress_wait_end();
            code = cli_reply_check(&reply);
            cli_reply_release(&reply);
            return code;
        }
        if (reply.status != 200) {
            const json_t *first = json_array_get(json_object_get(reply.body, "errors"), 0);

            reason_set(&why, "%.400s", cli_text_or(first, "message", reply.why.text));
        }
        cli_reply_release(&reply);
        progress_wait(began_ms, "waiting: %s", why.text);
        uv_sleep(POLL_MS);
    }
    progress_wait_end();
    return cli_fail(CLI_WAITING,
                    "the take-over is not finished: %s. Run this command again to continue it",
                    why.text);
}

/* A node answers the API a moment before it is ready after its restart, and the report tells the
 * user to send clients to it. The take-over is complete even if the node needs longer. */
static void wait_for_readiness(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET",
                                  .path = "/readyz",
                                  .text_type = "text/plain",
                                  .timeout_ms = READY_MS,
                                  .is_quiet = true,
                                  .is_repeated = true};
    uint64_t end_ms = clock_monotonic_ms() + READY_MS;

    while (clock_monotonic_ms() < end_ms) {
        struct cli_reply reply;
        bool is_starting = cli_request(client, &call, &reply) == CLI_OK && reply.status == 503;

        cli_reply_release(&reply);
        if (!is_starting) {
            return;
        }
        uv_sleep(POLL_MS);
    }
}

/* --- afterwards ------------------------------------------------------------------------------- */

/* The bucket may have been lost with the old site, and that site may have deleted objects since the
 * link failed. So objects count only after a verification, which records those that are gone. */
static bool verify_bucket(const struct cli_client *client, json_t *result)
{
    bool is_verified = backup_check_bucket(client, false) == BUCKET_CHECK_DONE;

    if (json_is_true(json_object_get(result, "has_bucket"))) {
        json_object_set_new(result, "is_bucket_verified", json_boolean(is_verified));
    }
    return is_verified;
}

/* Adds "broken_tags" and "broken_tag_count" to the result. */
static int count_losses(const struct cli_client *client, json_t *result)
{
    const json_t *name;
    json_t *lost = NULL;
    int code = CLI_OK;
    size_t i;

    json_array_foreach(json_object_get(result, "nodes"), i, name)
    {
        const struct cli_call call = {
            .method = "POST",
            .path = CLI_PATH("/api/v1/lost/claim/%s", json_string_value(name)),
            .timeout_ms = SEARCH_MS};

        code = code != CLI_OK ? code : cli_fetch(client, &call, NULL);
    }
    if (code == CLI_OK) {
        const char *path = verify_bucket(client, result) ? "/api/v1/lost/tags"
                                                         : "/api/v1/lost/tags?without_bucket=true";

        code = cli_fetch(client,
                         &(struct cli_call){.method = "GET", .path = path, .timeout_ms = SEARCH_MS},
                         &lost);
    }
    if (code != CLI_OK) {
        return cli_fail(code, "the site has taken over, but its losses are unknown: run this "
                              "command again to count them");
    }
    json_object_set(result, "broken_tags", json_object_get(lost, "tags"));
    json_object_set(result, "broken_tag_count", json_object_get(lost, "count"));
    json_decref(lost);
    return CLI_OK;
}

static void print_broken(const json_t *tag)
{
    const char *repository = cli_text(tag, "repository"), *name = cli_text(tag, "tag");
    const char *whole = json_member_string(tag, "whole_digest");

    if (whole == NULL) {
        cli_line("  %s:%s has no earlier image that is whole. Push it again.", repository, name);
    } else if (json_is_true(json_object_get(tag, "is_promoted"))) {
        cli_line("  %s:%s was promoted. Its newest whole image is %s. Push the image again, or go "
                 "back with `caisson rollback`.",
                 repository, name, whole);
    } else {
        cli_line("  %s:%s can go back to its newest whole image:", repository, name);
        cli_line("    caisson tag update %s:%s --image %s@%s", repository, name, repository, whole);
    }
}

static void print_result(const json_t *result, const char *site)
{
    const json_t *tags = json_object_get(result, "broken_tags"), *item;
    const json_t *is_verified = json_object_get(result, "is_bucket_verified");
    int64_t n = json_member_int(result, "broken_tag_count", 0);
    size_t i;

    cli_line("%s is the active site of the new cluster %s. Point your clients to it.", site,
             cli_text(result, "cluster"));
    json_array_foreach(json_object_get(result, "absent"), i, item)
    {
        cli_line("%s is away, and pushes fail if they need its disk. Join it again with `caisson "
                 "cluster join --keep-content`, or run `caisson node delete %s`.",
                 json_string_value(item), json_string_value(item));
    }
    if (json_array_size(json_object_get(result, "unfenced")) > 0) {
        cli_line(
            "Old nodes are fenced as soon as they can be reached. `caisson status` lists those "
            "that are not fenced yet.");
    }
    if (json_is_true(json_object_get(result, "has_bucket"))) {
        cli_line("The new cluster only reads the bucket until you run `caisson bucket take-over`.");
    }
    if (n == 0) {
        cli_line("The content of all tags is here%s.",
                 json_is_true(is_verified) ? " or in the bucket" : "");
        return;
    }
    if (json_is_false(is_verified)) {
        cli_line("The bucket could not be verified, so content that is only there counts as "
                 "missing. If you can make the bucket reachable, do that and run this command "
                 "again before you change any tag.");
    }
    cli_line("The content of %lld tag%s is missing:", (long long)n, cli_plural(n));
    json_array_foreach(tags, i, item)
    {
        print_broken(item);
    }
    cli_line(LOST_PUSH_NOTE);
    if ((size_t)n > json_array_size(tags)) {
        cli_line("Repair these, and run this command again to list the rest.");
    }
}

static int report(const struct cli_args *args, json_t *result)
{
    int code = count_losses(args->client, result);

    if (code != CLI_OK) {
        return code;
    }
    if (cli_wants_data()) {
        cli_print_data(result);
    } else if (cli_is_quiet()) {
        cli_line("%s", args->items[0]);
    } else {
        print_result(result, args->items[0]);
    }
    return json_member_int(result, "broken_tag_count", 1) == 0
               ? CLI_OK
               : cli_fail(CLI_FAILED, "the site has taken over, but some tags cannot be pulled");
}

/* --- the commands ----------------------------------------------------------------------------- */

static int confirm_and_run(const struct cli_args *args, const json_t *preview, uint64_t timeout_ms)
{
    json_t *result = NULL;
    int code = CLI_OK;

    print_preview(preview, cli_note);
    if (!is_in_state(preview, "done")) {
        code = cli_confirm(args, CLI_TEXT_OF("Make %s a cluster of its own? This cannot be undone.",
                                             args->items[0]));
    }
    code = code != CLI_OK ? code : drive(args, preview, timeout_ms, &result);
    if (code == CLI_OK) {
        wait_for_readiness(args->client);
        code = report(args, result);
    }
    json_decref(result);
    return code;
}

static int run_take_over(const struct cli_args *args)
{
    uint64_t timeout_ms;
    struct reason why;
    json_t *preview;
    int code;

    if (cli_parse_duration(given.timeout != NULL ? given.timeout : "5m", &timeout_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--timeout: %s", why.text);
    }
    accept_name_of_environment(args->client);
    code = fetch_preview(args, &preview);
    if (code == CLI_OK && !args->is_dry_run) {
        code = confirm_and_run(args, preview, timeout_ms);
    } else if (code == CLI_OK && cli_wants_data()) {
        cli_print_data(preview);
    } else if (code == CLI_OK && !cli_is_quiet()) {
        print_preview(preview, cli_line);
        cli_line("Nothing was changed.");
    }
    json_decref(preview);
    return code;
}

static bool is_name(const char *name)
{
    return site_name_check(bytes_of_string(name), NULL) == OK;
}

static const struct cli_option options[] = {
    CLI_OPTION("--force", given.is_forced), CLI_DURATION_OPTION("--timeout", given.timeout), {}};

const struct cli_command cli_take_over_commands[] = {
    {"site take-over", "make a standby site the cluster after a disaster",
     "Usage: caisson site take-over NAME [OPTIONS]\n"
     "\n"
     "  --force             go on although nodes of the site do not respond, or a node\n"
     "                      of the other site has newer changes. Make sure that\n"
     "                      unresponsive nodes are off. Never use --force on two nodes\n"
     "                      that cannot reach each other\n"
     "  --timeout DURATION  how long to wait for the end (default 5m)\n"
     "\n"
     "Send the command to a node of the standby site, as a local administrator. It\n"
     "refuses while the active site has a leader, if a node that it can reach has\n"
     "newer changes, and if a node of the site lacks the disk space. Changes that had\n"
     "not reached the site are lost. The old nodes can accept writes until the new\n"
     "cluster reaches them and disables them permanently. If the command is\n"
     "interrupted, run it again.\n"
     "\n"
     "Exit codes: 1 if some tags lack content (the command lists them); 3 after the\n"
     "timeout; 4 if the command refuses. If the bucket cannot be verified, content\n"
     "stored only there counts as missing.\n"
     "\n"
     "Example:\n  caisson site take-over dr --dry-run\n",
     CLI_ACTION(run_take_over, {1, 1, "specify the name of the standby site", is_name}, options,
                .changes = true)},
    {},
};
