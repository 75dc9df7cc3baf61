/* A fixed id names the owner. For other ids, the members are asked one after the other, beginning
 * with the origin, which is the member that the id names:
 *
 *   the origin hands it over ------------------------------------> serve it here (the usual case)
 *   the origin or another member has it -------------------------> forward the request
 *   nobody has it, but a member has a large copy ----------------> it continues there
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
#include "node/content/upload_takeover.h"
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
    uint64_t heir;             /* The first member that has answered UPLOAD_COPIED, or 0. */
    bool is_used;              /* A node has answered UPLOAD_USED or UPLOAD_COPIED. */
    bool has_ended;            /* The origin has answered UPLOAD_USED, so copies are leftovers. */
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

/* --- asking the members ----------------------------------------------------------------------- */

/* Asks search->member about the upload. Any method but GET may move it. */
static void search_send(struct search *search, const char *method, const struct peer_events *events)
{
    char target[64 + UPLOAD_UUID_SIZE];

    snprintf(target, sizeof target, "/internal/v1/open-uploads/" BYTES_FMT,
             BYTES_ARG(search->uuid));
    peer_request_init(&search->request, search->member, method, target, events);
    peer_request_header(&search->request, UPLOAD_USER_HEADER, exchange_actor(search->exchange));
    peer_request_header(&search->request, UPLOAD_REPOSITORY_HEADER,
                        exchange_parameter(search->exchange, "name"));
    peer_request_start(search->worker->peers, &search->request);
}

/* False: the member has not answered. */
static bool read_presence(const struct peer_request *request, enum error error, uint64_t *presence)
{
    *presence = UPLOAD_UNKNOWN;
    return error == OK &&
           bytes_to_uint(bytes_of_string(peer_answer_header(request, UPLOAD_PRESENCE_HEADER)),
                         presence) == OK;
}

static void takeover_end(struct search *search, uint64_t presence)
{
    if (presence == UPLOAD_HERE && search->member != peers_self(search->worker->peers)) {
        search_forward(search);
    } else if (presence == UPLOAD_HERE || presence == UPLOAD_USED) {
        search_serve(search);
    } else {
        search_fail(search, ERROR_UNAVAILABLE,
                    &(struct reason){"the node that had this upload has failed, and another node "
                                     "is taking it over; send the request again"});
    }
}

static void takeover_cb(struct peer_request *request, enum error error, const struct reason *)
{
    uint64_t presence;

    (void)read_presence(request, error, &presence);
    takeover_end(container_of(request, struct search, request), presence);
}

static void takeover_start(struct search *search)
{
    static const struct peer_events events = {.done = takeover_cb};

    search->member = search->heir;
    if (search->heir != peers_self(search->worker->peers)) {
        search_send(search, "PUT", &events);
        return;
    }
    takeover_end(search, upload_take_over(search->worker, search->uuid,
                                          exchange_parameter(search->exchange, "name"),
                                          exchange_actor(search->exchange)));
}

/* No other member has the upload. */
static void search_conclude(struct search *search)
{
    struct reason why;

    if (search->is_used) {
        tentative_drop(search);
    }
    if (search->heir != 0 && !search->has_ended) {
        takeover_start(search);
    } else if (search->has_rival) {
        search_fail(search, upload_fail_busy(&why), &why);
    } else {
        search_serve(search); /* Without a session, the answer is 404. */
    }
}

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

static void search_note(struct search *search, uint64_t member, uint64_t presence)
{
    /* If this node has the upload already, no copy may take its place. */
    if (search->heir == 0 && (presence == UPLOAD_COPIED || presence == UPLOAD_HERE)) {
        search->heir = member;
    }
    search->is_used |= presence == UPLOAD_USED || presence == UPLOAD_COPIED;
    search->has_ended |= presence == UPLOAD_USED && member == search->origin;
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
    uint64_t presence;
    bool has_answered = read_presence(request, error, &presence);

    search_note(search, search->member, presence);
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

    if (exchange_is_gone(exchange) || peers_is_closing(search->worker->peers)) {
        search_fail(search, ERROR_PEER, &(struct reason){"this node is stopping; try again"});
        return;
    }
    if (member == search->origin && search->need == UPLOAD_NEEDS_PLACE) {
        tentative_begin(search);
    }
    search->member = member;
    search_send(search, member == search->origin && search->tentative != NULL ? "POST" : "GET",
                &events);
}

static void search_start(struct exchange *exchange, uint64_t origin, enum upload_need need,
                         void (*serve)(struct exchange *exchange))
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes uuid = exchange_parameter(exchange, "uuid");
    enum upload_presence presence = uploads_presence(worker, uuid);
    uint64_t members[PEERS_MAX];
    struct search *search;

    /* If a resumable id names another member, that one may have taken the upload over from here. */
    if (presence == UPLOAD_HERE &&
        (origin == peers_self(worker->peers) || !upload_id_is_resumable(uuid))) {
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
    search_note(search, peers_self(worker->peers), presence);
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
    } else if (upload_id_is_resumable(uuid) || upload_id_may_have_moved(uuid)) {
        /* The key of a movable id may have been forgotten. Both can still find their upload, but
         * cannot begin one. */
        search_start(exchange, member, UPLOAD_NEEDS_BYTES, serve);
    } else if (member != peers_self(worker->peers)) {
        proxy_to_owner(exchange, member);
    } else {
        serve(exchange);
    }
}
