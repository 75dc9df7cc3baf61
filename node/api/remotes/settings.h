#ifndef NODE_API_REMOTES_SETTINGS_H
#define NODE_API_REMOTES_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Converts settings of remotes between the form for people and the form in the catalog
 * (store/catalog/remotes/remote_settings.h). For people, times are texts such as "1m", sizes are
 * numbers or texts such as "200GiB", and a preset provides omitted members.
 *
 *   {"upstream": "https://registry-1.docker.io", "preset": "docker-hub", "serves": ["docker.io"],
 *    "credentials": "hub", "auth_hosts": [], "fresh": "1m", "fixed": ["#.#.#"],
 *    "allow": ["library/ **"], "deny": [], "rate": "50MB", "copies": 2, "direct": true,
 *    "offline": false, "keep": {"unused": "30d", "bytes": "200GiB", "gone": "90d"}} */

struct catalog_txn;
struct remote_record;

/* Append the stored form of a body to out. name: of the remote; without upstream and preset, the
 * preset of that name is used. txn: without "serves", the remote serves its preset's hosts, except
 * those of other remotes. ERROR_INVALID with a sentence. */
enum error remote_body_read(struct catalog_txn *txn, struct bytes name, const json_t *body,
                            struct buffer *out, struct reason *why);
/* The reverse, with "name" and all members except unlimited ones. The caller owns it. */
json_t *remote_body_write(const struct remote_record *remote);
/* Set a member to a time such as "90s" or "30d"; omitted for REMOTE_FOR_EVER. */
void remote_put_time(json_t *object, const char *key, uint64_t ms);

#endif
