/* The link is signed on the first worker, which has the bucket's client and its credentials:
 *
 *   redirect_start() --> sign_run(), on the first worker --> answer_run() */

#include "node/bucket/redirect.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/content/blob_serve.h"
#include "node/core/network.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/network.h"
#include "node/http/response.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

constexpr uint64_t NOT_REDIRECTED_MAX = 64 * 1024 * 1024;
constexpr int LINK_SECONDS = 300;
constexpr unsigned LINK_MAX = 16 * 1024; /* The tokens of roles are long. */

struct redirect {
    struct task task;
    struct exchange *exchange; /* Held; only for its own worker. */
    struct worker *worker;
    struct digest digest;
    struct blob_record record;
    struct buffer link; /* Empty: there is none. */
};

static void answer_run(struct task *task)
{
    struct redirect *redirect = container_of(task, struct redirect, task);
    struct exchange *exchange = redirect->exchange;

    if (redirect->link.size > 0) {
        exchange_set_header(exchange, "Location", "%s", buffer_string(&redirect->link));
        exchange_set_header(exchange, "Cache-Control", "no-store");
        exchange_answer(exchange, 307, NULL, BYTES_NONE);
    } else {
        blob_serve(exchange, &redirect->digest, &redirect->record, false);
    }
    buffer_release(&redirect->link);
    free(redirect);
    exchange_release(exchange);
}

static enum error sign(struct redirect *redirect, struct bucket *bucket, struct reason *why)
{
    const struct object_name name = {redirect->digest, redirect->record.object};
    const struct bucket_record *record = bucket_current(bucket);
    char key[OBJECT_KEY_MAX], endpoint[BUCKET_ENDPOINT_MAX + 1];

    if (record == NULL || bucket_check_up(bucket, why) != OK) {
        return ERROR_UNAVAILABLE;
    }
    object_key(record, &name, key);
    snprintf(endpoint, sizeof endpoint, BYTES_FMT, BYTES_ARG(record->public_endpoint));
    return s3_presign(bucket_s3(bucket), endpoint, key, LINK_SECONDS, &redirect->link, why);
}

/* Without a link, the ordinary pull gives the content or the bucket's reason. */
static void sign_run(struct task *task)
{
    struct redirect *redirect = container_of(task, struct redirect, task);
    struct reason why;

    if (sign(redirect, redirect->worker->bucket, &why) != OK ||
        buffer_status(&redirect->link) != OK) {
        buffer_clear(&redirect->link);
    }
    task->run = answer_run;
    mailbox_post(&redirect->worker->mailbox, task);
}

/* The bucket has other ETags than the digest, and answers several ranges with the whole. */
static bool is_plain_get(const struct exchange *exchange)
{
    return exchange_method(exchange) == HTTP_GET_ && !exchange_is_internal(exchange) &&
           exchange_header(exchange, "If-Match").data == NULL &&
           exchange_header(exchange, "If-None-Match").data == NULL &&
           exchange_header(exchange, "If-Range").data == NULL &&
           bytes_find(exchange_header(exchange, "Range"), ',') < 0;
}

static bool client_is_in(const struct exchange *exchange, struct bytes networks)
{
    while (networks.size > 0) {
        ptrdiff_t comma = bytes_find(networks, ',');
        size_t size = comma < 0 ? networks.size : (size_t)comma;
        struct network network;
        struct reason why;
        char text[64];

        snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(bytes_slice(networks, 0, size)));
        if (network_parse(text, &network, &why) == OK && network_has_client(&network, exchange)) {
            return true;
        }
        networks = bytes_slice(networks, size + 1, networks.size);
    }
    return false;
}

static bool is_due(struct exchange *exchange, const struct blob_record *record)
{
    uint64_t holders[HOLDERS_MAX];
    struct bucket_record bucket;
    struct catalog_txn txn;
    bool is_wanted;

    if (!record->has_object || record->size <= NOT_REDIRECTED_MAX || !is_plain_get(exchange)) {
        return false;
    }
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_wanted = catalog_live_holders(&txn, record, holders) == 0 && catalog_bucket(&txn, &bucket) &&
                client_is_in(exchange, bucket.redirect_networks);
    catalog_read_end(&txn);
    return is_wanted;
}

bool redirect_start(struct exchange *exchange, const struct digest *digest,
                    const struct blob_record *record)
{
    struct redirect *redirect;

    if (!is_due(exchange, record)) {
        return false;
    }
    redirect = memory_zero(sizeof *redirect);
    redirect->task.run = sign_run;
    redirect->exchange = exchange;
    redirect->worker = exchange_worker(exchange);
    redirect->digest = *digest;
    redirect->record = *record;
    buffer_init(&redirect->link, LINK_MAX);
    exchange_hold(exchange);
    mailbox_post(&redirect->worker->first->mailbox, &redirect->task);
    return true;
}
