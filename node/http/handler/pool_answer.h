#ifndef NODE_HTTP_HANDLER_POOL_ANSWER_H
#define NODE_HTTP_HANDLER_POOL_ANSWER_H

#include "base/error.h"

#include <jansson.h>
#include <uv.h>

/* Answers a rare request whose work blocks, and which must neither wait for a quorum nor queue
 * behind background work. The struct is embedded in the exchange's data. */

struct exchange;

struct pool_answer {
    /* Runs in libuv's pool, where it must not use the exchange. It sets either answer or why. */
    enum error (*run)(struct pool_answer *job);
    /* If run() sets this, it runs in the pool after the response was handed to the connection. */
    void (*afterwards)(struct pool_answer *job);
    json_t *answer;
    struct reason why;
    /* Private. */
    struct exchange *exchange;
    uv_work_t work;
    enum error error;
};

/* Holds the exchange until the end. The response is 200 with the answer, 409 for ERROR_CONFLICT, or
 * that of any other error. */
void pool_answer_start(struct exchange *exchange, struct pool_answer *job);
/* Sends that response at once, for a job that turns out to need no work in the pool. */
void pool_answer_send(struct exchange *exchange, struct pool_answer *job, enum error error);

#endif
