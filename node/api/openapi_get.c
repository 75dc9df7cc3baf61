#include "node/api/openapi.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/api/yaml_json.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <uv.h>

/* GET /api/v1/openapi.json. Converting the YAML takes about 60 ms, which is too long for an event
 * loop, and most nodes are never asked. So the first request converts it on the thread pool. */

#define TEXT_MAX ((size_t)4 * 1024 * 1024)

static struct {
    uv_once_t once;
    atomic_bool is_ready;
    struct buffer text; /* Constant once it is ready, and kept until the process ends. */
} converted = {.once = UV_ONCE_INIT};

struct request {
    struct pool_work work;
    struct exchange *exchange;
};

json_t *openapi_document(void)
{
    json_t *document = NULL;
    struct reason why = {""};
    enum error error = yaml_to_json(bytes_of(openapi_yaml, openapi_yaml_size), &document, &why);

    CHECK(error == OK); /* Embedded in the program, and tested. */
    return document;
}

static void convert(void)
{
    json_t *document = openapi_document();

    buffer_init(&converted.text, TEXT_MAX);
    json_write(&converted.text, document);
    json_decref(document);
    CHECK(buffer_status(&converted.text) == OK);
    atomic_store(&converted.is_ready, true);
}

static void answer(struct exchange *exchange)
{
    exchange_set_header(exchange, "Cache-Control", "max-age=3600");
    exchange_answer(exchange, 200, "application/json", buffer_view(&converted.text));
}

static void convert_work(struct pool_work *work)
{
    (void)work;
    uv_once(&converted.once, convert);
}

static void converted_cb(struct pool_work *work)
{
    struct request *request = container_of(work, struct request, work);

    answer(request->exchange);
    exchange_release(request->exchange);
    free(request);
}

static void get_openapi(struct exchange *exchange)
{
    struct request *request;

    if (atomic_load(&converted.is_ready)) {
        answer(exchange);
        return;
    }
    request = memory_zero(sizeof *request);
    request->exchange = exchange;
    exchange_hold(exchange);
    pool_start(&exchange_worker(exchange)->loop, &request->work, convert_work, converted_cb);
}

const struct route routes_openapi[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/openapi.json", ACCESS_PUBLIC, get_openapi),
    {0, NULL, (enum access)0, NULL},
};
