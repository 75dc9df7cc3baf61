#ifndef RAFT_LINKS_SNAPSHOT_SEND_H
#define RAFT_LINKS_SNAPSHOT_SEND_H

#include "base/error.h"
#include "raft/links/transport.h"

struct peer;
struct snapshot_piece;
struct transport;

/* Send an InstallSnapshot whose data is a token for snapshots.open(). The file is sent in pieces of
 * at most 256 KiB, so that heartbeats can pass between them. The number of unacknowledged pieces
 * adapts to the link. The callback gets OK once the peer has stored everything and received the
 * message, otherwise the error. One at a time per peer: ERROR_BUSY through the callback. */
void transport_send_snapshot(struct transport *transport, struct snapshot_send *send,
                             const struct raft_message *message, snapshot_send_cb cb);

/* FRAME_SNAPSHOT_ACK from the peer. */
void snapshot_send_ack(struct peer *peer, const struct snapshot_piece *ack);
/* The link went down, or the transport closes. */
void snapshot_send_abort(struct peer *peer, enum error error);
/* Run due callbacks. */
void snapshot_send_flush(struct transport *transport);
/* Aborts the peer's transfer with ERROR_TIMEOUT if it has made no progress for two minutes. now_ms
 * is a time of the monotonic clock. */
void snapshot_send_check(struct peer *peer, uint64_t now_ms);

#endif
