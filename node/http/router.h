#ifndef NODE_HTTP_ROUTER_H
#define NODE_HTTP_ROUTER_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

/* Finds the route of a decoded path. Components to the left of {name} are matched from the left,
 * those to its right from the right, so that repository names may contain components such as
 * "blobs" or "manifests". If several patterns match, the one with the most literal components wins.
 * A pattern that ends with a slash also matches without it. GET also answers HEAD. */

struct router;

constexpr int ROUTE_PARAMETERS_MAX = 4;

struct route_match {
    const struct route *route;
    struct bytes keys[ROUTE_PARAMETERS_MAX];
    struct bytes values[ROUTE_PARAMETERS_MAX];
    size_t n;
    struct bytes repository; /* The value of {name}, which is a valid repository name. */
    unsigned allowed;        /* Methods of the path, for the Allow header. */
};

/* A part of a path. It is counted from the end, which stays when a prefix is added or removed. */
struct path_part {
    size_t size; /* In bytes; 0: there is no such part. */
    size_t n_behind;
};

/* Several tables, NULL at the end, each terminated by a row of zeros; borrowed. Every row must be
 * valid (route_is_valid()). */
[[nodiscard]] struct router *router_create(const struct route *const *tables);
void router_destroy(struct router *router);

/* path: decoded, starts with a slash, no empty components except the last. ERROR_NOT_FOUND;
 * ERROR_UNSUPPORTED: the path exists, but not with this method (allowed is set); ERROR_INVALID:
 * invalid repository name. */
enum error router_match(const struct router *router, enum http_method method, struct bytes path,
                        struct route_match *out);

/* The same, but only with the routes whose {name} is exactly this part of the path, unless it is
 * empty. A client that escapes the slashes of a name thereby states where the name ends. */
enum error router_match_name(const struct router *router, enum http_method method,
                             struct bytes path, struct path_part name, struct route_match *out);

/* Is a row complete? It needs methods, a pattern that starts with a slash, an access class and a
 * handler. */
bool route_is_valid(const struct route *route);

/* "GET, HEAD, PUT" for Allow. */
void router_allow(unsigned methods, char text[48]);

#endif
