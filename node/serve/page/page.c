#include "node/serve/page/page.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/api/cluster/readiness.h"
#include "node/content/blob_range.h"
#include "node/core/embedded.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

#include <pthread.h>
#include <string.h>

/* The page is one document for all its views. Nothing in it is secret: it gets all data from the
 * API, with the reader's login. */

constexpr int POLICY_MAX = 1024;

static struct buffer policy;
static char etag[DIGEST_TEXT_MAX]; /* Weak: one for both encodings. */

static void prepare(void)
{
    struct bytes page = embedded_page;
    struct digest digest;

    buffer_init(&policy, POLICY_MAX);
    policy_write(page, &policy);
    CHECK(buffer_status(&policy) == OK);
    digest_of(DIGEST_SHA256, page, &digest);
    digest_format(&digest, etag);
}

static bool takes_gzip(const struct exchange *exchange)
{
    struct bytes list = exchange_header(exchange, "Accept-Encoding");

    return list.size > 0 && memmem(list.data, list.size, "gzip", 4) != NULL;
}

static void answer_page(struct exchange *exchange)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    CHECK(pthread_once(&once, prepare) == 0);
    exchange_set_header(exchange, "Content-Security-Policy", "%s", buffer_string(&policy));
    exchange_set_header(exchange, "Cross-Origin-Opener-Policy", "same-origin");
    exchange_set_header(exchange, "Referrer-Policy", "no-referrer");
    exchange_set_header(exchange, "Cache-Control", "no-cache"); /* Revalidate by ETag. */
    exchange_set_header(exchange, "ETag", "W/\"%s\"", etag);
    if (etag_list_names(exchange_header(exchange, "If-None-Match"), etag)) {
        exchange_answer(exchange, 304, NULL, BYTES_NONE);
    } else if (takes_gzip(exchange)) {
        exchange_set_header(exchange, "Content-Encoding", "gzip");
        exchange_answer(exchange, 200, "text/html; charset=utf-8", embedded_page_gzip);
    } else {
        exchange_answer(exchange, 200, "text/html; charset=utf-8", embedded_page);
    }
}

/* Most load balancers request this path, too, without asking for HTML. */
static void get_root(struct exchange *exchange)
{
    exchange_set_header(exchange, "Vary", "Accept, Accept-Encoding");
    if (exchange_wants_page(exchange)) {
        answer_page(exchange);
    } else {
        readiness_answer(exchange);
    }
}

const struct route routes_page[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/", ACCESS_PUBLIC, get_root),
    {},
};
