/* Content between nodes, and a node's progress. Uploads of other nodes are sessions in this node's
 * table like those of clients, bound to the sending node; their bytes are not forwarded. */

#include "node/api/content/content.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hex.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/access/access.h"
#include "node/access/directory_login.h"
#include "node/access/guess_tally.h"
#include "node/access/lockout_guard.h"
#include "node/access/logins.h"
#include "node/api/cluster/client_addresses.h"
#include "node/content/blob_serve.h"
#include "node/content/content.h"
#include "node/content/copy_check.h"
#include "node/content/copy_time.h"
#include "node/content/fetch_call.h"
#include "node/content/repair.h"
#include "node/content/replicate.h"
#include "node/content/upload_request.h"
#include "node/content/uploads.h"
#include "node/content/uploads_left.h"
#include "node/content/wanted_copies.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/restart_wait.h"
#include "node/http/response.h"
#include "store/blobs/marks.h"
#include "store/blobs/read.h"
#include "store/blobs/upload.h"
#include "store/catalog/content/holders.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

static bool internal_digest(struct exchange *exchange, struct bytes text, struct digest *out)
{
    if (digest_parse(text, out) == OK) {
        return true;
    }
    exchange_fail(exchange, ERROR_DIGEST, &(struct reason){"not a digest"});
    return false;
}

/* Adopt the log's time from the request before this node reports content as present
 * (store/blobs/marks.h). */
static void hear_time(struct exchange *exchange)
{
    uint64_t time_ms;

    if (bytes_to_uint(exchange_header(exchange, LOG_TIME_HEADER), &time_ms) == OK) {
        blob_store_set_log_time(exchange_worker(exchange)->content->blobs, time_ms);
    }
}

/* --- whole blobs ----------------------------------------------------------------------------- */

struct stat_work {
    struct pool_work work;
    struct exchange *exchange;
    struct digest digest;
    uint64_t size;
    enum error status;
};

static void stat_work(struct pool_work *work)
{
    struct stat_work *stat = container_of(work, struct stat_work, work);
    int fd;

    stat->status = blob_open(exchange_worker(stat->exchange)->content->blobs, &stat->digest, &fd,
                             &stat->size, NULL);
    if (stat->status == OK) {
        close(fd);
    }
}

/* A peer asks because the log lists this node as a holder. If the log does not, a push or a release
 * may be under way, and nothing is wrong. The repair looks for the file again before it reports. */
static void report_missing(struct worker *worker, const struct digest *digest)
{
    if (worker->content->repair != NULL && is_held_here(worker, digest)) {
        repair_note_missing(worker->content->repair, digest);
    }
}

/* Only looks for a local copy, and never asks holders, so that a request cannot wander from node to
 * node. */
static void stat_work_cb(struct pool_work *work)
{
    struct stat_work *stat = container_of(work, struct stat_work, work);
    struct blob_record record = {.size = stat->size};

    if (stat->status == ERROR_NOT_FOUND || stat->status == ERROR_CORRUPT) {
        report_missing(exchange_worker(stat->exchange), &stat->digest);
    }
    if (stat->status == OK) {
        blob_serve(stat->exchange, &stat->digest, &record, true);
    } else {
        exchange_fail(stat->exchange,
                      stat->status == ERROR_NOT_FOUND ? ERROR_BLOB_UNKNOWN : stat->status, NULL);
    }
    exchange_release(stat->exchange);
    free(stat);
}

static void get_blob(struct exchange *exchange)
{
    struct stat_work *stat;
    struct digest digest;

    if (!internal_digest(exchange, exchange_parameter(exchange, "digest"), &digest)) {
        return;
    }
    if (exchange_header(exchange, FETCH_CAN_WAIT_HEADER).size > 0 &&
        uploads_are_streaming(exchange_worker(exchange)->content->uploads)) {
        exchange_answer(exchange, FETCH_LATER, NULL, BYTES_NONE);
        return;
    }
    stat = memory_zero(sizeof *stat);
    stat->exchange = exchange;
    stat->digest = digest;
    exchange_hold(exchange);
    pool_start(&exchange_worker(exchange)->loop, &stat->work, stat_work, stat_work_cb);
}

struct check_request {
    struct copy_check check;
    struct exchange *exchange;
};

static bool is_check_wanted(struct copy_check *check)
{
    return !exchange_is_gone(container_of(check, struct check_request, check)->exchange);
}

static void checked_cb(struct copy_check *check, enum error error)
{
    struct check_request *request = container_of(check, struct check_request, check);

    exchange_answer(request->exchange, error == OK ? 204 : 410, NULL, BYTES_NONE);
    exchange_release(request->exchange);
    free(request);
}

/* See node/content/copy_check.h. */
static void get_check(struct exchange *exchange)
{
    struct copy_check check = {
        .worker = exchange_worker(exchange), .is_wanted = is_check_wanted, .cb = checked_cb};
    struct check_request *request;
    struct bytes quick;

    if (!internal_digest(exchange, exchange_parameter(exchange, "digest"), &check.digest)) {
        return;
    }
    if (exchange_query(exchange, "quick", 0, &quick) &&
        bytes_to_uint(quick, &check.quick_size) != OK) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"quick must be a size in bytes"});
        return;
    }
    request = memory_zero(sizeof *request);
    *request = (struct check_request){check, exchange};
    exchange_hold(exchange);
    copy_check_start(&request->check);
}

static void commit_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct upload_request *request = data;

    request->session->state = SESSION_SPENT;
    if (error != OK) {
        upload_request_fail(request, error, why);
    } else {
        FAILPOINT("copy.before_answer");
        upload_request_answer(request, 201);
        FAILPOINT("copy.after_answer");
    }
}

static void commit_start(struct upload_request *request)
{
    upload_finish(request->session->upload, &request->worker->loop, upload_request_content(request),
                  &request->digest, commit_cb, request);
}

static void put_blob(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct upload_request *request;
    struct session *session;
    struct digest digest;
    struct reason why;
    int64_t size = exchange_content_length(exchange);
    enum error error;

    hear_time(exchange);
    if (!internal_digest(exchange, exchange_parameter(exchange, "digest"), &digest)) {
        return;
    }
    error = session_create_copy(worker->content->uploads, exchange_actor(exchange),
                                size >= 0 && size <= (int64_t)REPLICATE_SIZE_MAX, &session, &why);
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    request = upload_request_create(exchange, session);
    request->digest = digest;
    upload_request_body(request, false, commit_start);
}

/* --- uploads in pieces ----------------------------------------------------------------------- */

static void append_stored(struct upload_request *request)
{
    upload_request_answer(request, 202);
}

static void put_upload(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct session *session;
    struct bytes text;
    struct reason why;
    uint64_t offset;
    enum error error;

    if (!exchange_query(exchange, "offset", 0, &text) || bytes_to_uint(text, &offset) != OK) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"offset is missing"});
        return;
    }
    error = session_adopt(worker->content->uploads, exchange_parameter(exchange, "id"),
                          exchange_actor(exchange), exchange_header(exchange, UPLOAD_USER_HEADER),
                          exchange_header(exchange, UPLOAD_REPOSITORY_HEADER), &session, &why);
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    if (session_size(session) != offset) {
        uint64_t size = session_size(session);

        session_checkin(session, &worker->loop);
        exchange_fail_as(exchange, 416, "RANGE", NULL,
                         "the upload is at %" PRIu64 " bytes on this node", size);
        return;
    }
    upload_take_algorithm(session, exchange);
    upload_request_body(upload_request_create(exchange, session), false, append_stored);
}

/* NULL: answered. */
static struct session *adopted_session(struct exchange *exchange)
{
    struct session *session;
    struct reason why;
    enum error error = session_checkout(exchange_worker(exchange)->content->uploads,
                                        exchange_parameter(exchange, "id"), BYTES_NONE,
                                        exchange_actor(exchange), &session, &why);

    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return NULL;
    }
    return session;
}

static void post_commit(struct exchange *exchange)
{
    struct upload_request *request;
    struct session *session;
    struct digest digest;
    struct bytes text = BYTES_NONE;

    hear_time(exchange);
    exchange_query(exchange, "digest", 0, &text);
    if (!internal_digest(exchange, text, &digest)) {
        return;
    }
    session = adopted_session(exchange);
    if (session == NULL) {
        return;
    }
    request = upload_request_create(exchange, session);
    request->digest = digest;
    commit_start(request);
}

static void delete_upload(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);

    session_cancel(worker->content->uploads, exchange_parameter(exchange, "id"),
                   exchange_actor(exchange), &worker->loop);
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

/* --- life ------------------------------------------------------------------------------------- */

/* See node/core/peers/probe.c. */
static void get_ping(struct exchange *exchange)
{
    const char *listen = exchange_worker(exchange)->self->config->listen;

    exchange_set_header(exchange, CLIENT_PORT_HEADER, "%s", strrchr(listen, ':') + 1);
    if (uploads_invite(exchange_worker(exchange)->content->uploads)) {
        exchange_set_header(exchange, FINISHING_UPLOADS_HEADER, "true");
    }
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

/* --- the log --------------------------------------------------------------------------------- */

struct applied_request {
    struct exchange *exchange;
    struct control_read read;
    struct digest wanted; /* Content to fetch afterwards; algorithm 0: none. */
};

static void applied_cb(struct control_read *read, enum error error)
{
    struct applied_request *request = container_of(read, struct applied_request, read);
    struct exchange *exchange = request->exchange;
    struct worker *worker = exchange_worker(exchange);

    if (error == OK && request->wanted.algorithm != 0 && worker->content->repair != NULL &&
        !is_held_here(worker, &request->wanted)) {
        repair_request_pushed(worker->content->repair, &request->wanted);
    }
    free(request);
    if (error == OK) {
        exchange_answer(exchange, 204, NULL, BYTES_NONE);
    } else {
        exchange_fail(exchange, error, NULL);
    }
    exchange_release(exchange);
}

/* Answer once this node has applied the index; then fetch the wanted content, if this node should
 * have it. */
static void wait_applied(struct exchange *exchange, struct bytes text, const struct digest *wanted)
{
    struct applied_request *request;
    uint64_t index;

    if (bytes_to_uint(text, &index) != OK || index == 0) {
        exchange_fail(exchange, ERROR_INVALID, &(struct reason){"not an index"});
        return;
    }
    request = memory_zero(sizeof *request);
    request->exchange = exchange;
    request->wanted = *wanted;
    exchange_hold(exchange);
    control_wait_applied(exchange_worker(exchange), &request->read, index, applied_cb);
}

static void get_applied(struct exchange *exchange)
{
    wait_applied(exchange, exchange_parameter(exchange, "index"), &(struct digest){});
}

/* Fetch content that was just pushed (node/content/fetch_call.h). */
static void post_fetch(struct exchange *exchange)
{
    struct bytes index = BYTES_NONE;
    struct digest digest;

    exchange_query(exchange, "index", 0, &index);
    if (internal_digest(exchange, exchange_parameter(exchange, "digest"), &digest)) {
        wait_applied(exchange, index, &digest);
    }
}

/* News about logins at another node. */
static void post_logins(struct exchange *exchange)
{
    struct logins *logins = access_logins(exchange_worker(exchange)->access);
    struct bytes news = exchange_parameter(exchange, "news"), votes;

    if (exchange_query(exchange, "votes", 0, &votes)
            ? lockout_guard_hear_votes(directory_logins_guard(logins_directory(logins)), news,
                                       votes)
            : logins_hear(logins, news)) {
        exchange_answer(exchange, 204, NULL, BYTES_NONE);
    } else {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"this is not a valid report of logins"});
    }
}

/* Another node wants to ask a directory about a password. */
static void post_guess_vote(struct exchange *exchange)
{
    struct logins *logins = access_logins(exchange_worker(exchange)->access);
    uint64_t retry_ms = 0;
    struct guess_tally tally = {};
    char text[2 * sizeof tally + 1];
    struct bytes id;
    unsigned status;

    (void)exchange_query(exchange, "vote", 0, &id);
    status = lockout_guard_answer(directory_logins_guard(logins_directory(logins)),
                                  exchange_parameter(exchange, "guess"), id, &tally, &retry_ms);
    if (status == 0) {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"this is not a valid report of a password attempt"});
        return;
    }
    if (retry_ms > 0) {
        exchange_set_header(exchange, "Retry-After", "%" PRIu64, (retry_ms + 999) / 1000);
    }
    hex_format(bytes_of(&tally, sizeof tally), text);
    exchange_set_header(exchange, GUESS_TALLY_HEADER, "%s", text);
    exchange_answer(exchange, status, NULL, BYTES_NONE);
}

const struct route routes_internal[] = {
    ROUTE(HTTP_GET_, "/internal/v1/ping", ACCESS_PEER, get_ping),
    ROUTE(HTTP_GET_, "/internal/v1/applied/{index}", ACCESS_PEER, get_applied),
    ROUTE(HTTP_POST_, "/internal/v1/logins/{news}", ACCESS_PEER, post_logins),
    ROUTE(HTTP_POST_, "/internal/v1/guesses/{guess}", ACCESS_PEER, post_guess_vote),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/internal/v1/blobs/{digest}", ACCESS_PEER, get_blob),
    ROUTE(HTTP_PUT_, "/internal/v1/blobs/{digest}", ACCESS_PEER, put_blob),
    ROUTE(HTTP_GET_, "/internal/v1/blobs/{digest}/check", ACCESS_PEER, get_check),
    ROUTE(HTTP_POST_, "/internal/v1/blobs/{digest}/fetch", ACCESS_PEER, post_fetch),
    ROUTE(HTTP_PUT_, "/internal/v1/uploads/{id}", ACCESS_PEER, put_upload),
    ROUTE(HTTP_POST_, "/internal/v1/uploads/{id}/commit", ACCESS_PEER, post_commit),
    ROUTE(HTTP_DELETE_, "/internal/v1/uploads/{id}", ACCESS_PEER, delete_upload),
    {},
};
