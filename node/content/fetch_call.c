#include "node/content/fetch_call.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int WAIT_MS = 5000;
constexpr unsigned WAIT_SIZE = 8 * 1024 *
                               1024; /* Less is fetched too quickly to be worth asking twice. */

static void call_done(struct peer_request *request, enum error, const struct reason *)
{
    free(request);
}

static void call_one(struct worker *worker, uint64_t member, const struct digest *digest,
                     uint64_t index)
{
    static const struct peer_events events = {.done = call_done};
    struct peer_request *request = memory_zero(sizeof *request);
    char target[80 + DIGEST_TEXT_MAX], text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    snprintf(target, sizeof target, "/internal/v1/blobs/%s/fetch?index=%" PRIu64, text, index);
    peer_request_init(request, member, "POST", target, &events);
    peer_request_start(worker->peers, request);
}

void fetch_call(struct worker *worker, const struct session *session, uint64_t index)
{
    unsigned copies = replication_setting_of(worker, bytes_of_string(session->repository)).copies;
    struct blob_record record = {};
    struct catalog_txn txn;
    uint64_t ids[MEMBERS_MAX];
    size_t n;

    catalog_read(worker->catalog, &txn);
    if (catalog_blob(&txn, &session->digest, &record) != OK) { /* This node may be behind. */
        record.slot = placement_slot(bytes_of_string(session->uuid));
    }
    catalog_read_end(&txn);
    n = members_for(worker, record.slot, ids);
    for (size_t i = 0; i < n && i < copies; i++) {
        if (ids[i] != peers_self(worker->peers) && !peers_avoids(worker->peers, ids[i]) &&
            !members_contain(session->holders, session->n_holders, ids[i]) &&
            !members_contain(record.holders, record.n_holders, ids[i])) {
            call_one(worker, ids[i], &session->digest, index);
        }
    }
}

bool blob_is_just_pushed(struct worker *worker, const struct blob_record *blob)
{
    uint64_t now_ms = agreed_stamp_ms(worker);

    return blob->size >= WAIT_SIZE && now_ms >= blob->created_ms &&
           now_ms - blob->created_ms < WAIT_MS;
}

bool fetch_can_wait(struct worker *worker, const struct blob_record *blob, const uint64_t *holders,
                    size_t n)
{
    size_t n_up = 0;

    for (size_t i = 0; i < n; i++) {
        n_up += !peers_avoids(worker->peers, holders[i]) &&
                !peers_is_far(worker->peers, holders[i]);
    }
    return n_up >= 2 && blob_is_just_pushed(worker, blob);
}
