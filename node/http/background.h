#ifndef NODE_HTTP_BACKGROUND_H
#define NODE_HTTP_BACKGROUND_H

#include <stdint.h>

/* Runs the long part of a request on a background thread (base/background.h), so that it delays no
 * pull or push. An exchange has at most one such job at a time.
 *
 * `run` may use the exchange's data, read the request, check permissions, resolve names, set
 * headers and read the catalog. It must not respond, hold or release the exchange, ask whether the
 * client is gone, or use anything that belongs to the worker's loop. The handler must not touch
 * the exchange until `done` is called on the loop. A long loop in `run` should end when
 * background_is_canceled() is true. That happens when the connection is closed, for example at the
 * end of a node's drain time, but not when the client has only closed its sending half.
 *
 * `done` is not called if the client has left, or if the queue is full, which puts the request off
 * (node/http/waits.h). So the exchange's data must own everything that the two functions share.
 *
 * Only a GET or HEAD under /api can be put off, because only its clients try again. Other methods
 * use the queue of writes. The lists for Helm and for OCI clients wait for their turn. Only the
 * number of connections limits those, so their handlers must hold little memory meanwhile.
 *
 * A request that can be refused also gets 429 if it has waited for a second and its client has
 * closed its sending half. Otherwise clients that give up and retry would keep the queue full. */

struct exchange;

void exchange_in_background(struct exchange *exchange, void (*run)(struct exchange *exchange),
                            void (*done)(struct exchange *exchange));
/* Like exchange_in_background(), for a handler that is in a view (node/http/view.h). `run` gets a
 * new view that is at least as fresh. If the route's name means something else there, the handler
 * starts over instead. */
void exchange_view_in_background(struct exchange *exchange, void (*run)(struct exchange *exchange),
                                 void (*done)(struct exchange *exchange));

/* For a handler that holds the exchange and owns its state. The job is never refused, and `done`
 * is always called, though perhaps without `run` if the client has left. is_for_write selects
 * the queue of writes. */
void exchange_await_background(struct exchange *exchange, bool is_for_write,
                               void (*run)(void *data), void (*done)(void *data), void *data);

/* For handlers that use base/background.h in another way: the number that identifies the caller
 * there, whether it has probably left while its job waited, and what to do about that or about a
 * full queue. exchange_fail_busy() refuses the request in the first case, and else puts it off. */
uint64_t exchange_background_client(const struct exchange *exchange);
bool exchange_is_abandoned(const struct exchange *exchange);
void exchange_fail_busy(struct exchange *exchange);

/* For the connection: the client has closed its sending half, or the whole connection. */
void exchange_note_hang_up(struct exchange *exchange);

#endif
