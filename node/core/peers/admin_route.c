#include "node/core/peers/admin_route.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/peers/url_place.h"

#include <stdio.h>
#include <string.h>

void admin_route_init(struct admin_route *route, const char *server, const char *data_dir)
{
    const char *address = url_without_scheme(server);

    route->address[0] = '\0';
    route->has_answered = false;
    if (admin_socket_path(data_dir, route->path)) {
        snprintf(route->address, sizeof route->address, "%.*s", (int)strcspn(address, "/"),
                 address);
    }
}

bool admin_route_applies(struct admin_route *route, const char *url)
{
    const char *address = url_without_scheme(url);
    size_t size = strcspn(address, "/");

    /* A check of readiness needs no login, and must test the port that clients use. */
    if (route == NULL || size == 0 ||
        !bytes_equal_string(bytes_of(address, size), route->address) ||
        strncmp(address + size, "/readyz", 7) == 0) {
        return false;
    }
    if (!route->has_answered && admin_socket_answers(route->path)) {
        route->has_answered = true;
    }
    return route->has_answered;
}

void admin_route_use(const struct admin_route *route, CURL *easy, const char *url)
{
    struct buffer plain;

    /* libcurl uses no proxy for a Unix socket. */
    CHECK(curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, route->path) == CURLE_OK);
    buffer_init(&plain, strlen(url) + sizeof "http://");
    buffer_print(&plain, "http://%s", url_without_scheme(url));
    curl_easy_setopt(easy, CURLOPT_URL, buffer_string(&plain));
    buffer_release(&plain);
}
