#ifndef CLI_PLACE_H
#define CLI_PLACE_H

#include "base/error.h"
#include "cli/cli.h"
#include "node/core/own_address.h"

#include <stdint.h>

/* The options that `cluster init`, `cluster join` and `backup restore` share: a node's directory
 * and addresses. */

struct cluster_files;
struct node_identity;

struct cli_place {
    const char *data_dir, *name, *listen, *advertise, *raft_listen, *data_listen;
    const char *address; /* Not in this table: the commands take it for the installed node, too. */
};

/* The rows of a table of options that fill a place. */
#define CLI_PLACE_OPTIONS(place)                                                                   \
    CLI_OPTION("--data-dir", (place).data_dir), CLI_OPTION("--name", (place).name),                \
        CLI_OPTION("--listen", (place).listen), CLI_OPTION("--advertise", (place).advertise),      \
        CLI_OPTION("--raft-listen", (place).raft_listen),                                          \
        CLI_OPTION("--data-listen", (place).data_listen)

/* True if no option was given. */
bool cli_place_is_empty(const struct cli_place *place);
/* For a node that joins a peer ("host:port") on another machine. Unless the options name a host for
 * both cluster ports, sets the address to the one that reaches the peer. place then
 * borrows host. Errors are those of own_address_towards(). */
enum error cli_place_towards(struct cli_place *place, const char *peer, char host[HOST_MAX],
                             struct reason *why);
/* Check the values as the configuration file does, and copy them into files, which is always
 * initialized. ERROR_INVALID. */
enum error cli_place_files(const struct cli_place *place, struct cluster_files *files,
                           struct reason *why);
/* Returns true if a node that replaces `old` on this machine can have its host, to reach the peer.
 * peer may be NULL, and then stands for another machine. */
bool cli_place_keeps_host(const struct node_identity *old, const char *peer);
/* Says so if the node is reached at an IP address that this machine does not have. remedy says how
 * to correct a typing error. */
void cli_place_note_forwarding(const struct node_identity *identity, const char *remedy);
/* Warns if the new node could not listen now. It is no error, because a directory may be prepared
 * for another machine or container. */
void cli_place_warn_of_ports(const struct cluster_files *files);
/* Print on stdout how to start the new node. */
void cli_place_print_start(const struct cluster_files *files);

/* Parse a duration: "90s", "30m", "24h", "7d", or "0". Errors are those of duration_parse(). */
enum error cli_parse_duration(const char *text, uint64_t *ms, struct reason *why);

#endif
