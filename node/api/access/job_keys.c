#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/duration.h"
#include "node/access/credentials.h"
#include "node/access/job_key.h"
#include "node/access/job_login.h"
#include "node/access/token.h"
#include "node/api/access/trust.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/login.h"
#include "node/http/response.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* POST /api/v1/access/exchange: node/api/access/trust.h. */

struct request {
    struct exchange *exchange;
    struct job_login login;
    uint64_t hours;    /* 0, or more than the rule allows: the rule's maximum applies. */
    bool is_refreshed; /* This node caught up with the log before refusing. */
};

static void request_free(void *data)
{
    struct request *request = data;

    json_decref(request->login.job);
    free(request);
}

/* --- the answer ------------------------------------------------------------------------------- */

static void answer_key(struct exchange *exchange)
{
    const struct request *request = exchange_data(exchange);
    const struct job_login *login = &request->login;
    uint64_t asked_s = request->hours * 3600, most_s = login->life_ms / 1000;
    uint64_t life_s = asked_s != 0 && asked_s < most_s ? asked_s : most_s;
    uint64_t now_s = agreed_time_ms(exchange_worker(exchange)) / 1000;
    enum error error = ERROR_UNAVAILABLE;
    char expires[CLOCK_TEXT_MAX];
    struct catalog_txn txn;
    struct token_key key;
    struct buffer text;

    buffer_init(&text, 2 * TOKEN_MAX);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (catalog_token_key(&txn, 0, &key) == OK) {
        error = job_key_write(&key, bytes_of_string(login->user), login->revision, login->job,
                              now_s, life_s, &text);
    }
    catalog_read_end(&txn);
    if (error == OK) {
        clock_format((now_s + life_s) * 1000, expires);
        exchange_set_header(exchange, "Cache-Control", "no-store");
        exchange_answer_json(exchange, 200,
                             json_pack("{s:s, s:s%, s:s}", "username", login->user, "password",
                                       (const char *)text.data, text.size, "expires", expires));
    } else {
        exchange_fail(exchange, error, &(struct reason){"the key could not be stored; try again"});
    }
    memory_wipe(text.data, text.size);
    buffer_release(&text);
}

/* --- the request ------------------------------------------------------------------------------ */

static void check_token(struct exchange *exchange);

static void conclude(struct request *request, enum error error)
{
    struct exchange *exchange = request->exchange;

    if (error == OK && request->login.life_ms == 0) {
        exchange_fail_as(exchange, 403, "DENIED", NULL,
                         "this is already a key: send the token from the issuer instead");
    } else if (error == OK) {
        cluster_token_key_ensure(exchange, answer_key);
    } else if (error == ERROR_UNAUTHORIZED && !request->is_refreshed) {
        request->is_refreshed = true;
        exchange_catch_up(exchange, check_token);
    } else {
        exchange_fail(exchange, error, &request->login.why);
    }
}

static void login_cb(struct job_login *login, enum error error)
{
    struct request *request = login->data;
    struct exchange *exchange = request->exchange;

    if (!exchange_is_gone(exchange)) {
        conclude(request, error);
    }
    exchange_release(exchange);
}

static void check_token(struct exchange *exchange)
{
    struct request *request = exchange_data(exchange);
    enum error error;

    exchange_hold(exchange);
    if (job_login_start(exchange_worker(exchange), &request->login, &error, login_cb)) {
        login_cb(&request->login, error);
    }
}

static void post_exchange(struct exchange *exchange)
{
    struct request *request = memory_zero(sizeof *request);
    struct bytes token, hours;

    request->exchange = exchange;
    exchange_set_data(exchange, request, request_free);
    if (!token_is_given(exchange_header(exchange, "Authorization"), &token)) {
        exchange_fail(exchange, ERROR_UNAUTHORIZED,
                      &(struct reason){"send the job's token: \"Authorization: Bearer TOKEN\""});
        return;
    }
    if (exchange_query(exchange, "hours", 0, &hours) &&
        (duration_parse_count(hours, 3600000, &request->hours) != OK || request->hours < 1 ||
         request->hours > TRUST_LIFE_MAX / 3600000)) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"hours must be from 1 to 6"});
        return;
    }
    request->login.data = request;
    request->login.token = token;
    check_token(exchange);
}

const struct route routes_job_keys[] = {
    ROUTE(HTTP_POST_, "/api/v1/access/exchange", ACCESS_PUBLIC, post_exchange),
    {},
};
