#include "cli/login/login.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/login/browser.h"
#include "cli/login/docker_config.h"
#include "cli/login/job_key.h"
#include "cli/login/login_sign_on.h"
#include "cli/options.h"
#include "cli/prompt.h"
#include "cli/report.h"
#include "node/core/host.h"
#include "store/catalog/access/keys.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEYS   "/api/v1/access/keys"
#define END_MS 5000

/* --- storing the login for clients ------------------------------------------------------------ */

static bool helper_is_installed(void)
{
    const char *path = getenv("PATH");
    char file[PATH_MAX];

    while (path != NULL && path[0] != '\0') {
        size_t size = strcspn(path, ":");

        snprintf(file, sizeof file, "%.*s/docker-credential-" HELPER_NAME, (int)size, path);
        if (access(file, X_OK) == 0) {
            return true;
        }
        path += size + (path[size] == ':');
    }
    return false;
}

int login_keep(const char *host, const struct own_key *key, bool is_stored)
{
    int code;

    if (is_stored) {
        code = docker_config_store(host, key->user, key->password);
        if (code == CLI_OK) {
            (void)own_key_put(host, key); /* Clients work without it. */
        }
        return code;
    }
    code = own_key_put(host, key);
    return code == CLI_OK ? docker_config_use_helper(host) : code;
}

/* --- the registry ----------------------------------------------------------------------------- */

void login_find_server(const char *host, struct cli_client *client, char server[LOGIN_SERVER_MAX])
{
    const struct cli_call call = {.method = "GET", .path = "/v2/", .is_repeated = true};
    struct cli_reply reply = {.status = 0};
    struct host read;

    client->server = server;
    if (strstr(host, "://") != NULL) {
        snprintf(server, LOGIN_SERVER_MAX, "%s", host);
        return;
    }
    snprintf(server, LOGIN_SERVER_MAX, "https://%s", host);
    if (host_read(bytes_of_string(host), &read) && host_is_loopback(&read)) {
        if (cli_request(client, &call, &reply) != CLI_OK) {
            snprintf(server, LOGIN_SERVER_MAX, "http://%s", host);
        }
        cli_reply_release(&reply);
    }
}

/* End the key that the client logs in with. */
static int end_key(const struct cli_client *client)
{
    const struct cli_call call = {
        .method = "DELETE", .path = KEYS "/this", .timeout_ms = END_MS, .is_repeated = true};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);
    long status = reply.status;

    cli_reply_release(&reply);
    /* 401: the key has ended already. 404: it is a password, or the registry has no keys. */
    return code == CLI_OK && (status < 300 || status == 401 || status == 404) ? CLI_OK : CLI_FAILED;
}

int login_end(const char *host)
{
    struct own_key key;

    if (!own_key_find(host, &key)) {
        return CLI_OK;
    }
    if (key.server[0] != '\0' && !own_key_has_ended(&key)) {
        const struct cli_client client = {.server = key.server,
                                          .user = key.user,
                                          .password = key.password,
                                          .ca_file = key.ca_file[0] != '\0' ? key.ca_file : NULL};

        if (end_key(&client) != CLI_OK) {
            fprintf(stderr, "caisson: %s does not answer: the key expires on %s\n", host,
                    key.expires);
        }
    }
    own_key_release(&key);
    return own_key_remove(host);
}

/* --- login ------------------------------------------------------------------------------------ */

static const char *const login_usage =
    "Usage: caisson login HOST [--user NAME] [--password-stdin | --password-file FILE]\n"
    "                     [--source PROVIDER] [--device] [--expires 12h] [--name PLACE]\n"
    "                     [--store] [--ca-file FILE]\n"
    "       caisson login HOST --ci [--audience A] [--store] [--ca-file FILE]\n"
    "\n"
    "Gets a key for this machine and gives it to docker, podman, skopeo, helm, oras and\n"
    "crane. They ask docker-credential-caisson for it, which is this program under another\n"
    "name. The commands of caisson use it, too. HOST is a host as in image names, or a URL.\n"
    "It replaces --server URL.\n"
    "\n"
    "  --source PROVIDER     log in at this provider of single sign-on, in a browser; the\n"
    "                        default, if the registry has one and no user is given\n"
    "  --device              the browser is on another device\n"
    "  --user NAME           log in with a password; default: CAISSON_USER, else caisson asks\n"
    "                        for the name\n"
    "  --password-stdin      the password is on standard input\n"
    "  --password-file FILE  or in the first line of a file, or in CAISSON_PASSWORD\n"
    "  --expires TIME        time until the key expires: 12h by default, 30d at most\n"
    "  --name PLACE          the key's name in lists; default: this machine's name. It replaces\n"
    "                        the key of the same name\n"
    "  --store               write the key into docker's config.json, for machines without\n"
    "                        docker-credential-caisson\n"
    "  --ca-file FILE        the CA of the server's certificate; default: CAISSON_CA_FILE\n"
    "  --ci                  log a job in with the token of its platform, without a password:\n"
    "                        GitHub Actions, GitLab CI, Buildkite, CircleCI, Kubernetes, or the\n"
    "                        token in CAISSON_ID_TOKEN or CAISSON_ID_TOKEN_FILE\n"
    "  --audience A          the audience of that token; default: HOST\n"
    "\n"
    "Examples:\n"
    "  caisson login --ci registry.example.com\n"
    "  caisson login registry.example.com\n"
    "  caisson login registry.example.com --user alice --password-stdin <password\n";

static struct {
    const char *user, *password_file, *ca_file, *expires, *place, *provider, *audience;
    bool is_stored, reads_input, is_elsewhere, is_job;
} given;

struct login {
    const char *host; /* As given on the command line. */
    bool is_stored;
    struct cli_client client;
    char server[LOGIN_SERVER_MAX];
    char *user, *password; /* Owned; the client borrows them. */
};

static void login_release(struct login *login)
{
    if (login->password != NULL) {
        memory_wipe(login->password, strlen(login->password));
    }
    free(login->password);
    free(login->user);
}

static const struct cli_option login_options[] = {
    CLI_OPTION("--user", given.user),
    CLI_OPTION("--password-stdin", given.reads_input),
    CLI_OPTION("--password-file", given.password_file),
    CLI_OPTION("--ca-file", given.ca_file),
    CLI_OPTION("--expires", given.expires),
    CLI_OPTION("--name", given.place),
    CLI_OPTION("--store", given.is_stored),
    CLI_OPTION("--ci", given.is_job),
    CLI_OPTION("--audience", given.audience),
    CLI_OPTION("--source", given.provider),
    CLI_OPTION("--device", given.is_elsewhere),
    {0},
};

static int check_login(struct login *login)
{
    if (given.reads_input && login->client.password_file != NULL) {
        return cli_fail(CLI_USAGE, "--password-stdin and --password-file exclude each other");
    }
    login->is_stored = given.is_stored || (given.is_job && !helper_is_installed());
    if (!login->is_stored && !helper_is_installed()) {
        return cli_fail(CLI_FAILED,
                        "clients would not find docker-credential-" HELPER_NAME
                        ": link this program under that name into a directory of PATH, or use "
                        "--store");
    }
    if (login->client.ca_file == NULL) {
        login->client.ca_file = getenv("CAISSON_CA_FILE");
    }
    return login->client.ca_file == NULL ? CLI_OK : cli_check_pem(login->client.ca_file);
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
        return cli_fail(CLI_USAGE, "there is no terminal to ask for a name: give --user");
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
               : cli_fail(CLI_USAGE, "no password was given: --password-stdin reads one");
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

/* The body of POST KEYS. */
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
    const struct cli_call call = {.method = "POST", .path = KEYS, .body = new_key_request()};

    return cli_fetch(&login->client, &call, out);
}

/* Log in with the job's own token, whose audience is the registry's host by default. */
static int get_job_key(const struct login *login, json_t **out)
{
    char *host = own_key_host(login->host);
    int code = cli_job_key(&login->client, given.audience != NULL ? given.audience : host, out);

    if (code == CLI_OK) {
        json_object_set_new(*out, "name", json_string("of this job"));
    }
    free(host);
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
        code = given.is_elsewhere || !browser_is_there()
                   ? login_by_device(&login->client, provider, key_request, out)
                   : login_by_browser(&login->client, provider, key_request, out);
        json_decref(key_request);
    }
    free(provider);
    return code;
}

static int keep(const struct login *login, const json_t *made)
{
    const char *name = json_member_string(made, "name");
    const char *expires = json_member_string(made, "expires");
    const char *named = login->client.ca_file;
    char *ca_file = named != NULL ? realpath(named, NULL) : NULL; /* Logout may run elsewhere. */
    char *host = own_key_host(login->host);
    struct own_key key = {.server = memory_string(login->client.server),
                          .user = memory_string(json_member_string(made, "username")),
                          .password = memory_string(json_member_string(made, "password")),
                          .expires = memory_string(expires != NULL ? expires : ""),
                          .ca_file = ca_file != NULL ? ca_file : memory_string("")};
    int code = login_keep(host, &key, login->is_stored);

    if (code == CLI_OK) {
        cli_line("logged in at %s as %s until %s (key %s)", host, key.user, key.expires,
                 name != NULL ? name : "?");
    }
    own_key_release(&key);
    free(host);
    return code;
}

static int run_login(const struct cli_args *args)
{
    struct login login = {
        .host = args->items[0],
        .client = {.user = given.user,
                   .password_file = given.password_file,
                   .ca_file = given.ca_file,
                   .ignores_login = true}, /* The stored login may have ended. */
    };
    json_t *made = NULL;
    int code = check_login(&login);

    if (code == CLI_OK) {
        login_find_server(login.host, &login.client, login.server);
        code = given.is_job ? get_job_key(&login, &made) : sign_on(&login, &made);
    }
    if (code == CLI_OK && made == NULL && !given.is_job) {
        code = ask_person(&login);
        code = code == CLI_OK ? get_key(&login, &made) : code;
    }
    if (code == CLI_OK && (json_member_string(made, "username") == NULL ||
                           json_member_string(made, "password") == NULL)) {
        code = cli_fail(CLI_FAILED, "%s returned no key: is it a Caisson registry?", login.server);
    }
    if (code == CLI_OK) {
        code = keep(&login, made);
    }
    json_decref(made);
    login_release(&login);
    return code;
}

/* --- logout ----------------------------------------------------------------------------------- */

static const char *const logout_usage =
    "Usage: caisson logout HOST [--ca-file FILE]\n"
    "\n"
    "Ends the key that `caisson login HOST` got, at the registry and for all of your clients.\n"
    "HOST replaces --server URL.\n"
    "\n"
    "Example:\n"
    "  caisson logout registry.example.com\n";

/* End the key in docker's file, if `caisson login --store` put it there. */
static void end_stored(const char *typed, const char *host, const char *ca_file)
{
    char server[LOGIN_SERVER_MAX], *user, *password;
    struct cli_client client = {.ca_file = ca_file};

    if (!docker_config_find(host, &user, &password)) {
        return;
    }
    if (strncmp(password, "cai_", 4) == 0) {
        login_find_server(typed, &client, server);
        client.user = user;
        client.password = password;
        if (end_key(&client) != CLI_OK) {
            fprintf(stderr, "caisson: %s does not answer: the key ends by itself\n", host);
        }
    }
    memory_wipe(password, strlen(password));
    free(password);
    free(user);
}

static const struct cli_option logout_options[] = {CLI_OPTION("--ca-file", given.ca_file), {0}};

static int run_logout(const struct cli_args *args)
{
    const char *ca_file = given.ca_file != NULL ? given.ca_file : getenv("CAISSON_CA_FILE");
    char *host = own_key_host(args->items[0]);
    int code;

    end_stored(args->items[0], host, ca_file);
    code = login_end(host);
    if (code == CLI_OK) {
        code = docker_config_forget(host);
    }
    if (code == CLI_OK) {
        cli_line("logged out of %s", host);
    }
    free(host);
    return code;
}

const struct cli_command cli_login_commands[] = {
    {"login", CLI_KEPT, "log in with docker and other clients", login_usage,
     CLI_ACTION(run_login, {1, 1, "name one registry: caisson login registry.example.com"},
                login_options, .is_standalone = true)},
    {"logout", CLI_KEPT, "revoke that login", logout_usage,
     CLI_ACTION(run_logout, {1, 1, "name one registry: caisson logout registry.example.com"},
                logout_options, .is_standalone = true)},
    {0},
};
