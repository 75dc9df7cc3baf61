#include "node/http/session.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/activity.h"
#include "node/access/session.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/cookie.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/response.h"

#define COOKIE "caisson"

bool session_is_given(const struct exchange *exchange)
{
    struct bytes text;

    return cookie_read(exchange, COOKIE, &text);
}

enum error session_of(const struct exchange *exchange, struct session_login *out)
{
    struct worker *worker = exchange_worker((struct exchange *)exchange);
    struct bytes text;

    if (!cookie_read(exchange, COOKIE, &text)) {
        return ERROR_NOT_FOUND;
    }
    return worker->catalog == NULL
               ? ERROR_UNAUTHORIZED
               : session_read(worker->catalog, text, agreed_time_ms(worker), out);
}

static enum error write_cookie(struct exchange *exchange, struct session_login *session)
{
    struct worker *worker = exchange_worker(exchange);
    uint64_t now_ms = agreed_time_ms(worker);
    struct buffer text;
    enum error error;

    buffer_init(&text, 2 * SESSION_TEXT_MAX);
    error = session_write(worker->catalog, session, now_ms, &text);
    if (error == OK) {
        cookie_set(exchange, COOKIE, buffer_view(&text), true,
                   (unsigned)((session->ends_ms - now_ms) / 1000));
    }
    buffer_release(&text);
    return error;
}

bool session_start(struct exchange *exchange, struct bytes user, enum login_event how,
                   struct session_login *out)
{
    enum error error;

    if (!cookie_is_safe(exchange)) {
        exchange_fail(exchange, ERROR_DENIED,
                      &(struct reason){
                          "the web UI accepts logins only over HTTPS, or from the registry's own "
                          "machine: a proxy that terminates TLS must set X-Forwarded-Proto"});
        return false;
    }
    session_begin(out, user, agreed_stamp_ms(exchange_worker(exchange)));
    error = write_cookie(exchange, out);
    if (error != OK) {
        exchange_fail(exchange, error, NULL);
        return false;
    }
    activity_note_login(exchange_worker(exchange), how, user, exchange->request.address);
    return true;
}

void session_renew(struct exchange *exchange, struct session_login *session)
{
    if (session_wants_renewal(session, agreed_time_ms(exchange_worker(exchange)))) {
        /* After an error, the session continues unchanged. */
        (void)!write_cookie(exchange, session);
    }
}

void session_clear(struct exchange *exchange)
{
    cookie_set(exchange, COOKIE, BYTES_NONE, true, 0);
}

bool session_is_of_page(const struct exchange *exchange)
{
    struct bytes mode = exchange_header(exchange, "Sec-Fetch-Mode");

    /* Browsers send the mode over HTTPS only, so the page also says so itself. */
    return session_is_given(exchange) || (mode.size > 0 && !bytes_equal_string(mode, "navigate")) ||
           bytes_equal_string(exchange_header(exchange, "X-Requested-With"), "caisson-page") ||
           bytes_equal_string(exchange_path(exchange), "/api/v1/session");
}
