#ifndef CLI_CLUSTER_LOST_CHANGES_H
#define CLI_CLUSTER_LOST_CHANGES_H

#include "base/error.h"

#include <jansson.h>

/* The changes of an old cluster that the cluster which took over lacks. */

struct cli_args;
struct cli_client;

/* Prints the audit entries, tags and images of a report (node/cluster/fork_report.h) on stdout. */
void lost_changes_print_lists(const json_t *report);
/* Adds "lost_changes" to a site of the API if the cluster has some. If the caller is no
 * administrator, it says so on stderr instead. Returns the exit code. */
[[nodiscard]] int lost_changes_fetch(const struct cli_client *client, json_t *site);
/* Prints what that has added, with the commands to run. */
void lost_changes_print(const json_t *site);
/* The action of `caisson site forget`. */
[[nodiscard]] int lost_changes_forget(const struct cli_args *args);

#endif
