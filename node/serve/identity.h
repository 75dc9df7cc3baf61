#ifndef NODE_SERVE_IDENTITY_H
#define NODE_SERVE_IDENTITY_H

#include "base/error.h"

struct cluster_files;
struct config;
struct data_state;
struct node_identity;

/* Determines the identity for `caisson serve`, by the state of its data directory
 * (node/cluster/data_state.h). A usable member is opened. In an empty directory, the node joins
 * with the configuration's token and peers, or starts a cluster of one if that is allowed. If the
 * member is damaged or reverted, or was replaced by a start without its volume
 * (node/cluster/successor.h), the node joins again, if it can. Blocking: joining may take minutes.
 *
 * files is open and locked afterwards; call cluster_files_release() in any case. Errors are those
 * of the state. ERROR_FOREIGN also means that the configuration is for another node. */
enum error cluster_start(const struct config *config, struct cluster_files *files,
                         struct reason *why);

/* Gives up the member that data_state describes, and joins again as a new one with the same
 * configuration. The caller has released the old member's lock; files is as after cluster_start().
 * If the node may not join, or could not, it returns data_state_fail(). */
enum error cluster_start_again(const struct config *config, struct cluster_files *files,
                               const struct data_state *data_state, struct reason *why);

/* Returns ERROR_FOREIGN if the configuration names another node than the directory has. */
enum error cluster_check_name(const struct config *config, const struct data_state *data_state,
                              struct reason *why);
/* Returns true if cluster_start() would give the member up and join again. */
bool cluster_joins_again(const struct config *config, const struct data_state *data_state);

/* Sets the keys that a new member needs and that config lacks: name, address, raft_listen and
 * data_listen. They are those of `old`, unless that is NULL. Otherwise they are the machine's name,
 * its address towards join.peers, and the default ports. Call it after config_check(). Errors are
 * those of own_address_towards(), and ERROR_INVALID. */
enum error cluster_complete_config(struct config *config, const struct node_identity *old,
                                   struct reason *why);
/* Initialize files for a new node, with the configuration's directory, name and addresses. */
void cluster_files_of(const struct config *config, struct cluster_files *files);

#endif
