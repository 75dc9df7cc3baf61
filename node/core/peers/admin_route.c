#include "node/core/peers/admin_route.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/admin_socket.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define ADDRESS_SIZE 272

static struct {
    char address[ADDRESS_SIZE]; /* "host:port". Empty if there is no route, as in every node. */
    char path[ADMIN_SOCKET_PATH_MAX];
    atomic_bool has_answered;
} route;

static const char *without_scheme(const char *url)
{
    const char *end = strstr(url, "://");

    return end != NULL ? end + 3 : url;
}

void admin_route_set(const char *server, const char *data_dir)
{
    const char *address = without_scheme(server);

    route.address[0] = '\0';
    route.has_answered = false;
    if (admin_socket_path(data_dir, route.path)) {
        snprintf(route.address, sizeof route.address, "%.*s", (int)strcspn(address, "/"), address);
    }
}

bool admin_route_applies(const char *url)
{
    const char *address = without_scheme(url);
    size_t size = strcspn(address, "/");

    /* A check of readiness needs no login, and must test the port that clients use. */
    if (size == 0 || !bytes_equal_string(bytes_of(address, size), route.address) ||
        strncmp(address + size, "/readyz", 7) == 0) {
        return false;
    }
    if (!route.has_answered && admin_socket_answers(route.path)) {
        route.has_answered = true;
    }
    return route.has_answered;
}

void admin_route_use(CURL *easy, const char *url)
{
    struct buffer plain;

    /* libcurl uses no proxy for a Unix socket. */
    CHECK(curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, route.path) == CURLE_OK);
    buffer_init(&plain, strlen(url) + sizeof "http://");
    buffer_print(&plain, "http://%s", without_scheme(url));
    curl_easy_setopt(easy, CURLOPT_URL, buffer_string(&plain));
    buffer_release(&plain);
}
