#include "node/serve/manual_files.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/blob_range.h"
#include "node/core/config.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/fair.h"
#include "node/http/response.h"
#include "node/serve/private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t FILE_MAX = 8 * 1024 * 1024; /* The largest, the index of the search, has 2 MB. */
constexpr int NAME_SIZE = 256;
#define FIRST_PAGE "docs/index.html"

/* The theme has inline scripts and styles, and its search runs in a worker. */
#define POLICY                                                                                     \
    "default-src 'self' 'unsafe-inline'; img-src 'self' data:; object-src 'none'; "                \
    "form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

struct manual_file {
    const char *directory;
    char name[NAME_SIZE];
    /* The background thread sets the rest. */
    struct buffer content;
    char etag[DIGEST_TEXT_MAX];
    enum error error;
};

/* NULL: the site has no such kind of file. So a manual_dir that names a wrong folder reveals
 * little.
 */
static const char *type_of(struct bytes name)
{
    static const char *const types[][2] = {
        {".html", "text/html; charset=utf-8"},
        {".css", "text/css; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".png", "image/png"},
        {".svg", "image/svg+xml"},
        {"search_index.json", "application/json"},
        {"openapi.yaml", "text/plain; charset=utf-8"},
    };

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (bytes_ends_with(name, bytes_of_string(types[i][0]))) {
            return types[i][1];
        }
    }
    return NULL;
}

/* No component may be empty or begin with a dot, so the name stays inside the folder. */
static bool is_name(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        bool begins = i == 0 || name.data[i - 1] == '/';

        if (c <= ' ' || c > '~' || (begins && (c == '.' || c == '/'))) {
            return false;
        }
    }
    return name.size < NAME_SIZE && type_of(name) != NULL;
}

static void read_file(struct exchange *exchange)
{
    struct manual_file *file = exchange_data(exchange);
    struct digest digest;

    if (file->directory[0] == '\0') { /* It would mean the working directory. */
        file->error = ERROR_NOT_FOUND;
        return;
    }
    file->error = durable_read(file->directory, file->name, FILE_MAX, &file->content, NULL);
    if (file->error == OK) {
        digest_of(DIGEST_SHA256, buffer_view(&file->content), &digest);
        digest_format(&digest, file->etag);
    }
}

static void file_destroy(void *data)
{
    struct manual_file *file = data;

    buffer_release(&file->content);
    free(file);
}

/* A disk may hang, so the loop leaves the reading to a background thread. */
static void read_then(struct exchange *exchange, struct bytes name,
                      void (*done)(struct exchange *exchange))
{
    struct manual_file *file;

    if (fair_refuses(exchange)) { /* Public routes are not limited unless they ask for it. */
        return;
    }
    file = memory_zero(sizeof *file);
    file->directory = exchange_worker(exchange)->node->config->manual_dir;
    snprintf(file->name, sizeof file->name, BYTES_FMT, BYTES_ARG(name));
    exchange_set_data(exchange, file, file_destroy);
    exchange_in_background(exchange, read_file, done);
}

static void refuse(struct exchange *exchange)
{
    struct reason why;

    reason_set(&why, "this node has no such page of the manual, or cannot read it; the package "
                     "caisson-cli installs the manual in manual_dir");
    exchange_fail(exchange, ERROR_NOT_FOUND, &why);
}

static void answer_file(struct exchange *exchange)
{
    const struct manual_file *file = exchange_data(exchange);

    if (file->error != OK) {
        refuse(exchange);
        return;
    }
    exchange_set_header(exchange, "Content-Security-Policy", POLICY);
    exchange_set_header(exchange, "Cache-Control", "no-cache"); /* Upgrades change it. */
    exchange_set_header(exchange, "ETag", "\"%s\"", file->etag);
    if (etag_list_names(exchange_header(exchange, "If-None-Match"), file->etag)) {
        exchange_answer(exchange, 304, NULL, BYTES_NONE);
    } else {
        exchange_answer(exchange, 200, type_of(bytes_of_string(file->name)),
                        buffer_view(&file->content));
    }
}

static void get_file(struct exchange *exchange)
{
    struct bytes name = exchange_parameter(exchange, "path");

    if (is_name(name)) {
        read_then(exchange, name, answer_file);
    } else {
        refuse(exchange);
    }
}

/* The web UI asks whether there is a manual to link to. */
static void answer_root(struct exchange *exchange)
{
    const struct manual_file *file = exchange_data(exchange);

    exchange_set_header(exchange, "Vary", "Accept");
    if (!exchange_wants_page(exchange)) {
        exchange_answer_json(exchange, 200, json_pack("{s:b}", "is_installed", file->error == OK));
    } else if (file->error == OK) {
        exchange_set_header(exchange, "Location", "/manual/" FIRST_PAGE);
        exchange_answer(exchange, 302, NULL, BYTES_NONE);
    } else {
        refuse(exchange);
    }
}

static void get_root(struct exchange *exchange)
{
    read_then(exchange, BYTES_LITERAL(FIRST_PAGE), answer_root);
}

const struct route routes_manual_files[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/manual/", ACCESS_PUBLIC, get_root),
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/manual/{path}", ACCESS_PUBLIC, get_file),
    {},
};
