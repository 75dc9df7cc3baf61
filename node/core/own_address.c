#include "node/core/own_address.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/resolver.h"
#include "node/core/config_value.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

static socklen_t size_of(const struct sockaddr_storage *address)
{
    return address->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
}

void address_host(const char *address, char host[HOST_MAX])
{
    const char *port = strrchr(address, ':');

    CHECK(port != NULL && port - address < HOST_MAX);
    snprintf(host, HOST_MAX, "%.*s", (int)(port - address), address);
}

void address_at(const char *host, const char *address, char out[ADDRESS_MAX])
{
    const char *port = strrchr(address, ':');

    CHECK(port != NULL);
    CHECK(snprintf(out, ADDRESS_MAX, "%s%s", host, port) < ADDRESS_MAX);
}

bool own_address_is_local(const char *address)
{
    struct sockaddr_storage parsed;
    char host[HOST_MAX], any_port[ADDRESS_MAX];
    bool is_local;
    int fd;

    address_host(address, host);
    address_at(host, ":0", any_port);
    if (address_parse(any_port, &parsed, NULL) != OK) {
        return false;
    }
    fd = socket(parsed.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    is_local = fd < 0 || bind(fd, (const struct sockaddr *)&parsed, size_of(&parsed)) == 0 ||
               errno != EADDRNOTAVAIL;
    if (fd >= 0) {
        close(fd);
    }
    return is_local;
}

const char *address_listen_host(const char *host)
{
    char address[ADDRESS_MAX];

    address_at(host, ":1", address);
    return own_address_is_local(address) ? host : ADDRESS_ALL;
}

bool own_address_is_forwarded(const char *host)
{
    char address[ADDRESS_MAX];

    address_at(host, ":1", address);
    return !address_is_name(address) && !own_address_is_local(address);
}

void address_listener(const char *address, char out[ADDRESS_MAX])
{
    char host[HOST_MAX];

    address_host(address, host);
    address_at(address_listen_host(host), address, out);
}

/* address: a struct sockaddr_in or _in6. */
static void format_host(const void *address, char host[HOST_MAX])
{
    char plain[46] = "";

    if (((const struct sockaddr *)address)->sa_family == AF_INET) {
        CHECK(uv_ip4_name(address, plain, sizeof plain) == 0);
        snprintf(host, HOST_MAX, "%s", plain);
    } else {
        CHECK(uv_ip6_name(address, plain, sizeof plain) == 0);
        snprintf(host, HOST_MAX, "[%s]", plain);
    }
}

enum error own_address_parse(const char *text, char host[HOST_MAX], struct reason *why)
{
    char given[sizeof(((struct config *)NULL)->address)], address[ADDRESS_MAX];
    struct sockaddr_storage parsed;
    enum error error = config_value_host(given, sizeof given, text, why);

    if (error != OK) {
        reason_prefix(why, "--address");
        return error;
    }
    snprintf(address, sizeof address, "%s:1", given);
    if (address_parse(address, &parsed, NULL) == OK) {
        format_host(&parsed, host);
    } else {
        memcpy(host, given, sizeof given);
    }
    return OK;
}

/* Can other machines reach it? Not link-local IPv6 addresses. */
static bool is_outside(const uv_interface_address_t *address, int family)
{
    return !address->is_internal && address->address.address4.sin_family == family &&
           !(family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&address->address.address6.sin6_addr));
}

enum error own_address_only(char host[HOST_MAX], struct reason *why)
{
    static const int families[] = {AF_INET, AF_INET6};
    uv_interface_address_t *addresses = NULL;
    struct buffer list;
    int n = 0, n_found = 0;

    if (uv_interface_addresses(&addresses, &n) != 0) {
        n = 0;
    }
    buffer_init(&list, 300);
    for (size_t f = 0; f < 2 && n_found == 0; f++) {
        for (int i = 0; i < n; i++) {
            if (is_outside(&addresses[i], families[f])) {
                format_host(&addresses[i].address, host);
                buffer_print(&list, "%s%s (%s)", n_found++ > 0 ? ", " : "", host,
                             addresses[i].name);
            }
        }
    }
    if (addresses != NULL) {
        uv_free_interface_addresses(addresses, n);
    }
    if (n_found != 1) {
        reason_set(why,
                   n_found == 0 ? "this machine has no address that other machines can reach%s"
                                : "this machine has several addresses: %s. Use --address to select "
                                  "the one that other nodes can reach",
                   buffer_string(&list));
    }
    buffer_release(&list);
    return n_found == 1 ? OK : ERROR_INVALID;
}

enum error own_address_towards(const char *peer, char host[HOST_MAX], struct reason *why)
{
    struct sockaddr_storage there, here = {};
    socklen_t size = sizeof here;
    char literal[RESOLVED_MAX];
    enum error error = resolver_wait(peer, literal, why);
    int fd;

    if (error == OK) {
        error = address_parse(literal, &there, why);
    }
    if (error != OK) {
        return error;
    }
    fd = socket(there.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&there, size_of(&there)) != 0 ||
        getsockname(fd, (struct sockaddr *)&here, &size) != 0) {
        error = fail(why, ERROR_UNAVAILABLE, "this machine has no network route to %s", peer);
    } else {
        format_host(&here, host);
    }
    if (fd >= 0) {
        close(fd);
    }
    return error;
}
