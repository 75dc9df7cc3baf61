#include "cli/login/login.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/failover.h"
#include "cli/input.h"
#include "cli/login/docker_config.h"
#include "cli/login/job_key.h"
#include "cli/login/login_sign_on.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/own_keys.h"
#include "cli/own_node.h"
#include "cli/prompt.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/search_path.h"
#include "cli/server.h"
#include "store/catalog/access/keys.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *const login_usage =
    "Usage: caisson login [HOST] [OPTIONS]\n"
    "\n"
    "Logs in to a registry, stores a key for this machine, and makes the registry the\n"
    "default for all caisson commands. HOST is the host in image names, or a URL.\n"
    "docker, podman, skopeo, helm, oras and crane get the same key from the\n"
    "credential helper docker-credential-caisson, which is a link to this program.\n"
    "If the helper is not in PATH, the key is written to docker's config.json.\n"
    "\n"
    "  --server URL          the same as HOST; default: CAISSON_URL, then the server\n"
    "                        of your last login, then the node on this machine\n"
    "  --source PROVIDER     log in with this single sign-on provider in a browser;\n"
    "                        the default if a provider exists and no user is given\n"
    "  --device              use single sign-on with a browser on another device\n"
    "  -u, --user NAME       log in with a password; default: CAISSON_USER, or a\n"
    "                        prompt for the name\n"
    "  --password-stdin      read the password from standard input\n"
    "  --password-file FILE  read the password from this file; default:\n"
    "                        CAISSON_PASSWORD, or a prompt\n"
    "  --for DURATION        how long the key is valid: 12h by default, 30d at most\n"
    "  --name PLACE          the name of the key; default: this machine's name.\n"
    "                        An existing key with the same name is replaced\n"
    "  --store               always write the key to docker's config.json\n"
    "  --ci                  log in with the token of a CI job; supports GitHub\n"
    "                        Actions, GitLab CI, Buildkite, CircleCI, Kubernetes, or\n"
    "                        a token in CAISSON_ID_TOKEN or CAISSON_ID_TOKEN_FILE\n"
    "  --audience A          the audience of the job's token; default: HOST\n"
    "\n"
    "Examples:\n"
    "  caisson login registry.example.com\n"
    "  caisson login --ci registry.example.com\n"
    "  caisson login registry.example.com --user alice --password-stdin <password\n";

static struct {
    const char *server, *user, *password_file, *ca_file, *expires, *place, *provider, *audience;
    bool is_stored, reads_input, is_elsewhere, is_job;
} given;

struct login {
    char *host; /* As in image names. */
    struct cli_client client;
    char *user, *password; /* Owned; the client borrows them. */
};

static void login_release(struct login *login)
{
    if (login->password != NULL) {
        memory_wipe(login->password, strlen(login->password));
    }
    free(login->password);
    free(login->user);
    free(login->host);
}

static const struct cli_option login_options[] = {
    CLI_OPTION("--server", given.server),
    CLI_OPTION("--user", given.user),
    CLI_OPTION("--password-stdin", given.reads_input),
    CLI_OPTION("--password-file", given.password_file),
    CLI_OPTION("--ca-file", given.ca_file),
    CLI_DURATION_OPTION("--for", given.expires),
    CLI_OPTION("--name", given.place),
    CLI_OPTION("--store", given.is_stored),
    CLI_OPTION("--ci", given.is_job),
    CLI_OPTION("--audience", given.audience),
    CLI_OPTION("--source", given.provider),
    CLI_OPTION("--device", given.is_elsewhere),
    {},
};

/* A login is stored for the host of image names, so the node on this machine must be verified by
 * the name that the user gave. If that fails, tell the right name before asking for a password. */
static int check_own_node(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET", .path = "/v2/", .is_quiet = true};
    const struct cli_client anonymous = {
        .server = client->server, .ca_file = client->ca_file, .ignores_login = true};
    char host[OWN_NODE_HOST_MAX];
    struct cli_reply reply;
    int code = CLI_OK;

    if (!own_node_login_host(client->server, host)) {
        return CLI_OK;
    }
    if (cli_request(&anonymous, &call, &reply) == CLI_FAILED && reply.status == 0) {
        code = cli_fail(CLI_FAILED, "%s", reply.why.text);
        cli_note("use the name in the certificate of this machine's node: caisson login %s", host);
    }
    cli_reply_release(&reply);
    return code;
}

static int find_server(const struct cli_args *args, struct login *login)
{
    struct cli_client *client = &login->client;
    int code;

    if (args->n > 0 && given.server != NULL) {
        return cli_usage(args);
    }
    if (given.reads_input && client->password_file != NULL) {
        return cli_fail(CLI_USAGE, "--password-stdin and --password-file cannot be used together");
    }
    client->server = cli_server_named(args->n > 0 ? args->items[0] : given.server);
    client->ca_file = given.ca_file != NULL ? given.ca_file : cli_variable("CAISSON_CA_FILE");
    login->host = own_key_host(client->server);
    code = cli_server_find(client);
    if (code == CLI_OK && args->n == 0 && given.server == NULL) {
        cli_note("logging in at %s", client->server); /* Before a password goes there. */
    }
    return code == CLI_OK ? check_own_node(client) : code;
}

/* Get the name and the password from options, the environment or the terminal. */
static int ask_person(struct login *login)
{
    const char *password = cli_variable("CAISSON_PASSWORD");
    struct cli_client *client = &login->client;

    if (client->user == NULL) {
        client->user = cli_variable("CAISSON_USER");
    }
    if (client->user == NULL) {
        client->user = login->user = cli_ask("User: ", false);
    }
    if (client->user == NULL) {
        return cli_fail(CLI_USAGE, "cannot prompt for a user name without a terminal: use --user");
    }
    if (given.reads_input || client->password_file != NULL) {
        login->password = cli_read_secret(given.reads_input ? "-" : client->password_file);
        client->password = login->password;
        return login->password != NULL ? CLI_OK : CLI_FAILED;
    }
    if (password != NULL) {
        client->password = password;
        return CLI_OK;
    }
    client->password = login->password = cli_ask("Password: ", true);
    return client->password != NULL
               ? CLI_OK
               : cli_fail(CLI_USAGE,
                          "no password was given: use --password-stdin or --password-file");
}

/* This machine's name, with characters that are invalid in key names replaced. */
static void place_of_machine(char place[KEY_LABEL_MAX + 1])
{
    size_t i;

    memset(place, 0, KEY_LABEL_MAX + 1);
    if (gethostname(place, KEY_LABEL_MAX) != 0 || place[0] == '\0') {
        snprintf(place, KEY_LABEL_MAX, "machine");
    }
    for (i = 0; place[i] != '\0'; i++) {
        if (!key_label_is_valid(bytes_of(place + i, 1))) {
            place[i] = '-';
        }
    }
}

/* The body of POST LOGIN_KEYS. */
static json_t *new_key_request(void)
{
    char place[KEY_LABEL_MAX + 1];
    json_t *body = json_object();

    place_of_machine(place);
    cli_add_text(body, "name", given.place != NULL ? given.place : place);
    cli_add_text(body, "expires", given.expires);
    return body;
}

static int get_key(struct login *login, json_t **out)
{
    const struct cli_call call = {
        .method = "POST", .path = LOGIN_KEYS "?replace=true", .body = new_key_request()};
    struct cli_reply reply;
    int code = cli_send(&login->client, &call, &reply);

    if (reply.status == 503) {
        cli_note("a login needs a quorum; commands that work without one, such as `caisson site "
                 "take-over`, accept --user instead");
    }
    *out = json_incref(reply.body);
    cli_reply_release(&reply);
    return code;
}

/* Log in with the job's own token, whose audience is the registry's host by default. */
static int get_job_key(const struct login *login, json_t **out)
{
    int code =
        cli_job_key(&login->client, given.audience != NULL ? given.audience : login->host, out);

    if (code == CLI_OK) {
        json_object_set_new(*out, "name", json_string("of this job"));
    }
    return code;
}

/* Single sign-on at the company's provider, unless a user name is given. CLI_OK with no *out: there
 * is no provider. */
static int sign_on(struct login *login, json_t **out)
{
    bool is_asked_for = given.provider != NULL || given.is_elsewhere;
    bool has_password = given.reads_input || login->client.password_file != NULL ||
                        cli_variable("CAISSON_USER") != NULL;
    char *provider = NULL;
    json_t *key_request;
    int code;

    if (login->client.user != NULL || (has_password && !is_asked_for)) {
        return CLI_OK;
    }
    code = login_find_provider(&login->client, given.provider, &provider);
    if (code == CLI_OK && provider != NULL) {
        key_request = new_key_request();
        code = login_by_sign_on(&login->client, provider, given.is_elsewhere,
                                &(struct key_request){key_request, true}, out);
        json_decref(key_request);
    }
    free(provider);
    return code;
}

static void print_login(const char *host, const struct own_key *key, const json_t *made)
{
    const char *name = json_member_string(made, "name");

    if (json_is_true(json_object_get(made, "replaced"))) {
        cli_note("this login replaces your earlier key %s, which no longer works",
                 name != NULL ? name : "?");
    }
    if (cli_wants_data()) {
        json_t *result = json_object();

        cli_add_text(result, "server", key->server);
        cli_add_text(result, "user", key->user);
        cli_add_text(result, "key", name);
        cli_add_text(result, "expires", key->expires);
        cli_print_data(result);
        json_decref(result);
    } else if (cli_is_quiet()) {
        cli_line("%s", key->user);
    } else {
        cli_line("logged in at %s as %s until %s UTC (key %s)", host, key->user,
                 CLI_TIME(cli_time_of(json_object_get(made, "expires"))),
                 name != NULL ? name : "?");
    }
}

/* Give the key to our own commands first: they keep it even if docker cannot be told. */
static int hand_out(const char *host, const struct own_key *key)
{
    const char *named = cli_variable("CAISSON_URL");
    char *preferred = own_key_host(named != NULL ? named : host);
    char helper[PATH_MAX];
    bool is_stored = given.is_stored || !search_path_find("docker-credential-" HELPER_NAME, helper);
    int own = own_key_put(host, key, given.is_job), code;

    /* Jobs may have no home to write to, and name their server anyway. */
    if (cli_server_remember(host, key, is_stored) == CLI_OK) {
        cli_failover_learn(key);
    }
    if (is_stored) {
        code = docker_config_store(host, key->user, key->password);
    } else {
        code = own == CLI_OK ? docker_config_use_helper(host) : own;
    }
    if (code != CLI_OK && own == CLI_OK) {
        cli_note("caisson is logged in at %s, but docker, podman and skopeo are not", host);
    } else if (code == CLI_OK && is_stored && !given.is_stored && !given.is_job) {
        cli_note("docker-credential-" HELPER_NAME " is not in PATH, so the key is in docker's "
                 "config.json");
    } else if (code == CLI_OK && is_stored && given.is_job && own_key_is_in_job() &&
               cli_variable("DOCKER_CONFIG") == NULL) {
        cli_note("the key is in ~/.docker/config.json, where other jobs on this runner can use "
                 "it: set DOCKER_CONFIG to a temporary directory of the job");
    }
    if (strcmp(preferred, host) != 0) {
        cli_note("CAISSON_URL is set, so commands still connect to %s", preferred);
    }
    free(preferred);
    return code;
}

static int keep(const struct login *login, const json_t *made)
{
    const char *expires = json_member_string(made, "expires");
    const char *named = login->client.ca_file;
    char *ca_file = named != NULL ? realpath(named, NULL) : NULL; /* Commands may run elsewhere. */
    struct own_key key = {.server = memory_string(login->client.server),
                          .user = memory_string(json_member_string(made, "username")),
                          .password = memory_string(json_member_string(made, "password")),
                          .expires = memory_string(expires != NULL ? expires : ""),
                          .ca_file = ca_file != NULL ? ca_file : memory_string("")};
    int code;

    PRE(login->host != NULL);
    code = hand_out(login->host, &key);
    if (code == CLI_OK) {
        print_login(login->host, &key, made);
    }
    own_key_release(&key);
    return code;
}

static int run_login(const struct cli_args *args)
{
    struct login login = {
        .client = {.user = given.user,
                   .password_file = given.password_file,
                   .ignores_login = true}, /* The stored login may have ended. */
    };
    json_t *made = NULL;
    int code = find_server(args, &login);

    if (code == CLI_OK) {
        code = given.is_job ? get_job_key(&login, &made) : sign_on(&login, &made);
    }
    if (code == CLI_OK && made == NULL && !given.is_job) {
        code = ask_person(&login);
        code = code == CLI_OK ? get_key(&login, &made) : code;
    }
    if (code == CLI_OK && (json_member_string(made, "username") == NULL ||
                           json_member_string(made, "password") == NULL)) {
        code = cli_fail(CLI_FAILED, "%s returned no key: is it a Caisson registry?",
                        login.client.server);
    }
    if (code == CLI_OK) {
        code = keep(&login, made);
    }
    json_decref(made);
    login_release(&login);
    return code;
}

const struct cli_command cli_login_commands[] = {
    {"login", "log in to a registry, for caisson, docker and podman", login_usage,
     CLI_ACTION(run_login, {0, 1, "specify one registry: caisson login registry.example.com"},
                login_options, .is_standalone = true)},
    {},
};
