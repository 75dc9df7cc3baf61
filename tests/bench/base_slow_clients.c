/* Many slow clients at once, cheap enough to leave the machine to those that are measured: one
 * thread, and a byte a second from each client that sends.
 *
 *   bench_base_slow_clients PORT N BLOB-PATH
 *
 * A third each: a header that does not end, the body of a manifest that trickles in, a blob that
 * nobody reads. A connection that the server ends is opened again within a second, so that there
 * are always N. Says "ready" when each had its turn, and one line of JSON when its input ends: how
 * many connections stood at that time, how many the server had ended, and how many of these with an
 * answer of 4xx. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/memory.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

constexpr int TICK_MS = 10;
constexpr int TICKS = 100; /* One second: each client's turn comes once. */
constexpr int CLIENTS_MAX = 50000;

enum manner { SLOW_HEADER, SLOW_BODY, NO_READER, N_MANNERS };

struct crowd {
    int port, epoll;
    size_t n;
    int *clients; /* -1: ended, to be opened again. */
    struct buffer requests[N_MANNERS];
    uint64_t n_ended, n_told;
};

static void die(const char *what)
{
    fprintf(stderr, "bench_base_slow_clients: %s: %s\n", what, strerror(errno));
    exit(1);
}

static enum manner manner_of(size_t client)
{
    return (enum manner)(client % N_MANNERS);
}

static void client_open(struct crowd *crowd, size_t client)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                                        .sin_port = htons((uint16_t)crowd->port)};
    const struct buffer *request = &crowd->requests[manner_of(client)];
    struct epoll_event event = {.events = EPOLLRDHUP, .data.u64 = client};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), little = 4096;

    if (fd < 0) {
        die("socket");
    }
    if (manner_of(client) == NO_READER) {
        CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &little, sizeof little) == 0);
    } else {
        event.events |= EPOLLIN;
    }
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
        write(fd, request->data, request->size) != (ssize_t)request->size ||
        fcntl(fd, F_SETFL, O_NONBLOCK) != 0) {
        close(fd); /* The server had no room; its next turn comes. */
        return;
    }
    CHECK(epoll_ctl(crowd->epoll, EPOLL_CTL_ADD, fd, &event) == 0);
    crowd->clients[client] = fd;
}

static void client_ended(struct crowd *crowd, size_t client)
{
    char answer[12];
    ssize_t n = read(crowd->clients[client], answer, sizeof answer);

    crowd->n_ended++;
    crowd->n_told += n == sizeof answer && memcmp(answer, "HTTP/1.1 4", 10) == 0;
    close(crowd->clients[client]);
    crowd->clients[client] = -1;
}

/* Those whose turn it is: a byte more, or a new connection. */
static void tick(struct crowd *crowd, size_t number)
{
    for (size_t client = number % TICKS; client < crowd->n; client += TICKS) {
        if (crowd->clients[client] < 0) {
            client_open(crowd, client);
        } else if (manner_of(client) != NO_READER) {
            ssize_t n = write(crowd->clients[client], "x", 1);

            (void)n; /* Whoever was hung up on is told by epoll. */
        }
    }
}

/* False when the input has ended. */
static bool listen_until(struct crowd *crowd, uint64_t until_ms)
{
    struct epoll_event events[256];
    uint64_t now;

    while ((now = clock_monotonic_ms()) < until_ms) {
        int n = epoll_wait(crowd->epoll, events, 256, (int)(until_ms - now));

        for (int i = 0; i < n; i++) {
            if (events[i].data.u64 == crowd->n) {
                return false;
            }
            client_ended(crowd, (size_t)events[i].data.u64);
        }
    }
    return true;
}

static void make_requests(struct crowd *crowd, const char *blob_path)
{
    for (size_t i = 0; i < N_MANNERS; i++) {
        buffer_init(&crowd->requests[i], 4096);
    }
    buffer_append_string(&crowd->requests[SLOW_HEADER],
                         "GET /v2/ HTTP/1.1\r\nHost: localhost\r\nX: ");
    buffer_append_string(
        &crowd->requests[SLOW_BODY],
        "PUT /v2/slow/app/manifests/slow HTTP/1.1\r\nHost: localhost\r\nContent-Type: "
        "application/vnd.oci.image.manifest.v1+json\r\n"
        "Content-Length: 1000000\r\n\r\n{");
    buffer_print(&crowd->requests[NO_READER], "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n",
                 blob_path);
}

static void report(const struct crowd *crowd)
{
    struct rusage usage;
    size_t n_open = 0;

    for (size_t i = 0; i < crowd->n; i++) {
        n_open += crowd->clients[i] >= 0;
    }
    CHECK(getrusage(RUSAGE_SELF, &usage) == 0);
    printf("{\"open\": %zu, \"ended\": %llu, \"told\": %llu, \"cpu_ms\": %lld}\n", n_open,
           (unsigned long long)crowd->n_ended, (unsigned long long)crowd->n_told,
           (long long)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000 +
               (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000);
}

int main(int argc, char **argv)
{
    struct crowd crowd = {.epoll = epoll_create1(EPOLL_CLOEXEC)};
    struct epoll_event input = {.events = EPOLLIN};
    uint64_t next_ms;

    if (argc != 4) {
        fprintf(stderr, "usage: bench_base_slow_clients PORT N BLOB-PATH\n");
        return 2;
    }
    crowd.port = (int)strtol(argv[1], NULL, 10);
    crowd.n = strtoul(argv[2], NULL, 10);
    CHECK(crowd.epoll >= 0 && crowd.n > 0 && crowd.n <= CLIENTS_MAX);
    make_requests(&crowd, argv[3]);
    crowd.clients = memory_alloc(crowd.n * sizeof *crowd.clients);
    for (size_t i = 0; i < crowd.n; i++) {
        crowd.clients[i] = -1;
        client_open(&crowd, i);
    }
    input.data.u64 = crowd.n;
    CHECK(epoll_ctl(crowd.epoll, EPOLL_CTL_ADD, STDIN_FILENO, &input) == 0);
    next_ms = clock_monotonic_ms();
    for (size_t i = 0; listen_until(&crowd, next_ms); i++) {
        if (i == TICKS) {
            printf("ready\n");
            CHECK(fflush(stdout) == 0);
        }
        tick(&crowd, i);
        next_ms += TICK_MS;
    }
    report(&crowd);
    return 0;
}
