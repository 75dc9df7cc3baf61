#ifndef NODE_HTTP_BODY_MEMORY_H
#define NODE_HTTP_BODY_MEMORY_H

/* The node's pool of memory for the bodies that are collected as a whole, and for the JSON trees
 * that they become. A request takes the room for all of its text before it reads any, because
 * requests that each hold a part could wait for each other.
 *
 * The size of a tree is known only afterwards, when the pool may be full of texts. So one request
 * at a time may overdraw the pool. That also lets a small node accept the largest scan result. */

struct exchange;

/* These call go_on when the room is taken, usually before they return. Otherwise the request waits
 * (node/http/waits.h), and may be refused instead. exchange->body must have its limit. */
void body_memory_for_text(struct exchange *exchange, void (*go_on)(struct exchange *exchange));
void body_memory_for_tree(struct exchange *exchange, void (*go_on)(struct exchange *exchange));
/* Call when the exchange is freed. */
void body_memory_release(struct exchange *exchange);

#endif
