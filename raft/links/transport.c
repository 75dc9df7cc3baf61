/* The transport: its listener, its links, sending, and the tick that reopens lost links.
 * transport_peers.c keeps the peers, transport_frames.c handles their frames.
 *
 * Malformed frames, strangers and a dead network all end with a closed link and a line in the log;
 * Raft only sees lost messages. Closing ends once the last link, pool job and handle is gone:
 * transport_check_closed(). */

#include "raft/links/transport.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/resolver.h"
#include "base/stream/stream.h"
#include "base/tls/tls_context.h"
#include "raft/links/duplicate_member.h"
#include "raft/links/frame.h"
#include "raft/links/frame_message.h"
#include "raft/links/link.h"
#include "raft/links/member_name.h"
#include "raft/links/snapshot_receive.h"
#include "raft/links/snapshot_send.h"
#include "raft/links/transport_frames.h"
#include "raft/links/transport_peers.h"
#include "raft/links/transport_state.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int TICK_MS = 50;
constexpr int PING_MS_DEFAULT = 500;
constexpr int SILENCE_MS_DEFAULT = 3000;
constexpr int OPENING_MS = 3000; /* Limit for connecting and TLS, and some margin. */
constexpr int LISTEN_BACKLOG = 128;
constexpr unsigned BACKLOG_SIZE = 64 * 1024;
constexpr unsigned OUT_SIZE_KEPT = 4 * 1024 * 1024;

/* --- links ----------------------------------------------------------------------------------- */

static void accept_next(struct transport *transport)
{
    struct link *link;

    if (transport->closing) {
        return;
    }
    if (transport->pending == TRANSPORT_PENDING_MAX) {
        transport->accept_waits = true; /* The rest waits in the kernel. */
        return;
    }
    transport->accept_waits = false;
    link = link_accept(transport->options.loop, (uv_stream_t *)&transport->listener,
                       transport->options.tls, &transport->self, &transport_link_events, transport);
    list_append(&transport->incoming, &link->item);
    transport->pending++;
    transport->n_links++;
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct transport *transport = container_of((uv_tcp_t *)listener, struct transport, listener);

    if (status != 0) {
        LOG_WARN("cannot accept a peer: %s", uv_strerror(status));
        return;
    }
    accept_next(transport);
}

static void pending_is_over(struct transport *transport)
{
    CHECK(transport->pending > 0);
    transport->pending--;
    if (transport->accept_waits) {
        accept_next(transport);
    }
}

void transport_refuse(struct link *link, unsigned kind)
{
    struct buffer out;

    link->is_refused = true;
    buffer_init(&out, 64);
    if (frame_encode_number(&out, kind, link->incarnation) == OK) {
        (void)link_send(link, buffer_view(&out), TRANSPORT_SMALL_MAX);
    }
    buffer_release(&out);
}

static enum error incoming_up(struct transport *transport, struct link *link,
                              const struct hello *hello, struct reason *why)
{
    struct peer *peer;

    pending_is_over(transport);
    if (transport->options.is_retired != NULL &&
        transport->options.is_retired(transport->options.data, link->id)) {
        transport_refuse(link, FRAME_REMOVED);
        return OK;
    }
    if (transport_is_forgotten(transport, link->id)) {
        return fail(why, ERROR_DENIED, "the node was removed from the cluster");
    }
    if (duplicate_member_has_other(transport, link)) {
        duplicate_member_refuse(transport, link);
        return OK;
    }
    peer = transport_reach(transport, link->id, hello->address);
    if (peer == NULL) {
        return fail(why, ERROR_TOO_LARGE, "there are links to %u nodes already",
                    transport->n_peers);
    }
    peer_has_told(peer, hello->address);
    link->answered_ms = link->heard_ms;
    LIST_FOR_EACH (item, &transport->incoming) {
        struct link *other = container_of(item, struct link, item);

        if (other != link && other->up && other->id == link->id) {
            link_close(other, ERROR_CANCELED, "the node opened a new link");
        }
    }
    return OK;
}

static enum error on_link_up(struct link *link, const struct hello *hello, struct reason *why)
{
    struct transport *transport = link->data;
    struct peer *peer;

    if (!link->outgoing) {
        return incoming_up(transport, link, hello, why);
    }
    peer = transport_find(transport, link->id);
    if (peer == NULL || peer->link != link) {
        return fail(why, ERROR_CANCELED, "the link is no longer needed");
    }
    peer->backoff_ms = TRANSPORT_BACKOFF_MS_MIN;
    peer->error[0] = '\0';
    duplicate_member_outgoing_up(transport, link);
    LOG_INFO("link to %s at %s is up", member_name(transport->options.names, peer->id).text,
             peer_address(peer));
    if (transport->options.events.link != NULL) {
        transport->options.events.link(transport->options.data, peer->id, true);
    }
    return OK;
}

/* The peer of an outgoing link, forgotten or not. */
static struct peer *owner_of(struct transport *transport, const struct link *link)
{
    LIST_FOR_EACH (item, &transport->peers) {
        struct peer *peer = container_of(item, struct peer, item);

        if (peer->link == link) {
            return peer;
        }
    }
    IMPOSSIBLE("an outgoing link without a peer");
}

static void outgoing_down(struct transport *transport, struct link *link, enum error error,
                          const char *text)
{
    struct peer *peer = owner_of(transport, link);

    peer->link = NULL;
    snapshot_send_abort(peer, ERROR_UNAVAILABLE);
    if (!peer->forgotten && !transport->closing) {
        peer_note_error(transport, peer, text);
        if (error != ERROR_CANCELED) { /* ERROR_CANCELED: we closed it, to try another address. */
            resolver_expire(peer_address(peer));
            peer_try_other_address(transport, peer);
        }
        peer_retry_later(peer);
    }
    if (link->up && transport->options.events.link != NULL) {
        transport->options.events.link(transport->options.data, peer->id, false);
    }
    snapshot_send_flush(transport);
    if (peer->forgotten || transport->closing) {
        peer_free(transport, peer);
    }
}

static void on_link_down(struct link *link, enum error error, const char *text)
{
    struct transport *transport = link->data;
    char from[64];

    CHECK(transport->n_links > 0);
    transport->n_links--;
    if (link->outgoing) {
        outgoing_down(transport, link, error, text);
    } else {
        stream_peer_address(&link->stream, from);
        list_remove(&link->item);
        snapshot_receive_abandon(link);
        if (!link->up) {
            pending_is_over(transport);
        }
        if (error != OK && !transport->closing && !link->is_refused) {
            LOG_WARN("link from %s (%s) is down: %s", from,
                     member_name(transport->options.names, link->id).text, text);
        }
    }
    transport_check_closed(transport);
}

const struct link_events transport_link_events = {on_link_up, transport_take_frame, on_link_down};

/* --- sending --------------------------------------------------------------------------------- */

static struct buffer *scratch(struct transport *transport)
{
    if (transport->out.capacity > OUT_SIZE_KEPT) {
        buffer_release(&transport->out);
        buffer_init(&transport->out, FRAME_SIZE_MAX);
    }
    buffer_clear(&transport->out);
    return &transport->out;
}

static size_t bound_of(const struct raft_message *message)
{
    bool bulk = message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.n_entries > 0;

    return bulk ? TRANSPORT_BULK_MAX : TRANSPORT_SMALL_MAX;
}

/* libraft repeats entries at each heartbeat until they are acknowledged. On a slow link, the copies
 * would delay everything else for many times as long as the entries take. */
static bool is_repeated(const struct peer *peer, const struct raft_append_entries *request)
{
    return request->term == peer->sent_term && request->prev_log_index < peer->sent_index &&
           link_queued(peer->link) > BACKLOG_SIZE;
}

bool transport_send(struct transport *transport, const struct raft_message *message)
{
    struct peer *peer = transport_reach(transport, message->server_id, message->server_address);
    unsigned n = message->type == RAFT_IO_APPEND_ENTRIES ? message->append_entries.n_entries : 0;
    unsigned done = 0;

    PRE(message->type != RAFT_IO_INSTALL_SNAPSHOT);
    if (peer == NULL || peer->link == NULL || !peer->link->up ||
        (n > 0 && is_repeated(peer, &message->append_entries))) {
        return false;
    }
    do {
        struct buffer *out = scratch(transport);

        if (frame_encode_message(out, message, &done) != OK) {
            LOG_ERROR("a message for %s is too large to send",
                      member_name(transport->options.names, peer->id).text);
            return false;
        }
        if (!link_send(peer->link, buffer_view(out), bound_of(message))) {
            return false;
        }
        if (n > 0) {
            peer->sent_term = message->append_entries.term;
            peer->sent_index = message->append_entries.prev_log_index + done;
        }
    } while (done < n);
    return true;
}

bool transport_gather_frame(struct transport *transport, uint64_t id, unsigned kind,
                            struct bytes body)
{
    struct peer *peer = transport_find(transport, id);
    struct buffer *out;

    PRE(kind >= FRAME_APPLICATION && kind <= FRAME_KIND_LAST);
    if (peer == NULL || peer->link == NULL || !peer->link->up) {
        return false;
    }
    out = scratch(transport);
    return frame_append(out, kind, body) == OK &&
           link_gather(peer->link, buffer_view(out), TRANSPORT_BULK_MAX);
}

void transport_flush(struct transport *transport)
{
    LIST_FOR_EACH (item, &transport->peers) {
        struct peer *peer = container_of(item, struct peer, item);

        if (peer->link != NULL) {
            link_flush(peer->link);
        }
    }
}

void transport_set_unread_since(struct transport *transport, uint64_t since_ms)
{
    transport->unread_since_ms = since_ms;
}

/* The time up to which this member knows whether its peers have sent anything. */
static uint64_t read_until_ms(const struct transport *transport)
{
    return transport->unread_since_ms != 0 ? transport->unread_since_ms : clock_monotonic_ms();
}

static uint64_t age_of(uint64_t then, uint64_t now)
{
    return then == 0 ? UINT64_MAX : now > then ? now - then : 0;
}

bool transport_peer(const struct transport *transport, uint64_t id, struct transport_peer *out)
{
    const struct peer *peer = transport_find(transport, id);
    uint64_t now = read_until_ms(transport);

    memset(out, 0, sizeof *out);
    out->heard_ms_ago = out->giving_ms_ago = out->taking_ms_ago = UINT64_MAX;
    if (peer == NULL) {
        return false;
    }
    out->up = peer->link != NULL && peer->link->up;
    out->is_one_way = out->up;
    LIST_FOR_EACH (item, &transport->incoming) {
        out->is_one_way &= container_of(item, struct link, item)->id != id;
    }
    out->round_trip_us = peer->round_trip_us;
    out->heard_ms = peer->heard_ms;
    out->heard_ms_ago = age_of(peer->heard_ms, now);
    out->giving_ms_ago = age_of(peer->giving_ms, now);
    out->taking_ms_ago = age_of(peer->taking_ms, now);
    snprintf(out->error, sizeof out->error, "%s", peer->error);
    return true;
}

/* --- time ------------------------------------------------------------------------------------ */

static void close_if_silent(const struct transport *transport, struct link *link)
{
    uint64_t now = read_until_ms(transport);
    unsigned limit_ms = transport->options.silence_ms + (link->up ? 0 : OPENING_MS);
    char text[80];

    if (now > link->heard_ms && now - link->heard_ms > limit_ms) {
        snprintf(text, sizeof text, "nothing was received for %u ms", limit_ms);
        link_close(link, ERROR_TIMEOUT, text);
    }
}

static void send_ping(struct transport *transport, struct peer *peer, uint64_t number)
{
    struct buffer *out = scratch(transport);

    if (frame_encode_number(out, FRAME_PING, number) == OK) {
        (void)link_send(peer->link, buffer_view(out), TRANSPORT_SMALL_MAX);
    }
}

/* The sign that prevents an election is a pong, because nothing large travels in that direction. On
 * our own links it could wait behind entries, which move only while the loop runs. */
void transport_send_busy(struct transport *transport, uint64_t term)
{
    LIST_FOR_EACH (item, &transport->incoming) {
        struct link *link = container_of(item, struct link, item);

        if (!link->is_refused) {
            transport_send_pong(link, term != 0 ? PONG_BUSY_LEADER | term : PONG_PROGRESS);
        }
    }
    LIST_FOR_EACH (item, &transport->peers) {
        struct peer *peer = container_of(item, struct peer, item);

        if (peer->link != NULL) {
            send_ping(transport, peer, PONG_PROGRESS); /* The answer repeats the number. */
        }
    }
}

static void tick_peer(struct transport *transport, struct peer *peer, uint64_t now, bool ping)
{
    if (peer->link == NULL && !peer->forgotten && now >= peer->retry_ms) {
        peer_connect(transport, peer);
    } else if (peer->link != NULL) {
        close_if_silent(transport, peer->link);
        snapshot_send_check(peer, read_until_ms(transport));
        if (ping) {
            send_ping(transport, peer, clock_monotonic_ns());
        }
    }
}

/* On a slow link, the peer's pings wait behind its entries. Bytes that arrive show that it is
 * alive, and it learns that they arrive. */
static void note_progress(struct transport *transport, struct link *link)
{
    struct peer *peer = link->up && !link->is_refused ? transport_find(transport, link->id) : NULL;
    bool lacks_ping = link->heard_ms - link->answered_ms > 2 * (uint64_t)transport->options.ping_ms;

    if (peer == NULL || link->heard_ms == link->answered_ms) {
        return;
    }
    if (link_is_in_frame(link)) {
        peer->giving_ms = link->heard_ms;
        peer->heard_ms = link->heard_ms > peer->heard_ms ? link->heard_ms : peer->heard_ms;
    }
    if (link_is_in_frame(link) || lacks_ping) {
        transport_send_pong(link, PONG_PROGRESS);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct transport *transport = container_of(timer, struct transport, tick);
    uint64_t now = clock_monotonic_ms();
    bool ping = now >= transport->ping_due_ms;

    if (ping) {
        transport->ping_due_ms = now + transport->options.ping_ms;
    }
    LIST_FOR_EACH (item, &transport->peers) {
        tick_peer(transport, container_of(item, struct peer, item), now, ping);
    }
    LIST_FOR_EACH (item, &transport->incoming) {
        struct link *link = container_of(item, struct link, item);

        note_progress(transport, link);
        close_if_silent(transport, link);
    }
    snapshot_send_flush(transport);
}

/* --- life ------------------------------------------------------------------------------------ */

static enum error check_options(const struct transport_options *options, struct reason *why)
{
    PRE(options->id != 0 && options->tls != NULL);
    PRE(options->events.message != NULL && options->events.frame != NULL);
    if (strlen(options->address) > HELLO_ADDRESS_MAX ||
        strlen(options->cluster) > HELLO_CLUSTER_MAX) {
        return fail(why, ERROR_INVALID, "the peer address or the cluster id is too long");
    }
    return address_check(options->address, why);
}

/* Advertise the port that the kernel chose, if the address has port 0. */
static void settle_address(struct transport *transport)
{
    struct sockaddr_storage said;
    struct sockaddr_storage bound;
    int size = sizeof bound;
    char host[HELLO_ADDRESS_MAX + 1];
    char *colon;
    uint16_t port;

    snprintf(transport->self.address, sizeof transport->self.address, "%s",
             transport->options.address);
    if (address_parse(transport->options.address, &said, NULL) != OK ||
        ((struct sockaddr_in *)&said)->sin_port != 0 ||
        uv_tcp_getsockname(&transport->listener, (struct sockaddr *)&bound, &size) != 0) {
        return;
    }
    port = ntohs(bound.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&bound)->sin6_port
                                             : ((struct sockaddr_in *)&bound)->sin_port);
    snprintf(host, sizeof host, "%s", transport->options.address);
    colon = strrchr(host, ':');
    *colon = '\0';
    snprintf(transport->self.address, sizeof transport->self.address, "%.72s:%u", host, port);
}

enum error transport_open(const struct transport_options *options, struct transport **out,
                          struct reason *why)
{
    struct transport *transport;
    enum error error = check_options(options, why);
    int rv;

    *out = NULL;
    if (error != OK) {
        return error;
    }
    transport = memory_zero(sizeof *transport);
    transport->options = *options;
    transport->options.ping_ms = options->ping_ms > 0 ? options->ping_ms : PING_MS_DEFAULT;
    transport->options.silence_ms = options->silence_ms > 0 ? options->silence_ms
                                                            : SILENCE_MS_DEFAULT;
    list_init(&transport->peers);
    list_init(&transport->incoming);
    list_init(&transport->finished);
    transport->self.id = options->id;
    transport->self.incarnation = random_u64();
    snprintf(transport->self.cluster, sizeof transport->self.cluster, "%s", options->cluster);
    error = stream_listen(&transport->listener, options->loop,
                          options->listen != NULL ? options->listen : options->address, false,
                          LISTEN_BACKLOG, on_connection, why);
    if (error != OK) {
        free(transport);
        return error;
    }
    settle_address(transport);
    buffer_init(&transport->out, FRAME_SIZE_MAX);
    tls_context_hold(options->tls);
    rv = uv_timer_init(options->loop, &transport->tick);
    CHECK(rv == 0);
    (void)uv_timer_start(&transport->tick, on_tick, TICK_MS, TICK_MS);
    transport->open_handles = 2;
    *out = transport;
    return OK;
}

void transport_start(struct transport *transport)
{
    transport->started = true;
}

const char *transport_address(const struct transport *transport)
{
    return transport->self.address;
}

void transport_check_closed(struct transport *transport)
{
    void (*closed_cb)(void *data) = transport->closed_cb;
    void *data = transport->closed_data;

    if (!transport->closing || transport->open_handles > 0 || transport->n_links > 0 ||
        transport->n_works > 0) {
        return;
    }
    CHECK(list_is_empty(&transport->peers) && list_is_empty(&transport->incoming));
    snapshot_send_flush(transport);
    tls_context_release(transport->options.tls);
    buffer_release(&transport->out);
    free(transport);
    closed_cb(data);
}

static void on_listener_closed(uv_handle_t *handle)
{
    struct transport *transport = container_of((uv_tcp_t *)handle, struct transport, listener);

    transport->open_handles--;
    transport_check_closed(transport);
}

static void on_tick_closed(uv_handle_t *handle)
{
    struct transport *transport = container_of((uv_timer_t *)handle, struct transport, tick);

    transport->open_handles--;
    transport_check_closed(transport);
}

void transport_close(struct transport *transport, void (*closed_cb)(void *data), void *data)
{
    PRE(!transport->closing);
    transport->closing = true;
    transport->closed_cb = closed_cb;
    transport->closed_data = data;
    LIST_FOR_EACH (item, &transport->incoming) {
        link_close(container_of(item, struct link, item), OK, "");
    }
    LIST_FOR_EACH (item, &transport->peers) {
        struct peer *peer = container_of(item, struct peer, item);

        if (peer->link != NULL) {
            link_close(peer->link, OK, "");
        } else {
            peer_free(transport, peer);
        }
    }
    uv_close((uv_handle_t *)&transport->listener, on_listener_closed);
    uv_close((uv_handle_t *)&transport->tick, on_tick_closed);
}
