#include "base/kept_connection.h"

#include "base/clock.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

constexpr unsigned DOUBTS = 256;

/* Monotonic times; 0: none. Servers that share a place only cost each other a new connection. */
static _Atomic uint64_t doubts_ms[DOUBTS];

void kept_connection_watch(int fd)
{
    static const int on = 1, idle_s = 20, interval_s = 5, count = 5;

    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
}

static unsigned place_of(const char *host, unsigned port)
{
    unsigned place = port % DOUBTS;

    for (; *host != '\0'; host++) {
        place = (place * 31 + (unsigned char)*host) % DOUBTS;
    }
    return place;
}

void kept_connections_doubt(const char *host, unsigned port)
{
    doubts_ms[place_of(host, port)] = clock_monotonic_ms();
}

uint64_t kept_connection_age_max_ms(const char *host, unsigned port)
{
    uint64_t doubt_ms = doubts_ms[place_of(host, port)];
    uint64_t since_ms = clock_monotonic_ms() - doubt_ms;

    return doubt_ms != 0 && since_ms < KEPT_CONNECTION_MS ? since_ms : KEPT_CONNECTION_MS;
}
