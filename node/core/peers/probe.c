/* Finds out whether a silent member is still alive. A request that moves nothing for a while may be
 * waiting for a slow disk, or for a machine that is gone or stopped, whose kernel may keep the
 * connection. A probe on a connection of its own tells them apart: if that gets no answer either,
 * the member's silent requests fail, and their owners try another member long before idle_ms.
 *
 * One probe runs at a time. It may be silent for as long as a new connection may take. */

#include "node/core/peers/probe.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/private.h"
#include "node/core/peers/request.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>

constexpr int TRIES_FORGOTTEN =
    4; /* Retransmissions or keepalives, which take three seconds or more. */

/* An answer on a new connection says nothing about one that a firewall has forgotten. Its own
 * packets decide, since the member's kernel acknowledges them even while the disk is slow.
 * TCP_USER_TIMEOUT would also end a connection whose receiver only has a full buffer. */
static bool is_forgotten(const struct peer_request *request)
{
    struct tcp_info info;

    return getsockopt(request->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}) == 0 &&
           info.tcpi_last_ack_recv >= PEER_SILENT_MS &&
           (info.tcpi_retransmits >= TRIES_FORGOTTEN || info.tcpi_probes >= TRIES_FORGOTTEN);
}

static void answered(struct peers *peers, uint64_t member)
{
    uint64_t now = clock_monotonic_ms();

    LIST_FOR_EACH (item, &peers->requests) {
        struct peer_request *request = container_of(item, struct peer_request, link);

        if (request->member == member && is_forgotten(request)) {
            peer_request_give_up(request);
        } else if (request->member == member) {
            request->answered_ms = now;
        }
    }
}

static void unanswered(struct peers *peers, uint64_t member)
{
    uint64_t now = clock_monotonic_ms();

    peers_mark(peers, member, true);
    LIST_FOR_EACH (item, &peers->requests) {
        struct peer_request *request = container_of(item, struct peer_request, link);

        if (request->member == member && peer_request_is_silent(request, now)) {
            peer_request_give_up(request);
        }
    }
}

static void probe_done(struct peer_request *probe, enum error error, const struct reason *)
{
    struct peers *peers = probe->peers;

    peers->probe = NULL;
    if (error == OK) {
        answered(peers, probe->member);
    } else if (!probe->canceled) {
        unanswered(peers, probe->member);
    }
    free(probe);
}

bool peer_request_is_silent(const struct peer_request *request, uint64_t now)
{
    uint64_t heard_ms = request->progress_ms > request->answered_ms ? request->progress_ms
                                                                    : request->answered_ms;

    return request->started && !request->failed_idle && now - heard_ms >= PEER_SILENT_MS &&
           now - request->progress_ms >= request->patience_ms;
}

void peer_ping_init(struct peer_request *ping, uint64_t member, bool is_fresh,
                    const struct peer_events *events)
{
    peer_request_init(ping, member, "GET", "/internal/v1/ping", events);
    ping->idle_ms = PEER_CONNECT_MS;
    ping->is_fresh = is_fresh;
}

void peers_probe(struct peers *peers, uint64_t member)
{
    static const struct peer_events events = {.done = probe_done};

    if (peers->probe != NULL || peers->is_closing) {
        return;
    }
    peers->probe = memory_alloc(sizeof *peers->probe);
    peer_ping_init(peers->probe, member, true, &events);
    peer_request_start(peers, peers->probe);
}
