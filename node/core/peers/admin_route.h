#ifndef NODE_CORE_PEERS_ADMIN_ROUTE_H
#define NODE_CORE_PEERS_ADMIN_ROUTE_H

#include "node/core/admin_socket.h"

#include <curl/curl.h>
#include <stdatomic.h>

/* Leads a command's requests for the node on its own machine to that node's socket
 * (node/core/admin_socket.h).
 *
 * The route stands for a login, so only the client of the cluster has it, and passes it on with
 * each request that it makes itself. A request to an address from a redirect, a challenge or a file
 * gets no route, even if that address is the node's.
 *
 * Callers keep using the node's URL. Requests go to its port until the socket has answered once,
 * because this user may lack access. From then on, they
 * go only to the socket, because another program can take the port while the node restarts. */

constexpr int ADMIN_ROUTE_ADDRESS_MAX = 272;

struct admin_route {
    /* Private. */
    char address[ADMIN_ROUTE_ADDRESS_MAX]; /* "host:port". Empty if there is no socket. */
    char path[ADMIN_SOCKET_PATH_MAX];
    atomic_bool has_answered;
};

/* With this route, requests to the host and port of the URL server may use data_dir's socket. */
void admin_route_init(struct admin_route *route, const char *server, const char *data_dir);

/* True if a request to the URL goes to the socket; false if route is NULL. Any thread may call this
 * and the next. */
bool admin_route_applies(struct admin_route *route, const char *url);
/* Sets the socket and the URL of a transfer to which the route applies. */
void admin_route_use(const struct admin_route *route, CURL *easy, const char *url);

#endif
