/* Pulls one blob by ranges, as containerd 2 does (concurrent_layer_fetch_buffer): so many
 * connections at once, each asks for everything from an offset on, reads one piece of it and hangs
 * up; the next piece has a connection of its own. One thread, which does nothing with the bytes.
 * scripts/bench runs it.
 *
 *   bench_base_ranges PORT AT-ONCE PATH SIZE PIECE [HEADER]...
 *
 * SIZE: the blob's, PIECE: that of a range, in bytes. One line of JSON comes out; "busy" is the
 * part of the time that this program kept a core busy: near 1, it is what was measured. */

#include "base/assert.h"
#include "base/clock.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

constexpr int AT_ONCE_MAX = 64;
constexpr int HEAD_MAX = 4096;

struct pull {
    const char *path;
    char headers[2048];
    int port, epoll;
    uint64_t size, piece, next; /* next: the offset that nobody has asked for yet. */
    unsigned n_open;
};

struct range {
    int fd;
    uint64_t left;
    char head[HEAD_MAX];
    size_t head_size;
    bool has_head;
};

static void die(const char *what)
{
    fprintf(stderr, "bench_base_ranges: %s: %s\n", what, strerror(errno));
    exit(1);
}

/* Asks for the next piece, if there is one. */
static void begin(struct pull *pull, struct range *range)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                                  .sin_port = htons((uint16_t)pull->port)};
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = range};
    char request[HEAD_MAX];
    int size;

    if (pull->next >= pull->size) {
        return;
    }
    range->left = pull->size - pull->next < pull->piece ? pull->size - pull->next : pull->piece;
    range->head_size = 0;
    range->has_head = false;
    size = snprintf(request, sizeof request,
                    "GET %s HTTP/1.1\r\nHost: 127.0.0.1:%d\r\nRange: bytes=%llu-\r\n%s\r\n",
                    pull->path, pull->port, (unsigned long long)pull->next, pull->headers);
    CHECK(size > 0 && (size_t)size < sizeof request);
    pull->next += range->left;
    range->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (range->fd < 0 || connect(range->fd, (struct sockaddr *)&address, sizeof address) != 0) {
        die("connect");
    }
    if (write(range->fd, request, (size_t)size) != size) {
        die("write");
    }
    CHECK(epoll_ctl(pull->epoll, EPOLL_CTL_ADD, range->fd, &event) == 0);
    pull->n_open++;
}

/* How many of the n bytes that came last belong to the body. */
static size_t read_head(struct range *range, size_t n)
{
    const char *end;

    range->head_size += n;
    range->head[range->head_size] = '\0';
    end = strstr(range->head, "\r\n\r\n");
    if (end == NULL) {
        CHECK(range->head_size < HEAD_MAX - 1);
        return 0;
    }
    if (strncmp(range->head, "HTTP/1.1 206 ", 13) != 0) {
        fprintf(stderr, "bench_base_ranges: no 206 but: %.200s\n", range->head);
        exit(1);
    }
    range->has_head = true;
    return range->head_size - (size_t)(end + 4 - range->head);
}

static void take(struct pull *pull, struct range *range)
{
    static char scratch[1u << 18];
    size_t room = range->left < sizeof scratch ? range->left : sizeof scratch;
    ssize_t n = range->has_head ? read(range->fd, scratch, room)
                                : read(range->fd, range->head + range->head_size,
                                       HEAD_MAX - 1 - range->head_size);
    size_t body = (size_t)n;

    if (n <= 0) {
        die("the server hung up");
    }
    if (!range->has_head) {
        body = read_head(range, (size_t)n);
    }
    range->left -= body < range->left ? body : range->left;
    if (range->left == 0) {
        close(range->fd);
        pull->n_open--;
        begin(pull, range);
    }
}

static void read_arguments(struct pull *pull, int argc, char **argv)
{
    size_t used = 0;

    pull->port = (int)strtol(argv[1], NULL, 10);
    pull->path = argv[3];
    pull->size = strtoull(argv[4], NULL, 10);
    pull->piece = strtoull(argv[5], NULL, 10);
    CHECK(pull->size > 0 && pull->piece > 0);
    for (int i = 6; i < argc; i++) {
        int size = snprintf(pull->headers + used, sizeof pull->headers - used, "%s\r\n", argv[i]);

        CHECK(size > 0 && (size_t)size < sizeof pull->headers - used);
        used += (size_t)size;
    }
}

static void report(const struct pull *pull, uint64_t begun_ns)
{
    double seconds = (double)(clock_monotonic_ns() - begun_ns) / 1e9;
    struct rusage usage;

    CHECK(getrusage(RUSAGE_SELF, &usage) == 0);
    printf("{\"seconds\": %.4f, \"mb_per_second\": %.1f, \"busy\": %.2f}\n", seconds,
           (double)pull->size / 1e6 / seconds,
           ((double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
            (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6) /
               seconds);
}

int main(int argc, char **argv)
{
    static struct range ranges[AT_ONCE_MAX];
    struct pull pull = {};
    struct epoll_event events[AT_ONCE_MAX];
    unsigned long at_once;
    uint64_t begun_ns;

    if (argc < 6) {
        fprintf(stderr, "usage: bench_base_ranges PORT AT-ONCE PATH SIZE PIECE [HEADER]...\n");
        return 64;
    }
    read_arguments(&pull, argc, argv);
    at_once = strtoul(argv[2], NULL, 10);
    CHECK(at_once > 0 && at_once <= AT_ONCE_MAX);
    pull.epoll = epoll_create1(EPOLL_CLOEXEC);
    CHECK(pull.epoll >= 0);
    begun_ns = clock_monotonic_ns();
    for (unsigned long i = 0; i < at_once; i++) {
        begin(&pull, &ranges[i]);
    }
    while (pull.n_open > 0) {
        int n = epoll_wait(pull.epoll, events, AT_ONCE_MAX, 30000);

        if (n == 0) {
            errno = ETIMEDOUT;
            die("no answer for 30 s");
        }
        for (int i = 0; i < n; i++) {
            take(&pull, events[i].data.ptr);
        }
    }
    report(&pull, begun_ns);
    close(pull.epoll);
    return 0;
}
