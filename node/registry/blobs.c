/* /v2/{name}/blobs/{digest}. A repository has a blob if the catalog has a link to it. This node may
 * not have applied a new link yet, so before a 404 it checks again after a read-index round. */

#include "node/registry/registry.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/bucket/redirect.h"
#include "node/content/blob_serve.h"
#include "node/content/grace_keep.h"
#include "node/core/control/control.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/applied_wait.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/propose.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/handler/write_rule.h"
#include "node/http/response.h"
#include "node/http/view.h"
#include "node/registry/cached.h"
#include "node/registry/elsewhere.h"
#include "node/registry/request.h"
#include "node/registry/upload_room.h"
#include "node/registry/uploads.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <stdlib.h>

static bool digest_parameter(struct exchange *exchange, struct digest *out)
{
    struct bytes text = exchange_parameter(exchange, "digest");

    if (digest_parse(text, out) == OK) {
        return true;
    }
    exchange_fail_as(exchange, 400, "DIGEST_INVALID", NULL,
                     "not a sha256 or sha512 digest with lower-case hex digits");
    return false;
}

/* ERROR_DENIED with why: a rule forbids the pull. */
static enum error blob_lookup(struct exchange *exchange, const struct digest *digest,
                              struct blob_record *out, struct reason *why)
{
    struct worker *worker = exchange_worker(exchange);
    struct pullable found;
    struct catalog_txn txn;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = pullable_find(worker, &txn, exchange_parameter(exchange, "name"), PULLABLE_BLOB, digest,
                          &found, why);
    if (error == OK) {
        *out = found.blob;
        catalog_set_index(exchange, &txn);
    }
    catalog_read_end(&txn);
    return error;
}

/* A HEAD must extend the blob's grace period: clients do not upload blobs that exist. */
struct promise {
    struct exchange *exchange;
    struct digest digest;
    struct blob_record record;
    struct grace_keep keep;
};

static void promise_cb(struct grace_keep *keep)
{
    struct promise *promise = container_of(keep, struct promise, keep);
    struct exchange *exchange = promise->exchange;

    if (keep->status == OK) {
        blob_serve(exchange, &promise->digest, &promise->record, false);
    } else if (keep->status == ERROR_BLOB_UNKNOWN) {
        exchange_fail(exchange, keep->status,
                      &(struct reason){"the repository no longer has this blob"});
    } else if (keep->status == ERROR_FULL) {
        exchange_fail(exchange, keep->status,
                      &(struct reason){"the leader has no space to record that the blob is kept"});
    } else {
        exchange_fail(
            exchange, keep->status,
            &(struct reason){
                "this node cannot guarantee that the blob is kept: no quorum or no leader"});
    }
    free(promise);
    exchange_release(exchange);
}

/* Remember what a HEAD request has found. Returns true if its grace period must be renewed, too. */
static bool note_head(struct exchange *exchange, const struct digest *digest)
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes name = exchange_parameter(exchange, "name");
    struct catalog_txn txn;
    bool is_short;

    catalog_read(worker->catalog, &txn);
    grace_note_head(worker, &txn, exchange_actor(exchange), name, digest);
    is_short = grace_is_short(worker, &txn, name, digest);
    catalog_read_end(&txn);
    return is_short;
}

static void answer_blob(struct exchange *exchange, const struct digest *digest,
                        const struct blob_record *record)
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes name = exchange_parameter(exchange, "name");
    struct promise *promise;

    if (redirect_start(exchange, digest, record)) {
        return;
    }
    if (exchange_method(exchange) != HTTP_HEAD_ || !note_head(exchange, digest)) {
        blob_serve(exchange, digest, record, false);
        return;
    }
    promise = memory_zero(sizeof *promise);
    promise->exchange = exchange;
    promise->digest = *digest;
    promise->record = *record;
    exchange_hold(exchange);
    grace_keep_start(worker, &promise->keep, name, digest, promise_cb);
}

static void blob_get_handler(struct exchange *exchange)
{
    struct reason why = {"the repository has no such blob"};
    struct blob_record record;
    struct digest digest;
    enum error error;

    if (!digest_parameter(exchange, &digest) || cached_blob_get(exchange, &digest)) {
        return;
    }
    error = blob_lookup(exchange, &digest, &record, &why);
    if (error == OK) {
        answer_blob(exchange, &digest, &record);
    } else if (error == ERROR_DENIED) {
        exchange_fail(exchange, error, &why);
    } else if (content_find_elsewhere(exchange)) {
        blob_get_handler(exchange);
    } else if (!exchange_view_is(exchange, FRESH_LATEST)) {
        exchange_read_fresh(exchange, FRESH_LATEST, blob_get_handler);
    } else {
        exchange_fail(exchange, ERROR_BLOB_UNKNOWN, &why);
    }
}

/* --- DELETE ---------------------------------------------------------------------------------- */

struct unlink_request {
    struct exchange *exchange;
    struct digest digest;
    struct control_propose propose;
};

static void unlinked_cb(void *data)
{
    struct exchange *exchange = data;

    exchange_answer(exchange, 202, NULL, BYTES_NONE);
    exchange_release(exchange);
}

static void unlink_cb(struct control_propose *propose, enum error error,
                      const struct command_result *result)
{
    struct unlink_request *request = container_of(propose, struct unlink_request, propose);
    struct exchange *exchange = request->exchange;

    if (error == OK && result->error == OK) {
        exchange_set_index(exchange, result->index);
        applied_wait_start(exchange_worker(exchange), result->index, unlinked_cb, exchange);
        free(request);
        return;
    }
    if (error != OK) {
        exchange_fail(exchange, error, propose->why);
    } else if (result->error == ERROR_PROMOTION_ONLY) {
        write_rule_refuse(exchange, result->why.text);
    } else if (result->error == ERROR_DENIED) { /* A manifest refers to it. */
        exchange_fail_referred(exchange, &request->digest, result);
    } else {
        exchange_fail(exchange, result->error, &result->why);
    }
    free(request);
    exchange_release(exchange);
}

static void blob_delete_handler(struct exchange *exchange)
{
    struct unlink_request *request;
    struct command_id id;
    struct digest digest;

    if (!digest_parameter(exchange, &digest) ||
        !write_rule_lets_change(exchange, blob_delete_handler)) {
        return;
    }
    request = memory_zero(sizeof *request);
    request->exchange = exchange;
    request->digest = digest;
    command_id_make(&id);
    buffer_init(&request->propose.bytes, COMMAND_SIZE_MAX);
    command_blob_unlink(&request->propose.bytes, &id, exchange_actor(exchange),
                        exchange_parameter(exchange, "name"), &digest);
    exchange_hold(exchange);
    exchange_propose(exchange, &request->propose, unlink_cb);
}

const struct route routes_blobs[] = {
    ROUTE(HTTP_POST_, "/v2/{name}/blobs/uploads/", ACCESS_PUSH, upload_body_handler),
    ROUTE(HTTP_PATCH_, "/v2/{name}/blobs/uploads/{uuid}", ACCESS_PUSH, upload_body_handler),
    ROUTE(HTTP_PUT_, "/v2/{name}/blobs/uploads/{uuid}", ACCESS_PUSH, upload_body_handler),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/v2/{name}/blobs/uploads/{uuid}", ACCESS_PUSH,
          upload_get_handler),
    /* Cancelling an upload needs only push, because clients request no other scope for it. */
    ROUTE(HTTP_DELETE_, "/v2/{name}/blobs/uploads/{uuid}", ACCESS_PUSH, upload_delete_handler),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/v2/{name}/blobs/{digest}", ACCESS_PULL, blob_get_handler),
    ROUTE(HTTP_DELETE_, "/v2/{name}/blobs/{digest}", ACCESS_DELETE, blob_delete_handler),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/mirror/v2/{name}/blobs/{digest}", ACCESS_PULL,
          blob_get_handler),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/mirror/{remote}/v2/{name}/blobs/{digest}", ACCESS_PULL,
          blob_get_handler),
    {},
};
