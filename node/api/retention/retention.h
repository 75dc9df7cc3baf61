#ifndef NODE_API_RETENTION_RETENTION_H
#define NODE_API_RETENTION_RETENTION_H

#include "node/core/route.h"

/* Retention rules. The tables end with a row of zeros.
 *
 *   GET    /api/v1/retention              {"retention": [RULE]}
 *   GET    /api/v1/retention/{retention}  RULE: {"retention": "builds", "repositories": [GLOB],
 *                                         "tags": ["pr-*"], "stages": [], "kinds": [], "keep":
 *                                         {"newest": 5, "images", "versions", "within": "30d",
 *                                         "pulled", "all"}, "undo": "7d", "changed", "by"}
 *   PUT    /api/v1/retention/{retention}  200 with the RULE, "unranked" and "removes": the number
 *                                         of tags that it removes now
 *   DELETE /api/v1/retention/{retention}  204
 *   GET    /api/v1/retention-preview      ?retention=: the tags to remove now: {"remove":
 *                                         [{"repository", "tag", "retention"}], "tags", "bytes",
 *                                         "is_complete", "unranked", "last"}; in pages
 *   POST   /api/v1/retention-preview      RULE: the same as if it had been put, and "removes"
 *   POST   /api/v1/retention-preview/batch  {"retention": [RULE]}: {"previews": [{"tags",
 *                                         "remove"}]}, each as if only its rule had been put
 *   POST   /api/v1/retention-runs         check everything now: 202 {"run": 5}
 *   GET    /api/v1/retention-runs         {"done": 5, "removed"}: the last finished run
 *   GET    /api/v1/retention-why          ?repository=, tag=: {"repository", "tag", "stays",
 *                                         "retention", "why", "until", "ends"}; for callers who may
 *                                         pull the tag */
extern const struct route routes_retention[];

/* Tags that expire, in node/api/retention/tag_expiries.c.
 *
 *   GET    /api/v1/tag-ends  ?repository=: {"ends": [{"repository", "tag", "ends"}]}
 *   PUT    /api/v1/tag-ends  {"repository", "tag", "in": "14d"}: 200 with the same and "ends"
 *   DELETE /api/v1/tag-ends  ?repository=, tag=: 204 */
extern const struct route routes_tag_expiries[];

/* Deleted images, in node/api/retention/undelete.c.
 *
 *   GET  /api/v1/deleted   ?repository=, since=: {"deleted": [{"repository", "tag", "digest",
 *                          "time", "by", "can_return"}]}; tag null: a manifest without one.
 *                          Attachments have "subject"; attached_to= lists those of one image
 *   POST /api/v1/undelete  {"repository", "tag", "digest"}, one of the last two: 200 with all
 *                          three
 *   GET  /api/v1/untagged  ?repository=: {"untagged": [{"repository", "digest", "since", "size",
 *                          "media_type", "until"}]} */
extern const struct route routes_undelete[];
extern const struct setting_handler retention_handler;

#endif
