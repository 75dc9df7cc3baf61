#include "node/http/origin.h"

#include "base/bytes.h"
#include "node/core/config.h"
#include "node/core/host.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/private.h"
#include "node/http/response.h"

constexpr int QUOTED_MOST = 100; /* Quoted part of a header in the message. */

/* The origin is ours if it is the Host that the browser used, unless a proxy changed that, or the
 * node's own address. X-Forwarded-Host cannot be trusted. */
static bool is_ours(const struct exchange *exchange, struct bytes origin)
{
    const struct self *self = exchange->worker->self;

    return host_has_origin(exchange_header(exchange, "Host"), origin) ||
           (self != NULL && host_has_origin(bytes_of_string(self->config->advertise), origin));
}

bool origin_check(struct exchange *exchange)
{
    struct bytes site = exchange_header(exchange, "Sec-Fetch-Site");
    struct bytes origin = exchange_header(exchange, "Origin");
    struct bytes host = bytes_slice(exchange_header(exchange, "Host"), 0, QUOTED_MOST);

    if (exchange->is_internal ||
        (exchange_method(exchange) & (unsigned)(HTTP_GET_ | HTTP_HEAD_ | HTTP_OPTIONS_)) != 0) {
        return true;
    }
    if (site.data != NULL) { /* Reliable even if proxies change Host. */
        if (bytes_equal_string(site, "same-origin") || bytes_equal_string(site, "none")) {
            return true;
        }
        exchange_fail_as(exchange, 403, "CROSS_SITE", NULL,
                         "another website sent this request (Sec-Fetch-Site: %.*s): only this "
                         "registry's web UI and non-browser clients may make changes",
                         BYTES_ARG(bytes_slice(site, 0, QUOTED_MOST)));
        return false;
    }
    if (origin.data == NULL || is_ours(exchange, origin)) {
        return true;
    }
    exchange_fail_as(
        exchange, 403, "CROSS_SITE", NULL,
        "another website sent this request (Origin: %.*s) to %.*s: only this registry's web UI and "
        "non-browser clients may make changes. If the request came from one of them, configure "
        "your proxy to pass the Host header unchanged",
        BYTES_ARG(bytes_slice(origin, 0, QUOTED_MOST)), BYTES_ARG(host));
    return false;
}
