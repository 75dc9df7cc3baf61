#ifndef CLI_CLUSTER_MEMBERS_H
#define CLI_CLUSTER_MEMBERS_H

#include "base/error.h"
#include "cli/table.h"

#include <jansson.h>

/* The members in the answer of GET /api/v1/cluster. */

/* What most people want to know; it fits 80 columns. */
extern const struct cli_column cli_member_brief_columns[];
/* What the log knows about each. */
extern const struct cli_column cli_member_columns[];
/* What they report beside it: distance from the answering node, clocks, sizes of files. */
extern const struct cli_column cli_member_report_columns[];

/* Appends SITE to columns if there are standby members, and ZONE, WEIGHT and SHARE if the members
 * have labels. columns must have four more rows of zeros before its last. */
void cli_member_add_label_columns(const json_t *members, struct cli_column *columns);
/* Prints a table with the brief columns or those of the reports, and those of the labels. */
void cli_member_table(const struct cli_column *columns, const json_t *members);

/* The member with this name, or else by its id, as cli_id_find() finds it. */
[[nodiscard]] int cli_member_find(const json_t *cluster, const char *name, json_t **out);

#endif
