#include "node/core/traffic/traffic.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/log.h"
#include "base/log_writer.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/core/config.h"
#include "node/core/traffic/access_log.h"
#include "node/core/traffic/counts.h"
#include "node/core/traffic/pace.h"
#include "node/core/traffic/recent.h"
#include "node/core/traffic/request.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

constexpr unsigned LINE_MAX_SIZE = 16384; /* With escapes, and each part at its maximum length. */
constexpr unsigned PATH_MAX_SIZE = 1024;
constexpr unsigned AGENT_MAX = 256;
#define LOG_LOST "caisson_log_lost_lines_total"
#define LOST     "caisson_access_log_lost_lines_total"

struct traffic {
    char node[64];
    struct traffic_counts *counts;
    struct access_log *log;
    struct recent *recent;
    atomic_uint per_user, per_network; /* Requests per second; 0: unlimited. */
    uint64_t seed;                     /* Keeps clients from choosing whose place they share. */
    uv_mutex_t lock;                   /* Protects the next two fields. */
    struct pace users, networks;
};

struct traffic *traffic_open(const char *node)
{
    struct traffic *traffic = memory_zero(sizeof *traffic);

    snprintf(traffic->node, sizeof traffic->node, "%s", node);
    traffic->counts = traffic_counts_open();
    traffic->log = access_log_open();
    traffic->recent = recent_open();
    traffic->seed = random_u64();
    CHECK(uv_mutex_init(&traffic->lock) == 0);
    return traffic;
}

void traffic_close(struct traffic *traffic)
{
    access_log_close(traffic->log);
    recent_close(traffic->recent);
    traffic_counts_close(traffic->counts);
    uv_mutex_destroy(&traffic->lock);
    free(traffic);
}

enum error traffic_use(struct traffic *traffic, const struct config *config, struct reason *why)
{
    atomic_store(&traffic->per_user, config->requests_per_user);
    atomic_store(&traffic->per_network, config->requests_per_network);
    return access_log_use(traffic->log, config->access_log, why);
}

/* --- one request ------------------------------------------------------------------------------ */

static void print_text(struct buffer *line, const char *key, struct bytes text)
{
    if (text.size > 0) {
        buffer_print(line, ",\"%s\":", key);
        json_escape(line, text);
    }
}

static void write_line(struct traffic *traffic, const struct request_facts *request)
{
    char time[CLOCK_TEXT_MAX], peer[17] = "";
    struct buffer line;

    clock_format(request->ended_ms, time);
    if (request->peer != 0) {
        snprintf(peer, sizeof peer, "%016" PRIx64, request->peer);
    }
    buffer_init(&line, LINE_MAX_SIZE);
    buffer_reserve(&line, 512);
    buffer_print(&line, "{\"ts\":\"%s\"", time);
    print_text(&line, "node", bytes_of_string(traffic->node));
    print_text(&line, "request", bytes_of_string(request->origin->id));
    print_text(&line, "peer", bytes_of_string(peer));
    print_text(&line, "address", bytes_of_string(request->origin->address));
    print_text(&line, "user", request->user);
    print_text(&line, "agent", bytes_slice(request->agent, 0, AGENT_MAX));
    buffer_print(&line, ",\"kind\":\"%s\"", request_kind_name(request->kind));
    print_text(&line, "method", bytes_slice(request->method, 0, 32));
    print_text(&line, "path", bytes_slice(request->path, 0, PATH_MAX_SIZE));
    print_text(&line, "digest", request->digest);
    buffer_print(&line,
                 ",\"status\":%u,\"received\":%" PRIu64 ",\"sent\":%" PRIu64 ",\"ms\":%" PRIu64
                 "%s}\n",
                 request->status, request->received, request->sent, request->ms,
                 request->is_cut ? ",\"cut\":true" : "");
    if (buffer_status(&line) == OK) {
        access_log_write(traffic->log, buffer_view(&line));
    }
    buffer_release(&line);
}

void traffic_note(struct traffic *traffic, const struct request_facts *request)
{
    if (traffic == NULL) {
        return;
    }
    if (request->peer == 0) {
        traffic_counts_request(traffic->counts, request);
    }
    if (request->kind != KIND_HEALTH) {
        recent_add(traffic->recent, request);
    }
    if (access_log_is_on(traffic->log)) {
        write_line(traffic, request);
    }
}

void traffic_find(struct traffic *traffic, struct bytes id, json_t *out)
{
    if (traffic != NULL) {
        recent_find(traffic->recent, id, traffic->node, out);
    }
}

/* --- limits ----------------------------------------------------------------------------------- */

/* Never 0. */
static uint64_t hash(uint64_t seed, struct bytes text)
{
    uint64_t sum = hash_bytes(seed, text);

    return sum != 0 ? sum : 1;
}

unsigned traffic_limit(struct traffic *traffic, struct bytes user, const uint8_t network[16],
                       bool *is_user)
{
    unsigned per_user = traffic == NULL ? 0 : atomic_load(&traffic->per_user);
    unsigned per_network = traffic == NULL ? 0 : atomic_load(&traffic->per_network);
    uint64_t now_ms;
    unsigned wait = 0;

    *is_user = false;
    if (per_user == 0 && per_network == 0) {
        return 0;
    }
    now_ms = clock_monotonic_ms();
    uv_mutex_lock(&traffic->lock);
    if (per_user > 0 && user.size > 0) {
        wait = pace_take(&traffic->users, hash(traffic->seed, user), per_user, now_ms);
        *is_user = wait > 0;
    }
    if (per_network > 0 && wait == 0) {
        wait = pace_take(&traffic->networks, hash(traffic->seed, bytes_of(network, 16)),
                         per_network, now_ms);
    }
    uv_mutex_unlock(&traffic->lock);
    if (wait > 0) {
        traffic_counts_limited(traffic->counts, *is_user);
    }
    return wait;
}

/* --- metrics ---------------------------------------------------------------------------------- */

struct traffic_counts *traffic_counts_of(struct traffic *traffic)
{
    return traffic != NULL ? traffic->counts : NULL;
}

void traffic_print(struct traffic *traffic, struct buffer *out)
{
    traffic_counts_print(traffic->counts, out);
    buffer_print(out,
                 "# HELP " LOST " Access log lines that were dropped.\n# TYPE " LOST
                 " counter\n" LOST " %" PRIu64 "\n",
                 access_log_lost(traffic->log));
    buffer_print(
        out,
        "# HELP " LOG_LOST
        " Log lines that were dropped because standard error was blocked.\n# TYPE " LOG_LOST
        " counter\n" LOG_LOST " %" PRIu64 "\n",
        log_writer_lost());
}
