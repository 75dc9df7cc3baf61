/* judge the request --> HEAD, on the first worker --> bucket.adopt in the log --> 204 */

#include "node/api/bucket/adopt.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/operation.h"
#include "node/bucket/bucket.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/view.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/name.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned BODY_MAX = 4096;

struct layer {
    char repository[NAME_MAX_SIZE + 1];
    struct digest digest;
    uint64_t size;
    char key[OBJECT_KEY_MAX];
};

struct search {
    struct layer layer;
    struct exchange *exchange;
    struct worker *worker; /* The worker that runs the exchange. */
    struct task task;
    struct s3_request request;
    enum error error;
    struct reason why;
};

/* Get the key at which the layer would be, if it may be adopted. */
static enum error judge(struct catalog_txn *txn, const struct layer *layer,
                        char key[OBJECT_KEY_MAX], struct reason *why)
{
    struct replication_setting setting;
    struct bucket_record bucket;
    struct blob_record blob;

    if (!catalog_bucket(txn, &bucket)) {
        return fail(why, ERROR_DENIED,
                    "the cluster has no bucket: see `caisson help bucket create`");
    }
    catalog_setting(txn, bytes_of_string(layer->repository), &setting);
    if (setting.store == STORE_DISK) {
        return fail(why, ERROR_DENIED,
                    "%s is stored on disks only: first run `caisson replication update --store "
                    "bucket`, or configure this for its pattern",
                    layer->repository);
    }
    if (layer->size <= OBJECT_SMALL_MAX) {
        return fail(why, ERROR_BLOB_UNKNOWN, "content this small is always kept on the disks");
    }
    object_key(&bucket, &(struct object_name){layer->digest, OBJECT_ADOPTED}, key);
    if (catalog_blob(txn, &layer->digest, &blob) == OK && blob.object == OBJECT_ADOPTED &&
        !blob.has_object) {
        return fail(why, ERROR_BLOB_UNKNOWN, "%s was found damaged or missing", key);
    }
    return OK;
}

/* --- the log ---------------------------------------------------------------------------------- */

static enum error adopt(struct api_call *call)
{
    const struct layer *layer = call->state;
    char key[OBJECT_KEY_MAX] = "";
    enum error error = judge(call->txn, layer, key, call->why);

    if (error == OK && strcmp(key, layer->key) != 0) {
        error = fail(call->why, ERROR_UNAVAILABLE, "the bucket's adopt_prefix changed: try again");
    }
    if (error == OK) {
        command_bucket_adopt(call->command, call->id, call->actor,
                             bytes_of_string(layer->repository), &layer->digest, layer->size);
    }
    return error;
}

static void found_run(struct task *task)
{
    static const struct api_operation adoption = {.state_size = sizeof(struct layer),
                                                  .change = adopt};
    struct search *search = container_of(task, struct search, task);

    if (search->error != OK) {
        exchange_fail(search->exchange, search->error, &search->why);
    } else if (!exchange_is_gone(search->exchange)) {
        api_continue(search->exchange, &adoption, NULL, &search->layer);
    }
    exchange_release(search->exchange);
    free(search);
}

/* --- the bucket, on the first worker ---------------------------------------------------------- */

static void search_end(struct search *search, enum error error)
{
    search->error = error;
    search->task.run = found_run;
    mailbox_post(&search->worker->mailbox, &search->task);
}

/* A bare 404 proves nothing, but it only makes the client send the layer. */
static void head_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct search *search = request->data;
    const struct layer *layer = &search->layer;

    if (request->result == S3_BARE_404) {
        error = fail(&search->why, ERROR_BLOB_UNKNOWN, "the bucket has no %s", layer->key);
    } else if (error != OK) {
        error =
            fail(&search->why, error == ERROR_DENIED ? error : ERROR_UNAVAILABLE, "%s", why->text);
        reason_prefix(&search->why, "the bucket");
    } else if (request->size != layer->size) {
        error = fail(&search->why, ERROR_BLOB_UNKNOWN, "%s has %" PRIu64 " bytes, not %" PRIu64,
                     layer->key, request->size, layer->size);
    }
    search_end(search, error);
}

static void search_run(struct task *task)
{
    static const struct s3_events events = {.done = head_cb};
    struct search *search = container_of(task, struct search, task);
    struct bucket *bucket = search->worker->first->bucket;
    enum error error = bucket_check_up(bucket, &search->why);

    if (error != OK) {
        search_end(search, error);
        return;
    }
    search->request.data = search;
    s3_send(bucket_s3(bucket), &search->request,
            &(struct s3_ask){.operation = S3_HEAD, .key = search->layer.key}, &events);
}

/* --- the request ------------------------------------------------------------------------------ */

static enum error read_layer(struct exchange *exchange, const json_t *body, struct layer *out,
                             struct reason *why)
{
    static const char *const allowed[] = {"repository", "digest", "size", NULL};
    struct bytes repository = exchange_repository(exchange, json_member_bytes(body, "repository"));
    int64_t size = json_member_int(body, "size", -1);
    enum error error = document_check_members(body, "the layer", allowed, NULL, why);

    if (error != OK) {
        return error;
    }
    if (!repository_name_is_valid(repository) || size < 0 ||
        digest_parse(json_member_bytes(body, "digest"), &out->digest) != OK) {
        return fail(why, ERROR_INVALID, "specify the layer's repository, digest and size in bytes");
    }
    snprintf(out->repository, sizeof out->repository, BYTES_FMT, BYTES_ARG(repository));
    out->size = (uint64_t)size;
    return OK;
}

static void body_cb(struct exchange *exchange, struct bytes text)
{
    struct search *search = memory_zero(sizeof *search);
    struct catalog_txn txn;
    json_t *body = NULL;
    enum error error = json_parse(text, BODY_MAX, &body, &search->why);

    search->exchange = exchange;
    search->worker = exchange_worker(exchange);
    error = error != OK ? error : read_layer(exchange, body, &search->layer, &search->why);
    json_decref(body);
    if (error == OK) {
        catalog_read(search->worker->catalog, &txn);
        error = judge(&txn, &search->layer, search->layer.key, &search->why);
        catalog_read_end(&txn);
    }
    if (error != OK) {
        exchange_fail(exchange, error, &search->why);
        free(search);
        return;
    }
    exchange_hold(exchange);
    search->task.run = search_run;
    mailbox_post(&search->worker->first->mailbox, &search->task);
}

static void post_adopt(struct exchange *exchange)
{
    exchange_read_body_fresh(exchange, BODY_MAX, body_cb);
}

const struct route routes_bucket_adopt[] = {
    ROUTE(HTTP_POST_, "/api/v1/bucket/adopt", ACCESS_ADMIN, post_adopt),
    {},
};
