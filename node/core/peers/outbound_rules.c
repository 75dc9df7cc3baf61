#include "node/core/peers/outbound_rules.h"

#include "base/address.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/resolver.h"
#include "node/core/config.h"
#include "node/core/network.h"
#include "node/core/peers/outbound.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <strings.h>

constexpr int ADDRESS_TEXT = 80;
constexpr int PORTS = 3;

static struct bytes address_at(const struct member_record *member, size_t i)
{
    return (struct bytes[PORTS]){member->raft_address, member->data_address,
                                 member->client_address}[i];
}

static bool has_address(const struct member_record *member, const struct sockaddr *address)
{
    struct sockaddr_storage own;
    struct reason why;
    char text[ADDRESS_TEXT];

    for (size_t i = 0; i < PORTS; i++) {
        snprintf(text, sizeof text, "%.*s", BYTES_ARG(address_at(member, i)));
        if ((address_parse(text, &own, &why) == OK &&
             address_is_same((const struct sockaddr *)&own, address)) ||
            resolver_may_be(text, address)) {
            return true;
        }
    }
    return false;
}

static bool is_own(void *data, const struct sockaddr *address)
{
    struct member_record member;
    struct catalog_txn txn;
    bool is_found = false;

    catalog_read(data, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        is_found = is_found || has_address(&member, address);
    }
    catalog_read_end(&txn);
    return is_found;
}

void outbound_rules_prepare(struct catalog *catalog)
{
    struct member_record member;
    struct catalog_txn txn;
    char text[ADDRESS_TEXT];

    catalog_read(catalog, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        for (size_t i = 0; i < PORTS; i++) {
            snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(address_at(&member, i)));
            resolver_prepare(text);
        }
    }
    catalog_read_end(&txn);
}

/* True for "node-1" and "node-1.example": nodes are named after their machines. */
static bool is_called(struct bytes name, struct bytes member)
{
    return name.size >= member.size && member.size > 0 &&
           strncasecmp((const char *)name.data, (const char *)member.data, member.size) == 0 &&
           (name.size == member.size || name.data[member.size] == '.');
}

static bool has_name(const struct member_record *member, struct bytes name, unsigned port)
{
    char suffix[16];

    snprintf(suffix, sizeof suffix, ":%u", port);
    for (size_t i = 0; i < PORTS; i++) {
        struct bytes address = address_at(member, i), end = bytes_of_string(suffix);

        if (bytes_ends_with(address, end) &&
            (is_called(name, member->name) ||
             is_called(name, bytes_slice(address, 0, address.size - end.size)))) {
            return true;
        }
    }
    return false;
}

static bool is_own_name(void *data, struct bytes name, unsigned port)
{
    struct member_record member;
    struct catalog_txn txn;
    bool is_found = false;

    catalog_read(data, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        is_found = is_found || has_name(&member, name, port);
    }
    catalog_read_end(&txn);
    return is_found;
}

static const char *given(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

/* The common rules: the proxy and this cluster's own ports, without networks, setting and CAs.
 * config and catalog are borrowed. */
static void outbound_rules_common(const struct config *config, struct catalog *catalog,
                                  struct outbound_rules *out)
{
    *out = (struct outbound_rules){
        .proxy = {.url = given(config->outbound_proxy),
                  .login_file = given(config->outbound_proxy_login),
                  .ca_file = given(config->outbound_proxy_ca)},
        .direct = config->outbound_direct,
        .is_own = is_own,
        .is_own_name = is_own_name,
        .data = catalog,
    };
}

void outbound_rules_access(const struct config *config, struct catalog *catalog,
                           struct outbound_rules *out)
{
    outbound_rules_common(config, catalog, out);
    out->networks = config->access_networks.items;
    out->n_networks = config->access_networks.n;
    out->setting = "access_networks";
    out->bars_link_local = true;
}

void outbound_rules_remotes(const struct config *config, struct catalog *catalog,
                            struct outbound_rules *out)
{
    outbound_rules_common(config, catalog, out);
    out->networks = config->remote_networks.items;
    out->n_networks = config->remote_networks.n;
    out->setting = "remote_networks";
    out->bars_link_local = true;
    out->ca_file = given(config->remote_ca);
    out->ca_setting = "remote_ca";
}

void outbound_rules_bucket(const struct config *config, struct catalog *catalog,
                           struct outbound_rules *out)
{
    outbound_rules_common(config, catalog, out);
    out->networks = config->bucket_networks.items;
    out->n_networks = config->bucket_networks.n;
    out->setting = "bucket_networks";
    out->bars_link_local = true;
    out->ca_file = given(config->bucket_ca);
    out->ca_setting = "bucket_ca";
}

void outbound_rules_webhooks(const struct config *config, struct catalog *catalog,
                             struct outbound_rules *out)
{
    outbound_rules_common(config, catalog, out);
    out->networks = config->webhook_networks.items;
    out->n_networks = config->webhook_networks.n;
    out->setting = "webhook_networks";
    out->ca_file = given(config->webhook_ca);
    out->ca_setting = "webhook_ca";
}
