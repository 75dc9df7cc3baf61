#ifndef NODE_CORE_PEERS_ENVIRONMENT_PROXY_H
#define NODE_CORE_PEERS_ENVIRONMENT_PROXY_H

/* Chooses a command's proxy from https_proxy, HTTPS_PROXY, http_proxy, all_proxy and ALL_PROXY, as
 * curl does. HTTP_PROXY does not count, because it may come from a request in a CGI program. */

struct url_place;

/* Returns the URL of the proxy, or NULL if there is none, if the server is this machine, or if
 * no_proxy or NO_PROXY lists it. *variable gets the name that set the proxy, unless it is NULL. */
const char *environment_proxy(const char *url, const char **variable);

/* Does the list name the server? It accepts all forms that curl or Go programs accept, separated by
 * commas or spaces: "*", "10.0.0.0/8", "10.0.0.1", "fd00::1", "[fd00::1]", "corp.example",
 * ".corp.example" and "*.corp.example". A name covers its subdomains, and the last form only those.
 * A name or address may have a port. Invalid entries are ignored. */
bool no_proxy_lists(const char *list, const struct url_place *server);

/* Does the URL name this machine? */
bool url_is_local(const char *url);

#endif
