#ifndef CLI_TRANSFER_HARBOR_H
#define CLI_TRANSFER_HARBOR_H

#include "base/error.h"
#include "cli/transfer/names.h"
#include "cli/transfer/source.h"

#include <jansson.h>

/* Harbor's access rights, translated to those of this registry. */

/* Read projects, members, robots and quotas through Harbor's API, which requires an administrator.
 * *out is a list of objects, owned by the caller:
 *
 * {"kind": "user", "name": "alice", "grants": ["pull,push:shop/web"], "is_local": true}
 * {"kind": "group", ...}, {"kind": "robot", ...}, {"kind": "anonymous", ...}
 * {"kind": "quota", "name": "shop/web", "max_bytes": 1000000}
 *
 * Objects that cannot be translated have "problem". names: as for the repositories. */
enum error harbor_read(const struct source_options *given, const struct names *names, json_t **out,
                       struct reason *why);

/* --- for tests -------------------------------------------------------------------------------- */

/* The actions for a role of Harbor's project members; NULL: none. */
const char *harbor_role_actions(int64_t role);
/* The same for the permissions of a robot: [{"resource": "repository", "action": "pull"}, ...]. */
void harbor_robot_actions(const json_t *access, struct buffer *out);

#endif
