#ifndef NODE_SERVE_BOOTSTRAP_H
#define NODE_SERVE_BOOTSTRAP_H

#include "base/error.h"

/* The start after `caisson cluster init`: proposes the commands in bootstrap.msgpack (the cluster's
 * CA, the admin, a join token) until they are applied, then removes the file. After a crash in
 * between it proposes them again, which their command ids make harmless. At a cluster's very first
 * start it also makes this member the only voter. Last it announces this member's level, so that
 * the first user finds all features. */

struct bootstrap;
struct catalog;
struct cluster_files;
struct consensus;

/* Call between consensus_open() and consensus_start(). *out is NULL if there is nothing to do. */
enum error bootstrap_open(const struct cluster_files *files, struct consensus *consensus,
                          const struct catalog *catalog, struct bootstrap **out,
                          struct reason *why);
/* Call after consensus_start(); bootstrap may be NULL, here and below. done is called by the loop
 * once all commands are applied, or at once if there are none. */
void bootstrap_start(struct bootstrap *bootstrap, void (*done)(void *data), void *data);
/* Call after the log has stopped. */
void bootstrap_release(struct bootstrap *bootstrap);

#endif
