/* Fuzz target: the headers Host and Origin, and NO_PROXY. Input: a host, a line feed, and an origin
 * or a list. */

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/host.h"
#include "node/core/peers/environment_proxy.h"
#include "node/core/peers/url_place.h"

#include <arpa/inet.h>
#include <stdio.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A host in the one form that everybody writes alike. */
static void write_host(const struct host *host, struct buffer *out)
{
    char address[INET6_ADDRSTRLEN];

    if (host_is_address(host)) {
        CHECK(inet_ntop(AF_INET6, host->address, address, sizeof address) != NULL);
        buffer_print(out, "[%s]", address);
    } else {
        buffer_append(out, host->name);
    }
    if (host->port != 0) {
        buffer_print(out, ":%u", host->port);
    }
}

/* What was read can be written and read again, and is its own origin, but not another port's. */
static void check_host(const struct host *host, struct bytes text)
{
    struct buffer origin;
    struct host again;
    struct bytes written;

    CHECK(host->port <= 65535 && host->name.size <= text.size);
    buffer_init(&origin, 1000);
    buffer_append_string(&origin, "https://");
    write_host(host, &origin);
    written = bytes_slice(buffer_view(&origin), 8, origin.size);
    CHECK(host_read(written, &again) && again.port == host->port);
    CHECK(host_is_address(&again) == host_is_address(host));
    CHECK(host_is_loopback(&again) == host_is_loopback(host));
    CHECK(host_has_origin(text, buffer_view(&origin)));
    if (host->port == 0) {
        buffer_append_string(&origin, ":1");
        CHECK(!host_has_origin(text, buffer_view(&origin)));
    }
    buffer_release(&origin);
}

/* No other entry of a list keeps a host's own entry from counting. */
static void check_no_proxy(const struct host *host, struct bytes others)
{
    struct url_place server = {.port = host->port};
    struct host bare = *host;
    struct buffer list;

    bare.port = 0;
    buffer_init(&list, others.size + 1000);
    write_host(&bare, &list);
    snprintf(server.host, sizeof server.host, "%s", buffer_string(&list));
    buffer_clear(&list);
    buffer_print(&list, BYTES_FMT ",", BYTES_ARG(others));
    write_host(host, &list);
    CHECK(no_proxy_lists(buffer_string(&list), &server) || server.host[0] == '.');
    buffer_release(&list);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes all = bytes_of(data, size), text, origin;
    ptrdiff_t end = bytes_find(all, '\n');
    struct host host;
    bool is_host;

    text = end < 0 ? all : bytes_slice(all, 0, (size_t)end);
    origin = end < 0 ? BYTES_NONE : bytes_slice(all, (size_t)end + 1, size);
    is_host = host_read(text, &host);
    if (is_host) {
        check_host(&host, text);
        check_no_proxy(&host, origin);
    }
    if (host_has_origin(text, origin)) {
        CHECK(is_host && bytes_find(origin, ' ') < 0 && bytes_find(origin, '@') < 0);
    }
    return 0;
}
