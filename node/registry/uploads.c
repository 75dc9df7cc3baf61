/* The upload sessions of /v2 (OCI distribution specification, "Pushing blobs"). POST creates a
 * session on the node that receives the request. Other nodes forward later requests to that node
 * (node/http/handler/forward.h). node/registry/upload_finish.h handles the final PUT. A repeated
 * PUT for a finished session gets 201 again. */

#include "node/registry/uploads.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/content/free_space.h"
#include "node/content/relay.h"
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
#include "node/registry/registry.h"
#include "node/registry/upload_finish.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

/* --- answers --------------------------------------------------------------------------------- */

static void set_location(struct exchange *exchange, const char *uuid)
{
    exchange_set_header(exchange, "Location", "/v2/" BYTES_FMT "/blobs/uploads/%s",
                        BYTES_ARG(exchange_named(exchange)), uuid);
    exchange_set_header(exchange, "Docker-Upload-UUID", "%s", uuid);
}

/* Docker's client cannot parse "0--1" for an empty session, so send "0-0". */
static void set_range(struct exchange *exchange, uint64_t size)
{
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
    struct session **session; /* To take the session; NULL: only look at... */
    uint64_t *size;           /* ...its size. */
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
            : session_peek(uploads, uuid, repository, actor, search->size, search->why);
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

/* NULL: an error was answered, or the request was forwarded to the session's node. */
static struct session *session_of(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes uuid = exchange_parameter(exchange, "uuid");
    struct session *session = NULL;
    struct reason why;
    uint64_t owner;
    enum error error = upload_uuid_owner(uuid, &owner);

    if (error == OK && owner != peers_self(worker->peers) && !exchange_is_internal(exchange)) {
        proxy_to_owner(exchange, owner);
        return NULL;
    }
    if (error == OK) {
        error = session_search(
            &(struct session_search){.exchange = exchange, .session = &session, .why = &why});
    } else {
        fail(&why, error, "\"" BYTES_FMT "\" is not an upload id",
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
    set_location(exchange, uuid);
    set_range(exchange, size);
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

/* A new session on this node. NULL: an error was answered, or the request was forwarded to a node
 * that is better suited. */
static struct session *session_begin(struct exchange *exchange, struct bytes repository)
{
    struct worker *worker = exchange_worker(exchange);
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
    error = session_create(worker->content->uploads, repository, exchange_actor(exchange), &session,
                           &why);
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
    struct session *session = session_begin(exchange, repository);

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
    session = session_begin(exchange, exchange_parameter(exchange, "name"));
    if (session == NULL) {
        return;
    }
    if (text.data != NULL) {
        upload_finish_start(exchange, session, &digest, 0);
        return;
    }
    set_location(exchange, session->uuid);
    set_range(exchange, 0);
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

    if (exchange_query(exchange, "digest-algorithm", 0, &text) &&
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
    set_location(request->exchange, request->session->uuid);
    set_range(request->exchange, session_size(request->session));
    upload_request_answer(request, 202);
}

void upload_patch_handler(struct exchange *exchange)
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

void upload_put_handler(struct exchange *exchange)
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

void upload_get_handler(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes uuid = exchange_parameter(exchange, "uuid");
    uint64_t owner, size = 0;
    struct reason why;
    char text[UPLOAD_UUID_SIZE + 1];
    enum error error = upload_uuid_owner(uuid, &owner);

    if (error == OK && owner != peers_self(worker->peers) && !exchange_is_internal(exchange)) {
        proxy_to_owner(exchange, owner);
        return;
    }
    error =
        session_search(&(struct session_search){.exchange = exchange, .size = &size, .why = &why});
    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(uuid));
    set_location(exchange, text);
    set_range(exchange, size);
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

void upload_delete_handler(struct exchange *exchange)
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
