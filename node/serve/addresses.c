#include "node/serve/addresses.h"

#include "base/address.h"
#include "node/cluster/files.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"
#include "node/core/own_address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int TEXT_MAX = 80; /* Size of the identity's addresses. */

static void put_host(const char *host, const char *listen, char address[TEXT_MAX])
{
    snprintf(address, TEXT_MAX, "%s%s", host, strrchr(listen, ':'));
}

/* --- a new member ----------------------------------------------------------------------------- */

/* A cluster with one node may omit an internal listener: its port is then derived from the clients'
 * port. */
static void first(const char *host, const char *given, const char *clients, unsigned distance,
                  char listen[TEXT_MAX], char address[TEXT_MAX])
{
    unsigned long port = strtoul(strrchr(clients, ':') + 1, NULL, 10);

    if (given[0] != '\0') {
        snprintf(listen, TEXT_MAX, "%s", given);
    } else {
        port = port + distance > 65535 ? port - distance : port + distance;
        snprintf(listen, TEXT_MAX, "127.0.0.1:%lu", port);
    }
    if (host[0] != '\0') {
        put_host(host, listen, address);
    } else {
        memcpy(address, listen, TEXT_MAX);
    }
}

void addresses_first(const struct config *config, struct node_identity *identity)
{
    first(config->address, config->raft_listen, config->listen, 100, identity->raft_listen,
          identity->raft_address);
    first(config->address, config->data_listen, config->listen, 200, identity->data_listen,
          identity->data_address);
    memcpy(identity->client_address, config->advertise, sizeof identity->client_address);
    snprintf(identity->listen, TEXT_MAX, "%s", config->has_listen ? config->listen : "");
}

/* --- a member that starts --------------------------------------------------------------------- */

/* Other nodes cannot reach such a listener directly, only through something that forwards to it. */
static bool is_private(const char *listen, const char *address)
{
    return address_is_wildcard(listen) ||
           (address_is_loopback(listen) && !address_is_loopback(address));
}

static void settle(const char *host, const char *given, char listen[TEXT_MAX],
                   char address[TEXT_MAX])
{
    bool is_known = listen[0] != '\0', has_moved;
    bool follows = given[0] == '\0' && strcmp(listen, address) == 0 && !address_is_loopback(listen);

    if (!is_known) {
        memcpy(listen, address, TEXT_MAX);
    }
    has_moved = given[0] != '\0' && strcmp(given, listen) != 0;
    if (has_moved) {
        snprintf(listen, TEXT_MAX, "%s", given);
    }
    if (host[0] != '\0') {
        put_host(host, listen, address);
        if (follows && strcmp(listen, address) != 0) {
            address_listener(address, listen);
        }
    } else if (has_moved && is_known && !is_private(listen, address)) {
        memcpy(address, listen, TEXT_MAX);
    }
}

bool addresses_recall_scheme(struct config *config)
{
    struct node_identity identity;

    if (cluster_files_identity(config->data_dir, &identity, NULL) != OK) {
        return false;
    }
    config->recorded_plain_http = identity.plain_http;
    return true;
}

void addresses_recall(struct config *config)
{
    struct node_identity identity;
    char as_made[ADDRESS_MAX], only_ipv4[ADDRESS_MAX];

    if (!addresses_recall_scheme(config) || config->has_listen || config->open != OPEN_NOBODY ||
        cluster_files_identity(config->data_dir, &identity, NULL) != OK ||
        address_check(identity.client_address, NULL) != OK) {
        return;
    }
    address_listener(identity.client_address, as_made);
    address_at("0.0.0.0", as_made, only_ipv4);
    /* An upgrade must not expose a node that an earlier version kept on loopback, or on IPv4. */
    if (identity.listen[0] == '\0' && identity.listens_at_address && config->file[0] == '\0' &&
        config->address[0] == '\0') {
        bool was_ipv4 = address_is_wildcard(as_made) && identity.client_address[0] != '[';

        memcpy(identity.listen, was_ipv4 ? only_ipv4 : as_made, sizeof identity.listen);
    }
    if (identity.listen[0] != '\0' && config_set(config, "listen", identity.listen, NULL) == OK &&
        (strcmp(config->listen, as_made) == 0 || strcmp(config->listen, only_ipv4) == 0) &&
        config->advertise[0] == '\0' && config->address[0] == '\0') {
        snprintf(config->advertise, sizeof config->advertise, "%s", identity.client_address);
    }
}

bool addresses_settle(const struct config *config, struct node_identity *identity)
{
    const struct node_identity before = *identity;

    settle(config->address, config->raft_listen, identity->raft_listen, identity->raft_address);
    settle(config->address, config->data_listen, identity->data_listen, identity->data_address);
    snprintf(identity->listen, TEXT_MAX, "%s", config->has_listen ? config->listen : before.listen);
    /* Once a node has served TLS, removing a line of its configuration must not end that. */
    if (identity->plain_http == PLAIN_HTTP_ALWAYS &&
        (config_has_certificate(config) || (config->has_plain_http && !config->plain_http))) {
        identity->plain_http = PLAIN_HTTP_NEVER;
    }
    return before.plain_http != identity->plain_http ||
           strcmp(before.listen, identity->listen) != 0 ||
           strcmp(before.raft_listen, identity->raft_listen) != 0 ||
           strcmp(before.data_listen, identity->data_listen) != 0 ||
           strcmp(before.raft_address, identity->raft_address) != 0 ||
           strcmp(before.data_address, identity->data_address) != 0;
}
