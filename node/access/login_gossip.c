/* A queue of events with one sender at a time:
 *
 *   idle --an event--> sending one batch to all members --all have answered--> the next, or idle
 *
 * The worker whose event finds the queue idle becomes the sender and owns the requests until it is
 * idle again. Other workers only append. */

#include "node/access/login_gossip.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/memory.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* A pair in hex, then the sign of the event. */
constexpr int ITEM_SIZE = 33;
#define TARGET_SIZE (sizeof LOGIN_GOSSIP_PATH "?votes=" + LOGIN_GOSSIP_MAX * (ITEM_SIZE + 16))
static const char signs[GOSSIP_KINDS] = {[GOSSIP_WRONG] = '-',       [GOSSIP_WORKED] = '+',
                                         [GOSSIP_GUESS_WRONG] = '~', [GOSSIP_GUESS_WORKED] = '.',
                                         [GOSSIP_GUESS_LOST] = '*',  [GOSSIP_REFUSED] = '!'};

struct login_gossip {
    uv_mutex_t lock;                           /* Protects everything except requests. */
    char items[LOGIN_GOSSIP_WAIT * ITEM_SIZE]; /* To be sent. */
    uint64_t votes[LOGIN_GOSSIP_WAIT];         /* The vote for each item; 0: none. */
    size_t n;
    bool is_sending;
    size_t n_pending; /* Members that have not answered. Only used on the sending worker's loop. */
    struct peer_request requests[PEERS_MAX];
    struct worker *worker;
    bool is_stopping; /* The worker is stopping: its requests were canceled. */
};

struct login_gossip *login_gossip_open(void)
{
    struct login_gossip *gossip = memory_zero(sizeof *gossip);

    CHECK(uv_mutex_init(&gossip->lock) == 0);
    return gossip;
}

void login_gossip_close(struct login_gossip *gossip)
{
    PRE(!gossip->is_sending);
    uv_mutex_destroy(&gossip->lock);
    free(gossip);
}

static void send_next(struct login_gossip *gossip);

static void sent_cb(struct peer_request *request, enum error error, const struct reason *)
{
    struct login_gossip *gossip = request->data;

    PRE(gossip->n_pending > 0);
    uv_mutex_lock(&gossip->lock);
    gossip->is_stopping |= error == ERROR_CANCELED;
    uv_mutex_unlock(&gossip->lock);
    if (--gossip->n_pending == 0) {
        send_next(gossip);
    }
}

static void send_to_members(struct login_gossip *gossip, const char *target)
{
    static const struct peer_events events = {.done = sent_cb};
    struct peers *peers = gossip->worker->peers;
    uint64_t members[PEERS_MAX];
    size_t n = peers_of_site(peers, members);

    for (size_t i = 0; i < n; i++) {
        if (members[i] != peers_self(peers) && !peers_is_down(peers, members[i])) {
            struct peer_request *request = &gossip->requests[gossip->n_pending++];

            peer_request_init(request, members[i], "POST", target, &events);
            request->data = gossip;
            request->idle_ms = 2000;
            peer_request_start(peers, request);
        }
    }
}

/* Move the oldest events into the target of a request. Call with the lock held. */
static void take_batch(struct login_gossip *gossip, char target[TARGET_SIZE])
{
    size_t n = gossip->n < LOGIN_GOSSIP_MAX ? gossip->n : LOGIN_GOSSIP_MAX;
    int at = snprintf(target, TARGET_SIZE, LOGIN_GOSSIP_PATH "%.*s", (int)(n * ITEM_SIZE),
                      gossip->items);

    for (size_t i = 0; i < n && gossip->votes[i] != 0; i++) {
        at += snprintf(target + at, TARGET_SIZE - (size_t)at, "%s%016" PRIx64,
                       i == 0 ? "?votes=" : "", gossip->votes[i]);
    }
    gossip->n -= n;
    memmove(gossip->items, gossip->items + n * ITEM_SIZE, gossip->n * ITEM_SIZE);
    memmove(gossip->votes, gossip->votes + n, gossip->n * sizeof gossip->votes[0]);
}

/* Send the collected gossip to all members. */
static void send_next(struct login_gossip *gossip)
{
    char target[TARGET_SIZE];
    bool is_empty;

    uv_mutex_lock(&gossip->lock);
    is_empty = gossip->n == 0 || gossip->is_stopping;
    take_batch(gossip, target);
    gossip->is_sending = !is_empty;
    uv_mutex_unlock(&gossip->lock);
    if (is_empty) {
        return;
    }
    send_to_members(gossip, target);
    if (gossip->n_pending == 0) { /* No member can be reached. */
        uv_mutex_lock(&gossip->lock);
        gossip->n = 0;
        gossip->is_sending = false;
        uv_mutex_unlock(&gossip->lock);
    }
}

void login_gossip_tell(struct login_gossip *gossip, struct worker *worker, const uint8_t pair[16],
                       enum login_gossip_kind kind)
{
    login_gossip_tell_vote(gossip, worker, pair, kind, 0);
}

void login_gossip_tell_vote(struct login_gossip *gossip, struct worker *worker,
                            const uint8_t pair[16], enum login_gossip_kind kind, uint64_t vote)
{
    bool may_send = false;

    if (worker->peers == NULL) { /* In unit tests. */
        return;
    }
    uv_mutex_lock(&gossip->lock);
    if (gossip->n < LOGIN_GOSSIP_WAIT) {
        char *item = gossip->items + gossip->n * ITEM_SIZE;

        hex_format(bytes_of(pair, 16), item);
        item[ITEM_SIZE - 1] = signs[kind];
        gossip->votes[gossip->n++] = vote;
    }
    if (!gossip->is_sending) {
        gossip->is_sending = may_send = true;
        gossip->worker = worker;
    }
    uv_mutex_unlock(&gossip->lock);
    if (may_send) {
        send_next(gossip);
    }
}

bool login_gossip_read(struct bytes text, login_gossip_visit each, void *data)
{
    while (text.size >= ITEM_SIZE) {
        const char *sign = memchr(signs, text.data[ITEM_SIZE - 1], sizeof signs);
        uint8_t pair[16] = {};

        if (sign == NULL || !hex_parse(bytes_slice(text, 0, 32), pair, 16)) {
            return false;
        }
        each(data, pair, (enum login_gossip_kind)(sign - signs));
        text = bytes_slice(text, ITEM_SIZE, text.size);
    }
    return text.size == 0;
}
