#ifndef CLI_CLUSTER_SITES_H
#define CLI_CLUSTER_SITES_H

#include "cli/table.h"

/* The sites in the answers of GET /api/v1/sites and GET /api/v1/cluster. */

extern const struct cli_column cli_site_columns[];

#endif
