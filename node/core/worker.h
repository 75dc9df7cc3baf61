#ifndef NODE_CORE_WORKER_H
#define NODE_CORE_WORKER_H

#include "base/list.h"
#include "base/mailbox.h"
#include "base/shares.h"

#include <uv.h>

/* A worker is a thread with its own event loop and its own listeners on the shared ports
 * (SO_REUSEPORT). It reads the catalog directly, and sends all other requests to the control
 * thread (node/core/control/control.h). */

struct catalog;
struct http_listener;
struct log_time;
struct node;
struct self;

/* State of other modules for the handlers. To use it, include the module's header. */
struct access_cache; /* node/access/access.h; one per node. */
struct bucket;       /* node/bucket/bucket.h; one per node, on its first worker. */
struct content;      /* node/content/content.h; one per worker, parts of it per node. */
struct control;      /* node/core/control/control.h; one per node. */
struct issuers;      /* node/access/issuers/keys.h; one per node. */
struct outbound;     /* node/core/peers/outbound.h; one per worker, for directories and issuers. */
struct peers;        /* node/core/peers/peers.h; one per worker. */
struct remotes;      /* node/remotes/remotes.h; one per node. */
struct site_link;    /* node/core/control/site_link.h; one per node. */
struct traffic;      /* node/core/traffic/traffic.h; one per node. */
struct upkeep;       /* node/content/upkeep/upkeep.h; one per node. */
struct upstream;     /* node/remotes/upstream/upstream.h; one per node, on its first worker. */

constexpr int SENDING_CLASSES = 1024;

/* The files that are being sent to one client (node/http/fair.h). */
struct sending {
    unsigned n;
    struct list waiting; /* Files that can continue at the client's next turn. */
    struct list line;    /* The client's place among the others while its files wait. */
};

struct worker {
    /* Borrowed by handlers. */
    uv_loop_t loop;
    struct mailbox mailbox;
    unsigned number;
    struct node *node; /* The running program, only for node/serve/. */
    /* Worker 0, whose thread runs the modules that need a single thread. */
    struct worker *first;
    const struct self *self; /* This member's identity: node/core/self.h. */
    struct log_time *log_time;
    struct catalog *catalog;
    _Atomic bool may_be_below_floor; /* For node/core/control/floor.h; true at the start. */
    struct access_cache *access;
    struct bucket *bucket; /* NULL in unit tests. */
    struct content *content;
    struct control *control;
    struct issuers *issuers;
    struct outbound *outbound;
    struct peers *peers;
    struct remotes *remotes;
    struct site_link *site_link; /* NULL in unit tests. */
    struct traffic *traffic;     /* NULL in unit tests. */
    const struct upkeep *upkeep;
    /* gc_advice() of node/api/content/gc.h, for the folders below that one. NULL in unit tests. */
    const char *(*space_advice)(struct worker *worker);
    struct upstream *upstream; /* NULL except on the first worker. */
    struct shares streams;     /* Event streams (node/http/handler/event_stream.c). */
    /* The operations that a shutdown waits for, in addition to copies (node/content/content.h).
     * These are requests to the control thread (node/core/control/control.c), and exchanges that
     * their handlers hold, with or without a connection (node/http/exchange.c). */
    unsigned control_pending, exchanges_pending;
    /* Files being sent, by a hash of the client, and the clients whose files wait for a turn. */
    struct sending sending[SENDING_CLASSES];
    struct list line;
    unsigned n_sending; /* The number of files being sent, excluding those for members. */
    unsigned n_wide;    /* Files with a large buffer in the kernel (node/http/file.c). */
    /* The control thread or a client has woken the loop since a file last had its turn. */
    bool has_woken;
    unsigned last_client; /* The hash of the last request's client, or 0 before any request. */
    uint64_t shared_ms;   /* When several clients were last active, or 0 if never. */
    uint64_t drain_ms;    /* How long a stop waits for requests in progress. */
    /* Private. */
    uv_thread_t thread;
    struct task task;
    uv_timer_t settle_timer;
    unsigned closing;
    uint64_t drain_deadline_ms;
    struct task fail_task; /* Passed to the first worker and back while is_failing. */
    bool is_failing;
    struct http_listener *clients, *internal;
    struct http_listener *mirror;           /* NULL if there is no such port. */
    struct http_listener *authorities;      /* NULL if there is no such port. */
    void (*done_cb)(struct worker *worker); /* Called on the worker's thread. */
};

/* Set up the loop and the mailbox, so that others can add handles to the loop. */
void worker_init(struct worker *worker, unsigned number);
/* Run the loop on a separate thread until worker_close() is done. */
void worker_start(struct worker *worker);
/* Wait for the thread, and free the rest. */
void worker_join(struct worker *worker);

#endif
