#include "node/core/traffic/counts.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "node/core/traffic/request.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#define REQUESTS "caisson_http_requests_total"
#define SECONDS  "caisson_http_request_duration_seconds"
#define RECEIVED "caisson_http_request_bytes_total"
#define SENT     "caisson_http_response_bytes_total"
#define LOGINS   "caisson_logins_total"
#define COPIES   "caisson_copies_total"
#define LIMITED  "caisson_limited_requests_total"

constexpr unsigned STATUS_MIN = 100;
constexpr unsigned STATUS_MAX = 599;

/* Upper limits of the histogram's buckets; longer times only count in the total. */
static const uint64_t classes_ms[] = {5, 25, 100, 250, 1000, 2500, 10000, 60000};
constexpr size_t CLASSES_N = sizeof classes_ms / sizeof classes_ms[0];

typedef _Atomic uint64_t counter;

struct kind_counts {
    counter by_status[STATUS_MAX - STATUS_MIN + 1];
    counter by_time[CLASSES_N];
    counter n, ms, received, sent;
};

struct traffic_counts {
    struct kind_counts kinds[REQUEST_KINDS];
    counter logins[LOGIN_OUTCOMES];
    counter copies[2];  /* Failed, and made. */
    counter limited[2]; /* By network, by user. */
};

static void add(counter *to, uint64_t n)
{
    atomic_fetch_add_explicit(to, n, memory_order_relaxed);
}

static uint64_t read_counter(const counter *from)
{
    return atomic_load_explicit(from, memory_order_relaxed);
}

struct traffic_counts *traffic_counts_open(void)
{
    return memory_zero(sizeof(struct traffic_counts));
}

void traffic_counts_close(struct traffic_counts *counts)
{
    free(counts);
}

void traffic_counts_request(struct traffic_counts *counts, const struct request_facts *request)
{
    struct kind_counts *kind = &counts->kinds[request->kind];

    if (request->status >= STATUS_MIN && request->status <= STATUS_MAX) {
        add(&kind->by_status[request->status - STATUS_MIN], 1);
    }
    for (size_t i = 0; i < CLASSES_N; i++) {
        if (request->ms <= classes_ms[i]) {
            add(&kind->by_time[i], 1);
            break;
        }
    }
    add(&kind->n, 1);
    add(&kind->ms, request->ms);
    add(&kind->received, request->received);
    add(&kind->sent, request->sent);
}

void traffic_counts_login(struct traffic_counts *counts, enum login_outcome outcome)
{
    add(&counts->logins[outcome], 1);
}

void traffic_counts_copy(struct traffic_counts *counts, bool is_made)
{
    add(&counts->copies[is_made], 1);
}

void traffic_counts_limited(struct traffic_counts *counts, bool is_user)
{
    add(&counts->limited[is_user], 1);
}

/* --- as text ---------------------------------------------------------------------------------- */

/* Metrics without samples still have a heading, since documentation and alerts refer to them. */
static void heading(struct buffer *out, const char *name, const char *type, const char *help)
{
    buffer_print(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void print_requests(const struct traffic_counts *counts, struct buffer *out)
{
    heading(out, REQUESTS, "counter", "Client requests, by kind and status.");
    for (int kind = 0; kind < REQUEST_KINDS; kind++) {
        for (unsigned status = STATUS_MIN; status <= STATUS_MAX; status++) {
            uint64_t n = read_counter(&counts->kinds[kind].by_status[status - STATUS_MIN]);

            if (n > 0) {
                buffer_print(out, REQUESTS "{kind=\"%s\",code=\"%u\"} %" PRIu64 "\n",
                             request_kind_name((enum request_kind)kind), status, n);
            }
        }
    }
}

/* Requests may end meanwhile: read the total last, so that no bucket exceeds it. */
static void print_times(const struct traffic_counts *counts, struct buffer *out)
{
    heading(out, SECONDS, "histogram", "Time from the request header to the end of the response.");
    for (int i = 0; i < REQUEST_KINDS; i++) {
        const struct kind_counts *kind = &counts->kinds[i];
        const char *name = request_kind_name((enum request_kind)i);
        uint64_t sum = 0, total;

        for (size_t step = 0; step < CLASSES_N; step++) {
            sum += read_counter(&kind->by_time[step]);
            buffer_print(out, SECONDS "_bucket{kind=\"%s\",le=\"%g\"} %" PRIu64 "\n", name,
                         (double)classes_ms[step] / 1e3, sum);
        }
        total = read_counter(&kind->n);
        total = total < sum ? sum : total;
        buffer_print(out, SECONDS "_bucket{kind=\"%s\",le=\"+Inf\"} %" PRIu64 "\n", name, total);
        buffer_print(out, SECONDS "_sum{kind=\"%s\"} %.3f\n", name,
                     (double)read_counter(&kind->ms) / 1e3);
        buffer_print(out, SECONDS "_count{kind=\"%s\"} %" PRIu64 "\n", name, total);
    }
}

static void print_bytes(const struct traffic_counts *counts, struct buffer *out)
{
    heading(out, RECEIVED, "counter", "Bytes received in the bodies of client requests.");
    for (int kind = 0; kind < REQUEST_KINDS; kind++) {
        buffer_print(out, RECEIVED "{kind=\"%s\"} %" PRIu64 "\n",
                     request_kind_name((enum request_kind)kind),
                     read_counter(&counts->kinds[kind].received));
    }
    heading(out, SENT, "counter", "Bytes sent in the bodies of responses to clients.");
    for (int kind = 0; kind < REQUEST_KINDS; kind++) {
        buffer_print(out, SENT "{kind=\"%s\"} %" PRIu64 "\n",
                     request_kind_name((enum request_kind)kind),
                     read_counter(&counts->kinds[kind].sent));
    }
}

void traffic_counts_print(const struct traffic_counts *counts, struct buffer *out)
{
    static const char *const outcomes[LOGIN_OUTCOMES] = {"right", "wrong", "denied", "silent",
                                                         "too_many"};

    print_requests(counts, out);
    print_times(counts, out);
    print_bytes(counts, out);
    heading(out, LOGINS, "counter", "Passwords, keys and tokens that were checked, by result.");
    for (int i = 0; i < LOGIN_OUTCOMES; i++) {
        buffer_print(out, LOGINS "{result=\"%s\"} %" PRIu64 "\n", outcomes[i],
                     read_counter(&counts->logins[i]));
    }
    heading(out, COPIES, "counter", "Copies for other nodes that pushes waited for, by result.");
    buffer_print(
        out, COPIES "{result=\"made\"} %" PRIu64 "\n" COPIES "{result=\"failed\"} %" PRIu64 "\n",
        read_counter(&counts->copies[true]), read_counter(&counts->copies[false]));
    heading(out, LIMITED, "counter",
            "Requests rejected because the client exceeded its rate limit.");
    buffer_print(out,
                 LIMITED "{by=\"user\"} %" PRIu64 "\n" LIMITED "{by=\"network\"} %" PRIu64 "\n",
                 read_counter(&counts->limited[true]), read_counter(&counts->limited[false]));
}
