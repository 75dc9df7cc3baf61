#ifndef NODE_CORE_PEERS_PRIVATE_H
#define NODE_CORE_PEERS_PRIVATE_H

#include "base/clock.h"
#include "base/list.h"
#include "base/shares.h"
#include "base/tls/tls.h"
#include "node/core/peers/curl_loop.h"
#include "node/core/peers/peers.h"

/* Shared by peers.c (loop, members), request.c (one request), body.c (its body) and probe.c
 * (liveness of silent members). */

struct catalog;
struct tls_context;

constexpr int PEER_DOWN_MS = 3000;

/* The member that a connection must lead to; kept as long as peers, since libcurl's contexts borrow
 * it. */
struct peer_expected {
    struct peer_expected *next;
    struct tls_context *tls; /* Borrowed from the peers. */
    struct tls_expected expected;
    /* The requests with is_quick that run, and how many had a connection at once at warm_ms. */
    size_t n_quick, n_warm;
    uint64_t warm_ms;
    /* The one among them that may be opening a connection, since opening_ms. NULL: none. */
    const struct peer_request *opener;
    uint64_t opening_ms;
};

struct peer_down {
    uint64_t member, until_ms;
};

struct peers {
    uv_loop_t *loop;
    struct catalog *catalog;
    const struct consensus *consensus;
    uint64_t self;
    char cluster[33];
    struct curl_loop curl;
    struct tls_context *tls; /* NULL: plain HTTP. */
    struct list senders;
    size_t n_idle; /* Idle senders. */
    uv_timer_t kick_timer, tick_timer, idle_timer;
    struct list requests; /* Started and not done. */
    size_t connections_max;
    size_t n_running, n_waiting; /* Given to libcurl; waiting for a free slot there. */
    struct shares shares;        /* The running requests of each account. */
    struct shares quick;         /* Those with is_quick, for each account and member. */
    struct list kicks;           /* Requests with work to do outside libcurl's callbacks. */
    struct peer_expected *expected;
    struct peer_down down[PEERS_MAX];
    struct peer_request *probe; /* NULL: none under way. */
    bool is_closing;
    unsigned open_handles;
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* Call it whenever bytes have moved. */
static inline void peer_progress(struct peer_request *request)
{
    request->progress_ms = clock_monotonic_ms();
}

#endif
