/* Two processes with one identity: a copy of a data directory is running. Each has its own vote
 * file, so together they could vote twice in a term and elect two leaders. Every process draws a
 * number when it starts (hello.incarnation), and a peer accepts only one process of a member at a
 * time: the one that answers at the member's address, or else the one that connected first, as long
 * as it is heard. A killed process is not heard, so its successor waits for at most two pings, and
 * usually not at all, because the kernel closes the old links. A process that stays refused for
 * longer than that can explain gives up.
 *
 * This is no guarantee: peers that reach different processes at one address (two machines with one
 * IP) may each accept a different one. */

#include "raft/links/duplicate_member.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "raft/links/frame.h"
#include "raft/links/link.h"
#include "raft/links/member_name.h"
#include "raft/links/transport.h"
#include "raft/links/transport_peers.h"
#include "raft/links/transport_state.h"

/* A restart causes fewer refusals in this time. */
constexpr unsigned REFUSALS_N = 4;
constexpr unsigned REFUSALS_MS = 10000;
/* A refused process tries again each second. A longer pause ends a series of refusals. */
constexpr unsigned SERIES_GAP_MS = 3000;

/* True if other is an open, recently heard link of another process of the same member. */
static bool is_live_twin(const struct transport *transport, const struct link *link,
                         const struct link *other)
{
    return other != NULL && other != link && other->up && !other->is_refused &&
           other->id == link->id && other->incarnation != link->incarnation &&
           clock_monotonic_ms() - other->heard_ms < 2ull * transport->options.ping_ms;
}

bool duplicate_member_has_other(const struct transport *transport, const struct link *link)
{
    const struct peer *peer = transport_find(transport, link->id);

    if (peer != NULL && peer->link != NULL && peer->link->up) {
        return is_live_twin(transport, link, peer->link);
    }
    LIST_FOR_EACH (item, &transport->incoming) {
        if (is_live_twin(transport, link, container_of(item, struct link, item))) {
            return true;
        }
    }
    return false;
}

static void count_refusal(struct transport *transport, uint64_t id)
{
    uint64_t now = clock_monotonic_ms();

    if (transport->n_refused == 0 || now - transport->refused_since_ms > REFUSALS_MS) {
        transport->refused_since_ms = now;
        transport->n_refused = 0;
    }
    if (++transport->n_refused >= REFUSALS_N) {
        transport->twin_id = id;
        transport->twin_ms = now;
    }
    if (transport->n_refused == REFUSALS_N) {
        LOG_ERROR("two processes are running as %s: this node listens to one of them only. If one "
                  "runs on a copy of the data directory, stop it now: both could vote",
                  member_name(transport->options.names, id).text);
    }
}

bool duplicate_member_is_running(const struct transport *transport, uint64_t id)
{
    return transport->twin_id == id && clock_monotonic_ms() - transport->twin_ms <= REFUSALS_MS;
}

void duplicate_member_refuse(struct transport *transport, struct link *link)
{
    LIST_FOR_EACH (item, &transport->incoming) {
        struct link *other = container_of(item, struct link, item);

        if (other != link && other->is_refused && other->id == link->id) {
            link_close(other, OK, "");
        }
    }
    transport_refuse(link, FRAME_TWIN);
    count_refusal(transport, link->id);
}

void duplicate_member_outgoing_up(struct transport *transport, const struct link *link)
{
    LIST_FOR_EACH (item, &transport->incoming) {
        struct link *other = container_of(item, struct link, item);

        if (is_live_twin(transport, link, other)) {
            duplicate_member_refuse(transport, other);
        }
    }
}

enum error duplicate_member_refused(struct transport *transport, struct peer *peer,
                                    struct reason *why)
{
    const struct transport_options *options = &transport->options;
    uint64_t now = clock_monotonic_ms();

    if (transport->ignored_ms == 0 || now - transport->ignored_ms > SERIES_GAP_MS) {
        transport->ignored_since_ms = now;
    }
    transport->ignored_ms = now;
    if (now - transport->ignored_since_ms >= REFUSALS_MS && options->events.superseded != NULL) {
        options->events.superseded(options->data, peer->id);
    }
    peer->backoff_ms = TRANSPORT_BACKOFF_MS_MAX;
    return fail(why, ERROR_FOREIGN,
                "it is connected to another process that runs as this node: if this data directory "
                "is a copy, stop this process");
}
