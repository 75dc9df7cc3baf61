/* A fixed id names the owner. For a movable id, the members are asked one after the other,
 * beginning with the origin, which is the member that answered the POST:
 *
 *   the origin hands it over ------------------------------------> serve it here (the usual case)
 *   the origin or another member has it -------------------------> forward the request
 *   nobody has it, the origin is silent, and it may be empty ----> serve it here
 *   nobody has it otherwise -------------------------------------> 404
 *
 * There are three special cases:
 * - During a planned restart of the origin, the receiving node waits.
 * - After a crash, the origin has forgotten its uploads, and is treated as if it did not answer. A
 *   cluster of one node responds with 404.
 * - After `ca forget`, ids signed with the old key cannot be checked. Their uploads can continue
 *   only on the node that already has them.
 *
 * A node creates its tentative session before it asks. So of two nodes that try at once, at least
 * one sees the other, and an upload that was handed over can always be found. */

#include "node/registry/upload_owner.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/free_space.h"
#include "node/content/relay_targets.h"
#include "node/content/upload_id.h"
#include "node/content/uploads.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/forward.h"
#include "node/http/handler/restart_wait.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "raft/consensus.h"
#include "store/blobs/upload.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct search {
    struct exchange *exchange;
    struct worker *worker;
    struct bytes uuid;
    enum upload_need need;
    void (*serve)(struct exchange *exchange);
    uint64_t origin;
    uint64_t member;            /* The one that is being asked. */
    uint64_t others[PEERS_MAX]; /* Those that are still to be asked, from the last to the first. */
    size_t n_others;
    struct peer_request request;
    struct session *tentative; /* Checked out, or NULL. */
    bool is_used;              /* A node has answered UPLOAD_USED. */
    bool has_rival;            /* A node has answered UPLOAD_TENTATIVE. */
};

/* --- the tentative session -------------------------------------------------------------------- */

/* Does nothing if a POST would not begin an upload on this node either. */
static void tentative_begin(struct search *search)
{
    struct bytes name = exchange_parameter(search->exchange, "name");
    struct reason why;
    uint64_t elsewhere;

    if (search->tentative == NULL &&
        upload_pick_member(search->worker, name, &elsewhere, &why) == OK && elsewhere == 0) {
        search->has_rival |= session_create_tentative(search->worker->content->uploads,
                                                      search->uuid, name,
                                                      exchange_actor(search->exchange),
                                                      &search->tentative, &why) == ERROR_BUSY;
    }
}

static void tentative_drop(struct search *search)
{
    if (search->tentative != NULL) {
        session_checkin(search->tentative, &search->worker->loop);
        search->tentative = NULL;
    }
}

/* --- the results ------------------------------------------------------------------------------ */

/* Frees the search. The caller releases the returned exchange. */
static struct exchange *search_end(struct search *search)
{
    struct exchange *exchange = search->exchange;

    tentative_drop(search);
    exchange_set_data(exchange, NULL, NULL);
    free(search);
    return exchange;
}

static void search_serve(struct search *search)
{
    void (*serve)(struct exchange *) = search->serve;
    struct exchange *exchange;

    if (search->tentative != NULL) {
        relay_choose(search->worker, search->tentative, false);
        session_confirm(search->tentative);
    }
    exchange = search_end(search);
    serve(exchange);
    exchange_release(exchange);
}

static void search_forward(struct search *search)
{
    uint64_t owner = search->member;
    struct exchange *exchange = search_end(search);

    proxy_to_owner(exchange, owner);
    exchange_release(exchange);
}

static void search_fail(struct search *search, enum error error, const struct reason *why)
{
    struct exchange *exchange = search_end(search);

    exchange_fail(exchange, error, why);
    exchange_release(exchange);
}

/* No other member has the upload. */
static void search_conclude(struct search *search)
{
    struct reason why;

    if (search->has_rival) {
        search_fail(search, upload_fail_busy(&why), &why);
        return;
    }
    if (search->is_used) {
        tentative_drop(search);
    }
    search_serve(search); /* Without a session, the answer is 404. */
}

/* --- asking the members ----------------------------------------------------------------------- */

static void ask(struct exchange *exchange, uint64_t member);

static void ask_next(struct search *search)
{
    if (search->n_others == 0) {
        search_conclude(search);
    } else {
        restart_wait(search->exchange, search->others[--search->n_others], ask);
    }
}

/* The members that are running are asked first, because the others may take seconds. */
static void ask_others(struct search *search)
{
    uint64_t ids[PEERS_MAX];
    size_t n = peers_to_wait_for(search->worker->peers, ids);
    struct consensus_status log;

    control_status(search->worker->control, &log);
    for (int wanted = 0; wanted <= 1; wanted++) {
        for (size_t i = 0; i < n; i++) {
            const struct member_status *member = consensus_find_member(&log, ids[i]);
            bool is_running = member != NULL && member_is_running(member);

            if (is_running == wanted && ids[i] != search->origin &&
                ids[i] != peers_self(search->worker->peers)) {
                search->others[search->n_others++] = ids[i];
            }
        }
    }
    ask_next(search);
}

/* Without its origin, an upload can begin here for as long as the origin would have kept it. */
static void origin_is_silent(struct search *search)
{
    uint64_t idle_s = (uint64_t)search->worker->self->config->upload_idle_minutes * 60;

    if (search->need != UPLOAD_NEEDS_BYTES &&
        upload_id_age_s(search->worker, search->uuid) <= idle_s) {
        tentative_begin(search);
    } else {
        tentative_drop(search);
    }
    ask_others(search);
}

static void search_note(struct search *search, uint64_t presence)
{
    search->is_used |= presence == UPLOAD_USED;
    search->has_rival |= presence == UPLOAD_TENTATIVE;
}

static void take_algorithm(struct search *search, const char *name)
{
    if (search->tentative != NULL && strcmp(name, digest_algorithm_name(DIGEST_SHA512)) == 0) {
        upload_expect(search->tentative->upload, DIGEST_SHA512);
    }
}

static void answer_cb(struct peer_request *request, enum error error, const struct reason *why)
{
    struct search *search = container_of(request, struct search, request);
    const char *text = error == OK ? peer_answer_header(request, UPLOAD_PRESENCE_HEADER) : "";
    uint64_t presence = UPLOAD_UNKNOWN;
    bool has_answered = bytes_to_uint(bytes_of_string(text), &presence) == OK;

    search_note(search, presence);
    if (error == ERROR_CANCELED) {
        search_fail(search, ERROR_PEER, why);
    } else if (presence == UPLOAD_HANDED_OVER) {
        take_algorithm(search, peer_answer_header(request, UPLOAD_ALGORITHM_HEADER));
        search_serve(search);
    } else if (presence == UPLOAD_HERE) {
        search_forward(search);
    } else if (search->member != search->origin) {
        ask_next(search);
    } else if (has_answered && presence != UPLOAD_LOST) {
        tentative_drop(search);
        ask_others(search);
    } else {
        origin_is_silent(search);
    }
}

static void ask(struct exchange *exchange, uint64_t member)
{
    static const struct peer_events events = {.done = answer_cb};
    struct search *search = exchange_data(exchange);
    char target[64 + UPLOAD_UUID_SIZE];
    bool is_claim;

    if (exchange_is_gone(exchange) || peers_is_closing(search->worker->peers)) {
        search_fail(search, ERROR_PEER, &(struct reason){"this node is stopping; try again"});
        return;
    }
    if (member == search->origin && search->need == UPLOAD_NEEDS_PLACE) {
        tentative_begin(search);
    }
    is_claim = member == search->origin && search->tentative != NULL;
    search->member = member;
    snprintf(target, sizeof target, "/internal/v1/open-uploads/" BYTES_FMT,
             BYTES_ARG(search->uuid));
    peer_request_init(&search->request, member, is_claim ? "POST" : "GET", target, &events);
    if (is_claim) {
        peer_request_header(&search->request, UPLOAD_USER_HEADER, exchange_actor(exchange));
        peer_request_header(&search->request, UPLOAD_REPOSITORY_HEADER,
                            exchange_parameter(exchange, "name"));
    }
    peer_request_start(search->worker->peers, &search->request);
}

static void search_start(struct exchange *exchange, uint64_t origin, enum upload_need need,
                         void (*serve)(struct exchange *exchange))
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes uuid = exchange_parameter(exchange, "uuid");
    enum upload_presence presence = uploads_presence(worker, uuid);
    uint64_t members[PEERS_MAX];
    struct search *search;

    if (presence == UPLOAD_HERE) {
        serve(exchange);
        return;
    }
    search = memory_alloc(sizeof *search);
    *search = (struct search){.exchange = exchange,
                              .worker = worker,
                              .uuid = uuid,
                              .need = need,
                              .serve = serve,
                              .origin = origin};
    search_note(search, presence);
    PRE(exchange_data(exchange) == NULL);
    exchange_set_data(exchange, search, NULL);
    exchange_hold(exchange);
    /* A single node has received every byte itself, so its crash may have lost some. */
    if (presence == UPLOAD_LOST && peers_to_wait_for(worker->peers, members) > 1) {
        origin_is_silent(search);
    } else if (origin == peers_self(worker->peers)) {
        ask_others(search);
    } else {
        restart_wait(exchange, origin, ask);
    }
}

void upload_owner_find(struct exchange *exchange, enum upload_need need,
                       void (*serve)(struct exchange *exchange))
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes uuid = exchange_parameter(exchange, "uuid");
    uint64_t member;

    if (exchange_is_internal(exchange) || upload_uuid_owner(uuid, &member) != OK) {
        serve(exchange);
    } else if (upload_id_is_movable(worker, uuid, exchange_named(exchange),
                                    exchange_actor(exchange))) {
        search_start(exchange, member, need, serve);
    } else if (upload_id_may_have_moved(uuid)) {
        /* Its key may have been forgotten. It can still find its upload, but cannot begin one. */
        search_start(exchange, member, UPLOAD_NEEDS_BYTES, serve);
    } else if (member != peers_self(worker->peers)) {
        proxy_to_owner(exchange, member);
    } else {
        serve(exchange);
    }
}
