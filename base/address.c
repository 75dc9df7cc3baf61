/* Addresses as text, and listeners. A listener is bound before libuv gets it, so that a failure
 * leaves no handle behind. */

#include "base/address.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

constexpr int HOST_MAX = 46;

enum error address_parse(const char *text, struct sockaddr_storage *out, struct reason *why)
{
    const char *colon = strrchr(text, ':');
    bool is_v6 = text[0] == '[';
    char host[HOST_MAX];
    uint64_t port = 0;
    size_t size;
    int rv;

    memset(out, 0, sizeof *out);
    if (colon == NULL || bytes_to_uint(bytes_of_string(colon + 1), &port) != OK || port > 65535) {
        return fail(why, ERROR_INVALID, "\"%.60s\" is not a valid address: use host:port", text);
    }
    size = (size_t)(colon - text);
    if (is_v6) {
        if (size < 2 || text[size - 1] != ']') {
            return fail(why, ERROR_INVALID,
                        "\"%.60s\" is not a valid address: the closing ] is missing", text);
        }
        text++;
        size -= 2;
    }
    if (size == 0 || size >= sizeof host) {
        return fail(why, ERROR_INVALID, "\"%.60s\" is not a valid address: use host:port", text);
    }
    memcpy(host, text, size);
    host[size] = '\0';
    rv = is_v6 ? uv_ip6_addr(host, (int)port, (struct sockaddr_in6 *)out)
               : uv_ip4_addr(host, (int)port, (struct sockaddr_in *)out);
    if (rv != 0) {
        return fail(why, ERROR_INVALID,
                    "\"%s\" is not an IP address (host names are not accepted here; put an IPv6 "
                    "address in brackets)",
                    host);
    }
    return OK;
}

void address_format(const struct sockaddr_storage *address, char text[64])
{
    const struct sockaddr_in *four = (const struct sockaddr_in *)address;
    const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;
    char host[HOST_MAX];

    if (address->ss_family == AF_INET) {
        snprintf(text, 64, "%s:%u", inet_ntop(AF_INET, &four->sin_addr, host, sizeof host),
                 ntohs(four->sin_port));
    } else if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr)) {
        snprintf(text, 64, "%s:%u",
                 inet_ntop(AF_INET, six->sin6_addr.s6_addr + 12, host, sizeof host),
                 ntohs(six->sin6_port));
    } else {
        snprintf(text, 64, "[%s]:%u", inet_ntop(AF_INET6, &six->sin6_addr, host, sizeof host),
                 ntohs(six->sin6_port));
    }
}

/* Labels of letters, digits, '-' and '_'. The last one must not be a number: "10.0.0.300" is a
 * mistyped address. */
static bool is_host_name(const char *text, size_t size)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    bool is_number = true;
    size_t at = 0;

    size -= size > 1 && text[size - 1] == '.'; /* The dot of the DNS root. */
    while (at < size) {
        size_t n = strspn(text + at, allowed);

        if (n == 0 || n > 63 || text[at] == '-' || text[at + n - 1] == '-' ||
            (at + n < size && text[at + n] != '.') || at + n + 1 == size) {
            return false;
        }
        is_number = strspn(text + at, "0123456789") >= n;
        at += n + 1;
    }
    return size > 0 && !is_number;
}

enum error address_check(const char *text, struct reason *why)
{
    const char *colon = strrchr(text, ':');
    struct sockaddr_storage literal;
    uint64_t port = 0;

    if (address_parse(text, &literal, NULL) == OK) {
        return OK;
    }
    if (colon == NULL || !is_host_name(text, (size_t)(colon - text)) ||
        bytes_to_uint(bytes_of_string(colon + 1), &port) != OK || port == 0 || port > 65535) {
        return fail(why, ERROR_INVALID,
                    "\"%.60s\" is not a valid address: use host:port, with a host name or an IP "
                    "address (IPv6 in brackets)",
                    text);
    }
    return OK;
}

bool address_is_name(const char *text)
{
    struct sockaddr_storage literal;

    return address_parse(text, &literal, NULL) != OK && address_check(text, NULL) == OK;
}

bool address_is_loopback(const char *text)
{
    struct sockaddr_storage address;

    if (address_parse(text, &address, NULL) != OK) {
        return false;
    }
    return address.ss_family == AF_INET
               ? ntohl(((const struct sockaddr_in *)&address)->sin_addr.s_addr) >> 24 == 127
               : IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)&address)->sin6_addr);
}

bool address_is_wildcard(const char *text)
{
    struct sockaddr_storage address;

    if (address_parse(text, &address, NULL) != OK) {
        return false;
    }
    return address.ss_family == AF_INET
               ? ((const struct sockaddr_in *)&address)->sin_addr.s_addr == htonl(INADDR_ANY)
               : IN6_IS_ADDR_UNSPECIFIED(&((const struct sockaddr_in6 *)&address)->sin6_addr);
}

static int bind_socket(int fd, const struct sockaddr_storage *address, bool shared)
{
    socklen_t size = address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                                    : sizeof(struct sockaddr_in);
    int on = 1, off = 0;

    /* The default of IPV6_V6ONLY differs from machine to machine. */
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        (address->ss_family == AF_INET6 &&
         setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) != 0) ||
        (shared && setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0) ||
        bind(fd, (const struct sockaddr *)address, size) != 0) {
        return errno;
    }
    return 0;
}

static enum error open_socket(const char *address, struct sockaddr_storage *parsed, int *fd,
                              struct reason *why)
{
    const int type = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
    enum error error = address_parse(address, parsed, why);

    if (error != OK) {
        return error;
    }
    *fd = socket(parsed->ss_family, type, 0);
    if (*fd < 0 && errno == EAFNOSUPPORT && address_is_wildcard(address)) {
        in_port_t port = ((const struct sockaddr_in6 *)parsed)->sin6_port;

        CHECK(uv_ip4_addr("0.0.0.0", ntohs(port), (struct sockaddr_in *)parsed) == 0);
        *fd = socket(AF_INET, type, 0);
    }
    if (*fd < 0) {
        return fail_errno(why, errno, "cannot create a socket to listen on %s", address);
    }
    return OK;
}

static enum error cannot_listen(const char *address, int rv, struct reason *why)
{
    if (rv == EADDRINUSE) {
        return fail(why, ERROR_BUSY,
                    "cannot listen on %s: the address is already in use; stop the other process, "
                    "or configure another port",
                    address);
    }
    return fail_errno(why, rv, "cannot listen on %s", address);
}

enum error stream_address_is_free(const char *address, struct reason *why)
{
    struct sockaddr_storage parsed;
    int fd;
    enum error error = open_socket(address, &parsed, &fd, why);
    int rv;

    if (error != OK) {
        return error;
    }
    rv = bind_socket(fd, &parsed, false);
    close(fd);
    return rv == 0 ? OK : cannot_listen(address, rv, why);
}

enum error stream_listen(uv_tcp_t *listener, uv_loop_t *loop, const char *address, bool shared,
                         int backlog, uv_connection_cb on_connection, struct reason *why)
{
    struct sockaddr_storage parsed;
    int fd;
    enum error error = open_socket(address, &parsed, &fd, why);
    int rv;

    PRE(backlog > 0);
    if (error != OK) {
        return error;
    }
    rv = bind_socket(fd, &parsed, shared);
    if (rv == 0 && listen(fd, backlog) != 0) {
        rv = errno;
    }
    if (rv != 0) {
        close(fd);
        return cannot_listen(address, rv, why);
    }
    rv = uv_tcp_init(loop, listener);
    CHECK(rv == 0);
    rv = uv_tcp_open(listener, fd);
    CHECK(rv == 0);
    rv = uv_listen((uv_stream_t *)listener, backlog, on_connection);
    CHECK(rv == 0);
    return OK;
}

static uv_os_fd_t fd_of(const uv_tcp_t *listener)
{
    uv_os_fd_t fd;

    CHECK(uv_fileno((const uv_handle_t *)listener, &fd) == 0);
    return fd;
}

/* Linux cannot stop listening without resetting the queue, and a packet filter may need privileges.
 * A listener that is bound to an unused interface index receives no SYN, so the kernel refuses new
 * clients. A handshake keeps the index that the listener had when its SYN arrived. */
void stream_listener_refuse_new(uv_tcp_t *listener)
{
    int unused_index = INT_MAX;

    (void)setsockopt(fd_of(listener), SOL_SOCKET, SO_BINDTOIFINDEX, &unused_index,
                     sizeof unused_index);
}

bool stream_listener_has_queued(const uv_tcp_t *listener)
{
    struct pollfd queue = {.fd = fd_of(listener), .events = POLLIN};

    return poll(&queue, 1, 0) > 0;
}
