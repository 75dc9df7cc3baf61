#include "base/memory.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/login/docker_config.h"
#include "cli/login/login.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/own_keys.h"
#include "cli/report.h"
#include "cli/server.h"

#include <stdlib.h>
#include <string.h>

/* `caisson logout`: undoes `caisson login`, and nothing else. */

constexpr int END_MS = 5000;

static struct {
    const char *server, *ca_file;
} given;

/* End the key at its registry, or say that it stays valid. */
static void revoke_key(const char *host, const struct own_key *key)
{
    const struct cli_client client = {.server = key->server,
                                      .user = key->user,
                                      .password = key->password,
                                      .ca_file = given.ca_file != NULL     ? given.ca_file
                                                 : key->ca_file[0] != '\0' ? key->ca_file
                                                                           : NULL};
    const struct cli_call call = {
        .method = "DELETE", .path = LOGIN_KEYS "/this", .timeout_ms = END_MS, .is_quiet = true};
    struct cli_reply reply;

    if (key->server[0] == '\0' || own_key_has_ended(key)) {
        return;
    }
    /* 401: the key has ended already. 404: it is a job's, which the registry does not store. */
    if (cli_request(&client, &call, &reply) != CLI_OK ||
        (reply.status >= 300 && reply.status != 401)) {
        cli_note("%s at %s: it stays valid until it expires%s%s",
                 reply.status == 404 ? "the key of a job cannot be revoked"
                                     : "the key could not be revoked",
                 host, key->expires[0] != '\0' ? " on " : "", key->expires);
    }
    cli_reply_release(&reply);
}

int login_end(const char *host)
{
    struct own_key key;

    if (!own_key_find(host, &key)) {
        return CLI_OK;
    }
    revoke_key(host, &key);
    own_key_release(&key);
    return own_key_remove(host);
}

/* Our own copy of a key ends with the session, but the one in docker's file stays. */
static bool find_stored(const char *typed, const char *host, struct own_key *out)
{
    struct cli_client client = {.server = typed, .ca_file = cli_variable("CAISSON_CA_FILE")};

    if (!docker_config_find(host, &out->user, &out->password)) {
        return false;
    }
    if (!cli_server_has_stored(host, out->password) || cli_server_find(&client) != CLI_OK) {
        own_key_release(out);
        return false;
    }
    out->server = memory_string(client.server);
    out->ca_file = memory_string(client.ca_file != NULL ? client.ca_file : "");
    out->expires = memory_string("");
    return true;
}

static bool docker_has_key(const char *host, const struct own_key *key)
{
    struct own_key stored = {.server = NULL};
    bool has = key->password != NULL && docker_config_find(host, &stored.user, &stored.password) &&
               strcmp(stored.password, key->password) == 0;

    own_key_release(&stored);
    return has;
}

/* While other jobs on this runner are logged in, they need the credential helper and the server. */
static int log_out(const char *typed, const char *host, bool *had_key)
{
    struct own_key key = {.server = NULL};
    int code = CLI_OK;

    *had_key = own_key_find(host, &key) || find_stored(typed, host, &key);
    /* Without a server: `docker login` gave it to the helper, and still needs that. */
    if (*had_key && key.server[0] == '\0') {
        *had_key = false;
    } else {
        if (*had_key) {
            revoke_key(host, &key);
        }
        code = own_key_remove(host);
        if (code == CLI_OK && (!own_key_is_kept_by_jobs(host) || docker_has_key(host, &key))) {
            code = docker_config_forget(host, key.user, key.password);
        }
    }
    own_key_release(&key);
    return code == CLI_OK && !own_key_is_kept_by_jobs(host) ? cli_server_forget(host) : code;
}

static void print_result(const char *host, bool had_key)
{
    if (own_key_is_kept_by_jobs(host)) {
        cli_note("another CI job is still logged in at %s, and keeps its own login", host);
    } else if (docker_config_has(host)) {
        cli_note("another program is still logged in at %s; use that program to log out", host);
    }
    if (cli_wants_data()) {
        json_t *result = json_pack("{s:b}", "logged_out", had_key);

        cli_add_text(result, "host", host);
        cli_print_data(result);
        json_decref(result);
    } else {
        cli_line("%s%s",
                 cli_is_quiet() ? ""
                 : had_key      ? "logged out of "
                                : "caisson was not logged in at ",
                 host);
    }
}

static int run_logout(const struct cli_args *args)
{
    const char *typed = cli_server_named(args->n > 0 ? args->items[0] : given.server);
    char *host = own_key_host(typed);
    bool had_key = false;
    int code = args->n > 0 && given.server != NULL ? cli_usage(args)
                                                   : log_out(typed, host, &had_key);

    if (code == CLI_OK) {
        print_result(host, had_key);
    }
    free(host);
    return code;
}

static const struct cli_option options[] = {
    CLI_OPTION("--server", given.server),
    CLI_OPTION("--ca-file", given.ca_file),
    {},
};

const struct cli_command cli_logout_commands[] = {
    {"logout", "log out and revoke the key of your login",
     "Usage: caisson logout [HOST]\n"
     "\n"
     "  --server URL   the same as HOST; default: CAISSON_URL, or your last login\n"
     "\n"
     "Revokes the key from `caisson login`, removes it from all of your clients, and\n"
     "forgets the server. Logins that other programs created are kept. The key of a CI\n"
     "job cannot be revoked, and stays valid until it expires.\n"
     "\n"
     "Examples:\n"
     "  caisson logout\n"
     "  caisson logout registry.example.com\n",
     CLI_ACTION(run_logout, {0, 1, "specify one registry: caisson logout registry.example.com"},
                options, .is_standalone = true)},
    {},
};
