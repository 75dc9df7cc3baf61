#ifndef NODE_API_CONTENT_SETTINGS_H
#define NODE_API_CONTENT_SETTINGS_H

#include "node/core/route.h"

/* The number of copies of content, and quotas for repositories. DELETE takes the repositories'
 * pattern from the query, since patterns contain slashes. Tables end with a row of zeros.
 *
 * Settings that would stop every push are refused, unless the body has "force": true.
 *
 *   GET    /api/v1/settings   {"copies", "write_quorum", "members", "notice", "repositories":
 *                             [{"repositories": GLOB, "copies", "write_quorum"}]}
 *   PUT    /api/v1/settings   {"copies", "write_quorum", "store", "repositories": GLOB}; omitted
 * ones stay; without "repositories" for the cluster; 200 DELETE /api/v1/settings
 * ?repositories=GLOB: back to the cluster's; 204 GET    /api/v1/quotas     {"quotas":
 * [{"repositories": GLOB, "max_bytes", "max_tags", "bytes", "tags"}]}; max_*: null: unlimited;
 * those that apply where the caller may push; ?used=80: at least so many per cent used PUT
 * /api/v1/quotas     {"repositories": GLOB, "max_bytes", "max_tags"}: omitted limits are unlimited;
 * 200 DELETE /api/v1/quotas     ?repositories=GLOB; 204 */
extern const struct route routes_copies[];
extern const struct route routes_quotas[];
extern const struct setting_handler copies_handler;
extern const struct setting_handler quota_handler;

#endif
