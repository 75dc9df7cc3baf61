/* The WWW-Authenticate header tells a client how to log in: with Basic credentials, or with a token
 * from this registry's own endpoint for the scope that the request needs. Under /v2/, clients that
 * sent a token are asked for a token again, and with token_login all clients are. While there
 * are public images, so are clients that request /v2/ itself or a list of repositories without a
 * login.
 *
 * Some clients, such as oras-py, take the realm of any challenge for the address of the token
 * endpoint, and send their password there. So a realm is either that address, or no address. */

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
#include <string.h>

constexpr int HOST_MAX = 260;
/* No URL parser accepts this as a host, because the text after the colon is not a port. */
#define PLAIN_CHALLENGE "Basic realm=\"Caisson: registry login\""

/* Is Host the name that the client used? A proxy may replace it with the node's address, or with
 * its own label for the nodes, such as the name of an nginx upstream. For the client, these can be
 * other machines. */
static bool knows_own_host(const struct exchange *exchange)
{
    struct bytes given = exchange_header(exchange, "Host"), original = proxied_host(exchange);
    struct host host, other;
    bool is_label, has_own_port;

    if (exchange->is_internal || !bytes_equal(given, exchange_host(exchange)) ||
        !host_read(given, &host)) {
        return false;
    }
    if (original.size > 0) { /* Some proxies leave the port out of it. */
        return host_read(original, &other) && (other.port == 0 || other.port == host.port) &&
               (host_is_address(&other)
                    ? host_is_address(&host) &&
                          memcmp(host.address, other.address, sizeof host.address) == 0
                    : host_is_same_name(&host, other.name));
    }
    is_label = !host_is_address(&host) && bytes_find(host.name, '.') < 0;
    has_own_port = host_read(bytes_of_string(exchange->listen_address), &other) &&
                   other.port == (host.port != 0      ? host.port
                                  : exchange->has_tls ? 443
                                                      : 80);
    if (has_own_port) {
        return !proxied_is_likely(exchange) || !(is_label || host_is_address(&host));
    }
    return !is_label || host.port != 0;
}

/* A Bearer challenge also needs the scheme. A proxy may hide that the client uses TLS, and the
 * client would then send its password in clear. */
static bool knows_own_address(const struct exchange *exchange)
{
    struct host host;

    return knows_own_host(exchange) &&
           (proxied_is_tls(exchange) ||
            (!proxied_is_likely(exchange) && host_read(exchange_host(exchange), &host) &&
             host_is_loopback(&host)));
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
    return exchange_is_entrance(exchange) && exchange_header(exchange, "Authorization").size == 0 &&
           exchange->worker->catalog != NULL && anonymous_is_visitor(exchange) &&
           anonymous_has_grants(exchange) && can_issue_token(exchange->worker);
}

bool exchange_has_token_login(const struct exchange *exchange)
{
    return exchange->connection != NULL && exchange->connection->listener->options.has_token_login;
}

/* A Bearer challenge sends the client to the registry's /token endpoint, which does not always
 * work. A proxy may hide the registry's address from the node, or the cluster may lack a quorum to
 * create the next signing key. The node then answers with a Basic challenge, even if public images
 * exist. There is no such fallback with token_login. */
static bool wants_token(const struct exchange *exchange)
{
    struct bytes given = exchange_header(exchange, "Authorization"), token;

    return exchange_has_token_login(exchange) ||
           ((token_is_given(given, &token) || may_want_public_image(exchange)) &&
            knows_own_address(exchange));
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

/* The scope for this access to the route's repository, and pull on the source of a mount: some
 * clients request a token only once. */
static void write_scope(const struct exchange *exchange, enum access access, char *out, size_t size)
{
    struct bytes name = exchange_named(exchange), from = mount_source(exchange);

    if (name.size > 0) {
        snprintf(out, size, ",scope=\"repository:%.*s:%s%s%.*s%s\"", BYTES_ARG(name),
                 access == ACCESS_DELETE ? "delete,pull,push"
                 : access == ACCESS_PUSH ? "pull,push"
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

bool exchange_is_entrance(const struct exchange *exchange)
{
    const struct route *route = exchange->match.route;

    return exchange_lists_names(exchange) || (route != NULL && strcmp(route->pattern, "/v2/") == 0);
}

static void ask_for_token(struct exchange *exchange)
{
    const struct route *route = exchange->match.route;
    char scope[3 * NAME_MAX_SIZE];

    write_scope(exchange, route != NULL ? route->access : ACCESS_PULL, scope, sizeof scope);
    exchange_set_header(exchange, "WWW-Authenticate",
                        "Bearer realm=\"%s://%.*s%s/token\",service=\"" TOKEN_ISSUER "\"%s%s",
                        proxied_is_tls(exchange) ? "https" : "http",
                        BYTES_ARG(exchange_host(exchange)), proxied_prefix(exchange), scope,
                        error_of(exchange));
    /* Programs such as wget send their password only after a Basic challenge. */
    if (exchange_lists_names(exchange) && !exchange_has_token_login(exchange) &&
        exchange_header(exchange, "Authorization").size == 0) {
        exchange_set_header(exchange, "WWW-Authenticate", PLAIN_CHALLENGE);
    }
}

/* oras-py keeps its first token, so the scope has all actions. The realm never begins with http://,
 * since a proxy may hide TLS: without a scheme, oras-py uses that of its own request. */
static void ask_for_password(struct exchange *exchange)
{
    char scope[3 * NAME_MAX_SIZE];

    write_scope(exchange, ACCESS_DELETE, scope, sizeof scope);
    exchange_set_header(exchange, "WWW-Authenticate",
                        "Basic realm=\"%s%.*s%s/token\",service=\"" TOKEN_ISSUER "\"%s",
                        proxied_is_tls(exchange) ? "https://" : "",
                        BYTES_ARG(exchange_host(exchange)), proxied_prefix(exchange), scope);
}

void exchange_challenge(struct exchange *exchange)
{
    bool is_registry = exchange->connection != NULL && exchange_is_v2(exchange);

    if (session_is_of_page(exchange)) { /* For Basic, browsers would open their own login window. */
        exchange_set_header(exchange, "WWW-Authenticate", "Session realm=\"registry\"");
    } else if (is_registry && wants_token(exchange)) {
        ask_for_token(exchange);
    } else if (is_registry && knows_own_host(exchange)) {
        ask_for_password(exchange);
    } else {
        exchange_set_header(exchange, "WWW-Authenticate", PLAIN_CHALLENGE);
    }
}
