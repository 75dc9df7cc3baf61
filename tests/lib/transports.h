#ifndef TESTS_LIB_TRANSPORTS_H
#define TESTS_LIB_TRANSPORTS_H

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/tls/tls_context.h"
#include "raft/links/frame_message.h"
#include "raft/links/transport.h"
#include "raft/links/transport_peers.h"
#include "tests/lib/certificates.h"
#include "tests/lib/loopback.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Two transports on loopback, each with a snapshot made of numbers. */

#define CLUSTER "0123456789abcdef0123456789abcdef"
constexpr int GUARD_MS = 120000; /* Only ends tests that hang. */

struct node {
    uint64_t id;
    struct transport *transport;
    struct tls_context *tls;
    /* The "host:port" that it announces instead of its listener's; may be NULL. */
    const char *name;
    const char (*places)[80]; /* One, or NULL. */
    char address[80];
    uv_loop_t *loop;
    bool closed;
    unsigned messages, frames, ups, downs;
    struct raft_message last; /* A copy; entries are counted and freed. */
    uint64_t last_from;
    unsigned last_kind;
    uint64_t entries;
    char last_body[32];
    /* The snapshot that was received. */
    uint64_t snapshot_size, snapshot_sum;
    unsigned created, released, delivered;
    enum error refuse_write, refuse_finish;
    uint64_t heartbeats_between; /* Messages received during a snapshot. */
};

/* --- a snapshot made of numbers --------------------------------------------------------------- */

/* The content of every snapshot at this offset. */
uint8_t snapshot_byte(uint64_t at);

/* --- nodes ----------------------------------------------------------------------------------- */

/* The events of a transport, which count in the struct node that is their data. */
void on_message(void *data, struct raft_message *message);
void on_frame(void *data, uint64_t from, unsigned kind, struct bytes body);
void on_link(void *data, uint64_t id, bool up);

/* Open and start the node's transport at "host:port". */
void node_listen(struct node *node, const char *address);

/* A node with a new certificate, listening on a free port. */
void node_open(struct node *node, uv_loop_t *loop, const struct test_ca *ca, uint64_t id);

#define RUN_UNTIL(loop, condition)                                                                 \
    do {                                                                                           \
        uint64_t until_ = clock_monotonic_ms() + GUARD_MS;                                         \
        while (!(condition)) {                                                                     \
            assert_true(clock_monotonic_ms() < until_);                                            \
            uv_run(loop, UV_RUN_ONCE);                                                             \
        }                                                                                          \
    } while (0)

/* Run the loop for that long. */
void run_for(uv_loop_t *loop, uint64_t ms);

/* Close the transport and wait for it; node_listen() opens another. */
void node_stop_transport(struct node *node);

/* What a node knows about its link to the other. */
struct transport_peer peer_of(const struct node *node, const struct node *other);

/* Connect two nodes, and wait until both see the link up. */
void link_both(struct node *a, struct node *b);

/* A RequestVote addressed to the node. */
struct raft_message vote_for(const struct node *node);

struct sending {
    struct snapshot_send send;
    bool done;
    enum error status;
};

struct world {
    struct sending sending, second; /* Here, so that they outlive a failed assertion. */
    uv_loop_t loop;
    struct test_ca ca;
    struct node one, two, three;
};

/* cmocka's setup and teardown: the state is a struct world with the nodes one and two. */
int set_up(void **state);
int tear_down(void **state);

#endif
