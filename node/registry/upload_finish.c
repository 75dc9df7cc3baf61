/* The steps:
 *
 *   body --> quotas --> durable copies --> entry in the log --> 201
 *              '-- a small blob: the entry carries it (node/content/small_content.h)
 *
 * If a quota refuses the upload, the session is spent. After the copies (node/content/copies.h), it
 * is stored: if a later step fails, the same PUT continues from there.
 *
 * A repair (upload_repair()) skips the quotas, always makes copies, and ends with 204. */

#include "node/registry/upload_finish.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "node/content/copies.h"
#include "node/content/copy_time.h"
#include "node/content/fetch_call.h"
#include "node/content/grace_keep.h"
#include "node/content/relay_targets.h"
#include "node/content/small_content.h"
#include "node/content/upload_request.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/propose.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/blobs/upload.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/blob_repair.h"
#include "store/catalog/table.h"

void blob_location_set(struct exchange *exchange, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    exchange_set_header(exchange, "Location", "/v2/" BYTES_FMT "/blobs/%s",
                        BYTES_ARG(exchange_named(exchange)), text);
    exchange_set_header(exchange, "Docker-Content-Digest", "%s", text);
}

static bool is_repair(const struct upload_request *request)
{
    return exchange_parameter(request->exchange, "name").size == 0;
}

static bool session_is_here(const struct upload_request *request)
{
    const struct session *session = request->session;

    return members_contain(session->holders, session->n_holders,
                           peers_self(request->worker->peers));
}

static void store_copies(struct upload_request *request);

static void commit_failed(struct upload_request *request, enum error error,
                          const struct command_result *result)
{
    if (error == ERROR_FULL) {
        request->error = fail(&request->why, error, "the leader has no space to record the blob");
    } else if (error != OK) {
        request->error = fail(&request->why, error,
                              "the blob is stored, but the cluster could not confirm it: no quorum "
                              "or no leader; send the same PUT again");
    } else {
        request->error = result->error;
        request->why = result->why;
    }
    if (request->session->state == SESSION_OPEN) {
        store_copies(request); /* Only the entry had the bytes, and another try needs them. */
        return;
    }
    if (error == OK && !session_is_here(request)) { /* This node has no copy for another try. */
        request->session->state = SESSION_SPENT;
    }
    upload_request_fail(request, request->error, &request->why);
}

static void commit_cb(struct control_propose *propose, enum error error,
                      const struct command_result *result)
{
    struct upload_request *request = container_of(propose, struct upload_request, propose);
    size_t in_memory = upload_request_content(request).size;

    if (error != OK || result->error != OK) {
        commit_failed(request, error, result);
        return;
    }
    request->session->digest = request->digest;
    request->session->state = SESSION_FINISHED;
    FAILPOINT("blob.before_answer");
    /* Small blobs were sent to all members from memory. */
    if (in_memory == 0 || in_memory > COPIES_AT_ONCE) {
        fetch_call(request->worker, request->session, result->index);
    }
    exchange_set_index(request->exchange, result->index);
    if (!is_repair(request)) {
        blob_location_set(request->exchange, &request->digest);
    }
    upload_request_answer(request, is_repair(request) ? 204 : 201);
    FAILPOINT("blob.after_answer");
}

/* The entry names the holders; in a session that is still open, it carries the bytes instead. */
static void finish_propose(struct upload_request *request)
{
    struct session *session = request->session;
    struct bytes actor = exchange_actor(request->exchange);
    struct bytes name = exchange_parameter(request->exchange, "name");
    unsigned slot = placement_slot(bytes_of_string(session->uuid));
    struct buffer *command = &request->propose.bytes;
    struct command_id id;

    command_id_make(&id);
    buffer_init(command, COMMAND_SIZE_MAX);
    if (is_repair(request)) {
        command_blob_repair(command, &id, actor, &session->digest, session->holders,
                            session->n_holders, session->as_of_ms);
    } else if (session->state == SESSION_OPEN) {
        command_blob_commit_content(command, &id, actor, name, &request->digest, slot,
                                    upload_request_content(request));
    } else {
        command_blob_commit(command, &id, actor, name, &session->digest, session->size, slot,
                            session->holders, session->n_holders, session->as_of_ms);
    }
    FAILPOINT("blob.before_propose");
    exchange_propose_with(request->exchange, &request->propose,
                          PROPOSE_ANNOUNCED | PROPOSE_MAY_BE_UNSEEN, commit_cb);
}

static void finish_copies_cb(void *data, enum error error, const uint64_t *holders,
                             size_t n_holders, const struct reason *why)
{
    struct upload_request *request = data;
    struct session *session = request->session;

    PRE(session->is_busy && n_holders <= HOLDERS_MAX);
    session->digest = request->digest;
    session->n_holders = n_holders;
    memcpy(session->holders, holders, n_holders * sizeof holders[0]);
    session->state = session_is_here(request) || error == OK ? SESSION_STORED : SESSION_SPENT;
    if (error != OK) {
        upload_request_fail(request, error, why);
    } else if (request->error != OK) { /* See commit_failed(). */
        upload_request_fail(request, request->error, &request->why);
    } else {
        finish_propose(request);
    }
}

static void store_copies(struct upload_request *request)
{
    struct session *session = request->session;
    uint64_t staged[UPLOAD_TARGETS_MAX];
    const char *staged_ids[UPLOAD_TARGETS_MAX];
    struct copies_options options = {.digest = request->digest,
                                     .repository = exchange_parameter(request->exchange, "name"),
                                     .uuid = session->uuid,
                                     .staged = staged,
                                     .staged_ids = staged_ids};

    if (is_repair(request)) {
        options.repository = bytes_of_string(session->repository);
    }
    if (session->state == SESSION_OPEN) {
        options.content = upload_request_content(request);
        options.upload = options.content.size > 0 ? NULL : session->upload;
        for (size_t i = 0; i < session->n_targets && upload_size(session->upload) > 0; i++) {
            if (session->targets[i].is_alive) {
                staged_ids[options.n_staged] = session->targets[i].id.text;
                staged[options.n_staged++] = session->targets[i].member;
            }
        }
    }
    session->as_of_ms = copy_time_begin(request->worker);
    copies_start(request->worker, &options, finish_copies_cb, request);
}

/* Content with another digest takes the way of the copies, which refuses it. */
static bool goes_in_log(struct upload_request *request)
{
    struct bytes content = upload_request_content(request);
    struct digest actual;

    if (!small_content_goes_in_log(request->worker, exchange_parameter(request->exchange, "name"),
                                   &request->digest, content.size)) {
        return false;
    }
    digest_of(request->digest.algorithm, content, &actual);
    return digest_equal(&actual, &request->digest);
}

/* All bytes are in the session, or the content is already stored by an earlier try. */
static void finish_copies(struct upload_request *request)
{
    struct session *session = request->session;
    bool needs_copies = session_is_here(request); /* If other nodes have it, only the entry. */

    if (session->state == SESSION_OPEN) {
        session->size = session_size(session);
        /* Check before the bytes become a blob, so that a refusal leaves nothing on any disk. */
        if (!upload_request_fits(request, session->size, finish_copies)) {
            if (request->error != OK) {
                session->state = SESSION_SPENT;
                upload_request_fail(request, request->error, &request->why);
            }
            return;
        }
        needs_copies = !goes_in_log(request);
    }
    if (needs_copies) {
        store_copies(request);
    } else {
        finish_propose(request);
    }
}

/* Do enough other nodes have the content, so that it need not be sent again? */
static bool finish_is_known(struct worker *worker, const struct session *session,
                            const struct digest *digest)
{
    uint64_t live[HOLDERS_MAX + 1], self = peers_self(worker->peers);
    struct blob_record record;
    struct catalog_txn txn;
    size_t n = 0, n_others = 0;

    catalog_read(worker->catalog, &txn);
    if (catalog_blob(&txn, digest, &record) == OK) {
        n = catalog_live_holders(&txn, &record, live);
    }
    catalog_read_end(&txn);
    for (size_t i = 0; i < n; i++) {
        if (live[i] != self) {
            live[n_others++] = live[i];
        }
    }
    live[n_others] = self;
    return n_others > 0 &&
           holders_are_enough(worker, bytes_of_string(session->repository), live, n_others + 1);
}

static void finish_kept_cb(struct grace_keep *keep)
{
    finish_copies(container_of(keep, struct upload_request, keep));
}

/* Unused content may be collected while its copies are made, and the entry would then be refused,
 * so renew its grace period first. */
static void finish_stored(struct upload_request *request)
{
    struct bytes name = exchange_parameter(request->exchange, "name");

    if (is_repair(request)) { /* It must not keep content that nobody needs. */
        request->session->size = session_size(request->session);
        store_copies(request);
    } else if (content_grace_is_short(request->worker, name, &request->digest)) {
        grace_keep_start(request->worker, &request->keep, BYTES_NONE, &request->digest,
                         finish_kept_cb);
    } else {
        finish_copies(request);
    }
}

void upload_finish_start(struct exchange *exchange, struct session *session,
                         const struct digest *digest, uint64_t announced)
{
    struct upload_request *request = upload_request_create(exchange, session);

    request->digest = *digest;
    request->announced = announced;
    if (session->state == SESSION_OPEN) {
        if (session_size(session) == 0 && finish_is_known(request->worker, session, digest)) {
            session->n_targets = session->n_vacant = 0;
        } else if (upload_request_is_small(request) && !session->is_own) {
            relay_choose(request->worker, session, true); /* This node need not store it. */
        }
        upload_request_body(request, true, finish_stored);
    } else {
        finish_stored(request);
    }
}
