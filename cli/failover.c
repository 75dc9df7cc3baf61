#include "cli/failover.h"

#include "base/address.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "cli/client.h"
#include "cli/member_check.h"
#include "cli/node_search.h"
#include "cli/own_keys.h"
#include "cli/report.h"
#include "cli/server.h"
#include "node/core/host.h"
#include "node/core/peers/node_name.h"
#include "node/core/peers/url_place.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

constexpr int FRESH_MS = 10000;  /* How long the result of a check is used. */
constexpr int LAST_TRY_MS = 250; /* For addresses for which a search has already waited. */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    char server[CLI_SERVER_MAX]; /* The client's; "": it has no login. */
    char target[CLI_SERVER_MAX]; /* The server, or the member that answers instead. */
    char ca_file[PATH_MAX];      /* "": none. */
    bool is_pinned;
    bool is_borrowed;        /* The login is that of another member. */
    bool is_unproven;        /* It would be, but the proof is missing. */
    bool is_last_resort;     /* The last check found no usable node. */
    uint64_t fresh_until_ms; /* Monotonic. */
} route;
/* The last search, with or without a login. */
static struct {
    char url[CLI_SERVER_MAX]; /* Gets the requests. */
    bool is_doubted, has_waited_in_vain;
    uint64_t ended_ms; /* Monotonic. */
} last;
/* The login of whose cluster the client's server is a remembered member; "": none. */
static char member_login[CLI_SERVER_MAX];

/* --- members ---------------------------------------------------------------------------------- */

static bool is_https(const char *url)
{
    return strncmp(url, "https://", 8) == 0;
}

static bool is_loopback(const char *address)
{
    struct host host;

    return host_read(bytes_of_string(address), &host) && host_is_loopback(&host);
}

/* A loopback address of a remote member means another host here, which could relay its proof. */
static bool is_other_member(const char *address, const char *login_host)
{
    return address != NULL && address_check(address, NULL) == OK && !address_is_wildcard(address) &&
           strcasecmp(address, login_host) != 0 &&
           (!is_loopback(address) || is_loopback(login_host));
}

/* Ask the node at url, and keep what is remembered of the key's cluster up to date. Only the
 * login's own server decides which cluster that is: the user chose it, and it may have been
 * recovered. If the login has no saved cluster ID yet, the first command without --server saves the
 * ID. */
static enum member_state check(const char *url, const struct own_key *key, const char *ca_file,
                               bool wants_ready)
{
    char *host = own_key_host(key->server), *asked = own_key_host(url);
    bool is_home = strcasecmp(asked, host) == 0;
    char *cluster = is_home ? NULL : cli_server_cluster(host);
    const struct member_question question = {url, ca_file[0] != '\0' ? ca_file : NULL,
                                             key->password, cluster, wants_ready};
    enum member_state state;
    json_t *facts;

    state = cli_member_check(&question, &facts);
    if (facts != NULL) {
        if (!is_home) {
            (void)json_object_del(facts, "cluster");
        }
        cli_server_learn(host, facts);
    }
    json_decref(facts);
    free(cluster);
    free(asked);
    free(host);
    return state;
}

/* A login at the address of a node fails if its certificate has only the name of the registry. */
static const char *login_url(const char *node_url, const char *login)
{
    const struct node_name *node = node_name_find(node_url);

    return node != NULL && node_name_is_of_login(node) ? login : node_url;
}

static void tell_if_foreign(const char *url, enum member_state state, const struct own_key *key)
{
    if (state == MEMBER_FOREIGN) {
        cli_note("skipping %s: it is not in the cluster that you logged in to at %s. To use its "
                 "cluster, run: caisson login %s",
                 url, key->server, login_url(url, key->server));
    }
}

/* The URLs of the remembered members other than the login's server. The caller releases them. */
static json_t *other_members(const struct own_key *key)
{
    char *host = own_key_host(key->server);
    json_t *members = cli_server_members(host), *urls = members != NULL ? json_array() : NULL;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *address = json_string_value(json_array_get(members, i));

        if (is_other_member(address, host)) {
            json_array_append_new(
                urls, json_sprintf("%s://%s", is_https(key->server) ? "https" : "http", address));
        }
    }
    json_decref(members);
    free(host);
    return urls;
}

void cli_failover_learn(const struct own_key *key)
{
    (void)check(key->server, key, key->ca_file, false);
}

/* --- a server that borrows a login ------------------------------------------------------------ */

static bool lists(const json_t *urls, const char *host)
{
    for (size_t i = 0; i < json_array_size(urls); i++) {
        if (strcasecmp(url_without_scheme(json_string_value(json_array_get(urls, i))), host) == 0) {
            return true;
        }
    }
    return false;
}

static void borrow_from(struct cli_client *client, const char *typed, const struct own_key *key)
{
    char *host = own_key_host(typed);
    json_t *urls = other_members(key);
    bool uses_tls = is_https(strstr(typed, "://") != NULL ? typed : key->server);
    const char *ca_file = client->ca_file != NULL ? client->ca_file : key->ca_file;
    const char *url = CLI_PATH("%s://%s", uses_tls ? "https" : "http", host);

    if (lists(urls, host) && (uses_tls || !is_https(key->server))) {
        enum member_state state = check(url, key, ca_file, false);

        if (state == MEMBER_FOREIGN) { /* The login's server may have been recovered with it. */
            cli_failover_learn(key);
            state = check(url, key, ca_file, false);
        }
        tell_if_foreign(url, state, key);
        route.is_borrowed = state == MEMBER_PROVEN;
        route.is_unproven = !route.is_borrowed;
    }
    if (route.is_borrowed) {
        snprintf(route.server, sizeof route.server, "%s", url);
        snprintf(route.ca_file, sizeof route.ca_file, "%s", ca_file);
        route.fresh_until_ms = route.is_pinned ? clock_monotonic_ms() + FRESH_MS : 0;
        client->server = route.server;
        client->ca_file = route.ca_file[0] != '\0' ? route.ca_file : NULL;
        own_key_lend(key->server, route.server);
    }
    json_decref(urls);
    free(host);
}

static void borrow(struct cli_client *client, const char *typed)
{
    json_t *logins = cli_server_logins();

    for (size_t i = 0; i < json_array_size(logins) && !route.is_borrowed; i++) {
        struct own_key key;

        if (own_key_find_at(json_string_value(json_array_get(logins, i)), &key)) {
            borrow_from(client, typed, &key);
            own_key_release(&key);
        }
    }
    json_decref(logins);
}

/* If the server is a remembered member of a login's cluster, verify it as that registry. This needs
 * no key, so it also serves a password, and a login that has expired. */
static void recognize_member(struct cli_client *client)
{
    static char ca_file[PATH_MAX];
    json_t *logins = is_https(client->server) ? cli_server_logins() : NULL;
    char *host = own_key_host(client->server);
    bool is_found = false;

    for (size_t i = 0; i < json_array_size(logins) && !is_found; i++) {
        const char *login = json_string_value(json_array_get(logins, i));
        char *name = own_key_host(login);
        json_t *members = cli_server_members(name);

        is_found = is_https(login) && json_list_has(members, bytes_of_string(host));
        if (is_found) {
            node_name_accept(client->server, login);
            snprintf(member_login, sizeof member_login, "%s", login);
        }
        if (is_found && client->ca_file == NULL && !lists(logins, host) &&
            cli_server_ca_file(login, ca_file)) {
            client->ca_file = ca_file;
        }
        json_decref(members);
        free(name);
    }
    json_decref(logins);
    free(host);
}

void cli_failover_setup(struct cli_client *client, const char *typed, bool is_pinned)
{
    struct own_key key;

    recognize_member(client);
    if (client->user != NULL || client->ignores_login) {
        return;
    }
    route.is_pinned = is_pinned;
    route.is_borrowed = route.is_unproven = false;
    route.fresh_until_ms = 0;
    snprintf(route.server, sizeof route.server, "%s", client->server);
    snprintf(route.ca_file, sizeof route.ca_file, "%s",
             client->ca_file != NULL ? client->ca_file : "");
    if (own_key_find_at(client->server, &key)) {
        own_key_release(&key);
    } else {
        borrow(client, typed);
    }
    memcpy(route.target, route.server, sizeof route.target);
}

/* --- choosing the node ------------------------------------------------------------------------ */

static const char *home_of(const struct own_key *key)
{
    return route.is_borrowed ? key->server : route.server;
}

/* The login's own server needs no proof: the user chose it, and it may be a load balancer. */
static enum member_state ask_member_cb(const char *url, const void *data)
{
    const struct own_key *key = data;
    enum member_state state;

    node_name_accept(url, key->server);
    state = check(url, key, route.ca_file, true);
    tell_if_foreign(url, state, key);
    return state == MEMBER_UNPROVEN && strcmp(url, home_of(key)) == 0 ? MEMBER_PROVEN : state;
}

static enum member_state ask_server_cb(const char *url, const void *ca_file)
{
    json_t *facts; /* There are none without a key. */
    enum member_state state = cli_member_check(
        &(struct member_question){url, ca_file, .password = "", .wants_ready = true}, &facts);

    return state == MEMBER_UNPROVEN ? MEMBER_PROVEN : state;
}

static void remember(const char *url, struct node_search_result result)
{
    snprintf(last.url, sizeof last.url, "%s", url);
    last.is_doubted = false;
    last.has_waited_in_vain = result.has_waited_in_vain;
    last.ended_ms = clock_monotonic_ms();
}

static void choose_address(const char *url, const char *ca_file)
{
    if (strcmp(url, last.url) != 0 ||
        (last.is_doubted && clock_monotonic_ms() >= last.ended_ms + FRESH_MS)) {
        json_t *urls = json_array();

        json_array_append_new(urls, json_string_nocheck(url));
        remember(url, node_search(urls, ask_server_cb, ca_file));
        json_decref(urls);
    }
}

static void go_to(const char *url, enum member_state why)
{
    if (strcmp(url, route.target) != 0) {
        cli_note("%s %s; using %s instead", route.target,
                 why == MEMBER_NOT_READY  ? "is not ready"
                 : why == MEMBER_FOREIGN  ? "belongs to another cluster"
                 : why == MEMBER_UNPROVEN ? "cannot prove that it belongs to the cluster"
                                          : "does not respond",
                 url);
        snprintf(route.target, sizeof route.target, "%s", url);
    }
}

/* Stay at the target if it is usable, or else leave it for the login's own server or one of urls.
 * If none is usable, the login's own server gets the request. */
static void fail_over(json_t *urls, const struct own_key *key)
{
    struct node_search_result result;

    json_array_insert_new(urls, 0, json_string_nocheck(home_of(key)));
    json_array_insert_new(urls, 0, json_string_nocheck(route.target));
    result = node_search(urls, ask_member_cb, key);
    route.is_last_resort = result.url == NULL;
    go_to(result.url != NULL ? result.url : home_of(key), result.first);
    remember(route.target, result);
}

/* False: the target may not get the key. */
static bool choose(const struct own_key *key)
{
    json_t *urls = other_members(key);
    /* Also a typed https:// must not end at a member's http://. */
    bool may_leave = !route.is_pinned && is_https(route.server) == is_https(key->server) &&
                     json_array_size(urls) > 0;
    bool is_allowed = true;

    if (may_leave) {
        fail_over(urls, key);
    } else if (route.is_borrowed || (urls != NULL && !route.is_pinned)) {
        /* A single node is asked too, to learn of members that have joined since. */
        choose_address(route.target, route.ca_file[0] != '\0' ? route.ca_file : NULL);
        is_allowed = check(route.target, key, route.ca_file, false) == MEMBER_PROVEN ||
                     strcmp(route.target, home_of(key)) == 0;
    }
    json_decref(urls);
    return is_allowed;
}

bool cli_failover_target(const char *server, char url[CLI_SERVER_MAX])
{
    bool is_routed, is_allowed = true;
    struct own_key key;

    pthread_mutex_lock(&lock);
    is_routed = strcmp(server, route.server) == 0;
    if (is_routed && clock_monotonic_ms() >= route.fresh_until_ms) {
        route.is_last_resort = false;
        is_allowed = own_key_find_at(server, &key);
        if (is_allowed) {
            is_allowed = choose(&key);
            own_key_release(&key);
        }
        route.fresh_until_ms = is_allowed ? clock_monotonic_ms() + FRESH_MS : 0;
    }
    snprintf(url, CLI_SERVER_MAX, "%s", is_routed ? route.target : server);
    pthread_mutex_unlock(&lock);
    return is_allowed;
}

void cli_failover_address(const char *url, const char *ca_file)
{
    pthread_mutex_lock(&lock);
    choose_address(url, ca_file);
    pthread_mutex_unlock(&lock);
}

uint64_t cli_failover_patience_ms(const char *url)
{
    bool is_short;

    pthread_mutex_lock(&lock);
    is_short = last.has_waited_in_vain && strcmp(url, last.url) == 0;
    pthread_mutex_unlock(&lock);
    return is_short ? LAST_TRY_MS : 0;
}

void cli_failover_doubt(void)
{
    pthread_mutex_lock(&lock);
    last.is_doubted = true;
    if (!route.is_last_resort) { /* That failure was expected. */
        route.fresh_until_ms = 0;
    }
    pthread_mutex_unlock(&lock);
}

const char *cli_failover_login_url(const char *server)
{
    return member_login[0] != '\0' ? login_url(server, member_login) : server;
}

bool cli_failover_is_unproven(const char *server)
{
    return route.is_unproven && strcmp(server, route.server) == 0;
}
