#include "node/remotes/internal.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/route.h"
#include "node/http/error.h"
#include "node/http/error_reason.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "node/remotes/blobs.h"

#include <stdlib.h>

/* The asking member considers this one the fetch owner (node/download/fetch_owner.h). This one
 * never forwards the request, even if it disagrees, so that requests cannot wander. */

struct peer_lookup {
    struct exchange *exchange;
    struct remote_ask ask;
};

static void answered_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct peer_lookup *lookup = container_of(ask, struct peer_lookup, ask);
    struct exchange *exchange = lookup->exchange;
    struct buffer bytes;

    buffer_init(&bytes, REMOTE_ANSWER_MAX + 4096);
    remote_answer_write(&bytes, answer, age_ms);
    exchange_set_header(exchange, REMOTE_STANDING_HEADER, "%s", remote_answer_standing(answer));
    if (answer->error != OK) {
        enum reason_code general = oci_error_of(answer->error, true).reason;

        exchange_set_header(exchange, REASON_HEADER, "%s",
                            reason_code_name(reason_code_or(&answer->why, general)));
    }
    if (buffer_status(&bytes) == OK) {
        exchange_answer(exchange, 200, "application/octet-stream", buffer_view(&bytes));
    } else {
        exchange_fail(exchange, ERROR_TOO_LARGE, NULL);
    }
    buffer_release(&bytes);
    free(lookup);
    exchange_release(exchange);
}

static void get_answer(struct exchange *exchange)
{
    struct bytes repository, reference, given;
    struct peer_lookup *lookup;
    enum remote_lookup kind;
    unsigned flags = REMOTE_ASK_DIRECT;

    if (!remote_lookup_read(exchange_parameter(exchange, "question"), &kind) ||
        !exchange_query(exchange, "repository", 0, &repository) ||
        !exchange_query(exchange, "reference", 0, &reference) ||
        reference.size > REMOTE_REFERENCE_MAX) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"this is not a valid request"});
        return;
    }
    flags |= exchange_query(exchange, "again", 0, &given) ? REMOTE_ASK_REVALIDATE : 0;
    flags |= exchange_query(exchange, "fresh", 0, &given) ? REMOTE_ASK_FRESH : 0;
    lookup = memory_zero(sizeof *lookup);
    lookup->exchange = exchange;
    exchange_hold(exchange);
    remote_ask(exchange_worker(exchange), &lookup->ask, kind, repository, reference, flags,
               answered_cb);
}

static void get_blob(struct exchange *exchange)
{
    struct bytes repository, text, flag;
    struct digest digest;
    uint64_t size;

    if (digest_parse(exchange_parameter(exchange, "digest"), &digest) != OK ||
        !exchange_query(exchange, "repository", 0, &repository) ||
        !exchange_query(exchange, "size", 0, &text) || bytes_to_uint(text, &size) != OK) {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"digest, repository or size is missing"});
        return;
    }
    remote_blob_serve_peer(exchange, repository, &digest, size,
                           exchange_query(exchange, "held", 0, &flag),
                           exchange_query(exchange, "store", 0, &flag));
}

const struct route routes_remote_of_peers[] = {
    ROUTE(HTTP_GET_, "/internal/v1/remote/answers/{question}", ACCESS_PEER, get_answer),
    ROUTE(HTTP_GET_, "/internal/v1/remote/blobs/{digest}", ACCESS_PEER, get_blob),
    {},
};
