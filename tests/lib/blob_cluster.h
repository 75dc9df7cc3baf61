#ifndef TESTS_LIB_BLOB_CLUSTER_H
#define TESTS_LIB_BLOB_CLUSTER_H

/* Three nodes in one process, for tests of uploads, copies and repair: real listeners, TLS between
 * them, peers, sessions, stores and repair. Instead of the log, they share one catalog, to which
 * control_propose() applies commands at once, because replication of metadata is not tested here.
 * A fake: it defines the functions of the control thread (tests/CMakeLists.txt lists its users). */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_context.h"
#include "node/access/access.h"
#include "node/api/content/content.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/uploads.h"
#include "node/core/control/command_tables.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "node/registry/registry.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/command.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "tests/lib/directory.h"
#include "tests/lib/loopback.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr int NODES = 3;
#define TEST_CLUSTER "0123456789abcdef0123456789abcdef"
constexpr int TEST_REPAIR_MS = 100;

struct test_node;

/* Additions of a test to each node. */
struct node_part {
    const struct route *clients, *peers;  /* Route tables. */
    void (*open)(struct test_node *node); /* Before the node's thread starts. */
    /* On the node's thread, when no request is left; the loop must call closed_cb. */
    void (*close)(struct test_node *node, void (*closed_cb)(void *data), void *data);
    void (*release)(struct test_node *node); /* After the thread has ended. */
};

struct test_node {
    struct worker worker;
    struct content content;
    uint64_t id;
    char directory[80], url[96], internal[64];
    const struct route *client_routes[3], *peer_routes[5]; /* End with NULL. */
    struct http_listener *clients, *peers_listener;
    struct tls_context *tls;
    struct buffer certificate, key;
    struct uploads_options uploads;
    uint64_t repair_free_min;
    struct task task;
    uv_thread_t thread;
    uv_timer_t settle_timer;
    unsigned closing;
    bool is_down;
};

struct test_cluster {
    struct test_directory directory;
    struct catalog *catalog;
    pthread_mutex_t lock;
    uint64_t index;
    bool is_frozen;     /* No quorum: no command is applied. */
    struct buffer late; /* A command that is applied at the next fresh read, as if the reader had
                           lagged behind; empty: none. */
    struct buffer ca, ca_key;
    const struct node_part *part;   /* NULL: none. */
    struct consensus_status status; /* The same for every node. */
    struct test_node nodes[NODES];
};

extern struct test_cluster cluster;

/* --- in place of the log ---------------------------------------------------------------------- */

/* Apply a command, which must succeed, and release it. */
void cluster_command(struct buffer *command);

/* --- one node --------------------------------------------------------------------------------- */

/* Start a stopped node and its thread. internal: the "host:port" on which it listens to peers. */
void node_start(struct test_node *node, const char *internal);

/* Stop a node, if it runs, and join its thread. */
void node_stop(struct test_node *node);

/* --- all nodes -------------------------------------------------------------------------------- */

/* cmocka's setup and teardown: three running members with empty stores. */
int cluster_setup(void **state);
int cluster_teardown(void **state);

/* --- a client --------------------------------------------------------------------------------- */

struct answer {
    long status;
    char location[512], range[64], digest[160], content_range[80], warning[256];
    int64_t length;
    CURLcode code;
    struct buffer body;
};

/* body.data NULL: no body. header: an additional one, or NULL. The caller releases the answer's
 * body. */
void ask(unsigned node, const char *method, const char *target, const char *header,
         struct bytes body, struct answer *out);

/* Without a quorum, proposals and fresh reads fail with ERROR_UNAVAILABLE. */
void set_quorum(bool has_quorum);

#endif
