#ifndef NODE_CORE_ROUTE_H
#define NODE_CORE_ROUTE_H

/* Route tables: each row has the requests that it matches, the callers who may send them, and the
 * handler that answers. */

struct api_operation;
struct exchange;

enum http_method {
    HTTP_GET_ = 1,
    HTTP_HEAD_ = 2,
    HTTP_POST_ = 4,
    HTTP_PUT_ = 8,
    HTTP_PATCH_ = 16,
    HTTP_DELETE_ = 32,
    HTTP_OPTIONS_ = 64 /* Used by no row: node/http/dispatch.c answers. */
};

/* Who may call a route. Every row must set it: without it, the row does not compile. */
enum access {
    ACCESS_PUBLIC = 1, /* Liveness and the like, without a login. */
    ACCESS_STATUS,     /* Like ACCESS_LOGIN, for the state of the nodes. It has no rate limit. */
    ACCESS_LOGIN,      /* Any caller who is logged in (or anonymous with --open). */
    ACCESS_PULL,       /* On the route's repository. */
    ACCESS_PUSH,
    ACCESS_DELETE,  /* Like push, but a separate action in a token. */
    ACCESS_APPROVE, /* Checked by the handler against the promotion's repositories. */
    ACCESS_ADMIN,
    ACCESS_AUDIT, /* Requires the action audit on the cluster, which administrators have, too. */
    /* These two admit a team's leads, and the second also its auditors. The handler must filter
     * what it shows (node/access/owner_rights.h), and apply judges the commands. */
    ACCESS_OWNER,  /* Requires admin on the cluster, or on some pattern. */
    ACCESS_REVIEW, /* Requires audit or admin on the cluster, or on some pattern. */
    ACCESS_PEER,   /* The internal listener, with a node's certificate. */
    ACCESS_JOIN,   /* The internal listener, with a join token in the body. */
};

/* Use this macro for every row: access 0 does not compile. */
#define ROUTE(methods, pattern, class, handler)                                                    \
    ROUTE_ROW(methods, pattern, class, handler, 0, false)
/* For a handler that does nothing but propose one command, and heeds node/http/dry_run.h. */
#define ROUTE_WITH_DRY_RUN(methods, pattern, class, handler)                                       \
    ROUTE_ROW(methods, pattern, class, handler, 0, true)
#define ROUTE_WITH(methods, pattern, class, handler, operation)                                    \
    ROUTE_ROW(methods, pattern, class, handler, operation, true)
#define ROUTE_ROW(methods, pattern, class, handler, operation, heeds_dry_run)                      \
    {(methods), (pattern),   (enum access)((class) + 0 * (int)sizeof(char[(class) ? 1 : -1])),     \
     (handler), (operation), (heeds_dry_run)}

/* Path patterns: literal components, {name} for a repository name (one or more components, matched
 * from the right), {path} for any such components, and {x} for any single component. */
struct route {
    unsigned methods; /* Combination of enum http_method. */
    const char *pattern;
    enum access access;
    void (*handler)(struct exchange *exchange);
    const struct api_operation *operation; /* For the handler of node/api/operation.h. */
    bool heeds_dry_run;                    /* Otherwise a dry run is refused before the handler. */
};

#endif
