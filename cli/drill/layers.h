#ifndef CLI_DRILL_LAYERS_H
#define CLI_DRILL_LAYERS_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The clients of a drill that push and pull layers. Canary manifests travel in the log, so only
 * these use the content ports and the blob stores. Each layer is new, and has a manifest without a
 * tag, which keeps it from being collected. Each pull is compared with the digest.
 *
 * One thread for each node pushes and pulls throughout. All functions are for the thread of
 * drill_run(). */

struct digest;
struct drill_history;
struct drill_layers;
struct drill_setup;

constexpr unsigned DRILL_LAYER_SIZE = 80 *
                                      1024;    /* Bytes; up to 64 KiB, content goes into the log. */
constexpr unsigned DRILL_LAYERS_PER_STEP = 8;  /* The count is for each node's thread. */
constexpr unsigned DRILL_LAYERS_PER_RUSH = 12; /* The count is for each node's thread. */

struct drill_layers_end {
    uint64_t lost;      /* Acknowledged layers that a node returned wrong, or not at the end. */
    uint64_t unread;    /* Nodes that did not answer at the end. */
    size_t not_deleted; /* Manifests. */
};

/* Start the threads; the canary must have pushed its empty blob. Borrows both arguments until
 * drill_layers_finish(). */
struct drill_layers *drill_layers_start(const struct drill_setup *setup,
                                        struct drill_history *history);
/* Let each thread push DRILL_LAYERS_PER_STEP layers from now on. */
void drill_layers_begin_step(struct drill_layers *layers);
/* Let each thread push DRILL_LAYERS_PER_RUSH more layers in quick succession, and return as soon as
 * each node has acknowledged one. A fault that follows thus meets layers that have only their first
 * copies. At most once for each step. ERROR_IO names a node; ERROR_CANCELED: a signal. */
enum error drill_layers_rush(struct drill_layers *layers, struct reason *why);
/* Push a new layer through each node, and pull each of them through each node. except: the set of
 * nodes to leave out (cli/drill/nodes.h). Requests are repeated for a limited time. At most twice
 * for each step, and once before. ERROR_IO names the node and its answer; ERROR_CANCELED: a signal.
 */
enum error drill_layers_prove(struct drill_layers *layers, uint32_t except, struct reason *why);
/* The same through the nodes of the standby site, at most once for each step. */
enum error drill_layers_prove_standby(struct drill_layers *layers, struct reason *why);
/* Push one new image through the node, and return the digests of its layer and its manifest. Once
 * for each promotion, and at most DRILL_LAYERS_PER_RUSH more times in a step without a rush. The
 * errors are as for drill_layers_prove(). */
enum error drill_layers_push(struct drill_layers *layers, unsigned node, struct digest *layer,
                             struct digest *manifest, struct reason *why);
/* Wait for the pushes under way, and pull every acknowledged layer through each node. Sets
 * *verified to the number of layers that all of them returned, and *until_us to the time
 * (drill_now_us()) up to which no other layer was acknowledged. except and the errors are as for
 * drill_layers_prove(). */
enum error drill_layers_verify(struct drill_layers *layers, uint32_t except, size_t *verified,
                               uint64_t *until_us, struct reason *why);
/* Stop the threads, pull every acknowledged layer at every node, delete the manifests, and free
 * layers. */
void drill_layers_finish(struct drill_layers *layers, struct drill_layers_end *out);
/* Stop the threads and free layers, without any request. */
void drill_layers_abandon(struct drill_layers *layers);

#endif
