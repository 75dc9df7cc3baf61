#ifndef CLI_CLUSTER_LOCAL_CHANGE_H
#define CLI_CLUSTER_LOCAL_CHANGE_H

#include <jansson.h>

/* Output of the commands that change a node's files or the leader, and so describe the result of a
 * dry run themselves. */

struct cluster_files;
struct installed_plan;
struct node_identity;

/* Print one change as cli_change() prints a dry run, and return CLI_OK. before_taken NULL: the
 * object is added. */
int cli_show_local_dry_run(const char *kind, const char *name, json_t *before_taken,
                           json_t *after_taken);
/* The dry run of creating a node with the name, addresses and directory of these files. Fails as
 * that would if the directory is taken, unless files->gives_up. */
int cli_show_new_node(const struct cluster_files *files);
/* The dry run for a node that keeps its identity: nothing changes, or only the files of the plan.
 */
int cli_show_same_node(const char *name, const struct installed_plan *plan);

/* For -o json, -o yaml and -q: print the node with the members of more_taken (NULL: none), or its
 * name. False: neither was given, and the caller prints sentences. */
bool cli_node_print_for_scripts(const struct node_identity *identity, json_t *more_taken);

#endif
