/* `caisson credential-provider`: exchanges the token that a kubelet has for a pod for a key. */

#include "base/clock.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/login/job_key.h"
#include "cli/login/kubelet.h"
#include "cli/report.h"
#include "cli/server.h"

#include <stdlib.h>

static const char *const usage =
    "Usage: caisson credential-provider [--server URL] [--ca-file FILE]\n"
    "\n"
    "The kubelet runs this command to pull images with the permissions of a pod's\n"
    "service account. It reads a CredentialProviderRequest from standard input, sends\n"
    "the request's token to the image's registry, and prints the resulting login as a\n"
    "CredentialProviderResponse. The registry must have the Kubernetes cluster as an\n"
    "issuer, and a trust rule for the service account. On machines that lack this\n"
    "program's libraries, use caisson-credential-provider instead. It needs no\n"
    "libraries, and returns the token itself as the password.\n"
    "\n"
    "  --server URL          the registry's address; default: https:// and the host\n"
    "                        in the image name\n"
    "\n"
    "Example:\n"
    "  caisson credential-provider <request.json\n";

static struct {
    const char *server, *ca_file;
} given;

static int exchange(const struct kubelet_request *request, const char *ca_file)
{
    struct cli_client client = {.ca_file = ca_file, .ignores_login = true};
    const char *user, *password;
    json_t *key = NULL;
    int code;

    client.server = given.server != NULL ? given.server : request->registry;
    code = cli_server_find(&client);
    code = code == CLI_OK ? cli_token_key(&client, request->token, &key) : code;
    user = json_member_string(key, "username");
    password = json_member_string(key, "password");
    if (code == CLI_OK) {
        code = user != NULL && password != NULL
                   ? kubelet_answer(request, user, password, kubelet_kept_s(key, clock_wall_ms()))
                   : cli_fail(CLI_FAILED, "%s returned no key: is it a Caisson registry?",
                              client.server);
    }
    json_decref(key);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--server", given.server),
    CLI_OPTION("--ca-file", given.ca_file),
    {},
};

static int run(const struct cli_args *)
{
    const char *ca_file = given.ca_file != NULL ? given.ca_file : getenv("CAISSON_CA_FILE");
    struct kubelet_request request;
    int code;

    code = kubelet_read(&request);
    code = code == CLI_OK ? exchange(&request, ca_file) : code;
    kubelet_release(&request);
    return code;
}

const struct cli_command cli_provider_commands[] = {
    {"credential-provider", "log the kubelet in with a pod's token", usage,
     CLI_ACTION(
         run, {0, 0, "this command accepts no arguments: it reads the request from standard input"},
         options, .is_standalone = true, .has_no_results = true, .is_hidden = true)},
    {},
};
