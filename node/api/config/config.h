#ifndef NODE_API_CONFIG_CONFIG_H
#define NODE_API_CONFIG_CONFIG_H

#include "node/core/route.h"

/* All settings at once, for people who store them in files. Tables end with a row of zeros.
 *
 *   GET    /api/v1/config      {"revision": 812, "settings": {"groups": [{"name", "members", ...}],
 *                              "quotas": [...], ...}}: form_kinds[] lists the kinds
 *   POST   /api/v1/config      {"settings": as above, "prune": false}: the changes it would make;
 *                              {"revision": 812, "changes": [{"kind": "groups", "name": "web",
 *                              "action": "add" | "change" | "remove" | "withdraw", "before",
 *                              "after"}]}.
 *                              With the "revision" of such an answer, makes these changes,
 *                              all or none; 409 if settings have changed since, or with its
 *                              "digest" only if the changes would be others now.
 *                              With "expect", 409 if one of these settings has changed
 *                              (node/api/config/versions.h)
 *   GET    /api/v1/config/abilities   see node/api/config/abilities.h
 *
 * Leads and auditors get their part of the settings (node/api/config/config_rights.h). */
extern const struct route routes_config[];

/* Read-only mode (store/catalog/content/read_only.h).
 *
 *   GET    /api/v1/read-only   {"read_only": [{"repositories": "dev/ **", "text", "since", "by"}]}
 *   PUT    /api/v1/read-only   {"repositories": default: all, "text": "back at 9"}; 200
 *   DELETE /api/v1/read-only   ?repositories=: exactly this pattern; default: that of all; 204 */
extern const struct route routes_read_only[];

#endif
