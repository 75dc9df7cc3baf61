#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

/* `caisson image verify`: request a proof of replication and wait for the nodes' answers. */

constexpr int POLL_US = 300000;

static struct {
    const char *copies, *timeout;
} given;

static const char *const usage =
    "Usage: caisson image verify IMAGE [OPTIONS]\n"
    "\n"
    "  --copies N          how many nodes must verify each blob (default 2, or 1 in a\n"
    "                      cluster of one)\n"
    "  --timeout DURATION  how long to wait for all nodes (default 10m)\n"
    "\n"
    "Every node reads its copies of the image from disk, including layers, platforms,\n"
    "signatures and SBOMs, and signs the result. Damaged copies are replaced. The\n"
    "\"replicated\" gate with \"verify\": \"rehash\" accepts this result.\n"
    "\n"
    "Exit code 1: a copy was damaged, or there are fewer than N intact copies.\n"
    "\n"
    "Example:\n"
    "  caisson image verify test/shop/web:1.0 --copies 3\n";

struct request {
    struct cli_client client;
    uint64_t copies, timeout_ms;
    bool may_be_alone; /* In a cluster of one, one copy is enough. */
};

static uint64_t bytes_in(const json_t *object)
{
    return (uint64_t)json_member_int(object, "bytes", 0);
}

static void print(const json_t *proof)
{
    json_t *waiting = json_object_get(proof, "waiting"), *statement, *digest, *name;
    size_t i, k;

    printf("%s@%s: %" PRId64 " blob%s, %s\n", json_member_string(proof, "repository"),
           json_member_string(proof, "digest"), json_member_int(proof, "blobs", 0),
           cli_plural(json_member_int(proof, "blobs", 0)), CLI_SIZE(bytes_in(proof)));
    json_array_foreach(json_object_get(proof, "statements"), i, statement)
    {
        json_t *damaged = json_object_get(statement, "damaged");

        printf("  %s: %" PRId64 " blob%s, %s are good\n", json_member_string(statement, "name"),
               json_member_int(statement, "blobs", 0),
               cli_plural(json_member_int(statement, "blobs", 0)), CLI_SIZE(bytes_in(statement)));
        json_array_foreach(damaged, k, digest)
        {
            printf("    BAD, and fetched again: %s\n", json_string_value(digest));
        }
    }
    json_array_foreach(waiting, i, name)
    {
        printf("  %s: no response\n", json_string_value(name));
    }
    printf("each blob is verified on %" PRId64 " node%s or more\n",
           json_member_int(proof, "copies", 0), cli_plural(json_member_int(proof, "copies", 0)));
}

static int judge(const struct request *request, const json_t *proof)
{
    const json_t *statements = json_object_get(proof, "statements");
    size_t nodes = json_array_size(statements) + json_array_size(json_object_get(proof, "waiting"));
    uint64_t needed = request->may_be_alone && nodes == 1 ? 1 : request->copies;

    for (size_t i = 0; i < json_array_size(statements); i++) {
        if (json_array_size(json_object_get(json_array_get(statements, i), "damaged")) > 0) {
            return cli_fail(CLI_FAILED,
                            "a copy was damaged: verify again after it has been replaced");
        }
    }
    return (uint64_t)json_member_int(proof, "copies", 0) >= needed
               ? CLI_OK
               : cli_fail(CLI_FAILED, "some blobs have fewer than %" PRIu64 " verified copies%s",
                          needed,
                          json_member_int(proof, "cold_blobs", 0) == 0
                              ? ""
                              : ": with --store bucket, disks are only a cache; "
                                "`caisson bucket verify --content` reads the bucket");
}

/* Nodes only tell when they are done, so there are no bytes to count. */
static void show_waiting(uint64_t began_ms, const json_t *proof)
{
    char nodes[256];

    cli_join(json_object_get(proof, "waiting"), ", ", nodes, sizeof nodes);
    progress_wait(began_ms, "verifying %s: waiting for %s", CLI_SIZE(bytes_in(proof)), nodes);
}

/* Wait until all nodes have answered, or the time is up. */
static int wait_for(struct request *request, const char *id)
{
    uint64_t began_ms = clock_monotonic_ms(), until = began_ms + request->timeout_ms;
    char path[80];

    snprintf(path, sizeof path, "/api/v1/proofs/%.26s", id);
    for (;;) {
        const struct cli_call call = {.method = "GET", .path = path};
        struct cli_reply reply;
        int code = cli_send(&request->client, &call, &reply);

        if (code == CLI_OK && json_array_size(json_object_get(reply.body, "waiting")) > 0 &&
            clock_monotonic_ms() < until) {
            show_waiting(began_ms, reply.body);
            cli_reply_release(&reply);
            usleep(POLL_US);
            continue;
        }
        progress_wait_end();
        if (code == CLI_OK && cli_wants_data()) {
            cli_reply_print(&reply);
        } else if (code == CLI_OK && cli_is_quiet()) {
            cli_line("%s", cli_text(reply.body, "digest"));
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

        code = id == NULL ? cli_fail(CLI_FAILED, "the response has no id") : wait_for(request, id);
    }
    cli_reply_release(&reply);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--copies", given.copies),
    CLI_DURATION_OPTION("--timeout", given.timeout),
    {},
};

static int run(const struct cli_args *args)
{
    struct request request = {.client = *args->client, .copies = 2, .timeout_ms = 600000};
    struct reason why;
    struct cli_image image;
    int code;

    if (given.copies != NULL &&
        bytes_to_uint(bytes_of_string(given.copies), &request.copies) != OK) {
        return cli_fail(CLI_USAGE, "--copies must be a number of nodes, not '%s'", given.copies);
    }
    if (given.timeout != NULL &&
        cli_parse_duration(given.timeout, &request.timeout_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--timeout: %s", why.text);
    }
    request.may_be_alone = given.copies == NULL;
    code = cli_image_name(args->client, args->items[0], &image);
    if (code != CLI_OK) {
        return code;
    }
    return ask(&request,
               image.digest[0] != '\0'
                   ? json_pack("{s:s, s:s}", "repository", image.repository, "digest", image.digest)
                   : json_pack("{s:s, s:s}", "repository", image.repository, "tag", image.tag));
}

const struct cli_command cli_proof_commands[] = {
    {"image verify", "verify every node's copies of an image", usage,
     CLI_ACTION(run, {1, 1, "specify one image"}, options)},
    {},
};
