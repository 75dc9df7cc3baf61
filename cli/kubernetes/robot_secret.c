/* `caisson robot keep-secret`: the chart's job that gives Prometheus a login, and renews it. */

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/password.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/kubernetes/api.h"
#include "cli/kubernetes/secret.h"
#include "cli/options.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <string.h>

/* Long before the alert CaissonKeysEnd, which therefore means that the job has stopped working. */
constexpr uint64_t RENEW_BEFORE_MS = 60ULL * 24 * 3600 * 1000;

static struct {
    const char *secret;
} given;

static const char *const usage =
    "Usage: caisson robot keep-secret NAME --kubernetes-secret SECRET\n"
    "\n"
    "  --kubernetes-secret SECRET  a secret in the pod's namespace, which gets the\n"
    "                              keys username and password\n"
    "\n"
    "The Helm chart runs this command. Unless the secret has a key of the robot that\n"
    "is valid for 60 more days, it stores a new key there, which is valid for 90.\n"
    "\n"
    "Example:\n"
    "  caisson robot keep-secret prometheus --kubernetes-secret prometheus-login\n";

/* A key begins with its name. After a restore, the robot may lack the secret's key. */
static bool has_lasting_key(const json_t *secret, const json_t *robot)
{
    const json_t *keys = json_object_get(robot, "keys");
    char user[PASSWORD_SIZE_MAX + 1] = "", password[PASSWORD_SIZE_MAX + 1] = "";
    bool is_lasting = false;

    kubernetes_secret_line(secret, "username", user, sizeof user);
    kubernetes_secret_line(secret, "password", password, sizeof password);
    for (size_t i = 0; i < json_array_size(keys) && !is_lasting; i++) {
        const json_t *key = json_array_get(keys, i);
        const char *name = cli_text(key, "name");

        is_lasting = strncmp(password, name, strlen(name)) == 0 &&
                     json_is_true(json_object_get(key, "valid")) &&
                     cli_time_of(json_object_get(key, "expires")) >
                         clock_wall_ms() + RENEW_BEFORE_MS;
    }
    memory_wipe(password, sizeof password);
    return is_lasting && strcmp(user, cli_text(robot, "name")) == 0;
}

/* The old key outlasts the next daily run, in case this one cannot write the secret. */
static int renew(const struct cli_client *client, const char *robot)
{
    const struct cli_call call = {"POST", CLI_PATH("/api/v1/robots/%s/keys", robot),
                                  json_pack("{s:s, s:s}", "expires", "90d", "overlap", "2d")};
    struct reason why = {""};
    json_t *answer, *data;
    int code = cli_fetch(client, &call, &answer);
    enum error error;

    if (code != CLI_OK) {
        return code;
    }
    data = json_object();
    kubernetes_secret_put(data, "username", robot);
    kubernetes_secret_put(data, "password", cli_text(answer, "key"));
    json_decref(answer);
    error = kubernetes_secret_write(given.secret, NULL, data, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    cli_line("The secret %s has a new key of %s.", given.secret, robot);
    return CLI_OK;
}

static int run(const struct cli_args *args)
{
    const char *name = args->items[0];
    const struct cli_call call = {"GET", CLI_PATH("/api/v1/robots/%s", name)};
    struct reason why = {""};
    json_t *secret, *robot;
    enum error error;
    int code;

    if (given.secret == NULL || !kubernetes_is_name(given.secret)) {
        return cli_fail(CLI_USAGE, "--kubernetes-secret must be the name of a secret");
    }
    error = kubernetes_secret_read(given.secret, &secret, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    code = cli_fetch(args->client, &call, &robot);
    if (code == CLI_OK && has_lasting_key(secret, robot)) {
        cli_line("The secret %s keeps its key.", given.secret);
    } else if (code == CLI_OK) {
        code = renew(args->client, name);
    }
    json_decref(robot);
    json_decref(secret);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--kubernetes-secret", given.secret),
    {},
};

const struct cli_command cli_robot_secret_commands[] = {
    {"robot keep-secret", "keep a valid key in a Kubernetes secret", usage,
     CLI_ACTION(run, CLI_ONE_NAME("robot"), options, .has_no_results = true, .is_hidden = true)},
    {},
};
