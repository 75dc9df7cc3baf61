#ifndef NODE_CORE_PEERS_ADMIN_ROUTE_H
#define NODE_CORE_PEERS_ADMIN_ROUTE_H

#include <curl/curl.h>
#include <stdbool.h>

/* Leads a command's requests for the node on its own machine to that node's socket
 * (node/core/admin_socket.h).
 *
 * Callers keep using the node's URL. Requests go to its port until the socket has answered once,
 * because the node may be of an earlier version, or this user may lack access. From then on, they
 * go only to the socket, because another program can take the port while the node restarts. */

/* From now on, requests of this process to the host and port of the URL server may use the socket
 * in data_dir. This replaces an earlier route. Call it before threads start. */
void admin_route_set(const char *server, const char *data_dir);

/* True if a request to the URL goes to the socket. Any thread may call this and the next. */
bool admin_route_applies(const char *url);
/* Sets the socket and the URL of a transfer to which the route applies. The node sends no redirects
 * to clients of the socket, which libcurl would follow to the same socket. */
void admin_route_use(CURL *easy, const char *url);

#endif
