#include "node/http/handler/cluster_key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/propose.h"
#include "node/http/response.h"
#include "promotion/evidence/signature.h"
#include "raft/consensus.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdlib.h>

struct key_request {
    struct exchange *exchange;
    void (*cb)(struct exchange *exchange);
    struct control_propose propose;
};

void key_command(struct buffer *out, struct bytes actor, key_encoder encode)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    struct command_id id;

    signature_make_key(private_key, public_key);
    command_id_make(&id);
    encode(out, &id, actor, bytes_of(private_key, sizeof private_key),
           bytes_of(public_key, sizeof public_key));
    memory_wipe(private_key, sizeof private_key);
}

static void made_cb(struct control_propose *propose, enum error error,
                    const struct command_result *result)
{
    struct key_request *request = container_of(propose, struct key_request, propose);
    struct exchange *exchange = request->exchange;

    if (error != OK || result->error != OK) {
        exchange_fail(exchange, error != OK ? error : result->error,
                      error != OK ? propose->why : &result->why);
    } else if (!exchange_is_gone(exchange)) {
        request->cb(exchange);
    }
    free(request);
    exchange_release(exchange);
}

/* Propose a new key, then continue the request with cb: the cluster then has a key, this one or an
 * earlier one. After an error, the exchange is answered and cb is not called. */
static void cluster_key_ensure(struct exchange *exchange, key_encoder encode,
                               void (*cb)(struct exchange *exchange))
{
    struct key_request *request = memory_zero(sizeof *request);

    request->exchange = exchange;
    request->cb = cb;
    buffer_init(&request->propose.bytes, COMMAND_SIZE_MAX);
    key_command(&request->propose.bytes, exchange_actor(exchange), encode);
    exchange_hold(exchange);
    exchange_propose(exchange, &request->propose, made_cb);
}

void cluster_token_key_ensure(struct exchange *exchange, void (*cb)(struct exchange *exchange))
{
    struct worker *worker = exchange_worker(exchange);
    struct catalog_txn txn;
    bool is_fresh;

    catalog_read(worker->catalog, &txn);
    is_fresh = !catalog_token_key_is_due(&txn, stamp_now(&txn, agreed_time_ms(worker)));
    catalog_read_end(&txn);
    if (is_fresh) {
        cb(exchange);
    } else {
        cluster_key_ensure(exchange, command_token_key_put, cb);
    }
}
