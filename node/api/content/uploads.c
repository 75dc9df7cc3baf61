#include "node/api/content/content.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/relay_targets.h"
#include "node/content/upload_takeover.h"
#include "node/content/uploads.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/handler/forward.h"
#include "node/http/key_limits.h"
#include "node/http/response.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Enough for 10,000 uploads, the limit of a node. */
constexpr unsigned ANSWER_MAX = 8 * 1024 * 1024;

/* The user whose uploads the caller may see and cancel; empty: all users. */
static struct bytes user_limit(const struct exchange *exchange)
{
    return exchange_may(exchange, ACTION_ADMIN, BYTES_NONE) ? BYTES_NONE : exchange_actor(exchange);
}

static json_t *member_name(struct worker *worker, uint64_t id)
{
    struct member_record member;
    struct catalog_txn txn;
    json_t *name = NULL;

    catalog_read(worker->catalog, &txn);
    if (catalog_member(&txn, id, &member) == OK) {
        name = json_of_text(member.name);
    }
    catalog_read_end(&txn);
    return name != NULL ? name : json_sprintf("%016" PRIx64, id);
}

/* --- one node --------------------------------------------------------------------------------- */

static void upload_visit(void *data, const struct upload_view *upload)
{
    json_array_append_new(
        data,
        json_pack("{s:s, s:s, s:s, s:o, s:I, s:o}", "id", upload->uuid, "repository",
                  upload->repository, "user", upload->user, "begun", json_of_time(upload->begun_ms),
                  "bytes", (json_int_t)upload->bytes, "idle_seconds",
                  upload->idle_ms == 0 ? json_null()
                                       : json_integer((json_int_t)(upload->idle_ms / 1000))));
}

static json_t *uploads_here(struct worker *worker, struct bytes user)
{
    json_t *name = member_name(worker, peers_self(worker->peers)), *list = json_array(), *upload;
    size_t i;

    uploads_list(worker->content->uploads, user, upload_visit, list);
    json_array_foreach(list, i, upload)
    {
        json_object_set(upload, "node", name);
    }
    json_decref(name);
    return list;
}

static void cancel_here(struct exchange *exchange, struct bytes user)
{
    struct worker *worker = exchange_worker(exchange);
    struct session *session;
    struct reason why;
    enum error error = uploads_cancel(worker->content->uploads, exchange_parameter(exchange, "id"),
                                      user, &session, &why);

    if (error != OK) {
        exchange_fail(exchange, error, &why);
        return;
    }
    if (session != NULL) {
        session->state = SESSION_SPENT;
        relay_checkin(worker, session);
    }
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

/* --- all nodes -------------------------------------------------------------------------------- */

struct gathering {
    json_t *uploads, *missing; /* Owned until the answer. */
};

static void gathering_free(void *data)
{
    struct gathering *gathering = data;

    json_decref(gathering->uploads);
    json_decref(gathering->missing);
    free(gathering);
}

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    struct gathering *gathering = exchange_data(exchange);

    if (answer->json != NULL) {
        json_array_extend(gathering->uploads, json_object_get(answer->json, "uploads"));
    } else {
        json_array_append_new(gathering->missing,
                              member_name(exchange_worker(exchange), answer->member));
    }
}

static void all_answered(struct exchange *exchange)
{
    const struct gathering *gathering = exchange_data(exchange);

    for (size_t i = json_array_size(gathering->uploads); i-- > 0;) {
        if (!exchange_key_allows(
                exchange, NULL, ACTIONS_UPLOAD,
                json_member_bytes(json_array_get(gathering->uploads, i), "repository"))) {
            json_array_remove(gathering->uploads, i);
        }
    }
    exchange_answer_json(
        exchange, 200,
        json_pack("{s:O, s:O}", "uploads", gathering->uploads, "missing", gathering->missing));
}

static void get_uploads(struct exchange *exchange)
{
    struct gathering *gathering = memory_zero(sizeof *gathering);
    struct bytes user = user_limit(exchange);

    gathering->uploads = uploads_here(exchange_worker(exchange), user);
    gathering->missing = json_array();
    exchange_set_data(exchange, gathering, gathering_free);
    ask_members(exchange, &(struct ask_members){.target = "/internal/v1/open-uploads",
                                                .header = user.size > 0 ? UPLOAD_USER_HEADER : NULL,
                                                .header_value = user,
                                                .answer_max = ANSWER_MAX,
                                                .answered = member_answered,
                                                .done = all_answered});
}

/* --- cancel ----------------------------------------------------------------------------------- */

static void cancel_there(struct exchange *exchange, uint64_t owner, struct bytes user)
{
    char target[64 + UPLOAD_UUID_SIZE];

    snprintf(target, sizeof target, "/internal/v1/open-uploads/" BYTES_FMT,
             BYTES_ARG(exchange_parameter(exchange, "id")));
    proxy_to_target(exchange, owner, target, UPLOAD_USER_HEADER, user);
}

static void delete_upload(struct exchange *exchange)
{
    struct bytes user = user_limit(exchange);
    uint64_t owner;

    if (upload_uuid_owner(exchange_parameter(exchange, "id"), &owner) != OK) {
        exchange_fail(
            exchange, ERROR_UPLOAD_UNKNOWN,
            &(struct reason){
                "this is not a valid upload id: `caisson upload list` shows the open uploads"});
    } else if (owner == peers_self(exchange_worker(exchange)->peers)) {
        cancel_here(exchange, user);
    } else {
        cancel_there(exchange, owner, user);
    }
}

const struct route routes_uploads[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/uploads", ACCESS_LOGIN, get_uploads),
    ROUTE(HTTP_DELETE_, "/api/v1/uploads/{id}", ACCESS_LOGIN, delete_upload),
    {},
};

/* --- between members -------------------------------------------------------------------------- */

static void get_for_peer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200,
                         json_pack("{s:o}", "uploads",
                                   uploads_here(exchange_worker(exchange),
                                                exchange_header(exchange, UPLOAD_USER_HEADER))));
}

static void delete_for_peer(struct exchange *exchange)
{
    cancel_here(exchange, exchange_header(exchange, UPLOAD_USER_HEADER));
}

static void answer_presence(struct exchange *exchange, enum upload_presence presence)
{
    exchange_set_header(exchange, UPLOAD_PRESENCE_HEADER, "%d", (int)presence);
    exchange_answer(exchange, 204, NULL, BYTES_NONE);
}

static void get_presence(struct exchange *exchange)
{
    answer_presence(
        exchange, uploads_presence(exchange_worker(exchange), exchange_parameter(exchange, "id")));
}

static void post_claim(struct exchange *exchange)
{
    struct worker *worker = exchange_worker(exchange);
    enum digest_algorithm algorithm;

    if (uploads_hand_over(worker->content->uploads, exchange_parameter(exchange, "id"),
                          exchange_header(exchange, UPLOAD_REPOSITORY_HEADER),
                          exchange_header(exchange, UPLOAD_USER_HEADER), &worker->loop,
                          &algorithm)) {
        exchange_set_header(exchange, UPLOAD_ALGORITHM_HEADER, "%s",
                            digest_algorithm_name(algorithm));
        answer_presence(exchange, UPLOAD_HANDED_OVER);
    } else {
        get_presence(exchange);
    }
}

static void put_takeover(struct exchange *exchange)
{
    answer_presence(exchange,
                    upload_take_over(exchange_worker(exchange), exchange_parameter(exchange, "id"),
                                     exchange_header(exchange, UPLOAD_REPOSITORY_HEADER),
                                     exchange_header(exchange, UPLOAD_USER_HEADER)));
}

const struct route routes_uploads_of_peers[] = {
    ROUTE(HTTP_GET_, "/internal/v1/open-uploads", ACCESS_PEER, get_for_peer),
    ROUTE(HTTP_GET_, "/internal/v1/open-uploads/{id}", ACCESS_PEER, get_presence),
    ROUTE(HTTP_POST_, "/internal/v1/open-uploads/{id}", ACCESS_PEER, post_claim),
    ROUTE(HTTP_PUT_, "/internal/v1/open-uploads/{id}", ACCESS_PEER, put_takeover),
    ROUTE(HTTP_DELETE_, "/internal/v1/open-uploads/{id}", ACCESS_PEER, delete_for_peer),
    {},
};
