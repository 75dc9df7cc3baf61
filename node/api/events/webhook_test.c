#include "node/api/events/webhook_test.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/random.h"
#include "node/api/events/webhooks.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/outbound_rules.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/events/event.h"
#include "node/events/formats.h"
#include "node/events/post.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* A test has an outbound of its own, so that it proves a new connection. */
struct test {
    struct exchange *exchange;
    struct post post;
    struct task task;
    uint64_t start_ms;
};

static void closed_cb(void *data)
{
    const struct test *test = data;

    exchange_release(test->exchange);
}

/* Not from the outbound's own callback, which goes on to use it. */
static void close_run(struct task *task)
{
    struct test *test = container_of(task, struct test, task);

    outbound_close(test->post.outbound, closed_cb, test);
}

static void posted_cb(struct post *post, const struct post_outcome *outcome)
{
    struct test *test = container_of(post, struct test, post);
    bool is_delivered = outcome->result == POST_DELIVERED;

    exchange_answer_json(
        test->exchange, 200,
        json_pack("{s:b, s:o, s:o, s:I}", "delivered", is_delivered, "status",
                  outcome->status != 0 ? json_integer(outcome->status) : json_null(), "error",
                  is_delivered ? json_null() : json_of_text(bytes_of_string(outcome->why.text)),
                  "milliseconds", (json_int_t)(clock_monotonic_ms() - test->start_ms)));
    test->task.run = close_run;
    mailbox_post(&post->worker->mailbox, &test->task);
}

/* Its id is new each time, since receivers drop repetitions, and is no cursor. */
static void make_event(const struct api_call *call, struct catalog_txn *txn, struct event *out)
{
    char cursor[EVENT_CURSOR_SIZE], unique[17];

    *out = (struct event){.time_ms = agreed_time_ms(call->worker), .type = EVENT_TEST};
    event_cursor_format(txn, 0, cursor);
    random_hex(unique, 8);
    snprintf(out->id, sizeof out->id, "%.*s-test%s", CLUSTER_ID_DIGITS, cursor, unique);
    snprintf(out->subject, sizeof out->subject, BYTES_FMT, BYTES_ARG(call->name));
    out->data = json_pack("{s:o, s:o}", "actor", json_of_text(call->actor), "object",
                          json_of_text(call->name));
}

static enum error test_check(struct api_call *call)
{
    struct webhook_record webhook;

    return catalog_webhook(call->txn, call->name, &webhook) == OK
               ? OK
               : api_not_found(call, "webhook", "webhook");
}

static void test_start(struct api_call *call)
{
    struct test *test = call->state;
    struct worker *worker = call->worker;
    struct post_outcome outcome = {.result = POST_FAILED, .why = {"it has just been deleted"}};
    struct webhook_record webhook;
    struct outbound_rules rules;
    struct catalog_txn txn;
    struct event event;
    enum error error;

    outbound_rules_webhooks(worker->self->config, worker->catalog, &rules);
    test->exchange = call->exchange;
    test->start_ms = clock_monotonic_ms();
    test->post = (struct post){
        .worker = worker, .outbound = outbound_open(&worker->loop, &rules), .cb = posted_cb};
    exchange_hold(call->exchange);
    catalog_read(worker->catalog, &txn);
    make_event(call, &txn, &event);
    error = catalog_webhook(&txn, call->name, &webhook);
    error = error != OK ? error : post_start(&test->post, &txn, &webhook, &event, &outcome.why);
    catalog_read_end(&txn);
    event_release(&event);
    if (error != OK) {
        posted_cb(&test->post, &outcome);
    }
}

const struct route routes_webhook_test[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/webhooks/{webhook}/test", ACCESS_OWNER,
              .owned = &webhook_handler, .state_size = sizeof(struct test), .view = test_check,
              .then = test_start),
    {},
};
