#ifndef CLI_CLUSTER_SITES_H
#define CLI_CLUSTER_SITES_H

#include "base/error.h"
#include "cli/table.h"

#include <jansson.h>

/* The sites in the answers of GET /api/v1/sites and GET /api/v1/cluster. */

extern const struct cli_column cli_site_columns[];

/* A switch-over is complete once both of these hold. If one returns false, why is what is left to
 * do. */

/* Does the answer show that this site is the active one, and that the votes have moved to it? */
bool cli_site_has_all_votes(const json_t *answer, const char *name, struct reason *why);
/* Does it show that the active site has enough copies of all content? */
bool cli_site_has_all_content(const json_t *answer, struct reason *why);

#endif
