#ifndef NODE_HTTP_FAIR_H
#define NODE_HTTP_FAIR_H

#include <stddef.h>

/* Shares a worker fairly among clients. A client that sends more requests than the configuration
 * allows gets 429. While several clients are active, only one file continues in each turn of a
 * worker's loop, so that a small request waits for at most one. Clients take turns, and so do the
 * files of each client: one that downloads over many connections gets no larger share of a worker's
 * time than one with a single connection. */

struct exchange;
struct worker;

/* True: the client sends too many requests, and 429 was answered. Calls for one exchange count
 * once. */
bool fair_refuses(struct exchange *exchange);

/* A file is being sent to the client, until fair_sending_end(). */
void fair_sending_begin(struct exchange *exchange);
void fair_sending_end(struct exchange *exchange);
/* Are several clients active, or many files being sent? A rollout may have one address and login.
 * A client that is alone needs no turns, which would cost its downloads a third of their speed. */
bool fair_takes_turns(const struct worker *worker);
/* The file can continue: let it wait for its turn. Does nothing if it waits already. */
void fair_wait(struct exchange *exchange);
/* The exchange whose file has the next turn; it no longer waits. NULL: no file waits. */
struct exchange *fair_next(struct worker *worker);
/* How many of size bytes this file may send in one turn. */
size_t fair_part(const struct exchange *exchange, size_t size);

#endif
