#ifndef NODE_ACCESS_DIRECTORY_SESSION_H
#define NODE_ACCESS_DIRECTORY_SESSION_H

#include "base/error.h"
#include "node/access/directory/directories.h"
#include "node/access/directory/settings.h"
#include "node/core/peers/socket.h"

#include <stddef.h>

/* One thread's session with one directory: its settings from the catalog, and a connection that is
 * logged in with the search account. */

struct catalog;
struct bind_throttle;
struct session;

/* throttle is borrowed. */
struct session *session_open(const char *provider, struct bind_throttle *throttle);
void session_close(struct session *session);
const char *session_provider(const struct session *session);
/* Reload the settings and mapped groups if they have changed. ERROR_NOT_FOUND: the directory was
 * removed. */
enum error session_refresh(struct session *session, struct catalog *catalog, struct reason *why);
uint64_t session_revision(const struct session *session);
const struct directory_settings *session_settings(const struct session *session);

/* Ask one server. *is_final: do not ask another server after this error. The result is in the
 * lookup. */
enum error session_ask(struct session *session, size_t server, const struct outbound_rules *rules,
                       const struct deadline *deadline, struct directory_lookup *lookup,
                       bool *is_final);

#endif
