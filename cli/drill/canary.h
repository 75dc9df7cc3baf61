#ifndef CLI_DRILL_CANARY_H
#define CLI_DRILL_CANARY_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/drill/drill.h"

#include <uv.h>

/* The canary clients of a drill, each with its own thread and connection. Private to the drill. */

struct drill_history;

constexpr int PATH_SIZE = 512;
constexpr unsigned MANIFEST_MAX = 1024 * 1024;
#define CANARY_MANIFEST "application/vnd.oci.image.manifest.v1+json"
#define CANARY_EMPTY_DIGEST                                                                        \
    "sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"
/* The empty descriptor of the OCI image specification ("Guidance for an Empty Descriptor"). */
#define CANARY_EMPTY                                                                               \
    "{\"mediaType\":\"application/vnd.oci.empty.v1+json\",\"digest\":\"" CANARY_EMPTY_DIGEST       \
    "\",\"size\":2}"

struct canary_pushed {
    struct digest digest;
    bool is_acknowledged;
};

struct canary_seen {
    struct digest digest;
    uint64_t value;
};

struct canary_client {
    struct drill_canary *canary;
    unsigned number, node;
    struct drill_http http;
    uv_thread_t thread;
    uint32_t sequence;
    struct canary_pushed *pushed; /* All its manifests that may exist. */
    size_t n_pushed, capacity;
};

struct drill_canary {
    const struct drill_setup *setup;
    struct drill_history *history;
    atomic_bool is_stopping;
    struct canary_client clients[2 * DRILL_NODES_MAX]; /* The writers come first. */
    size_t n_clients, n_writers;
};

/* Push the first canary content to the repository and start the clients. ERROR_UNAVAILABLE,
 * ERROR_DENIED: the push failed, or the load balancer does not lead to this cluster. */
enum error drill_canary_start(const struct drill_setup *setup, struct drill_history *history,
                              struct drill_canary **out, struct reason *why);
/* Stops the clients, reads everything a last time at each node, and counts the acknowledged
 * manifests that a node does not return by digest. unread: nodes that did not answer or did not
 * return a tag, so their content is unknown. */
void drill_canary_finish(struct drill_canary *canary, uint64_t *lost, uint64_t *unread);
/* Deletes the canary's content, and frees the canary. Returns the number of manifests that could
 * not be deleted. */
size_t drill_canary_clean(struct drill_canary *canary);

#endif
