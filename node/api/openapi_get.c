#include "node/api/openapi.h"
#include "node/core/embedded.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/core/route.h"
#include "node/core/yaml_json.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

#include <stdatomic.h>
#include <uv.h>

/* GET /api/v1/openapi.json. Converting the YAML takes about 60 ms, which is too long for an event
 * loop, and most nodes are never asked. So the first request converts it in the background. */

constexpr size_t TEXT_MAX = 4 * 1024 * 1024;

static struct {
    uv_once_t once;
    atomic_bool is_ready;
    struct buffer text; /* Constant once it is ready, and kept until the process ends. */
} converted = {.once = UV_ONCE_INIT};

json_t *openapi_document(void)
{
    json_t *document = NULL;
    struct reason why = {""};
    enum error error = yaml_to_json(embedded_openapi, &document, &why);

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

static void convert_once(struct exchange *)
{
    uv_once(&converted.once, convert);
}

static void get_openapi(struct exchange *exchange)
{
    if (atomic_load(&converted.is_ready)) {
        answer(exchange);
    } else {
        exchange_in_background(exchange, convert_once, answer);
    }
}

const struct route routes_openapi[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/openapi.json", ACCESS_PUBLIC, get_openapi),
    {0, NULL, (enum access)0, NULL},
};
