#ifndef NODE_HTTP_VIEW_H
#define NODE_HTTP_VIEW_H

#include "node/http/exchange.h"

#include <stdint.h>

/* The state of the catalog by which a request is answered. A name means different repositories at
 * different times (node/http/remote_name.h), so it is resolved in the view in which the handler
 * reads, and that view is opened after this node has caught up:
 *
 *   wait for the log --> open a view --> resolve the route's name --the same--> callback
 *                                                  `--another--> check rights --> handler anew
 *
 * A view lasts until the callback returns; meanwhile, every catalog_read() sees it. Handlers use
 * exchange_read_fresh() (node/http/handler/fresh.h). */

enum freshness {
    FRESH_LOCAL,       /* This node's state. */
    FRESH_IF_POSSIBLE, /* The latest, or this node's if it reaches no quorum. */
    FRESH_LATEST       /* With everything that any node acknowledged before the request. */
};

/* Wait until this node has applied index (0: any) and is that fresh, then continue as above,
 * perhaps before this returns. If a wait fails, 503 is answered, except for pulls at a standby site
 * with a stale_for (node/core/control/site_link.h). The exchange is held meanwhile. */
void exchange_wait_for_view(struct exchange *exchange, uint64_t index, enum freshness freshness,
                            void (*cb)(struct exchange *exchange));
/* Like exchange_read_body(), for a body that names repositories: cb runs in the latest view. */
void exchange_read_body_fresh(struct exchange *exchange, size_t limit, exchange_body_cb cb);
/* Call cb in a view of this node's state, without resolving anything. */
void exchange_open_view(struct exchange *exchange, void (*cb)(struct exchange *exchange));
/* Is a view open that is as fresh as that, or as the client wants it? */
bool exchange_view_is(const struct exchange *exchange, enum freshness freshness);
/* Before a refusal: could a wait for that freshness change anything? */
bool exchange_may_be_behind(const struct exchange *exchange, enum freshness freshness);
/* The client accepts this node's state in place of the latest. */
void exchange_accept_stale(struct exchange *exchange);

#endif
