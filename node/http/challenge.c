/* The WWW-Authenticate header tells a client how to log in: with Basic credentials, or with a token
 * from this registry's own endpoint for the scope that the request needs. Under /v2/, clients that
 * sent a token are asked for a token again, and with token_login all clients are. While there
 * are public images, so are clients that request /v2/ itself without a login. */

#include "node/http/challenge.h"

#include "base/bytes.h"
#include "node/access/credentials.h"
#include "node/access/token.h"
#include "node/core/control/control.h"
#include "node/core/host.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/anonymous.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/proxied.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/session.h"
#include "raft/consensus.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <ctype.h>
#include <stdio.h>

#define HOST_MAX 260

/* A proxy may hide that the client uses TLS, or put this node's address into Host. A client that is
 * sent to the wrong address for its token could not log in, and might send its password in clear.
 */
static bool knows_own_address(const struct exchange *exchange)
{
    struct bytes given = exchange_header(exchange, "Host");
    struct host host;

    if (proxied_is_likely(exchange)) {
        return proxied_is_tls(exchange) && !bytes_equal_string(given, exchange->listen_address);
    }
    return exchange->has_tls || (host_read(given, &host) && host_is_loopback(&host));
}

/* The key that signs tokens is made in the log. Passwords work without a quorum. */
static bool can_issue_token(struct worker *worker)
{
    struct consensus_status status;
    struct catalog_txn txn;
    bool needs_key;

    catalog_read(worker->catalog, &txn);
    needs_key = catalog_token_key_is_due(&txn, stamp_now(&txn, agreed_time_ms(worker)));
    catalog_read_end(&txn);
    if (!needs_key || worker->control == NULL) { /* Unit tests of the server have no log. */
        return !needs_key;
    }
    control_status(worker->control, &status);
    return status.has_quorum;
}

/* Docker's classic image store chooses its way to log in by the answer to /v2/. After a Basic
 * challenge it sends no request without a password, so it needs a token for public images. */
static bool may_want_public_image(const struct exchange *exchange)
{
    const struct route *route = exchange->match.route;

    return route != NULL && strcmp(route->pattern, "/v2/") == 0 &&
           exchange_header(exchange, "Authorization").size == 0 &&
           exchange->worker->catalog != NULL && anonymous_is_visitor(exchange) &&
           anonymous_has_grants(exchange) && knows_own_address(exchange) &&
           can_issue_token(exchange->worker);
}

bool exchange_has_token_login(const struct exchange *exchange)
{
    return exchange->connection != NULL && exchange->connection->listener->options.has_token_login;
}

/* A Bearer challenge sends the client to the registry's /token endpoint, which does not always
 * work. A proxy may hide the registry's address from the node, or the cluster may lack a quorum to
 * create the next signing key. The node then answers an anonymous GET /v2/ with a Basic challenge,
 * even if public images exist. There is no such fallback with token_login, or for a request that
 * already had a token. */
static bool wants_token(const struct exchange *exchange)
{
    struct bytes given = exchange_header(exchange, "Authorization"), token;

    return exchange_is_v2(exchange) &&
           (exchange_has_token_login(exchange) || token_is_given(given, &token) ||
            may_want_public_image(exchange));
}

/* Clients must be able to reach the endpoint, and most only accept the host that they used. */
struct bytes exchange_host(const struct exchange *exchange)
{
    struct bytes host = exchange_header(exchange, "Host");
    size_t i;

    for (i = 0; i < host.size && host.size <= HOST_MAX; i++) {
        if (!isalnum(host.data[i]) && host.data[i] != '.' && host.data[i] != '-' &&
            host.data[i] != ':' && host.data[i] != '[' && host.data[i] != ']') {
            break;
        }
    }
    return host.size > 0 && i == host.size ? host : bytes_of_string(exchange->listen_address);
}

/* The source repository, if the request mounts a blob. */
static struct bytes mount_source(const struct exchange *exchange)
{
    struct bytes mount, from;

    return exchange->message.method == HTTP_POST_ && exchange_query(exchange, "mount", 0, &mount) &&
                   exchange_query(exchange, "from", 0, &from) && repository_name_is_valid(from)
               ? from
               : BYTES_NONE;
}

/* The scope for the route, and pull on the source of a mount: some clients request a token only
 * once. */
static void write_scope(const struct exchange *exchange, char *out, size_t size)
{
    const struct route *route = exchange->match.route;
    struct bytes name = exchange_named(exchange), from = mount_source(exchange);

    if (route != NULL && name.size > 0) {
        snprintf(out, size, ",scope=\"repository:%.*s:%s%s%.*s%s\"", BYTES_ARG(name),
                 route->access == ACCESS_DELETE ? "delete,pull,push"
                 : route->access == ACCESS_PUSH ? "pull,push"
                                                : "pull",
                 from.size > 0 ? " repository:" : "", BYTES_ARG(from),
                 from.size > 0 ? ":pull" : "");
    } else if (exchange_lists_names(exchange)) {
        snprintf(out, size, ",scope=\"registry:catalog:*\"");
    } else {
        out[0] = '\0';
    }
}

/* RFC 6750, 3.1. Podman only gets a token for another scope if it reads insufficient_scope. */
static const char *error_of(const struct exchange *exchange)
{
    struct bytes token;

    return exchange->has_bad_token ? ",error=\"invalid_token\""
           : token_is_given(exchange_header(exchange, "Authorization"), &token)
               ? ",error=\"insufficient_scope\""
               : "";
}

bool exchange_lists_names(const struct exchange *exchange)
{
    const struct route *route = exchange->match.route;

    return route != NULL && (strcmp(route->pattern, "/v2/_catalog") == 0 ||
                             strcmp(route->pattern, "/v2/{virtual}/_catalog") == 0);
}

void exchange_challenge(struct exchange *exchange)
{
    char scope[3 * NAME_MAX_SIZE];

    if (session_is_of_page(exchange)) { /* For Basic, browsers would open their own login window. */
        exchange_set_header(exchange, "WWW-Authenticate", "Session realm=\"registry\"");
        return;
    }
    if (exchange->connection == NULL || !wants_token(exchange)) {
        exchange_set_header(exchange, "WWW-Authenticate", "Basic realm=\"registry\"");
        return;
    }
    write_scope(exchange, scope, sizeof scope);
    exchange_set_header(exchange, "WWW-Authenticate",
                        "Bearer realm=\"%s://%.*s%s/token\",service=\"" TOKEN_ISSUER "\"%s%s",
                        proxied_is_tls(exchange) ? "https" : "http",
                        BYTES_ARG(exchange_host(exchange)), proxied_prefix(exchange), scope,
                        error_of(exchange));
}
