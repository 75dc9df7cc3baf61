#ifndef NODE_HTTP_BACKGROUND_H
#define NODE_HTTP_BACKGROUND_H

#include <stdatomic.h>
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
 * `done` is not called if the client has left, or if the queue is full, which is answered with
 * 429. So the exchange's data must own everything that the two functions share. */

struct exchange;

void exchange_in_background(struct exchange *exchange, void (*run)(struct exchange *exchange),
                            void (*done)(struct exchange *exchange));
/* Like exchange_in_background(), for a handler that is in a view (node/http/view.h). `run` gets a
 * new view that is at least as fresh. If the route's name means something else there, the handler
 * starts over instead. */
void exchange_view_in_background(struct exchange *exchange, void (*run)(struct exchange *exchange),
                                 void (*done)(struct exchange *exchange));
/* For `run`: a flag that is set when the client has left, so that long work can stop early. */
const atomic_bool *exchange_background_canceled(const struct exchange *exchange);

/* For handlers that use base/background.h in another way: the number that identifies the caller
 * there, and the response to a full queue. */
uint64_t exchange_background_client(const struct exchange *exchange);
void exchange_fail_busy(struct exchange *exchange);

#endif
