#ifndef CLI_START_CHECK_H
#define CLI_START_CHECK_H

#include "base/error.h"
#include "node/cluster/data_state.h"

/* Would the node start and work with its data directory and its ports? `serve --check` and `doctor`
 * ask this. The functions block, and change nothing. */

struct config;

struct start_check {
    struct data_state data_state;
    struct reason advice;  /* What to do about the error, or "" if its reason says that. */
    struct reason warning; /* What deserves attention although the node would start, or "". */
};

/* Looks at the files as the node's user (cli/service_user.h). It also returns OK while the node
 * runs. ERROR_NOT_FOUND: there is no node yet; ERROR_BUSY: a port is in use. */
enum error start_check_run(const struct config *config, struct start_check *out,
                           struct reason *why);
/* Checks that a node with this identity could open all its listeners now. */
enum error start_check_ports(const struct config *config, const struct node_identity *identity,
                             struct reason *why);

#endif
