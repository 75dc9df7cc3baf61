#ifndef NODE_API_REMOTES_REMOTES_H
#define NODE_API_REMOTES_REMOTES_H

#include "base/error.h"
#include "node/core/route.h"

/* Remotes: other registries that this cluster caches. The table ends with a row of zeros.
 *
 *   GET    /api/v1/remotes                   {"remotes": [REMOTE]}
 *   GET    /api/v1/remotes/{remote}          REMOTE: its settings (node/api/remotes/settings.h) and
 *                                            "state": {"bytes", "tags", "anonymous", "up",
 *                                            "trouble", "limit_remaining", "answered", "frozen":
 *                                            {"since", "by", "reason"}, "ending", "barred"}
 *   both with ?nodes=all                     "up" to "answered" from all nodes instead of
 *                                            this one (node/api/remotes/health.h)
 *   the list with ?probe=true                "nodes" in each state (node/api/remotes/probe.h)
 *   PUT    /api/v1/remotes/{remote}          settings; 200 with the REMOTE
 *   DELETE /api/v1/remotes/{remote}          with all its content; 204
 *   PUT    /api/v1/remotes/{remote}/freeze   {"reason"}: stop updating tags; 204
 *   DELETE /api/v1/remotes/{remote}/freeze   204
 *   GET    /api/v1/remotes/{remote}/gone     tags that the upstream removed: {"gone":
 *                                            [{"repository", "tag", "since"}]}
 *   GET    /api/v1/remotes/{remote}/drops    {"drops": [{"digest", "time", "by", "reason"}]}
 *   POST   /api/v1/remotes/{remote}/drops    {"digest", "reason"}: remove and block it; 204
 *   DELETE /api/v1/remotes/{remote}/drops/{digest}   allow it again; 204
 *   GET    /api/v1/remotes/{remote}/wanted   attempted pulls from a remote that is not
 *                                            for direct use: {"wanted": [{"repository",
 *                                            "reference", "user", "count", "last", "stage"}]}
 *   POST   /api/v1/remotes/{remote}/refresh  {"repository", "tag"}: ask the upstream now; 200
 *                                            {"repository", "tag", "digest", "warning"}
 *   POST   /api/v1/remotes/{remote}/check    {"repository", "tag"}: does the upstream work? 200
 *                                            {"ok", "steps": [{"step", "ok", "text"}], "nodes":
 *                                            [{"node", "ok", "trouble"}]}
 *
 * "repository" is without the remote's name: "library/nginx". */
extern const struct route routes_remotes[];
extern const struct route routes_health_of_peers[];
/* Between members: the refusals that this node counted, as an array. */
void wanted_get_for_peer(struct exchange *exchange);

struct api_call;
struct remote_record;

/* --- change.c: the steps that change remotes -------------------------------------------------- */

extern const struct setting_handler remote_handler;
enum error remote_put(struct api_call *call);
enum error remote_delete(struct api_call *call);
enum error remote_freeze(struct api_call *call);
enum error remote_thaw(struct api_call *call);
enum error remote_block(struct api_call *call);
enum error remote_unblock(struct api_call *call);

/* --- show.c ----------------------------------------------------------------------------------- */

/* The remote in the call's path. ERROR_NOT_FOUND. */
enum error remote_of_call(struct api_call *call, struct remote_record *out);
enum error remote_show(struct api_call *call);
enum error remote_list_gone(struct api_call *call);
enum error remote_list_blocked(struct api_call *call);
/* Handlers, since they may ask the other members first. */
void remotes_get(struct exchange *exchange);
void remote_get(struct exchange *exchange);

/* --- check.c: operations that contact the upstream at once ------------------------------------ */

/* Ask for the current digest of a tag, regardless of caches. */
extern const struct api_operation remote_refresh;
/* Test the steps of a pull on every node: the tag, including the login; a manifest; the first bytes
 * of a blob; referrers. Stores nothing. Each node requests two manifests, which registries with
 * limits may count as pulls. */
extern const struct api_operation remote_check;
/* Between members: this node's {"ok", "steps"} for ?repository=hub/library/nginx&tag=latest. */
void check_get_for_peer(struct exchange *exchange);

#endif
