#ifndef CLI_CLUSTER_LABEL_OPTIONS_H
#define CLI_CLUSTER_LABEL_OPTIONS_H

#include "base/error.h"
#include "cli/cli.h"

/* The options for a node's labels, which `cluster init`, `cluster join` and `node update` share. */

struct label_change;

struct cli_labels {
    const char *zone, *weight, *votes;
    const char *site; /* Only for a new node, whose command has the option --site itself. */
};

#define CLI_LABEL_OPTIONS(labels)                                                                  \
    CLI_OPTION("--zone", (labels).zone), CLI_OPTION("--weight", (labels).weight),                  \
        CLI_OPTION("--votes", (labels).votes)

/* Sets the fields of change whose options were given, and leaves the others. Returns ERROR_INVALID
 * with a reason that names the option. */
enum error cli_labels_read(const struct cli_labels *given, struct label_change *change,
                           struct reason *why);

#endif
