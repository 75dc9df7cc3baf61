/* The upload sessions of /v2 (OCI distribution specification, "Pushing blobs"). POST creates a
 * session on the node that receives the request. It moves to the node that receives the first byte,
 * and the others forward later requests there (node/registry/upload_owner.h).
 * node/registry/upload_finish.h handles the final PUT. A repeated PUT for a finished session gets
 * 201 again. */

#include "node/registry/uploads.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/content/free_space.h"
#include "node/content/relay_targets.h"
#include "node/content/upload_id.h"
#include "node/content/upload_request.h"
#include "node/content/uploads.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/forward.h"
#include "node/http/login.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/registry/mount.h"
#include "node/registry/upload_finish.h"
#include "node/registry/upload_owner.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/table.h"

#include <inttypes.h>

/* --- answers --------------------------------------------------------------------------------- */

/* Tells the client how to continue an upload on this node that has size bytes. */
static void set_progress(struct exchange *exchange, const char *uuid, uint64_t size)
{
    uint64_t self = peers_self(exchange_worker(exchange)->peers);
    /* Once there are bytes, no other node may take the upload for an empty one. */
    const struct upload_id own = size < UPLOAD_LARGE
                                     ? upload_id_fixed(bytes_of_string(uuid), self)
                                     : upload_id_resumable(bytes_of_string(uuid), self);

    exchange_set_header(exchange, "Location", "/v2/" BYTES_FMT "/blobs/uploads/%s",
                        BYTES_ARG(exchange_named(exchange)), size > 0 ? own.text : uuid);
    exchange_set_header(exchange, "Docker-Upload-UUID", "%s", uuid);
    /* Docker's client cannot parse "0--1" for an empty session, so send "0-0". */
    exchange_set_header(exchange, "Range", "0-%" PRIu64, size > 0 ? size - 1 : 0);
}

static void fail_digest(struct exchange *exchange, struct bytes text)
{
    exchange_fail_as(exchange, 400, "DIGEST_INVALID", NULL,
                     "digest \"" BYTES_FMT
                     "\" is not sha256 or sha512 with its lower-case hex digits",
                     (int)(text.size < 140 ? text.size : 140), (const char *)text.data);
}

/* --- finding the session --------------------------------------------------------------------- */

struct session_search {
    struct exchange *exchange;
    struct session **session;         /* To take the session; NULL: only look at... */
    struct upload_progress *progress; /* ...its progress. */
    struct reason *why;
    enum error error;
};

static void search_under(struct session_search *search, struct bytes repository)
{
    struct exchange *exchange = search->exchange;
    struct uploads *uploads = exchange_worker(exchange)->content->uploads;
    struct bytes uuid = exchange_parameter(exchange, "uuid"), actor = exchange_actor(exchange);

    search->error =
        search->session != NULL
            ? session_checkout(uploads, uuid, repository, actor, search->session, search->why)
            : session_peek(uploads, uuid, repository, actor, search->progress, search->why);
}

/* A session keeps the name that its repository had when it began. */
static enum error session_search(struct session_search *search)
{
    struct bytes name = exchange_parameter(search->exchange, "name");
    struct catalog_txn txn;
    struct alias alias;

    search_under(search, name);
    if (search->error != ERROR_UPLOAD_UNKNOWN) {
        return search->error;
    }
    catalog_read(exchange_worker(search->exchange)->catalog, &txn);
    ALIAS_FOR_EACH (alias, &txn) {
        if (search->error == ERROR_UPLOAD_UNKNOWN && bytes_equal(alias.repository, name)) {
            search_under(search, alias.name);
        }
    }
    catalog_read_end(&txn);
    return search->error;
}

/* NULL: an error was answered. */
static struct session *session_of(struct exchange *exchange)
{
    struct bytes uuid = exchange_parameter(exchange, "uuid");
    struct session *session = NULL;
    struct reason why;
    uint64_t owner;
    enum error error = upload_uuid_owner(uuid, &owner);

    if (error == OK) {
        error = session_search(
            &(struct session_search){.exchange = exchange, .session = &session, .why = &why});
    } else {
        reason_set(&why, "\"" BYTES_FMT "\" is not an upload id",
                   (int)(uuid.size < 140 ? uuid.size : 140), (const char *)uuid.data);
    }
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return NULL;
    }
    return session;
}

/* Return the session unchanged. */
static void session_back(struct exchange *exchange, struct session *session)
{
    relay_checkin(exchange_worker(exchange), session);
}

/* --- Content-Range --------------------------------------------------------------------------- */

/* "first-last", or "bytes first-last/size" from some clients. */
static enum error content_range_read(struct bytes text, uint64_t *first, uint64_t *last)
{
    struct bytes prefix = BYTES_LITERAL("bytes ");
    ptrdiff_t dash, slash;

    if (bytes_starts_with(text, prefix)) {
        text = bytes_slice(text, prefix.size, text.size);
    }
    slash = bytes_find(text, '/');
    if (slash >= 0) {
        text = bytes_slice(text, 0, (size_t)slash);
    }
    dash = bytes_find(text, '-');
    if (dash < 0 || bytes_to_uint(bytes_slice(text, 0, (size_t)dash), first) != OK ||
        bytes_to_uint(bytes_slice(text, (size_t)dash + 1, text.size), last) != OK) {
        return ERROR_INVALID;
    }
    return *first <= *last && *last < INT64_MAX ? OK : ERROR_RANGE;
}

/* False: the range does not fit; an error was answered, and the session returned unchanged.
 * announced: the length of the range, 0 without one. */
static bool content_range_fits(struct exchange *exchange, struct session *session,
                               uint64_t *announced)
{
    struct bytes text = exchange_header(exchange, "Content-Range");
    uint64_t first = 0, last = 0, size = session_size(session);
    int64_t length = exchange_has_body(exchange) ? exchange_content_length(exchange) : 0;
    char uuid[UPLOAD_UUID_SIZE + 1];
    enum error error;

    *announced = 0;
    if (text.size == 0) {
        return true;
    }
    memcpy(uuid, session->uuid, sizeof uuid);
    error = content_range_read(text, &first, &last);
    if (error == OK && first != size) {
        error = ERROR_RANGE;
    }
    if (error == OK && (length < 0 || (uint64_t)length == last - first + 1)) {
        *announced = last - first + 1;
        return true;
    }
    session_back(exchange, session);
    set_progress(exchange, uuid, size);
    if (error == OK) {
        exchange_fail_as(exchange, 400, "SIZE_INVALID", NULL,
                         "Content-Length %" PRId64
                         " does not match Content-Range: send the chunk again with its size",
                         length);
    } else {
        exchange_fail_as(exchange, error == ERROR_INVALID ? 400 : 416, "BLOB_UPLOAD_INVALID", NULL,
                         "Content-Range must be first-last and start at %" PRIu64
                         ", the upload's current offset",
                         size);
    }
    return false;
}

/* --- POST ------------------------------------------------------------------------------------ */

/* A new session on this node. named: as for upload_id_make(). NULL: an error was answered, or the
 * request was forwarded to a node that is better suited. */
static struct session *session_begin(struct exchange *exchange, struct bytes repository,
                                     struct bytes named)
{
    struct worker *worker = exchange_worker(exchange);
    struct upload_id id;
    struct session *session;
    struct reason why;
    enum error error;

    if (!exchange_is_internal(exchange)) {
        uint64_t elsewhere;

        error = upload_pick_member(worker, repository, &elsewhere, &why);
        if (error != OK) {
            exchange_fail(exchange, error, &why);
            return NULL;
        }
        if (elsewhere != 0) {
            proxy_to_owner(exchange, elsewhere);
            return NULL;
        }
    }
    id = upload_id_make(worker, named, exchange_actor(exchange));
    error = session_create(worker->content->uploads, &id, repository, exchange_actor(exchange),
                           &session, &why);
    if (error == ERROR_TOO_LARGE) {
        exchange_set_header(exchange, "Retry-After", "10");
        exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL, "%s", why.text);
        return NULL;
    }
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return NULL;
    }
    relay_choose(worker, session, false);
    return session;
}

void upload_repair(struct exchange *exchange, struct bytes repository, const struct digest *digest)
{
    struct session *session = session_begin(exchange, repository, BYTES_NONE);

    if (session != NULL) {
        upload_finish_start(exchange, session, digest, 0);
    }
}

static void post_session(struct exchange *exchange)
{
    struct bytes text = BYTES_NONE;
    struct session *session;
    struct digest digest;

    if (exchange_query(exchange, "digest", 0, &text) && digest_parse(text, &digest) != OK) {
        fail_digest(exchange, text);
        return;
    }
    /* With a digest, this request is the whole upload, and the client never sees its id. */
    session = session_begin(exchange, exchange_parameter(exchange, "name"),
                            text.data != NULL ? BYTES_NONE : exchange_named(exchange));
    if (session == NULL) {
        return;
    }
    if (text.data != NULL) {
        upload_finish_start(exchange, session, &digest, 0);
        return;
    }
    upload_take_algorithm(session, exchange);
    set_progress(exchange, session->uuid, 0);
    session_back(exchange, session);
    exchange_answer(exchange, 202, NULL, BYTES_NONE);
}

static void post_mount_cb(struct exchange *exchange, const struct digest *mounted)
{
    if (mounted == NULL) {
        post_session(exchange);
        return;
    }
    blob_location_set(exchange, mounted);
    exchange_answer(exchange, 201, NULL, BYTES_NONE);
}

void upload_post_handler(struct exchange *exchange)
{
    struct bytes text;
    struct digest digest;

    if (exchange_query(exchange, UPLOAD_ALGORITHM_QUERY, 0, &text) &&
        !bytes_equal_string(text, "sha256") && !bytes_equal_string(text, "sha512")) {
        exchange_fail_as(exchange, 400, "DIGEST_INVALID", NULL,
                         "digest-algorithm must be sha256 or sha512");
        return;
    }
    /* The node that forwarded the request has already tried, with all rights of the caller's
     * token. */
    if (!exchange_is_internal(exchange) && exchange_query(exchange, "mount", 0, &text) &&
        digest_parse(text, &digest) == OK) {
        struct bytes from = BYTES_NONE;

        if (exchange_query(exchange, "from", 0, &from)) {
            from = exchange_repository(exchange, from);
        }
        /* A client may mount a blob from another repository with a token that covers only the
         * target repository. The challenge then names both the source and the target. If the user
         * may not read the source at all, the response is 202, which starts an upload. */
        if (exchange_wants_scope(exchange, from)) {
            return;
        }
        upload_mount(exchange, &digest, from, post_mount_cb);
        return;
    }
    post_session(exchange);
}

/* --- PATCH, PUT, GET, DELETE ----------------------------------------------------------------- */

static void session_is_over(struct exchange *exchange, struct session *session)
{
    session_back(exchange, session);
    exchange_fail(exchange, ERROR_UPLOAD_UNKNOWN,
                  &(struct reason){"this upload is finished; start another one"});
}

static void patch_stored(struct upload_request *request)
{
    set_progress(request->exchange, request->session->uuid, session_size(request->session));
    upload_request_answer(request, 202);
}

static void patch_here(struct exchange *exchange)
{
    struct upload_request *request;
    uint64_t announced;
    struct session *session = session_of(exchange);

    if (session == NULL) {
        return;
    }
    if (session->state != SESSION_OPEN) {
        session_is_over(exchange, session);
    } else if (content_range_fits(exchange, session, &announced)) {
        request = upload_request_create(exchange, session);
        request->announced = announced;
        upload_request_body(request, true, patch_stored);
    }
}

static void put_here(struct exchange *exchange)
{
    struct bytes text = BYTES_NONE;
    uint64_t announced;
    struct session *session = session_of(exchange);
    struct digest digest;

    if (session == NULL) {
        return;
    }
    exchange_query(exchange, "digest", 0, &text);
    if (digest_parse(text, &digest) != OK) {
        session_back(exchange, session);
        fail_digest(exchange, text);
    } else if (session->state == SESSION_OPEN) {
        if (content_range_fits(exchange, session, &announced)) {
            upload_finish_start(exchange, session, &digest, announced);
        }
    } else if (!digest_equal(&digest, &session->digest)) {
        session_is_over(exchange, session);
    } else if (session->state == SESSION_STORED) {
        upload_finish_start(exchange, session, &digest, 0);
    } else {
        session_back(exchange, session);
        blob_location_set(exchange, &digest);
        exchange_answer(exchange, 201, NULL, BYTES_NONE);
    }
}

static void get_here(struct exchange *exchange)
{
    struct upload_progress progress;
    struct reason why;
    enum error error = session_search(
        &(struct session_search){.exchange = exchange, .progress = &progress, .why = &why});

    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    set_progress(exchange, progress.id.text, progress.size);
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

static void delete_here(struct exchange *exchange)
{
    struct session *session = session_of(exchange);

    if (session == NULL) {
        return;
    }
    if (session->state != SESSION_OPEN && session->state != SESSION_STORED) {
        session_is_over(exchange, session);
        return;
    }
    session->state = SESSION_SPENT;
    session_back(exchange, session);
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

/* For PATCH and PUT. */
static enum upload_need need_of_write(const struct exchange *exchange)
{
    struct bytes range = exchange_header(exchange, "Content-Range"), text;
    struct digest digest, empty;
    uint64_t first, last;

    if (range.size > 0 && (content_range_read(range, &first, &last) != OK || first > 0)) {
        return UPLOAD_NEEDS_BYTES;
    }
    if (exchange_has_body(exchange)) {
        return UPLOAD_NEEDS_PLACE;
    }
    if (!exchange_query(exchange, "digest", 0, &text) || digest_parse(text, &digest) != OK) {
        return UPLOAD_NEEDS_NOTHING;
    }
    digest_of(digest.algorithm, BYTES_LITERAL(""), &empty);
    return digest_equal(&digest, &empty) ? UPLOAD_NEEDS_NOTHING : UPLOAD_NEEDS_BYTES;
}

void upload_patch_handler(struct exchange *exchange)
{
    upload_owner_find(exchange, need_of_write(exchange), patch_here);
}

void upload_put_handler(struct exchange *exchange)
{
    upload_owner_find(exchange, need_of_write(exchange), put_here);
}

void upload_get_handler(struct exchange *exchange)
{
    upload_owner_find(exchange, UPLOAD_NEEDS_NOTHING, get_here);
}

void upload_delete_handler(struct exchange *exchange)
{
    upload_owner_find(exchange, UPLOAD_NEEDS_NOTHING, delete_here);
}
