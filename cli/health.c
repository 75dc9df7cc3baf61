#include "base/clock.h"
#include "base/error.h"
#include "base/reason_code.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/own_node.h"
#include "cli/place.h"
#include "cli/report.h"
#include "node/core/config.h"
#include "node/core/local_url.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* `caisson health`: the node's /readyz as an exit code, for the program that restarts the node. */

constexpr int TIMEOUT_MS = 3000;
constexpr int POLL_MS = 500;

static struct {
    const char *config, *server, *ca_file, *wait;
    bool safe;
} given;

static const char *const usage =
    "Usage: caisson health [--config FILE | --server URL] [--ca-file FILE] [--safe]\n"
    "\n"
    "  --config FILE     check the local node that uses this configuration file\n"
    "  --server URL      the node to check; default: CAISSON_URL, or your last login\n"
    "  --ca-file FILE    the CA of the server's certificate; default: CAISSON_CA_FILE\n"
    "  --wait DURATION   wait up to this long for the node to become ready\n"
    "  --safe            also require that the node has fetched all content it missed\n"
    "\n"
    "Reports in one line whether the node is ready to serve clients. The check takes\n"
    "at most 3 seconds and does not require a login.\n"
    "\n"
    "Exit codes: 0 if the node is ready; 1 if it is not ready; 5 if it has no quorum\n"
    "or does not respond.\n"
    "\n"
    "Example:\n"
    "  caisson health --config /etc/caisson/caisson.yaml\n";

/* The node's URL on its own machine, from its configuration. */
static enum error url_of_config(const char *path, char url[LOCAL_URL_MAX], struct reason *why)
{
    struct config config;
    enum error error;

    config_init(&config);
    error = config_load(&config, path, why);
    if (error == OK) {
        own_node_find_url(&config, url);
    }
    return error;
}

static int judge(const struct cli_client *client, const struct cli_reply *reply)
{
    enum reason_code reason = reply->why.code != REASON_NONE ? reply->why.code : REASON_UNAVAILABLE;

    if (cli_wants_data()) {
        json_t *result =
            json_pack("{s:s, s:b}", "server", client->server, "ready", reply->status == 200);

        if (reply->status == 503) {
            json_object_set_new(result, "reason", json_string(reason_code_name(reason)));
            json_object_set_new(result, "why",
                                json_stringn(reply->text, strcspn(reply->text, "\r\n")));
        }
        cli_print_data(result);
        json_decref(result);
    } else if (reply->status == 200) {
        cli_line("%s%s", client->server, cli_is_quiet() ? "" : " is ready");
    }
    if (reply->status == 200) {
        return CLI_OK;
    }
    if (reply->status != 503) {
        return cli_fail(CLI_FAILED,
                        "%s responded with status %ld: check that this is the client port",
                        client->server, reply->status);
    }
    return cli_fail(reason == REASON_NO_QUORUM ? CLI_NO_QUORUM : CLI_FAILED,
                    "%s is not ready: %.*s", client->server, (int)strcspn(reply->text, "\r\n"),
                    reply->text);
}

/* Silent: the check that follows says why the node is not ready. */
static int wait_for(const struct cli_client *client, struct cli_call call)
{
    uint64_t began_ms = clock_monotonic_ms(), wait_ms;
    bool is_ready = false;
    struct reason why;

    if (cli_parse_duration(given.wait, &wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    call.is_quiet = true;
    while (!is_ready && clock_monotonic_ms() - began_ms < wait_ms) {
        struct cli_reply reply;

        is_ready = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;
        cli_reply_release(&reply);
        uv_sleep(is_ready ? 0 : POLL_MS);
    }
    return CLI_OK;
}

static const struct cli_option options[] = {
    CLI_OPTION("--config", given.config),   CLI_OPTION("--server", given.server),
    CLI_OPTION("--ca-file", given.ca_file), CLI_DURATION_OPTION("--wait", given.wait),
    CLI_OPTION("--safe", given.safe),       {},
};

static int run_health(const struct cli_args *)
{
    struct cli_client client = {.server = given.server, .ca_file = given.ca_file};
    struct cli_call call = {.method = "GET",
                            .path = given.safe ? "/readyz?safe=true" : "/readyz",
                            .text_type = "text/plain",
                            .timeout_ms = TIMEOUT_MS};
    struct cli_reply reply = {};
    struct reason why = {""};
    char url[LOCAL_URL_MAX];
    int code;

    if (given.config != NULL && client.server != NULL) {
        return cli_fail(CLI_USAGE, "--config and --server cannot be used together");
    }
    if (given.config != NULL) {
        enum error error = url_of_config(given.config, url, &why);
        if (error != OK) {
            return cli_fail_with(error, &why);
        }
        client.server = url;
        /* The certificate names the host that clients use, not this address. */
        call.is_same_machine = true;
    }
    /* /readyz needs no login, so ignore one in the environment. */
    (void)unsetenv("CAISSON_USER");
    code = cli_client_ready(&client);
    client.ignores_login = true; /* No other node may answer instead. */
    if (code == CLI_OK && given.wait != NULL) {
        code = wait_for(&client, call);
    }
    if (code == CLI_OK) {
        code = cli_request(&client, &call, &reply);
    }
    if (code == CLI_OK) {
        code = judge(&client, &reply);
    }
    cli_reply_release(&reply);
    return code;
}

const struct cli_command cli_health_commands[] = {
    {"health", "check whether a node is ready", usage,
     CLI_ACTION(run_health, CLI_NONE("health"), options, .is_standalone = true)},
    {},
};
