#include "cli/own_node.h"

#include "base/address.h"
#include "base/bytes.h"
#include "base/plain_text.h"
#include "base/tls/tls_chain.h"
#include "cli/client.h"
#include "cli/installed.h"
#include "cli/own_keys.h"
#include "cli/server.h"
#include "node/cluster/data_path.h"
#include "node/cluster/files.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"
#include "node/core/local_url.h"
#include "node/core/own_address.h"
#include "node/core/peers/admin_route.h"
#include "node/core/peers/environment_proxy.h"
#include "node/core/peers/node_name.h"
#include "node/core/peers/url_place.h"
#include "node/core/secret_file.h"
#include "node/serve/addresses.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned PEM_MAX = 1 << 20;
#define IMAGE_DATA_DIR "/var/lib/caisson"

static struct {
    bool was_read;
    struct config config;
    char url[LOCAL_URL_MAX]; /* Empty if the configuration could not be read. */
    bool is_scheme_known;
} installed;

/* The container image has no configuration file. */
static bool read_installed(struct config *config)
{
    struct reason why;

    config_init(config);
    if (access(INSTALLED_CONFIG, F_OK) == 0) {
        return config_load(config, INSTALLED_CONFIG, &why) == OK;
    }
    snprintf(config->data_dir, sizeof config->data_dir, IMAGE_DATA_DIR);
    return addresses_recall_scheme(config);
}

/* Only the node's user and root can read what the node records. */
static bool recall_scheme(struct config *config)
{
    config->recorded_plain_http = PLAIN_HTTP_ALWAYS;
    addresses_recall(config);
    return config_has_certificate(config) || config->has_plain_http ||
           addresses_recall_scheme(config);
}

static void probe_scheme(struct config *config, char url[LOCAL_URL_MAX])
{
    config->recorded_plain_http = PLAIN_HTTP_NEVER;
    local_url(config, url);
    if (!cli_server_speaks_tls(url)) {
        config->recorded_plain_http = PLAIN_HTTP_ALWAYS;
        local_url(config, url);
    }
}

void own_node_find_url(struct config *config, char url[LOCAL_URL_MAX])
{
    if (recall_scheme(config)) {
        local_url(config, url);
    } else {
        probe_scheme(config, url);
    }
}

/* Its scheme may be wrong, but it needs no request. */
static const char *installed_url(void)
{
    if (!installed.was_read) {
        installed.was_read = true;
        if (read_installed(&installed.config)) {
            installed.is_scheme_known = recall_scheme(&installed.config);
            local_url(&installed.config, installed.url);
        }
    }
    return installed.url[0] != '\0' ? installed.url : NULL;
}

const char *own_node_url(void)
{
    if (installed_url() != NULL && !installed.is_scheme_known) {
        installed.is_scheme_known = true;
        probe_scheme(&installed.config, installed.url);
    }
    return installed_url();
}

/* A configuration may name an address that another machine has taken over. */
static bool is_own_address(const char *address)
{
    char host[HOST_MAX], own[HOST_MAX];
    struct reason why;

    address_host(address, host);
    return address_is_loopback(address) || address_is_wildcard(address) ||
           (own_address_towards(address, own, &why) == OK && strcmp(host, own) == 0);
}

static bool has_credentials(const struct cli_client *client)
{
    struct own_key key;

    if (client->user != NULL || client->bearer != NULL) {
        return true;
    }
    if (!own_key_find_at(client->server, &key)) {
        return false;
    }
    own_key_release(&key);
    return true;
}

bool own_node_hosts(const struct config *config, struct buffer *out)
{
    struct buffer chain;
    struct reason why;
    bool is_read;

    if (config->tls_certificate[0] == '\0') {
        buffer_init(out, TLS_HOSTS_MAX);
        buffer_append_string(out, config->acme_names);
        return true;
    }
    is_read = plain_text_read("", config->tls_certificate, PEM_MAX, &chain, &why) == OK;
    tls_chain_hosts(buffer_view(&chain), out);
    secret_release(&chain); /* The same file may hold the key. */
    return is_read;
}

/* Writes the first host in the node's certificate, with `word` in place of a wildcard. False: this
 * user cannot find one. */
static bool first_host(const struct config *config, const char *word, char out[OWN_NODE_HOST_MAX])
{
    struct buffer hosts;
    bool is_found = own_node_hosts(config, &hosts) && hosts.size > 0;
    const char *first = buffer_string(&hosts);
    bool is_wildcard = first[0] == '*';

    first += is_wildcard;
    snprintf(out, OWN_NODE_HOST_MAX, "%s%.*s", is_wildcard ? word : "", (int)strcspn(first, " "),
             first);
    buffer_release(&hosts);
    return is_found;
}

/* The machine need not trust the CA, because the certificate file itself can serve as one. A user
 * who may not read that file expects the name of the last login. */
static void expect_certificate(struct cli_client *client, const struct config *config)
{
    static char ca_file[DATA_PATH_SIZE];
    char host[OWN_NODE_HOST_MAX];

    if (config_uses_cluster_ca(config)) {
        data_path_join(config->data_dir, CA_FILE, ca_file);
        if (client->ca_file == NULL && access(ca_file, R_OK) == 0) {
            client->ca_file = ca_file;
        }
        return;
    }
    if (!first_host(config, "node", host)) {
        node_name_accept(client->server, cli_server_named(NULL));
        return;
    }
    node_name_accept(client->server, CLI_PATH("https://%s", host));
    if (client->ca_file == NULL && !config_has_acme(config)) {
        client->ca_file = config->tls_certificate;
    }
}

void own_node_trust(struct cli_client *client, const struct config *config)
{
    if (!config_has_tls(config)) {
        return;
    }
    client->is_same_machine = client->ca_file == NULL && !has_credentials(client) &&
                              is_own_address(config->listen);
    expect_certificate(client, config);
}

void own_node_trust_installed(struct cli_client *client)
{
    const char *url = installed_url();

    if (url != NULL && strcmp(client->server, url) == 0) {
        own_node_trust(client, &installed.config);
    }
}

/* Any other name or address may lead to another server, even if it has the same port. */
static bool is_url_of(const char *server, const struct config *config)
{
    char url[LOCAL_URL_MAX], *host = own_key_host(server);
    const char *own, *port = strrchr(config->listen, ':');
    bool is_own;

    local_url(config, url);
    own = url_without_scheme(url);
    is_own = strcmp(host, own) == 0 ||
             (strcmp(config->listen, CLI_PATH(ADDRESS_ALL "%s", port)) == 0 &&
              strcmp(host, CLI_PATH("[::1]%s", port)) == 0) ||
             ((strncmp(own, "127.0.0.1:", 10) == 0 || strncmp(own, "[::1]:", 6) == 0) &&
              strcmp(host, CLI_PATH("localhost%s", port)) == 0);
    free(host);
    return is_own;
}

void own_node_administer(struct cli_client *client, const struct config *config)
{
    static struct admin_route route; /* Copies of the client share it. */

    if (config == NULL && installed_url() != NULL) {
        config = &installed.config;
    }
    if (config != NULL && is_url_of(client->server, config) && !has_credentials(client)) {
        admin_route_init(&route, client->server, config->data_dir);
        client->admin = &route;
    }
}

bool own_node_needs_sudo(const char *server)
{
    if (installed_url() == NULL) { /* The configuration, or a file that it names, may be private. */
        return geteuid() != 0 && url_is_local(server) && access(INSTALLED_CONFIG, F_OK) == 0;
    }
    return is_url_of(server, &installed.config) && access(installed.config.data_dir, X_OK) != 0 &&
           errno == EACCES;
}

bool own_node_login_host(const char *server, char out[OWN_NODE_HOST_MAX])
{
    const char *url = installed_url(), *address, *port;
    struct sockaddr_storage parsed;
    char host[OWN_NODE_HOST_MAX];

    if (url == NULL || !config_has_certificate(&installed.config) ||
        strncmp(server, "https://", 8) != 0) {
        return false;
    }
    address = server + 8;
    port = strrchr(url, ':');
    return strcmp(strrchr(server, ':'), port) == 0 &&
           (url_is_local(server) ||
            (address_parse(address, &parsed, NULL) == OK && is_own_address(address))) &&
           first_host(&installed.config, "NAME", host) &&
           snprintf(out, OWN_NODE_HOST_MAX, "%s%s", host, strcmp(port, ":443") == 0 ? "" : port) <
               OWN_NODE_HOST_MAX &&
           strcmp(out, address) != 0;
}
