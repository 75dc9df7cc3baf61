#ifndef NODE_CORE_PEERS_OUTBOUND_RULES_H
#define NODE_CORE_PEERS_OUTBOUND_RULES_H

/* The rules for requests to the outside (node/core/peers/outbound.h), from a member's configuration
 * and the list of members. */

struct catalog;
struct config;
struct outbound_rules;

/* Starts to look up the names of the members. Until it knows a name, a node refuses that member's
 * ports at every address. */
void outbound_rules_prepare(struct catalog *catalog);

/* All rules for directories and issuers. */
void outbound_rules_access(const struct config *config, struct catalog *catalog,
                           struct outbound_rules *out);
/* All rules for the registries of remotes. */
void outbound_rules_remotes(const struct config *config, struct catalog *catalog,
                            struct outbound_rules *out);
/* All rules for the bucket's endpoint. */
void outbound_rules_bucket(const struct config *config, struct catalog *catalog,
                           struct outbound_rules *out);
/* All rules for webhooks: those of gates, and the receivers of events. */
void outbound_rules_webhooks(const struct config *config, struct catalog *catalog,
                             struct outbound_rules *out);

#endif
