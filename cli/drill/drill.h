#ifndef CLI_DRILL_DRILL_H
#define CLI_DRILL_DRILL_H

#include "base/bytes.h"
#include "cli/drill/proof.h"

#include <stdatomic.h>
#include <uv.h>

/* A failover drill: faults are injected into a cluster while canary clients write and read, and the
 * history of these operations is checked and measured. It runs in the command line, not in a node,
 * and sees the cluster as its users do, over HTTP. Threads: one for each client and each watched
 * node; the thread that calls drill_run() injects the faults. */

constexpr int DRILL_NODES_MAX = 16;
constexpr unsigned DRILL_BALANCER = DRILL_NODES_MAX; /* Stands for it in place of a node. */
constexpr int DRILL_STEPS_MAX = 64;
constexpr int DRILL_EVENTS_MAX = 1024;
constexpr int DRILL_KEYS = 4;
constexpr int DRILL_PROVE_MS = 20000; /* Time limit for repeating one request, besides its own. */
constexpr int DRILL_RETRY_MS = 100;
#define DRILL_TAG_PREFIX "canary-"

struct drill_node {
    char name[64], id[17], url[160];
    char zone[64]; /* "": none. */
    bool is_nonvoting;
};

/* The cluster and the parameters of a drill; constant while it runs. */
struct drill_setup {
    char id[33];      /* The id of this run, part of canary tags. */
    char cluster[33]; /* 32 hex digits. */
    /* The n_nodes of the active site come first, and only they get the test clients. The n_standby
     * of the standby site follow, but only if a kind of this drill is about that site. */
    struct drill_node nodes[DRILL_NODES_MAX];
    size_t n_nodes, n_standby;
    char active_site[64], standby_site[64]; /* Only valid if n_standby is not 0. */
    const char *user, *password, *ca_file;  /* NULL: none. */
    const char *repository;
    char balancer[280];  /* The URL of a load balancer that the canary uses; "": none. */
    const char *zone;    /* The zone to kill; NULL: that of the leader. */
    uint64_t hold_ms;    /* Least duration of a fault. */
    uint64_t calm_ms;    /* Pause before the first fault, and after each. */
    uint64_t timeout_ms; /* Limit for one canary operation. */
    uint64_t max_lag_ms, max_recovery_ms; /* The limits of standby and take-over. */
    uint64_t start_ns, start_wall_ms;
};

/* One HTTP client, for one thread (cli/drill/http.h). */
struct drill_http {
    const struct drill_setup *setup;
    struct buffer body; /* The last response's. */
    char error[64];     /* The last request's: why it got no response, or the error code in it. */
    /* Private. */
    struct blocking *blocking;
};

/* A request to one node. */
struct drill_call {
    const char *method;
    unsigned node;
    const char *path;
    const char *content_type; /* NULL: none. */
    const char *if_match;     /* NULL: none. */
    struct bytes body;
    uint64_t timeout_ms;
};

enum drill_event_kind { DRILL_LEADER, DRILL_NODE_GONE, DRILL_NODE_BACK };

/* A new leader, or a node that stops or resumes answering. */
struct drill_event {
    enum drill_event_kind kind;
    unsigned node;
    uint64_t term, at_us;
};

/* Watches each node's /api/v1/cluster and /readyz. */
struct drill_watch {
    const struct drill_setup *setup;
    struct drill_event events[DRILL_EVENTS_MAX];
    size_t n_events;
    uint64_t term; /* The newest term for which a node named a leader. */
    unsigned leader;
    /* Private. */
    uv_mutex_t lock;
    uv_thread_t threads[DRILL_NODES_MAX];
    struct drill_watcher {
        struct drill_watch *watch;
        unsigned node;
        bool is_there;
        unsigned silences; /* In a row, since since_us. */
        uint64_t since_us; /* Requests from before do not count for the sightings. */
        struct drill_sightings sightings;
    } watchers[DRILL_NODES_MAX];
    atomic_bool is_stopping;
};

#endif
