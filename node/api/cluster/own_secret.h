#ifndef NODE_API_CLUSTER_OWN_SECRET_H
#define NODE_API_CLUSTER_OWN_SECRET_H

/* This member's join.secret_file. It is read for each request, so that it may come, change and go
 * while the node runs. */

struct exchange;

/* secret is borrowed for the call; NULL: this member has none that is usable. */
typedef void (*own_secret_cb)(struct exchange *exchange, const char *secret, void *data);

/* Holds the exchange until cb has run, which may be within this call. */
void own_secret_read(struct exchange *exchange, own_secret_cb cb, void *data);

#endif
