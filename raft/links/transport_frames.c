/* Handles a peer's frames, depending on the direction of their link. An error ends the link: a
 * frame that a member never sends is a fault or an attack. */

#include "raft/links/transport_frames.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "raft/links/duplicate_member.h"
#include "raft/links/frame.h"
#include "raft/links/frame_message.h"
#include "raft/links/link.h"
#include "raft/links/snapshot_receive.h"
#include "raft/links/snapshot_send.h"
#include "raft/links/transport_peers.h"
#include "raft/links/transport_state.h"

static enum error take_pong(const struct transport *transport, struct peer *peer,
                            const struct frame *frame, struct reason *why)
{
    const struct transport_options *options = &transport->options;
    uint64_t now = clock_monotonic_ns();
    uint64_t then;
    enum error error = frame_decode_number(frame->body, &then, why);

    if (error == OK && then == PONG_PROGRESS) {
        peer->taking_ms = peer->heard_ms;
    } else if (error == OK && then > PONG_BUSY_LEADER) {
        if (transport->started && !transport->closing && options->events.leader_busy != NULL) {
            options->events.leader_busy(options->data, peer->id, then - PONG_BUSY_LEADER);
        }
    } else if (error == OK && then <= now) {
        peer->round_trip_us = (now - then) / 1000 + 1;
    }
    return error;
}

static enum error take_ack(struct peer *peer, const struct frame *frame, struct reason *why)
{
    struct snapshot_piece ack;
    enum error error = frame_decode_piece(frame->body, &ack, why);

    if (error == OK) {
        snapshot_send_ack(peer, &ack);
    }
    return error;
}

/* Frames that may arrive on a link that we opened. */
static enum error outgoing_frame(struct transport *transport, struct peer *peer,
                                 const struct frame *frame, struct reason *why)
{
    switch (frame->kind) {
    case FRAME_PONG:
        return take_pong(transport, peer, frame, why);
    case FRAME_SNAPSHOT_ACK:
        return take_ack(peer, frame, why);
    case FRAME_TWIN:
        return duplicate_member_refused(transport, peer, why);
    case FRAME_REMOVED:
        if (transport->options.events.removed != NULL) {
            transport->options.events.removed(transport->options.data, peer->id);
        }
        return fail(why, ERROR_DENIED, "it reports that this node was removed from the cluster");
    default:
        return fail(why, ERROR_INVALID, "a frame of kind %s does not belong on this link",
                    frame_kind_name(frame->kind));
    }
}

void transport_send_pong(struct link *link, uint64_t number)
{
    struct buffer out;
    enum error error;

    buffer_init(&out, 64);
    error = frame_encode_number(&out, FRAME_PONG, number);
    CHECK(error == OK);
    (void)link_send(link, buffer_view(&out), TRANSPORT_SMALL_MAX);
    buffer_release(&out);
    link->answered_ms = link->heard_ms;
}

static enum error take_ping(struct link *link, const struct frame *frame, struct reason *why)
{
    uint64_t number;
    enum error error = frame_decode_number(frame->body, &number, why);

    if (error == OK) {
        transport_send_pong(link, number);
    }
    return error;
}

static enum error take_message(struct transport *transport, struct link *link,
                               const struct frame *frame, struct reason *why)
{
    struct raft_message message;
    enum error error = frame_decode_message(frame->kind, frame->body, &message, why);

    if (error != OK) {
        return error;
    }
    if (!transport->started || transport->closing) {
        frame_release_message(&message);
        return OK;
    }
    message.server_id = link->id;
    message.server_address = link->address;
    transport->options.events.message(transport->options.data, &message);
    return OK;
}

static enum error incoming_frame(struct transport *transport, struct link *link,
                                 const struct frame *frame, struct reason *why)
{
    switch (frame->kind) {
    case FRAME_PING:
        return take_ping(link, frame, why);
    case FRAME_INSTALL_SNAPSHOT:
        return snapshot_receive_offer(transport, link, frame, why);
    case FRAME_SNAPSHOT_PIECE:
        return snapshot_receive_piece(link, frame, why);
    case FRAME_HELLO:
    case FRAME_PONG:
    case FRAME_SNAPSHOT_ACK:
    case FRAME_TWIN:
    case FRAME_REMOVED:
        return fail(why, ERROR_INVALID, "a frame of kind %s does not belong on this link",
                    frame_kind_name(frame->kind));
    default:
        break;
    }
    if (frame->kind < FRAME_APPLICATION) {
        return take_message(transport, link, frame, why);
    }
    if (transport->started && !transport->closing) {
        transport->options.events.frame(transport->options.data, link->id, frame->kind,
                                        frame->body);
    }
    return OK;
}

enum error transport_take_frame(struct link *link, const struct frame *frame, struct reason *why)
{
    struct transport *transport = link->data;
    struct peer *peer = transport_find(transport, link->id);

    if (link->is_refused) {
        return OK;
    }
    if (peer == NULL) {
        return fail(why, ERROR_DENIED, "the node was removed from the cluster");
    }
    peer->heard_ms = link->heard_ms;
    return link->outgoing ? outgoing_frame(transport, peer, frame, why)
                          : incoming_frame(transport, link, frame, why);
}
