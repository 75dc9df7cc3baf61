#ifndef NODE_HTTP_HANDLER_LONG_POLL_H
#define NODE_HTTP_HANDLER_LONG_POLL_H

/* Requests that wait until there is something for their client, and only while it is there. */

struct exchange;

/* Returns the milliseconds until the next look; 0: it has answered. is_over: the client has hung
 * up, or the node stops, so it must answer now, and hand out nothing. */
typedef unsigned (*long_poll_look)(struct exchange *exchange, bool is_over);

/* Look now, and again for as long as it asks for that. Holds the exchange meanwhile. */
void long_poll(struct exchange *exchange, long_poll_look look);
/* Has the client hung up, or is the node stopping? This is for requests that wait in another way.
 */
bool long_poll_is_over(struct exchange *exchange);
/* goes_to_leader() (at_leader.h) for such a request: when it is over here, it ends there, too. */
bool long_poll_goes_to_leader(struct exchange *exchange);

#endif
