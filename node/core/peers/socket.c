#include "node/core/peers/socket.h"

#include "base/clock.h"
#include "base/dead_address.h"
#include "base/error.h"
#include "base/kept_connection.h"
#include "base/resolver.h"
#include "node/core/peers/outbound.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

constexpr unsigned SLICE_MS = 200; /* The stop of the node is noticed within this. */
constexpr unsigned LOOKUP_STEP_US = 2000;
constexpr unsigned FORGOTTEN_MS = 2000; /* Linux sends a segment four times within this. */

/* --- time ------------------------------------------------------------------------------------- */

uint64_t deadline_left_ms(const struct deadline *deadline)
{
    uint64_t now_ms = clock_monotonic_ms();

    return now_ms >= deadline->until_ms || (deadline->is_over != NULL && *deadline->is_over)
               ? 0
               : deadline->until_ms - now_ms;
}

bool socket_wait(int fd, short events, const struct deadline *deadline)
{
    struct pollfd poll_fd = {.fd = fd, .events = events};
    uint64_t left_ms;

    while ((left_ms = deadline_left_ms(deadline)) > 0) {
        int n = poll(&poll_fd, 1, (int)(left_ms < SLICE_MS ? left_ms : SLICE_MS));

        if (n > 0 || (n < 0 && errno != EINTR)) {
            return n > 0;
        }
    }
    return false;
}

/* --- connections ------------------------------------------------------------------------------ */

static bool is_loopback(const union ip_address *address)
{
    return address->any.sa_family == AF_INET ? ntohl(address->four.sin_addr.s_addr) >> 24 == 127
                                             : IN6_IS_ADDR_LOOPBACK(&address->six.sin6_addr);
}

static enum error connect_to(const union ip_address *address, const struct deadline *deadline,
                             int *out, struct reason *why)
{
    int fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int on = 1, code = 0;
    socklen_t size = sizeof code;

    if (fd < 0) {
        return fail_errno(why, errno, "no socket");
    }
    if (connect(fd, &address->any, ip_address_size(address)) < 0 && errno != EINPROGRESS) {
        code = errno;
    } else if (!socket_wait(fd, POLLOUT, deadline)) {
        code = ETIMEDOUT;
    } else if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &size) < 0) {
        code = errno;
    }
    if (code != 0) {
        close(fd);
        (void)fail_errno(why, code, "no connection");
        return code == ETIMEDOUT ? ERROR_TIMEOUT : ERROR_UNAVAILABLE;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    kept_connection_watch(fd);
    *out = fd;
    return OK;
}

/* The addresses of one host, and how they are checked. */
struct target {
    const char *host;
    struct resolved addresses;
    const struct outbound_rules *rules;
    bool only_loopback;
    bool has_passed_over; /* An address seemed dead, but may only be slow. */
};

static enum error judge(const struct target *target, const union ip_address *address,
                        struct reason *why)
{
    if (target->rules == NULL) {
        return OK;
    }
    return target->only_loopback && !is_loopback(address)
               ? fail(why, ERROR_DENIED,
                      "a directory without TLS must run on this machine, and %s does not",
                      target->host)
               : outbound_judge(target->rules, &address->any, why);
}

/* One round of base/dead_address.h. Each address gets at most an equal part of the time left. */
static enum error try_each(struct target *target, bool is_patient, const struct deadline *deadline,
                           int *fd, struct reason *why)
{
    enum error error = fail(why, ERROR_UNAVAILABLE, "the name %s has no address", target->host);
    const union ip_address *at = target->addresses.all;
    bool has_allowed = false;

    for (size_t n = target->addresses.n; n > 0 && error != OK; n--, at++) {
        uint64_t part_ms = deadline_left_ms(deadline) / n;
        bool is_cut = !is_patient && part_ms > DEAD_ADDRESS_MS;
        const struct deadline part = {clock_monotonic_ms() + (is_cut ? DEAD_ADDRESS_MS : part_ms),
                                      deadline->is_over};

        /* If another address is allowed, its fault is the one to report. */
        if (judge(target, at, has_allowed ? NULL : why) != OK) {
            error = has_allowed ? error : ERROR_DENIED;
            continue;
        }
        has_allowed = true;
        if (!is_patient && dead_address_is_known(&at->any)) {
            error = ERROR_TIMEOUT;
        } else {
            error = connect_to(at, &part, fd, why);
            dead_address_note(&at->any, error == ERROR_TIMEOUT);
        }
        target->has_passed_over |= error == ERROR_TIMEOUT;
    }
    return error;
}

enum error socket_connect(const char *host, unsigned port, const struct outbound_rules *rules,
                          bool only_loopback, const struct deadline *deadline, int *fd,
                          struct reason *why)
{
    struct target target = {.host = host, .rules = rules, .only_loopback = only_loopback};
    enum error error;

    while ((error = resolver_find(host, port, &target.addresses, why)) == ERROR_BUSY) {
        if (deadline_left_ms(deadline) == 0) {
            return fail(why, ERROR_TIMEOUT, "the DNS lookup of %s timed out", host);
        }
        usleep(LOOKUP_STEP_US);
    }
    if (error != OK) {
        return error;
    }
    error = try_each(&target, target.addresses.n == 1, deadline, fd, why);
    if (error != OK && target.has_passed_over && target.addresses.n > 1) {
        error = try_each(&target, true, deadline, fd, why);
    }
    return error;
}

void socket_reuse(int fd)
{
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(unsigned){FORGOTTEN_MS},
                     sizeof(unsigned));
}

void socket_note_timeout(int fd)
{
    union ip_address peer;
    socklen_t size = sizeof peer;

    if (getpeername(fd, &peer.any, &size) == 0) {
        dead_address_note(&peer.any, true);
    }
}
