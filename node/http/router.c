#include "node/http/router.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/route.h"
#include "node/http/message.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int PATH_MAX_COMPONENTS = 128; /* A name of 200 bytes has at most 100 components. */
constexpr int PATTERN_MAX_COMPONENTS = 12;

struct path {
    struct bytes components[PATH_MAX_COMPONENTS];
    size_t n;
    bool has_slash; /* The path ends with a slash. */
};

/* A route with its parsed pattern. */
struct row {
    const struct route *route;
    uint64_t start, start_mask; /* first_bytes() of the pattern, where most paths differ. */
    size_t n_alike;             /* The rows right after this one that have the same start. */
    struct bytes components[PATTERN_MAX_COMPONENTS];
    size_t n, n_literals;
    /* Number of components left and right of {name} or {path}; left is n if there is none. */
    size_t left, right;
    bool has_repository;
    bool has_slash; /* Paths may end with a slash. */
};

/* The rows with the most literal components first. */
struct router {
    size_t n;
    struct row rows[];
};

/* False: more than max components, or no leading slash. */
static bool split(struct bytes path, struct bytes *components, size_t max, size_t *n,
                  bool *has_slash)
{
    struct bytes rest = path;

    *n = 0;
    *has_slash = false;
    while (rest.size > 0 && rest.data[0] == '/') {
        ptrdiff_t end;

        rest = bytes_slice(rest, 1, rest.size);
        if (rest.size == 0) {
            *has_slash = true;
            return true;
        }
        if (*n == max) {
            return false;
        }
        end = bytes_find(rest, '/');
        components[*n] = bytes_slice(rest, 0, end < 0 ? rest.size : (size_t)end);
        rest = bytes_slice(rest, components[*n].size, rest.size);
        (*n)++;
    }
    return rest.size == 0;
}

static bool is_parameter(struct bytes component)
{
    return component.size > 2 && component.data[0] == '{';
}

/* --- the rows -------------------------------------------------------------------------------- */

/* The first bytes as a number, for a fast comparison. */
static uint64_t first_bytes(struct bytes text)
{
    uint64_t first = 0;

    memcpy(&first, text.data, text.size < sizeof first ? text.size : sizeof first);
    return first;
}

/* The fixed start of a path: everything before the first parameter, perhaps without the slash. */
static void row_start(struct row *row)
{
    static const uint8_t ones[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    const char *pattern = row->route->pattern;
    size_t n = strcspn(pattern, "{");

    n -= n > 1 && pattern[n - 1] == '/';
    row->start = first_bytes(bytes_of(pattern, n));
    row->start_mask = first_bytes(bytes_of(ones, n < sizeof ones ? n : sizeof ones));
}

/* False: too many components, or two parameters that take several. */
static bool row_read(const struct route *route, struct row *row)
{
    *row = (struct row){.route = route};
    row_start(row);
    if (!split(bytes_of_string(route->pattern), row->components, PATTERN_MAX_COMPONENTS, &row->n,
               &row->has_slash)) {
        return false;
    }
    /* Other registries also accept a trailing slash for these paths. */
    row->has_slash = row->has_slash || bytes_equal_string(row->components[0], "v2");
    row->left = row->n;
    for (size_t i = 0; i < row->n; i++) {
        bool is_repository = bytes_equal_string(row->components[i], "{name}");

        row->n_literals += !is_parameter(row->components[i]);
        if (is_repository || bytes_equal_string(row->components[i], "{path}")) {
            if (row->left < row->n) {
                return false;
            }
            row->has_repository = is_repository;
            row->left = i;
            row->right = row->n - i - 1;
        }
    }
    return true;
}

bool route_is_valid(const struct route *route)
{
    const unsigned known = HTTP_GET_ | HTTP_HEAD_ | HTTP_POST_ | HTTP_PUT_ | HTTP_PATCH_ |
                           HTTP_DELETE_;
    struct row row;

    if (route->methods == 0 || (route->methods & ~known) != 0 || route->pattern[0] != '/' ||
        route->access < ACCESS_PUBLIC || route->access > ACCESS_JOIN || route->handler == NULL ||
        !row_read(route, &row)) {
        return false;
    }
    /* Rights on a repository need one in the path. */
    return row.n - row.n_literals <= ROUTE_PARAMETERS_MAX &&
           (row.has_repository || (route->access != ACCESS_PULL && route->access != ACCESS_PUSH &&
                                   route->access != ACCESS_DELETE));
}

static void add(struct router *router, const struct route *route)
{
    struct row row;
    size_t at = router->n;

    CHECK(route_is_valid(route) && row_read(route, &row));
    while (at > 0 && router->rows[at - 1].n_literals < row.n_literals) {
        router->rows[at] = router->rows[at - 1];
        at--;
    }
    router->rows[at] = row;
    router->n++;
}

/* Most rows are the API's, and follow each other: a path of an image skips them at once. */
static void count_alike(struct router *router)
{
    for (size_t i = router->n; i > 1; i--) {
        const struct row *next = &router->rows[i - 1];
        struct row *row = &router->rows[i - 2];

        if (row->start == next->start && row->start_mask == next->start_mask) {
            row->n_alike = next->n_alike + 1;
        }
    }
}

struct router *router_create(const struct route *const *tables)
{
    struct router *router;
    size_t n = 0;

    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct route *route = tables[i]; route->pattern != NULL; route++) {
            n++;
        }
    }
    router = memory_alloc(sizeof *router + n * sizeof router->rows[0]);
    router->n = 0;
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct route *route = tables[i]; route->pattern != NULL; route++) {
            add(router, route);
        }
    }
    count_alike(router);
    return router;
}

void router_destroy(struct router *router)
{
    free(router);
}

/* --- a path ---------------------------------------------------------------------------------- */

/* Match one component of the pattern with one of the path. */
static bool match_one(struct bytes pattern, struct bytes component, struct route_match *out)
{
    if (!is_parameter(pattern)) {
        return bytes_equal(pattern, component);
    }
    CHECK(out->n < ROUTE_PARAMETERS_MAX);
    out->keys[out->n] = bytes_slice(pattern, 1, pattern.size - 2);
    out->values[out->n] = component;
    out->n++;
    return true;
}

/* The text of components [from, to), including the slashes between them. */
static struct bytes run(const struct path *path, size_t from, size_t to)
{
    const uint8_t *start = path->components[from].data;
    const uint8_t *end = path->components[to - 1].data + path->components[to - 1].size;

    return bytes_of(start, (size_t)(end - start));
}

static bool match_row(const struct row *row, const struct path *path, struct route_match *out)
{
    bool has_run = row->left < row->n;

    out->n = 0;
    out->repository = BYTES_NONE;
    if ((path->has_slash && !row->has_slash) || (has_run ? path->n < row->n : path->n != row->n)) {
        return false;
    }
    for (size_t i = 0; i < row->left; i++) {
        if (!match_one(row->components[i], path->components[i], out)) {
            return false;
        }
    }
    for (size_t i = 1; i <= row->right; i++) {
        if (!match_one(row->components[row->n - i], path->components[path->n - i], out)) {
            return false;
        }
    }
    if (has_run) {
        struct bytes text = run(path, row->left, path->n - row->right);

        out->repository = row->has_repository ? text : BYTES_NONE;
        return match_one(row->components[row->left], text, out);
    }
    return true;
}

static unsigned methods_of(const struct route *route)
{
    return route->methods | ((route->methods & HTTP_GET_) ? HTTP_HEAD_ : 0u);
}

static bool is_part(struct bytes path, struct path_part part, struct bytes text)
{
    return text.size == part.size && text.data + text.size + part.n_behind == path.data + path.size;
}

enum error router_match(const struct router *router, enum http_method method, struct bytes path,
                        struct route_match *out)
{
    return router_match_name(router, method, path, (struct path_part){.size = 0}, out);
}

enum error router_match_name(const struct router *router, enum http_method method,
                             struct bytes path, struct path_part name, struct route_match *out)
{
    uint64_t start = first_bytes(path);
    /* The number of literals in the first matching row. The search goes on among the rows with as
     * many, because they may have other methods. */
    size_t n_literals = 0;
    struct path parts = {.n = 0};

    *out = (struct route_match){};
    if (!split(path, parts.components, PATH_MAX_COMPONENTS, &parts.n, &parts.has_slash)) {
        return ERROR_NOT_FOUND;
    }
    for (size_t i = 0; i < router->n && router->rows[i].n_literals >= n_literals; i++) {
        const struct row *row = &router->rows[i];

        if ((start & row->start_mask) != row->start) {
            i += row->n_alike;
            continue;
        }
        struct route_match match;

        if (!match_row(row, &parts, &match) ||
            (name.size > 0 && !is_part(path, name, match.repository))) {
            continue;
        }
        n_literals = row->n_literals;
        match.allowed = out->allowed | methods_of(row->route);
        match.route = methods_of(row->route) & method ? row->route : NULL;
        if (out->route == NULL) {
            *out = match;
        }
        out->allowed = match.allowed;
    }
    if (out->allowed == 0) {
        return ERROR_NOT_FOUND;
    }
    if (out->repository.size > 0 && !repository_name_is_valid(out->repository)) {
        return ERROR_INVALID;
    }
    return out->route == NULL ? ERROR_UNSUPPORTED : OK;
}

void router_allow(unsigned methods, char text[48])
{
    size_t used = 0;

    text[0] = '\0';
    for (unsigned method = HTTP_GET_; method < HTTP_OPTIONS_; method <<= 1) {
        if ((methods & method) != 0) {
            used += (size_t)snprintf(text + used, 48 - used, "%s%s", used > 0 ? ", " : "",
                                     http_method_name((enum http_method)method));
        }
    }
    POST(used < 48);
}
