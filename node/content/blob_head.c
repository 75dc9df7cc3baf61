#include "node/content/blob_head.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/blob_answer.h"
#include "node/content/confirmation.h"
#include "node/content/content.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/blobs/read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"

#include <stdlib.h>

struct head {
    struct exchange *exchange;
    struct worker *worker;
    struct digest digest;
    struct blob_record record;
    struct pool_work work;
    bool is_here;
};

void blob_head_found(struct exchange *exchange, const struct digest *digest,
                     const struct blob_record *record)
{
    blob_answer_headers(exchange, digest);
    exchange_start(exchange, 200, "application/octet-stream", (int64_t)record->size);
    exchange_end(exchange);
}

static void answer_lost(struct exchange *exchange)
{
    exchange_fail(exchange, ERROR_BLOB_UNKNOWN,
                  &(struct reason){"no node has a good copy of this blob: push it again"});
}

static void end(struct head *head, bool is_found)
{
    if (is_found) {
        blob_head_found(head->exchange, &head->digest, &head->record);
    } else {
        answer_lost(head->exchange);
    }
    exchange_release(head->exchange);
    free(head);
}

static void confirmed_cb(void *data, const struct copy_evidence *evidence, const struct reason *)
{
    end(data, evidence != NULL);
}

static void look_work(struct pool_work *work)
{
    struct head *head = container_of(work, struct head, work);

    head->is_here = blob_has_size(head->worker->content->blobs, &head->digest, head->record.size);
}

static void look_cb(struct pool_work *work)
{
    struct head *head = container_of(work, struct head, work);

    if (head->is_here) {
        end(head, true);
        return;
    }
    (void)confirmation_start(&(struct confirmation_options){.worker = head->worker,
                                                            .digest = head->digest,
                                                            .goal = CONFIRM_FILE,
                                                            .is_quick = true,
                                                            .cb = confirmed_cb,
                                                            .data = head});
}

void blob_head_check(struct exchange *exchange, const struct digest *digest,
                     const struct blob_record *record)
{
    struct worker *worker = exchange_worker(exchange);
    struct head *head;

    if (record->n_holders == 0 && !blob_needs_no_holder(record)) {
        answer_lost(exchange);
        return;
    }
    if (blob_needs_no_holder(record) || record->is_replaceable ||
        !members_contain(record->holders, record->n_holders, peers_self(worker->peers))) {
        blob_head_found(exchange, digest, record);
        return;
    }
    head = memory_zero(sizeof *head);
    *head =
        (struct head){.exchange = exchange, .worker = worker, .digest = *digest, .record = *record};
    exchange_hold(exchange);
    pool_start(&worker->loop, &head->work, look_work, look_cb);
}
