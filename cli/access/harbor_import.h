#ifndef CLI_ACCESS_HARBOR_IMPORT_H
#define CLI_ACCESS_HARBOR_IMPORT_H

#include "base/error.h"

struct cli_args;
struct import_order;

/* `caisson user import --from`: show how Harbor's projects, members, robots and quotas translate to
 * this registry, and unless this is a dry run, ask and create them. Prints the keys and passwords
 * of new accounts. Returns an exit code. */
[[nodiscard]] int harbor_import(const struct cli_args *args, const struct import_order *order);

#endif
