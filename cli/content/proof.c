#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* `caisson verify-copies`: request a proof of replication and wait for the nodes' answers. */

#define POLL_US 300000

static struct {
    const char *copies, *timeout;
} given;

static const char *const usage =
    "Usage: caisson verify-copies [--copies N] [--timeout TIME] [CLIENT OPTIONS] IMAGE\n"
    "\n"
    "  IMAGE             REPOSITORY:TAG or REPOSITORY@sha256:...\n"
    "  --copies N        how many nodes must prove each blob (default 2)\n"
    "  --timeout TIME    how long to wait for all nodes (default 10m)\n"
    "\n"
    "Every node reads its copies of the image from its disk, with layers, platforms, signatures\n"
    "and SBOMs, and signs the result. Bad copies are replaced. The result counts for the gate\n"
    "\"replicated\" with \"verify\": \"rehash\".\n"
    "Exit code 1: a copy was bad, or there are fewer than N good ones.\n"
    "\n"
    "Example:\n"
    "  caisson verify-copies --copies 3 test/shop/web:1.0\n";

struct request {
    struct cli_client client;
    uint64_t copies, timeout_ms;
};

/* The request's body; NULL after a message. */
static json_t *body_of(const char *image)
{
    const char *at = strchr(image, '@'), *slash = strrchr(image, '/');
    const char *mark = at != NULL ? at : strchr(slash != NULL ? slash : image, ':');
    json_t *body = NULL;

    if (mark != NULL && mark != image && mark[1] != '\0') {
        body = json_pack("{s:s%, s:s}", "repository", image, (size_t)(mark - image),
                         at != NULL ? "digest" : "tag", mark + 1);
    }
    if (body == NULL) {
        (void)cli_fail(CLI_USAGE, "'%.200s': write REPOSITORY:TAG or REPOSITORY@sha256:...", image);
    }
    return body;
}

static void print(const json_t *proof)
{
    json_t *waiting = json_object_get(proof, "waiting"), *statement, *digest, *name;
    size_t i, k;

    printf("%s@%s: %" PRId64 " blob%s, %" PRId64 " bytes\n",
           json_member_string(proof, "repository"), json_member_string(proof, "digest"),
           json_member_int(proof, "blobs", 0), cli_plural(json_member_int(proof, "blobs", 0)),
           json_member_int(proof, "bytes", 0));
    json_array_foreach(json_object_get(proof, "statements"), i, statement)
    {
        json_t *damaged = json_object_get(statement, "damaged");

        printf("  %s: %" PRId64 " blob%s, %" PRId64 " bytes are good\n",
               json_member_string(statement, "name"), json_member_int(statement, "blobs", 0),
               cli_plural(json_member_int(statement, "blobs", 0)),
               json_member_int(statement, "bytes", 0));
        json_array_foreach(damaged, k, digest)
        {
            printf("    BAD, and fetched again: %s\n", json_string_value(digest));
        }
    }
    json_array_foreach(waiting, i, name)
    {
        printf("  %s: no answer\n", json_string_value(name));
    }
    printf("each blob is proven on %" PRId64 " node%s or more\n",
           json_member_int(proof, "copies", 0), cli_plural(json_member_int(proof, "copies", 0)));
}

static int judge(const struct request *request, const json_t *proof)
{
    bool is_good = json_member_int(proof, "copies", 0) >= (int64_t)request->copies;
    const json_t *statement;
    size_t i;

    json_array_foreach(json_object_get(proof, "statements"), i, statement)
    {
        is_good = is_good && json_array_size(json_object_get(statement, "damaged")) == 0;
    }
    return is_good ? CLI_OK : CLI_FAILED;
}

/* Wait until all nodes have answered, or the time is up. */
static int wait_for(struct request *request, const char *id)
{
    uint64_t until = clock_monotonic_ms() + request->timeout_ms;
    char path[80];

    snprintf(path, sizeof path, "/api/v1/proofs/%.26s", id);
    for (;;) {
        const struct cli_call call = {.method = "GET", .path = path};
        struct cli_reply reply;
        int code = cli_send(&request->client, &call, &reply);

        if (code == CLI_OK && json_array_size(json_object_get(reply.body, "waiting")) > 0 &&
            clock_monotonic_ms() < until) {
            cli_reply_release(&reply);
            usleep(POLL_US);
            continue;
        }
        if (code == CLI_OK && cli_wants_data()) {
            cli_reply_print(&reply);
        } else if (code == CLI_OK) {
            print(reply.body);
        }
        if (code == CLI_OK) {
            code = judge(request, reply.body);
        }
        cli_reply_release(&reply);
        return code;
    }
}

static int ask(struct request *request, json_t *body)
{
    const struct cli_call call = {.method = "POST", .path = "/api/v1/proofs", .body = body};
    struct cli_reply reply;
    int code = cli_send(&request->client, &call, &reply);

    if (code == CLI_OK) {
        const char *id = json_member_string(reply.body, "id");

        code = id == NULL ? cli_fail(CLI_FAILED, "the answer has no id") : wait_for(request, id);
    }
    cli_reply_release(&reply);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--copies", given.copies),
    CLI_OPTION("--timeout", given.timeout),
    {0},
};

static int run(const struct cli_args *args)
{
    struct request request = {.client = *args->client, .copies = 2, .timeout_ms = 600000};
    struct reason why;
    json_t *body;

    if (given.copies != NULL &&
        bytes_to_uint(bytes_of_string(given.copies), &request.copies) != OK) {
        return cli_fail(CLI_USAGE, "--copies is a number of nodes, not '%s'", given.copies);
    }
    if (given.timeout != NULL &&
        cli_parse_duration(given.timeout, &request.timeout_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--timeout: %s", why.text);
    }
    body = body_of(args->items[0]);
    return body == NULL ? CLI_USAGE : ask(&request, body);
}

const struct cli_command cli_proof_commands[] = {
    {"verify-copies", CLI_KEPT, "make every node prove its copies of an image", usage,
     CLI_ACTION(run, {1, 1, "verify-copies takes one image"}, options)},
    {0},
};
