#ifndef NODE_HTTP_HANDLER_AT_LEADER_H
#define NODE_HTTP_HANDLER_AT_LEADER_H

/* For requests about work that only the leader does. */

struct exchange;

/* True: another member leads and gets the request, or there is no leader and an error was
 * answered. Call it before reading the body, which goes along. */
bool goes_to_leader(struct exchange *exchange);

#endif
