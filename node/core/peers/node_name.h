#ifndef NODE_CORE_PEERS_NODE_NAME_H
#define NODE_CORE_PEERS_NODE_NAME_H

#include <curl/curl.h>

/* How a command connects to a particular node of a cluster whose certificate has only the name of
 * the registry.
 *
 * Callers keep using the node's own URL. If its certificate is refused, the request is sent to the
 * same address again, and libcurl verifies the certificate by the name of the login instead
 * (node/core/peers/dial.h). The Host header always has the node's own address, so that links and
 * token requests stay at that node. Any thread may call the functions. */

struct node_name;

/* From now on, all requests of this process to the host and port of node_url also accept a
 * certificate for the host of login_url. If login_url is itself such a node, its login's name is
 * used. The caller must know that the node belongs to that registry, or send only its login.
 *
 * This does nothing unless both URLs use https. A name such as localhost, which certificates of
 * many machines have, counts only for a node on this machine. */
void node_name_accept(const char *node_url, const char *login_url);

/* --- for the modules that use libcurl --------------------------------------------------------- */

/* Returns the node that the URL leads to, or NULL. It lasts as long as the process. */
struct node_name *node_name_find(const char *url);
/* Returns the header line "Host: ..." for requests to the node. */
char *node_name_host_header(struct node_name *node);
/* Sets the URL of a transfer that is not running, so that it connects to the node and verifies the
 * name of the login, or else the node's own. url may have either name. */
void node_name_use(const struct node_name *node, CURL *easy, const char *url, bool is_of_login);
/* Returns the URL with the node's own host in place of the login's name. Other URLs are copied.
 * node may be NULL. The caller frees the result. */
char *node_name_own_url(const struct node_name *node, const char *url);
/* Record and tell whether the last accepted certificate was verified by the name of the login. */
void node_name_note(struct node_name *node, bool is_of_login);
bool node_name_is_of_login(const struct node_name *node);

#endif
