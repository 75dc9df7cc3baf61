#include "node/http/dispatch.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/reason_code.h"
#include "base/turn_cause.h"
#include "node/core/control/floor.h"
#include "node/core/route.h"
#include "node/http/cors.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/login.h"
#include "node/http/message.h"
#include "node/http/network.h"
#include "node/http/origin.h"
#include "node/http/private.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/router.h"
#include "node/http/turns.h"
#include "node/http/view.h"
#include "store/catalog/name.h"

#include <string.h>

/* Health checks send "OPTIONS /" (HAProxy) or "OPTIONS *" (Apache): answer them like GET, which
 * shows whether this node can serve. Browsers send a path, with an Origin. */
static bool asks_for_health(const struct exchange *exchange)
{
    struct bytes path = exchange->message.path;

    return exchange->message.method == HTTP_OPTIONS_ &&
           exchange_header(exchange, "Origin").data == NULL &&
           (bytes_equal_string(path, "/") || bytes_equal_string(path, "*"));
}

static enum error find_route(struct exchange *exchange, struct reason *why)
{
    const struct router *router = exchange->connection->listener->router;
    struct bytes path = exchange->message.path;
    enum error error = OK;

    if (asks_for_health(exchange)) {
        error = router_match(router, HTTP_GET_, BYTES_LITERAL("/"), &exchange->match);
    } else if (remote_mirror_path(exchange, &path)) {
        path = dry_run_strip(exchange, path);
        error = router_match_name(router, exchange->message.method, path,
                                  exchange->message.escaped_name, &exchange->match);
    } else {
        return fail(why, ERROR_NOT_FOUND,
                    "this port is a mirror: it serves only images, below /v2/");
    }
    if (error == ERROR_NOT_FOUND) {
        reason_set(why, "there is nothing at this path");
        reason_set_code(why, REASON_ROUTE_UNKNOWN);
    }
    return error;
}

static void refuse_name(struct exchange *exchange)
{
    exchange_fail_as(exchange, 400, "NAME_INVALID", NULL,
                     "the repository name is not valid under the OCI distribution specification "
                     "(lower case, at most %d bytes)",
                     NAME_MAX_SIZE);
}

static void enter_route(struct exchange *exchange)
{
    struct reason why;
    enum error error = remote_name_resolve(exchange, &why);

    if (error == ERROR_NOT_FOUND && exchange_may_be_behind(exchange, FRESH_LATEST)) {
        exchange_wait_for_view(exchange, 0, FRESH_LATEST,
                               enter_route); /* It may be a new remote. */
    } else if (error == ERROR_NOT_FOUND) {
        exchange_fail(exchange, error, &why);
    } else if (error != OK) {
        refuse_name(exchange);
    } else if (exchange->match.route->access == ACCESS_PUBLIC) {
        exchange_take_turn(exchange, exchange->match.route->handler);
    } else {
        exchange_log_in(exchange);
    }
}

/* In a cluster below the floor, a node reports its state, works with its peers, and deletes a lost
 * node, which would keep the level from rising. Public routes read no content, and their changes
 * are refused when they are proposed. */
static bool needs_floor(const struct exchange *exchange)
{
    const struct route *route = exchange->match.route;

    return route->access != ACCESS_PUBLIC && route->access != ACCESS_STATUS &&
           route->access != ACCESS_PEER && route->access != ACCESS_JOIN &&
           (exchange->message.method != HTTP_DELETE_ ||
            strcmp(route->pattern, "/api/v1/cluster/members/{member}") != 0);
}

static void pass_floor(struct exchange *exchange)
{
    struct reason why;
    enum error error = floor_check(exchange->worker, &why);

    if (error == OK || !needs_floor(exchange)) {
        if (exchange->match.repository.size > 0) {
            exchange_open_view(exchange, enter_route);
        } else {
            enter_route(exchange);
        }
    } else if (exchange_may_be_behind(exchange, FRESH_LATEST)) {
        /* After a crash or a join, the catalog passes through the levels of the log. */
        exchange_wait_for_view(exchange, 0, FRESH_LATEST, pass_floor);
    } else {
        exchange_fail(exchange, error, &why);
    }
}

static void answer_options(struct exchange *exchange, const char *allow)
{
    exchange_set_header(exchange, "Allow", "%s, OPTIONS", allow);
    cors_allow(exchange);
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

/* Counts the loop's time for the route, also whenever the request continues after a wait. */
static void name_cause(struct exchange *exchange)
{
    (void)turn_set_cause(
        TURN_CAUSE(http_method_name(exchange->message.method), exchange->match.route->pattern));
    exchange->request = log_origin();
}

void exchange_dispatch(struct exchange *exchange)
{
    struct reason why;
    enum error error = find_route(exchange, &why);
    char allow[48];

    /* Use the caller's own id if it is valid. Otherwise keep ours, 16 hex digits. */
    (void)log_origin_read(exchange_header(exchange, "X-Request-Id"), &exchange->request);
    network_note_client(exchange);
    log_origin_set(&exchange->request);
    if (error == OK) {
        name_cause(exchange);
    }
    if (!origin_check(exchange)) {
        return;
    }
    if (error == ERROR_NOT_FOUND && exchange->message.escaped_name.size > 0) {
        exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL,
                         "the path contains %%2F outside of a repository's name");
    } else if (error == ERROR_NOT_FOUND) {
        exchange_fail(exchange, ERROR_NOT_FOUND, &why);
    } else if (error == ERROR_INVALID) {
        refuse_name(exchange);
    } else if (error == ERROR_UNSUPPORTED) {
        router_allow(exchange->match.allowed, allow);
        if (exchange->message.method == HTTP_OPTIONS_) {
            answer_options(exchange, allow);
            return;
        }
        exchange_set_header(exchange, "Allow", "%s", allow);
        exchange_fail_as(exchange, 405, "UNSUPPORTED", NULL, "this path accepts %s", allow);
    } else if (exchange_is_dry_run(exchange) && !exchange->match.route->heeds_dry_run) {
        dry_run_refuse(exchange);
    } else {
        pass_floor(exchange);
    }
}
