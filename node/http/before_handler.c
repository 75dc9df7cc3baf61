#include "node/http/before_handler.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/access/access.h"
#include "node/core/route.h"
#include "node/http/anonymous.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/fair.h"
#include "node/http/hidden_names.h"
#include "node/http/login.h"
#include "node/http/private.h"
#include "node/http/remote_name.h"
#include "node/http/request_share.h"
#include "node/http/response.h"
#include "node/http/turns.h"
#include "node/http/view.h"
#include "node/http/virtual_name.h"
#include "store/catalog/table.h"

/* --- to the handler --------------------------------------------------------------------------- */

/* Only callers who may use the repository learn its new name. Clients display the header. */
static void warn_of_new_name(struct exchange *exchange)
{
    struct bytes named = exchange_named(exchange), name = exchange->match.repository;
    char until[CLOCK_TEXT_MAX];

    if (exchange->named == NULL || exchange->named->resolution.alias_until_ms == 0 ||
        (exchange->match.route->access == ACCESS_LOGIN && !exchange_may_know(exchange, name))) {
        return;
    }
    clock_format(exchange->named->resolution.alias_until_ms, until);
    exchange_set_header(exchange, "Warning",
                        "299 - \"" BYTES_FMT " has a new name: use " BYTES_FMT
                        ", because the old name expires on %.10s\"",
                        BYTES_ARG(named), BYTES_ARG(name), until);
}

static void handle(struct exchange *exchange)
{
    bool (*settle)(struct exchange *exchange) = exchange->connection->listener->options.settle;

    if (exchange->named != NULL && !exchange_view_is(exchange, FRESH_LOCAL)) {
        exchange_wait_for_view(exchange, 0, FRESH_LOCAL, handle); /* The request has waited. */
        return;
    }
    if (settle != NULL && exchange->named != NULL && !exchange->is_settled && settle(exchange)) {
        return;
    }
    if (!exchange_writes_to_virtual(exchange) && !exchange_writes_to_remote(exchange)) {
        warn_of_new_name(exchange);
        exchange->match.route->handler(exchange);
    }
}

void exchange_handle(struct exchange *exchange)
{
    if (!fair_refuses(exchange) && !request_share_refuses(exchange)) {
        exchange_take_turn(exchange, handle);
    }
}

/* --- names that change ------------------------------------------------------------------------ */

static void admit_again(struct exchange *exchange)
{
    struct reason why;
    enum error error = remote_name_resolve(exchange, &why);

    exchange->has_asked_upstream = exchange->has_stale_right = false;
    if (error == OK && exchange->is_settled && exchange_virtual(exchange) == VIRTUAL_UNSURE) {
        error = fail(&why, ERROR_UNAVAILABLE,
                     "the cluster has not yet decided which repository has this name: try again");
    }
    if (error == OK) {
        exchange_admit(exchange);
    } else {
        exchange_fail(exchange, error, &why);
    }
}

void exchange_go_on(struct exchange *exchange)
{
    exchange->is_settled = true;
    exchange_open_view(exchange, admit_again);
}

bool exchange_is_settled(const struct exchange *exchange)
{
    return exchange->is_settled;
}

static void fail_changed(struct exchange *exchange, struct bytes name)
{
    exchange_fail_as(
        exchange, 503, "UNAVAILABLE", NULL,
        "the name " BYTES_FMT
        " was just assigned to another repository, or its repository was renamed: try again",
        BYTES_ARG(name));
}

void exchange_drop_data(struct exchange *exchange)
{
    if (exchange->destroy != NULL) {
        exchange->destroy(exchange->data);
    }
    exchange_set_data(exchange, NULL, NULL);
}

void exchange_start_over(struct exchange *exchange)
{
    if (exchange->body_state != BODY_UNREAD) {
        fail_changed(exchange, exchange_named(exchange));
        return;
    }
    exchange_drop_data(exchange);
    buffer_clear(&exchange->rights);
    exchange->is_admitted = false;
    exchange->is_settled = false;
    exchange_open_view(exchange, admit_again);
}

void exchange_repeat(struct exchange *exchange)
{
    if (exchange->match.route->access == ACCESS_PUBLIC) {
        exchange_take_turn(exchange, exchange->match.route->handler);
    } else if (exchange_is_confirmed(exchange)) {
        exchange_start_over(exchange);
    }
}

bool exchange_refuses_old_names(struct exchange *exchange)
{
    struct bytes name = exchange->n_views == 0 ? remote_name_moved(exchange) : BYTES_NONE;

    if (name.size > 0) {
        fail_changed(exchange, name);
    }
    return name.size > 0;
}

/* --- refusals --------------------------------------------------------------------------------- */

/* Would the refusal stand for every repository? Clients begin each pull without a login, so that
 * must not cost a round for nothing. */
static bool is_refused_everywhere(struct exchange *exchange)
{
    return anonymous_is_visitor(exchange) && !anonymous_has_grants(exchange);
}

/* Never 401: Docker would send its login for the mirrored registry. */
static void refuse_mirror(struct exchange *exchange)
{
    struct bytes name = exchange->match.repository;
    ptrdiff_t end = bytes_find(name, '/');

    if (exchange_depends_on_upstream(exchange, name)) {
        exchange_fail_as(
            exchange, 403, "DENIED", NULL,
            "a mirror does not accept logins, and the upstream registry has not served " BYTES_FMT
            ", or an image cached under this name, without one: log in here, and pull it by this "
            "name",
            BYTES_ARG(name));
        return;
    }
    exchange_fail_as(
        exchange, 403, "DENIED", NULL,
        "a mirror does not accept logins, and anonymous clients may not pull " BYTES_FMT
        " here: caisson access grant anonymous 'pull:" BYTES_FMT "/**'",
        BYTES_ARG(name), BYTES_ARG(bytes_slice(name, 0, end < 0 ? 0 : (size_t)end)));
}

void exchange_refuse(struct exchange *exchange, enum error error, struct reason *why)
{
    if (exchange->named != NULL && !exchange_is_gone(exchange) &&
        exchange_may_be_behind(exchange, FRESH_IF_POSSIBLE) && !is_refused_everywhere(exchange)) {
        exchange_wait_for_view(exchange, 0, FRESH_IF_POSSIBLE, exchange_admit);
    } else if (exchange_is_mirror(exchange)) {
        refuse_mirror(exchange);
    } else if (exchange->match.route->access == ACCESS_PULL) {
        exchange_fail(exchange, names_hide_owner(exchange, exchange->match.repository, error, why),
                      why);
    } else {
        exchange_fail(exchange, error, why);
    }
}
