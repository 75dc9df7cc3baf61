#include "node/access/directory/socket.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/dead_address.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/peers/outbound.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SLICE_MS      200u /* The stop of the node is noticed within this. */
#define LOOKUPS_LEFT  64u  /* Lookups that were given up but have not ended yet. */
#define ADDRESSES_MAX 16u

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

/* --- names ------------------------------------------------------------------------------------ */

/* A lookup that may outlive its caller, since the system's cannot always be cancelled. */
struct name_lookup {
    struct gaicb request;
    struct addrinfo hints;
    char host[NI_MAXHOST], port[8];
};

static pthread_mutex_t left_lock = PTHREAD_MUTEX_INITIALIZER;
static struct name_lookup *left[LOOKUPS_LEFT];

static void lookup_free(struct name_lookup *lookup)
{
    if (lookup->request.ar_result != NULL) {
        freeaddrinfo(lookup->request.ar_result);
    }
    free(lookup);
}

/* Free lookups that have ended meanwhile, and keep this one (may be NULL) until it has. Returns
 * false if too many are left, because the resolver is stuck. */
static bool abandon(struct name_lookup *lookup)
{
    bool has_place = false;
    size_t i;

    CHECK(pthread_mutex_lock(&left_lock) == 0);
    for (i = 0; i < LOOKUPS_LEFT; i++) {
        if (left[i] != NULL && gai_error(&left[i]->request) != EAI_INPROGRESS) {
            lookup_free(left[i]);
            left[i] = NULL;
        }
        if (left[i] == NULL) {
            left[i] = lookup;
            lookup = NULL;
            has_place = true;
        }
    }
    CHECK(pthread_mutex_unlock(&left_lock) == 0);
    return has_place;
}

/* Look up a host; lookup_free() the result. NULL: see *error and why. */
static struct name_lookup *look_up(const char *host, unsigned port, const struct deadline *deadline,
                                   enum error *error, struct reason *why)
{
    struct name_lookup *lookup;
    struct gaicb *list[1];
    int code;

    if (!abandon(NULL)) {
        *error =
            fail(why, ERROR_UNAVAILABLE,
                 "host names cannot be looked up: the resolver of this machine does not respond");
        return NULL;
    }
    lookup = memory_zero(sizeof *lookup);
    snprintf(lookup->host, sizeof lookup->host, "%s", host);
    snprintf(lookup->port, sizeof lookup->port, "%u", port);
    lookup->hints = (struct addrinfo){.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    lookup->request = (struct gaicb){
        .ar_name = lookup->host, .ar_service = lookup->port, .ar_request = &lookup->hints};
    list[0] = &lookup->request;
    code = getaddrinfo_a(GAI_NOWAIT, list, 1, NULL);
    while (code == 0 && (code = gai_error(&lookup->request)) == EAI_INPROGRESS) {
        uint64_t left_ms = deadline_left_ms(deadline);
        struct timespec slice = {.tv_nsec = 1000000L *
                                            (long)(left_ms < SLICE_MS ? left_ms : SLICE_MS)};

        if (left_ms == 0) {
            (void)gai_cancel(&lookup->request);
            (void)abandon(lookup);
            *error = fail(why, ERROR_TIMEOUT, "the DNS lookup of %s timed out", host);
            return NULL;
        }
        (void)gai_suspend((const struct gaicb *const *)list, 1, &slice);
        code = 0;
    }
    if (code != 0) {
        lookup_free(lookup);
        *error = fail(why, ERROR_UNAVAILABLE, "the name %s cannot be looked up: %s", host,
                      gai_strerror(code));
        return NULL;
    }
    return lookup;
}

/* --- connections ------------------------------------------------------------------------------ */

static bool is_loopback(const struct sockaddr *address)
{
    struct sockaddr_in four;
    struct sockaddr_in6 six;

    if (address->sa_family == AF_INET) {
        memcpy(&four, address, sizeof four);
        return ntohl(four.sin_addr.s_addr) >> 24 == 127;
    }
    memcpy(&six, address, sizeof six);
    return address->sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&six.sin6_addr);
}

static enum error connect_to(const struct addrinfo *address, const struct deadline *deadline,
                             int *out, struct reason *why)
{
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int on = 1, code = 0;
    socklen_t size = sizeof code;

    if (fd < 0) {
        return fail_errno(why, errno, "no socket");
    }
    if (connect(fd, address->ai_addr, address->ai_addrlen) < 0 && errno != EINPROGRESS) {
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
    *out = fd;
    return OK;
}

/* The addresses of one host, and how they are checked. */
struct target {
    const char *host;
    const struct addrinfo *addresses;
    unsigned n_addresses;
    const struct outbound_rules *rules;
    bool only_loopback;
    bool has_passed_over; /* An address seemed dead, but may only be slow. */
};

static enum error judge(const struct target *target, const struct sockaddr *address,
                        struct reason *why)
{
    return target->only_loopback && !is_loopback(address)
               ? fail(why, ERROR_DENIED,
                      "a directory without TLS must run on this machine, and %s does not",
                      target->host)
               : outbound_judge(target->rules, address, why);
}

/* One round of base/dead_address.h. Each address gets at most an equal part of the time left. */
static enum error try_each(struct target *target, bool is_patient, const struct deadline *deadline,
                           int *fd, struct reason *why)
{
    enum error error = fail(why, ERROR_UNAVAILABLE, "the name %s has no address", target->host);
    const struct addrinfo *at = target->addresses;

    for (unsigned n = target->n_addresses; n > 0 && error != OK; n--, at = at->ai_next) {
        uint64_t part_ms = deadline_left_ms(deadline) / n;
        bool is_cut = !is_patient && part_ms > DEAD_ADDRESS_MS;
        const struct deadline part = {clock_monotonic_ms() + (is_cut ? DEAD_ADDRESS_MS : part_ms),
                                      deadline->is_over};

        error = judge(target, at->ai_addr, why);
        if (error == OK && !is_patient && dead_address_is_known(at->ai_addr)) {
            error = ERROR_TIMEOUT;
        } else if (error == OK) {
            error = connect_to(at, &part, fd, why);
            dead_address_note(at->ai_addr, error == ERROR_TIMEOUT);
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
    enum error error = OK;
    struct name_lookup *lookup = look_up(host, port, deadline, &error, why);

    if (lookup == NULL) {
        return error;
    }
    target.addresses = lookup->request.ar_result;
    for (const struct addrinfo *at = target.addresses;
         at != NULL && target.n_addresses < ADDRESSES_MAX; at = at->ai_next) {
        target.n_addresses++;
    }
    error = try_each(&target, target.n_addresses == 1, deadline, fd, why);
    if (error != OK && target.has_passed_over && target.n_addresses > 1) {
        error = try_each(&target, true, deadline, fd, why);
    }
    lookup_free(lookup);
    return error;
}
