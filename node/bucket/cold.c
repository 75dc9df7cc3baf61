/* A GET of content that this node gets from the bucket, or from a member's cache:
 *
 *   a range of an object with sums ---> ranges.c
 *   any other range ------------------> a download, once it is complete and right
 *   the whole ------------------------> a download, as it arrives */

#include "node/bucket/cold.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/bucket/loss.h"
#include "node/bucket/origin.h"
#include "node/bucket/put.h"
#include "node/bucket/ranges.h"
#include "node/bucket/reads.h"
#include "node/bucket/retrier.h"
#include "node/bucket/samples.h"
#include "node/content/blob_answer.h"
#include "node/content/blob_range.h"
#include "node/content/blob_serve.h"
#include "node/content/cold.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/fetch.h"
#include "node/download/follow.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* A member's request that this node's disk may not be able to answer. */
struct peer_pull {
    struct blob_resort resort;
    struct exchange *exchange;
    struct follow_options options;
};

/* --- clients ---------------------------------------------------------------------------------- */

static void serve(const struct blob_answer *asked)
{
    struct reads *reads = reads_of(asked->worker);
    struct blob_answer answer = *asked;

    reads->cold.download_pulls++;
    if (answer.parts != NULL) { /* Several ranges get the whole, as RFC 9110 (14.2) allows. */
        answer.parts = NULL;
        answer.range = (struct blob_range){.length = answer.record.size};
    }
    if (answer.range.length < answer.record.size && answer.record.size > PUT_PART_SIZE &&
        answer.record.object != OBJECT_ADOPTED) {
        range_serve(reads, &answer);
    } else {
        reads_follow(reads, &answer);
    }
}

static bool refuse_unreadable(const struct blob_answer *answer)
{
    const struct object_name name = {answer->digest, answer->record.object};
    struct unreadable_object object;
    struct catalog_txn txn;
    struct reason why;
    bool is_unreadable;

    catalog_read(answer->worker->catalog, &txn);
    is_unreadable = catalog_unreadable(&txn, &name, &object);
    catalog_read_end(&txn);
    if (!is_unreadable) {
        return false;
    }
    retrier_wish(answer->worker->bucket, &name.digest);
    reason_set(
        &why,
        "the bucket's object of this blob is unreadable (%s: %s): push the image again, or ask "
        "an administrator to restore it",
        fault_cause_name(object.fault.cause), object.fault.text);
    exchange_fail_later(answer->exchange, DOWNLOAD_RETRY_S, &why);
    return true;
}

static void fetch(struct worker *worker, struct cold_fetch *request)
{
    download_fetch(reads_of(worker)->downloads, worker, READS_NAME, request);
}

/* --- members ---------------------------------------------------------------------------------- */

/* The member checks the digest of the whole itself, so its ranges do not wait for that. */
static void resort_end(struct blob_resort *resort, bool is_needed)
{
    struct peer_pull *pull = container_of(resort, struct peer_pull, resort);
    struct exchange *exchange = pull->exchange;
    struct follow_options *options = &pull->options;
    struct worker *worker = exchange_worker(exchange);

    if (is_needed &&
        blob_range_read(exchange_header(exchange, "Range"), options->size, &options->range) == OK) {
        options->need = reads_need(worker, options->size);
        follow_start(reads_of(worker)->downloads, exchange, options);
    } else if (is_needed) {
        exchange_fail(exchange, ERROR_RANGE, NULL);
    }
    free(pull);
    exchange_release(exchange);
}

/* Never asks another member to download it, so that a request cannot wander. */
static void get_blob(struct exchange *exchange)
{
    struct blob_record record;
    struct peer_pull *pull;
    struct catalog_txn txn;
    struct digest digest;
    struct bytes held;
    bool is_known;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_known = digest_parse(exchange_parameter(exchange, "digest"), &digest) == OK &&
               catalog_blob(&txn, &digest, &record) == OK && record.size > 0;
    catalog_read_end(&txn);
    if (!is_known) {
        exchange_fail(exchange, ERROR_BLOB_UNKNOWN, NULL);
        return;
    }
    pull = memory_zero(sizeof *pull);
    pull->resort.end = resort_end;
    pull->exchange = exchange;
    pull->options =
        (struct follow_options){.repository = READS_NAME,
                                .digest = digest,
                                .size = record.size,
                                .is_direct = true,
                                .only_held = exchange_query(exchange, "held", 0, &held)};
    record.n_holders = 0;
    exchange_hold(exchange);
    blob_serve_or(exchange, &digest, &record, &pull->resort);
}

const struct route routes_cold_of_peers[] = {
    ROUTE(HTTP_GET_, READS_PEER_PATH "{digest}", ACCESS_PEER, get_blob),
    ROUTE(HTTP_GET_, COLD_SAMPLE_PATH "{digest}", ACCESS_PEER, sample_get_for_peer),
    {},
};

/* --- life ------------------------------------------------------------------------------------- */

struct cold *cold_open(struct worker *home)
{
    struct reads *reads = memory_zero(sizeof *reads);

    reads->cold = (struct cold){.serve = serve,
                                .refuse_unreadable = refuse_unreadable,
                                .fetch = fetch,
                                .sample = sample_read,
                                .note_wrong = sample_note_wrong};
    reads->home = home;
    reads->downloads =
        downloads_open(home, &bucket_origin, reads, home->self->config->free_space_mark, SIZE_MAX);
    CHECK(uv_mutex_init(&reads->lock) == 0);
    list_init(&reads->waiting);
    list_init(&reads->losses);
    return &reads->cold;
}

void cold_close(struct cold *cold, void (*closed_cb)(void *data), void *data)
{
    struct reads *reads = container_of(cold, struct reads, cold);

    downloads_close(reads->downloads, closed_cb, data);
    loss_cancel_all(reads);
}

void cold_release(struct cold *cold)
{
    struct reads *reads = container_of(cold, struct reads, cold);

    downloads_release(reads->downloads);
    uv_mutex_destroy(&reads->lock);
    free(reads);
}
