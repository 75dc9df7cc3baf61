#include "node/api/cluster/errands.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/directory/request.h"
#include "node/access/directory_login.h"
#include "node/access/issuers/request.h"
#include "node/access/logins.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/post.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/http/view.h"

#include <stdlib.h>

struct attempt {
    struct exchange *exchange;
    json_t *question;
    struct task task;
    union {
        struct post post;
        struct issuer_request issuer;
        struct directory_favor directory;
    };
};

static void attempt_free(void *data)
{
    struct attempt *attempt = data;

    json_decref(attempt->question);
    free(attempt);
}

/* Holds the exchange. NULL: the question is malformed, and was refused. */
static struct attempt *attempt_open(struct exchange *exchange, struct bytes body)
{
    struct attempt *attempt;
    struct reason why;
    json_t *question;
    enum error error = json_parse(body, ERRAND_TEXT_MAX, &question, &why);

    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return NULL;
    }
    attempt = memory_zero(sizeof *attempt);
    attempt->exchange = exchange;
    attempt->question = question;
    exchange_set_data(exchange, attempt, attempt_free);
    exchange_hold(exchange);
    return attempt;
}

/* --- webhooks --------------------------------------------------------------------------------- */

static void closed_cb(void *data)
{
    exchange_release(data);
}

/* Not from the outbound's own callback, which goes on to use it. */
static void close_run(struct task *task)
{
    struct attempt *attempt = container_of(task, struct attempt, task);

    outbound_close(attempt->post.outbound, closed_cb, attempt->exchange);
}

static void end_post(struct attempt *attempt, json_t *answer)
{
    exchange_answer_json(attempt->exchange, 200, answer);
    attempt->task.run = close_run;
    mailbox_post(&attempt->post.worker->mailbox, &attempt->task);
}

static void posted_cb(struct post *post, const struct post_outcome *outcome)
{
    end_post(container_of(post, struct attempt, post), post_answer(post, outcome));
}

static void try_webhook(struct exchange *exchange, struct bytes body)
{
    struct attempt *attempt = attempt_open(exchange, body);
    struct worker *worker = exchange_worker(exchange);
    struct outbound_rules rules;
    struct reason why;

    if (attempt == NULL) {
        return;
    }
    outbound_rules_webhooks(worker->self->config, worker->catalog, &rules);
    attempt->post = (struct post){
        .worker = worker, .outbound = outbound_open(&worker->loop, &rules), .cb = posted_cb};
    if (post_serve(&attempt->post, attempt->question, &why) != OK) {
        end_post(attempt, errand_answer(ERRAND_UNSENT, &why));
    }
}

static void post_webhook(struct exchange *exchange)
{
    exchange_read_body(exchange, ERRAND_TEXT_MAX, try_webhook);
}

/* --- issuers ---------------------------------------------------------------------------------- */

static void issuer_cb(struct outbound_request *http, enum error error, const struct reason *why)
{
    struct attempt *attempt = http->data;

    exchange_answer_json(attempt->exchange, 200,
                         issuer_request_answer(&attempt->issuer, error, why));
    exchange_release(attempt->exchange);
}

static void try_issuer(struct exchange *exchange, struct bytes body)
{
    struct attempt *attempt = attempt_open(exchange, body);
    struct reason why;

    if (attempt == NULL) {
        return;
    }
    attempt->issuer.errand.worker = exchange_worker(exchange);
    attempt->issuer.http.data = attempt;
    if (issuer_request_serve(&attempt->issuer, attempt->question, issuer_cb, &why) != OK) {
        exchange_fail(exchange, ERROR_INVALID, &why);
        exchange_release(exchange);
    }
}

static void post_issuer(struct exchange *exchange)
{
    exchange_read_body(exchange, ERRAND_TEXT_MAX, try_issuer);
}

/* --- directories ------------------------------------------------------------------------------ */

static void looked_up_cb(struct directory_lookup *lookup)
{
    struct attempt *attempt = lookup->data;

    exchange_answer_json(attempt->exchange, 200, directory_favor_answer(&attempt->directory));
    directory_favor_release(&attempt->directory);
    exchange_release(attempt->exchange);
}

static void try_directory(struct exchange *exchange, struct bytes body)
{
    struct attempt *attempt = attempt_open(exchange, body);
    struct worker *worker = exchange_worker(exchange);
    struct reason why;

    if (attempt == NULL) {
        return;
    }
    if (directory_favor_read(&attempt->directory, attempt->question, &why) != OK) {
        directory_favor_release(&attempt->directory);
        exchange_fail(exchange, ERROR_INVALID, &why);
        exchange_release(exchange);
        return;
    }
    attempt->directory.lookup.data = attempt;
    directory_ask(directory_logins_directories(logins_directory(access_logins(worker->access))),
                  &worker->mailbox, &attempt->directory.lookup, looked_up_cb);
}

/* With older settings or mappings, this node would report the wrong groups. */
static void post_directory(struct exchange *exchange)
{
    exchange_read_body_fresh(exchange, ERRAND_TEXT_MAX, try_directory);
}

const struct route routes_errands_of_peers[] = {
    ROUTE(HTTP_POST_, POST_ERRAND_PATH, ACCESS_PEER, post_webhook),
    ROUTE(HTTP_POST_, ISSUER_ERRAND_PATH, ACCESS_PEER, post_issuer),
    ROUTE(HTTP_POST_, DIRECTORY_ERRAND_PATH, ACCESS_PEER, post_directory),
    {},
};
