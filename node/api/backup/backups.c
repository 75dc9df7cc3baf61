#include "node/api/backup/backups.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/backup/state.h"
#include "node/api/operation.h"
#include "node/content/blob_serve.h"
#include "node/content/content.h"
#include "node/core/config.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/file.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/machine/inventory.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Written between two checks of the free space. */
constexpr uint64_t SPACE_CHECK_BYTES = 8 * 1024 * 1024;

/* --- begin, extend, end ----------------------------------------------------------------------- */

static enum error backup_put(struct api_call *call)
{
    static const char *const allowed[] = {"for", NULL};
    static const char place[] = "the backup";
    uint64_t for_ms = 0;
    enum error error = api_check_members(call, place, allowed);

    error = error != OK ? error : document_duration(call->body, place, "for", &for_ms, call->why);
    if (error == ERROR_NOT_FOUND || (error == OK && for_ms == 0)) {
        return fail(
            call->why, ERROR_INVALID,
            "%s: specify how long it may pause garbage collection, such as {\"for\": \"1h\"}",
            place);
    }
    if (error == OK) {
        command_backup_put(call->command, call->id, call->actor, call->name, for_ms, false);
    }
    return error;
}

static enum error backup_delete(struct api_call *call)
{
    bool is_partial = bytes_equal_string(api_query(call, "partial"), "true");
    bool is_complete = bytes_equal_string(api_query(call, "complete"), "true");
    struct bucket_record bucket;

    if (is_partial && is_complete) {
        return fail(call->why, ERROR_INVALID, "a backup is either complete or partial");
    }
    if (is_partial) {
        command_backup_partial(call->command, call->id, call->actor, call->name,
                               catalog_bucket(call->txn, &bucket) ? bucket.keep_deleted_ms : 0);
    } else {
        command_backup_put(call->command, call->id, call->actor, call->name, 0, is_complete);
    }
    return OK;
}

/* --- the state -------------------------------------------------------------------------------- */

/* The state is first written to an unnamed file: a catalog view must not stay open while a slow
 * client reads. */
struct state_copy {
    struct exchange *exchange;
    struct catalog_view *view;
    uint64_t index, size, next_check;
    bool has_inventory;
    uint64_t time_ms;     /* When the view was opened. */
    uint64_t state_size;  /* Without the inventory. */
    struct hasher hasher; /* Computes the digest of the state. */
    int fd;
    enum error error;
    struct reason why;
};

static enum error copy_sink(void *data, struct bytes piece)
{
    struct state_copy *copy = data;
    const struct worker *worker = exchange_worker(copy->exchange);
    enum error error = OK;

    if (background_is_canceled()) {
        return fail(&copy->why, ERROR_CANCELED, "the client has left");
    }
    if (copy->size >= copy->next_check) {
        copy->next_check = copy->size + SPACE_CHECK_BYTES;
        /* A stopping node does not wait for it: another node, or a later request, provides the
         * state. */
        error = self_is_draining(worker->self)
                    ? fail(&copy->why, ERROR_UNAVAILABLE, "this node is stopping: try again")
                    : blob_store_has_room(worker->content->blobs,
                                          worker->self->config->free_space_mark, SPACE_CHECK_BYTES,
                                          &copy->why);
    }
    if (error == OK) {
        error = durable_write_at(copy->fd, piece, copy->size, &copy->why);
    }
    copy->size += piece.size;
    return error;
}

static enum error state_sink(void *data, struct bytes piece)
{
    struct state_copy *copy = data;

    hasher_update(&copy->hasher, piece);
    return copy_sink(copy, piece);
}

static enum error open_nameless(const char *directory, int *fd, struct reason *why)
{
    char path[PATH_MAX];

    *fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (*fd >= 0) {
        return OK;
    }
    /* Some file systems have no unnamed files. */
    if (snprintf(path, sizeof path, "%s/uploads/backup-XXXXXX", directory) >= (int)sizeof path) {
        return fail(why, ERROR_INVALID, "the path of the data directory is too long");
    }
    *fd = mkostemp(path, O_CLOEXEC);
    if (*fd < 0) {
        return fail_errno(why, errno, "create a file in %s/uploads", directory);
    }
    unlink(path);
    return OK;
}

static void copy_run(void *data)
{
    struct state_copy *copy = data;
    const struct worker *worker = exchange_worker(copy->exchange);
    struct reason why = {""};
    struct digest state;

    hasher_init(&copy->hasher, DIGEST_SHA256);
    copy->error = open_nameless(worker->self->config->data_dir, &copy->fd, &copy->why);
    if (copy->error == OK) {
        copy->error = backup_state_write(copy->view, state_sink, copy, &why);
        if (copy->error != OK && copy->why.text[0] == '\0') {
            copy->why = why;
        }
    }
    hasher_peek(&copy->hasher, &state);
    copy->state_size = copy->size;
    if (copy->error == OK && copy->has_inventory) {
        copy->error =
            inventory_write(catalog_view_txn(copy->view), copy->time_ms, &state, copy_sink, copy);
    }
}

static void copy_done(void *data)
{
    struct state_copy *copy = data;
    struct exchange *exchange = copy->exchange;

    catalog_view_close(copy->view);
    if (copy->error == OK && !exchange_is_gone(exchange)) {
        exchange_set_index(exchange, copy->index);
        if (copy->has_inventory) {
            exchange_set_header(exchange, STATE_SIZE_HEADER, "%llu",
                                (unsigned long long)copy->state_size);
        }
        exchange_start(exchange, 200, "application/octet-stream", (int64_t)copy->size);
        exchange_send_file(exchange, copy->fd, 0, copy->size, NULL);
    } else {
        if (copy->fd >= 0) {
            file_close_in_pool(&exchange_worker(exchange)->loop, copy->fd);
        }
        if (copy->error != OK) {
            exchange_fail(exchange, copy->error, &copy->why);
        }
    }
    exchange_release(exchange);
    free(copy);
}

static void answer_state(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct backup_record backup;
    struct state_copy *copy;
    struct catalog_txn txn;
    struct bytes inventory;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = catalog_backup(&txn, exchange_parameter(exchange, "backup"),
                           stamp_now(&txn, agreed_time_ms(worker)), &backup);
    catalog_read_end(&txn);
    if (error != OK) {
        exchange_fail(exchange, error,
                      &(struct reason){"no such backup is in progress: start it with PUT, which "
                                       "protects its content from garbage collection"});
        return;
    }
    copy = memory_zero(sizeof *copy);
    copy->exchange = exchange;
    copy->fd = -1;
    copy->error = ERROR_CANCELED; /* Unless copy_run() is called. */
    copy->has_inventory = exchange_query(exchange, "inventory", 0, &inventory) &&
                          bytes_equal_string(inventory, "true");
    copy->time_ms = agreed_time_ms(worker);
    copy->view = catalog_view_open(worker->catalog, &copy->index);
    exchange_hold(exchange);
    exchange_await_background(exchange, false, copy_run, copy_done, copy);
}

static void get_state(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer_state);
}

/* --- content ---------------------------------------------------------------------------------- */

/* Remove nodes to which connections just failed: the backup retries content that only they have at
 * the end. */
static void forget_down(const struct worker *worker, struct blob_record *record)
{
    uint64_t self = peers_self(worker->peers);
    size_t n = 0;

    for (size_t i = 0; i < record->n_holders; i++) {
        if (record->holders[i] == self || !peers_is_down(worker->peers, record->holders[i])) {
            record->holders[n++] = record->holders[i];
        }
    }
    if (n == 0) { /* There are holders, so the content is not lost. */
        record->holders[n++] = self;
    }
    record->n_holders = n;
}

/* False: this node does not know the blob. Answer at once if no node has it (unknown) or its
 * holders cannot be reached (unavailable): a backup must not wait for each such blob. */
static bool serve(struct exchange *exchange, const struct digest *digest)
{
    struct blob_record record;
    struct catalog_txn txn;
    enum error error;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = catalog_blob(&txn, digest, &record);
    if (error == OK) {
        uint64_t live[HOLDERS_MAX];

        record.n_holders = catalog_live_holders(&txn, &record, live);
        memcpy(record.holders, live, record.n_holders * sizeof live[0]);
    }
    catalog_read_end(&txn);
    if (error != OK) {
        return false;
    }
    if (record.n_holders == 0 && !blob_needs_no_holder(&record)) {
        exchange_fail(exchange, ERROR_BLOB_UNKNOWN,
                      &(struct reason){"no node has a good copy of this content any more"});
    } else {
        forget_down(exchange_worker(exchange), &record);
        blob_serve_uncached(exchange, digest, &record);
    }
    return true;
}

static void answer_blob(struct exchange *exchange)
{
    struct digest digest;

    if (digest_parse(exchange_parameter(exchange, "digest"), &digest) != OK ||
        !serve(exchange, &digest)) {
        exchange_fail(exchange, ERROR_BLOB_UNKNOWN,
                      &(struct reason){"the cluster no longer has this content"});
    }
}

/* The state may come from a node that was ahead of this one. */
static void get_blob(struct exchange *exchange)
{
    struct digest digest;

    if (digest_parse(exchange_parameter(exchange, "digest"), &digest) != OK) {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"not a sha256 or sha512 digest with lower-case hex digits"});
    } else if (!serve(exchange, &digest)) {
        exchange_read_fresh(exchange, FRESH_LATEST, answer_blob);
    }
}

const struct route routes_backups[] = {
    API_ROUTE(HTTP_PUT_, "/api/v1/backups/{backup}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .change = backup_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/backups/{backup}", ACCESS_ADMIN, .change = backup_delete),
    ROUTE(HTTP_GET_, "/api/v1/backups/{backup}/state", ACCESS_ADMIN, get_state),
    ROUTE(HTTP_GET_, "/api/v1/backups/{backup}/blobs/{digest}", ACCESS_ADMIN, get_blob),
    {},
};
