#ifndef NODE_HTTP_RECORD_H
#define NODE_HTTP_RECORD_H

struct exchange;

/* The request has ended: count and remember it (node/core/traffic/traffic.h), once. is_whole: the
 * answer is complete. */
void exchange_record(struct exchange *exchange, bool is_whole);
/* Record the client's error message; copied. */
void exchange_record_why(struct exchange *exchange, const char *message);

#endif
