#ifndef NODE_SERVE_WORKER_LIFE_H
#define NODE_SERVE_WORKER_LIFE_H

#include "base/error.h"

/* How a worker's listeners and peers open, drain and close. Its loop and thread are in
 * node/core/worker.h. */

struct http_listener_options;
struct peers_options;
struct transfers;
struct worker;

/* Open peers and the two listeners, before the thread starts. The caller sets the listeners'
 * address, TLS and routes, and first the fields of worker that handlers borrow; worker and loop are
 * set here. */
enum error worker_open(struct worker *worker, const struct peers_options *peers,
                       struct http_listener_options *clients,
                       struct http_listener_options *internal, struct reason *why);
/* Open one more listener, whose root is the mirror of another registry. */
enum error worker_open_mirror(struct worker *worker, struct http_listener_options *options,
                              struct reason *why);
/* Open one more listener, for certificate authorities, which use plain HTTP
 * (node/api/certificates/challenge.c). */
enum error worker_open_authorities(struct worker *worker, struct http_listener_options *options,
                                   struct reason *why);
/* Call these two on the worker's thread. The first begins a stop: transfers that are making
 * progress have drain_ms from now on (node/http/transfers.h), and the clients' ports close unless
 * keeps_clients is set. The second adds those transfers to *out. */
void worker_begin_wait(struct worker *worker, bool keeps_clients);
void worker_count_transfers(struct worker *worker, struct transfers *out);

/* Call these from another thread, in this order, each when all workers have finished the one
 * before. done_cb is called on the worker's thread. drain: close all ports, and let their
 * connections end. settle: let handlers and copies end, and cancel their requests to peers if they
 * take too long. It waits for every handler, so the state that they borrow may be closed
 * afterwards. close: end peers and the loop. */
void worker_drain(struct worker *worker, void (*done_cb)(struct worker *worker));
void worker_settle(struct worker *worker, void (*done_cb)(struct worker *worker));
void worker_close(struct worker *worker, void (*done_cb)(struct worker *worker));

#endif
