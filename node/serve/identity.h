#ifndef NODE_SERVE_IDENTITY_H
#define NODE_SERVE_IDENTITY_H

#include "base/error.h"

struct cluster_files;
struct config;

/* Determines the identity for `caisson serve`. If the directory belongs to a member, it is opened.
 * If it is empty, the node joins with the configuration's token and peers (a wiped node returns
 * this way, with a new member id), or starts a cluster of one if that is allowed. If it is damaged,
 * or was replaced by a start without it (node/cluster/successor.h), the node joins again, if it
 * can. Blocking: joining may take minutes.
 *
 * files is open and locked afterwards; call cluster_files_release() in any case. ERROR_NOT_FOUND:
 * empty, and neither is allowed. ERROR_FOREIGN: the directory of another node, by its name, its
 * certificate or its content. */
enum error cluster_start(const struct config *config, struct cluster_files *files,
                         struct reason *why) MUST_USE;

/* Would cluster_start() and the listeners after it succeed now? Changes nothing. Also OK while the
 * node runs. Errors as from cluster_start(); ERROR_BUSY: a port is in use. */
enum error cluster_check(const struct config *config, struct reason *why) MUST_USE;

/* Replace a member whose files are damaged: join again as a new member with the same configuration,
 * and give up the old one (node/cluster/damaged_member.h). damage: the reason. The caller has
 * released the old member's lock; files is as after cluster_start(). ERROR_CORRUPT: the node may
 * not join, or could not; why has this and the damage. */
enum error cluster_start_again(const struct config *config, struct cluster_files *files,
                               const struct reason *damage, struct reason *why) MUST_USE;

/* Initialize files for a new node, with the configuration's directory, name and addresses. */
void cluster_files_of(const struct config *config, struct cluster_files *files);
/* Could other nodes reach a new one with this configuration? ERROR_INVALID. */
enum error cluster_check_joining(const struct config *config, struct reason *why) MUST_USE;

#endif
