#ifndef RAFT_LINKS_TRANSPORT_H
#define RAFT_LINKS_TRANSPORT_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"

#include <raft.h>
#include <stdint.h>
#include <uv.h>

/* Messages between members: mutual TLS 1.3, one connection per direction.
 *
 * A member sends on the link that it opened to a peer and receives on those that peers opened to
 * it. Both sides first send a hello, whose id must be that of the certificate and, on our own link,
 * of the wanted peer. A failed link is reopened after 50 to 1,000 ms; messages on it are lost, as
 * Raft expects of a network. No send reports an error to the caller (libraft would free twice). If
 * two processes run as the same member, only one is heard (raft/links/duplicate_member.c).
 *
 * Everything runs on the loop of the options; callbacks never run inside a call of ours. */

struct link;
struct member_names;
struct peer;
struct tls_context;
struct transport;

/* Access to snapshot files, provided by the storage. Calls marked (pool) run on a thread of libuv's
 * pool, one at a time per reader or writer; the others on the loop. */
struct transport_snapshots {
    /* Open the snapshot for token (install_snapshot.data of the message). NULL and why if it is
     * gone. */
    void *(*open)(void *data, struct bytes token, uint64_t *size, struct reason *why);
    /* (pool) The next bytes: size of them, or all that are left. */
    enum error (*read)(void *reader, void *out, size_t size, size_t *n, struct reason *why);
    void (*close)(void *reader);

    /* A snapshot of size bytes is about to arrive; about has no data. Return NULL and why to refuse
     * it. */
    void *(*create)(void *data, const struct raft_install_snapshot *about, uint64_t size,
                    struct reason *why);
    /* (pool) */
    enum error (*write)(void *writer, struct bytes piece, struct reason *why);
    /* (pool) All pieces have arrived: check the snapshot, make it durable, and return the token for
     * the data of the delivered message. */
    enum error (*finish)(void *writer, struct buffer *token, struct reason *why);
    /* The last call for a writer. delivered: libraft has the message with the token; false: discard
     * the file. */
    void (*release)(void *writer, bool delivered);
};

struct transport_events {
    /* A message from a peer, in the form of raft_io's recv callback: server_id and server_address
     * are the sender's and borrowed for the call; the callee owns the rest of its memory (libraft;
     * frame_release_message() to drop it). */
    void (*message)(void *data, struct raft_message *message);
    /* An application frame (kind from FRAME_APPLICATION on) from a peer; body borrowed. */
    void (*frame)(void *data, uint64_t from, unsigned kind, struct bytes body);
    /* Our link to a peer came up or went down. May be NULL. */
    void (*link)(void *data, uint64_t id, bool up);
    /* A peer has called transport_send_busy() as the leader of this term. May be NULL. */
    void (*leader_busy)(void *data, uint64_t id, uint64_t term);
    /* A peer says that this member was removed from the cluster. May be NULL. */
    void (*removed)(void *data, uint64_t id);
    /* For ten seconds, peers have preferred another process of this member. May be NULL. */
    void (*superseded)(void *data, uint64_t id);
};

struct transport_options {
    uv_loop_t *loop;
    uint64_t id;
    const char *cluster;
    const char *address; /* Sent in the hello; port 0: the port of listen. The host may be a name,
                            if listen is given. */
    const char *listen;  /* NULL: address. */
    /* "host:port" each, borrowed while open: other hosts where members may be
     * (transport_set_lost()). */
    const char (*places)[80];
    size_t n_places;
    struct tls_context *tls;          /* TLS_PEER; held while open. */
    const struct member_names *names; /* For messages; borrowed while open. May be NULL. */
    struct transport_events events;
    struct transport_snapshots snapshots;
    /* True for a member that was removed for good: it is told so, and stops. May be NULL. */
    bool (*is_retired)(void *data, uint64_t id);
    void *data;          /* For all callbacks without a reader or writer. */
    unsigned ping_ms;    /* 0: 500. */
    unsigned silence_ms; /* A link is dead after this much silence. 0: 3,000. */
};

/* Bind and listen. Until transport_start() all messages are dropped. ERROR_INVALID, ERROR_BUSY (the
 * address is taken), ERROR_IO. */
enum error transport_open(const struct transport_options *options, struct transport **out,
                          struct reason *why);
void transport_start(struct transport *transport);
/* Close all links and the listener. Unfinished snapshots get their callback with an error, then
 * transport ends with closed_cb. */
void transport_close(struct transport *transport, void (*closed_cb)(void *data), void *data);
/* The address in this member's hello. */
const char *transport_address(const struct transport *transport);

/* Send a copy of message to message->server_id at message->server_address; not for
 * RAFT_IO_INSTALL_SNAPSHOT. False: it was dropped, at least in part (no link yet, or too much waits
 * on it). Callers may ignore that. A raft_io may pass it on as the status of its send callback,
 * which is safe, unlike an error from send itself. */
bool transport_send(struct transport *transport, const struct raft_message *message);
/* Send an application frame to a peer that has a link. False: dropped. The frame may wait for
 * transport_flush(), which the caller must call before it returns to the loop. The frames for each
 * peer then leave in one write. */
bool transport_gather_frame(struct transport *transport, uint64_t id, unsigned kind,
                            struct bytes body);
void transport_flush(struct transport *transport);

/* Sends a sign of life on every link at once, for a loop that is too busy to run its timers. term
 * is the term in which this member leads, or 0. The peers keep their links open and see a transfer
 * that moves (transport_peer.taking_ms_ago), or get leader_busy. Their answers count as such a
 * transfer here. */
void transport_send_busy(struct transport *transport, uint64_t term);
/* Tells the transport that the loop has not read the links since this time of the monotonic clock.
 * The time after it does not count as silence of a peer. 0 means that the loop reads them again. */
void transport_set_unread_since(struct transport *transport, uint64_t since_ms);

/* A snapshot on its way to a peer; embedded in its owner, which keeps it until the callback. */
struct snapshot_send {
    void *data; /* The owner's. */
    /* Private. */
    void (*cb)(struct snapshot_send *send, enum error error);
    struct transport *transport;
    struct peer *peer;
    struct list item;
    void *reader;
    uv_work_t work;
    uint64_t number, size, sent, acked;
    uint64_t window;                  /* Bytes. */
    uint64_t period_ms, period_acked; /* The start of the measurement for the next window. */
    uint64_t acked_ms;                /* The last progress. */
    enum error status, read_error;
    struct reason why;
    uint8_t *piece;
    size_t piece_size;
    bool reading;
};

typedef void (*snapshot_send_cb)(struct snapshot_send *send, enum error error);

struct transport_peer {
    bool up;                /* Our link to it is up. */
    uint64_t round_trip_us; /* The last ping's round-trip time; 0: none yet. */
    uint64_t heard_ms_ago;  /* Any bytes, on either link; UINT64_MAX: never. */
    uint64_t heard_ms;      /* The same as a time of the monotonic clock; 0: never. */
    /* Since a slow transfer last moved: from the peer, and to it. UINT64_MAX: never. */
    uint64_t giving_ms_ago, taking_ms_ago;
    bool is_one_way; /* Our link to it is up, but it has none to us. */
    char error[160]; /* Why our link last failed; "" while it is up, and before the first try. */
};

/* False: no link to id is known. */
bool transport_peer(const struct transport *transport, uint64_t id, struct transport_peer *out);

/* Send the reason (FRAME_TWIN, FRAME_REMOVED) and ignore the link from then on; the other side
 * closes it. */
void transport_refuse(struct link *link, unsigned kind);
/* Finish closing once nothing is left; call it after each link, job or handle has ended. */
void transport_check_closed(struct transport *transport);

#endif
