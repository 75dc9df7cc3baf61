/* `caisson signing-key rotate` and `forget`, which replace the cluster's own signing key. */

#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/report.h"

#include <stdio.h>
#include <uv.h>

constexpr unsigned POLL_MS = 250;
constexpr unsigned STALLS_MAX = 120; /* Polls in a row without progress. */

static struct {
    bool prepares;
} given;

/* A former key may leave the admission policies only when no receipt needs it any more, so exit
 * code 0 must not come earlier. */
static int wait_for_receipts(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/signing-key/receipts"};
    long long fewest = INT64_MAX;

    for (unsigned stalls = 0; stalls < STALLS_MAX; stalls++) {
        json_t *answer = NULL;
        int code = cli_fetch(client, &call, &answer);
        long long n = json_member_int(answer, "outdated", INT64_MAX);

        json_decref(answer);
        if (code != CLI_OK) {
            cli_note("the change was made, but some receipts may still need a former key");
            return code;
        }
        if (n == 0) {
            return CLI_OK;
        }
        if (n < fewest) {
            if (fewest == INT64_MAX && !cli_is_quiet()) {
                cli_note("waiting until the cluster has signed %lld receipt%s again", n,
                         cli_plural(n));
            }
            fewest = n;
            stalls = 0;
        }
        uv_sleep(POLL_MS);
    }
    return cli_fail(
        CLI_WAITING,
        "the change was made, but a former key is still needed for %lld receipt%s. The "
        "cluster keeps trying, and the leader logs what stops it, such as a full quota. "
        "It has finished when the metric caisson_receipts_pending is 0",
        fewest, cli_plural(fewest));
}

static int change_and_wait(const struct cli_args *args, const struct cli_change *change)
{
    int code = cli_change(args, change);

    return code != CLI_OK || args->is_dry_run ? code : wait_for_receipts(args->client);
}

static void print_next(const json_t *answer)
{
    printf("%s", cli_text(json_object_get(answer, "next"), "pem"));
    if (!cli_is_quiet()) {
        cli_note("this is the next key, instead of any that was prepared before. Add it wherever "
                 "the current key is trusted, and then run `caisson signing-key rotate`");
    }
}

static int run_rotate(const struct cli_args *args)
{
    const struct cli_change preparation = {
        .call = {.method = "POST", .path = "/api/v1/signing-key/next"}, .print = print_next};
    const struct cli_change rotation = {
        .call = {.method = "POST", .path = "/api/v1/signing-key"},
        .done = "The cluster now signs with the new key. `caisson signing-key show` prints it.",
        .question = "Sign with a new key from now on? Those who verify must already trust it."};

    return given.prepares ? cli_change(args, &preparation) : change_and_wait(args, &rotation);
}

static int run_forget(const struct cli_args *args)
{
    const struct cli_change change = {
        .call = {.method = "DELETE", .path = "/api/v1/signing-key/former"},
        .done = "Forgot the former signing keys. Remove them from admission policies and other "
                "clusters, too.",
        .question = "Stop trusting everything that the former keys have signed?"};

    return change_and_wait(args, &change);
}

static const struct cli_option rotate_options[] = {CLI_OPTION("--prepare", given.prepares), {}};

const struct cli_command cli_key_rotation_commands[] = {
    {"signing-key rotate", "replace this cluster's signing key",
     "Usage: caisson signing-key rotate [--prepare]\n"
     "\n"
     "  --prepare    only create the next key and print its public half, so that\n"
     "               admission policies and other clusters can learn it first\n"
     "\n"
     "Makes the cluster sign with the prepared key, and waits until it has signed the\n"
     "receipts of all stages again. If no stage has receipts, you may omit the\n"
     "preparation. The former key remains trusted until `caisson signing-key forget`.\n"
     "\n"
     "After losing a backup or a disk, always begin with --prepare. It replaces any\n"
     "previously prepared key, which may have leaked too.\n"
     "\n"
     "Exit codes: 0 if no receipt needs a former key; 3 if the key was replaced, but\n"
     "re-signing the receipts made no progress for 30 seconds.\n"
     "\n"
     "Examples:\n"
     "  caisson signing-key rotate --prepare > next.pub\n"
     "  caisson signing-key rotate\n",
     CLI_ACTION(run_rotate, .options = rotate_options, .changes = true)},
    {"signing-key forget", "stop trusting this cluster's former signing keys",
     "Usage: caisson signing-key forget\n"
     "\n"
     "Deletes the former keys, for example after the loss of a backup. The cluster\n"
     "then rejects the exports that they signed, and `caisson signing-key show --all`\n"
     "omits them. Remove them from admission policies and other clusters yourself.\n"
     "Like `caisson signing-key rotate`, the command waits until all receipts are\n"
     "re-signed.\n"
     "\n"
     "Example:\n"
     "  caisson signing-key forget\n",
     CLI_ACTION(run_forget, .changes = true)},
    {},
};
