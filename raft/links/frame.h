#ifndef RAFT_LINKS_FRAME_H
#define RAFT_LINKS_FRAME_H

#include "base/bytes.h"
#include "base/error.h"

#include <raft.h>
#include <stdint.h>

/* The wire format between peers.
 *
 * A frame is a 6-byte header (u32 length of the rest, little-endian, u8 version, u8 kind) and a
 * body of msgpack. Links are TLS, so frames carry no checksum of their own. A frame comes from a
 * verified member, but not a trusted one: every count is checked against the available bytes before
 * memory is allocated (libraft's own decoder trusts them), and a malformed frame ends the link.
 * Apart from allocating memory, all functions here are pure. */

constexpr int FRAME_VERSION = 1;
constexpr int FRAME_HEADER_SIZE = 6;
constexpr unsigned FRAME_SIZE_MAX = 16 * 1024 * 1024; /* Header included. */
constexpr unsigned FRAME_HELLO_MAX = 512; /* Before the hello nothing longer is accepted. */
/* An AppendEntries is split into parts with about this many bytes of entries. */
constexpr unsigned FRAME_PART_SIZE = 1024 * 1024;
/* One entry. At most STORAGE_ENTRY_MAX: a longer one would stop the process. */
constexpr unsigned FRAME_ENTRY_MAX = 2 * 1024 * 1024;

enum frame_kind : uint8_t {
    /* The link's own. */
    FRAME_HELLO = 1,
    FRAME_PING,
    FRAME_PONG,
    FRAME_SNAPSHOT_PIECE,
    FRAME_SNAPSHOT_ACK,
    FRAME_TWIN,    /* raft/links/duplicate_member.c: another process is this member. */
    FRAME_REMOVED, /* This member was removed from the cluster. */
    /* Raft's messages. */
    FRAME_APPEND_ENTRIES = 16,
    FRAME_APPEND_ENTRIES_RESULT,
    FRAME_REQUEST_VOTE,
    FRAME_REQUEST_VOTE_RESULT,
    FRAME_INSTALL_SNAPSHOT, /* Announces the pieces that follow. */
    FRAME_TIMEOUT_NOW,
    /* From here to the last: opaque to the transport, handed to transport_events.frame. */
    FRAME_APPLICATION = 64,
    FRAME_PROPOSE = FRAME_APPLICATION,
    FRAME_PROPOSE_RESULT,
    FRAME_READ_INDEX,
    FRAME_READ_INDEX_RESULT,
    FRAME_CONFIRM, /* The leader asks whether it still leads (one round for many reads). */
    FRAME_CONFIRM_RESULT,
    FRAME_STATE, /* raft/gossip.h */
    FRAME_KIND_LAST = 127
};

/* "append entries", for logs; "unknown" for any other number. */
const char *frame_kind_name(unsigned kind);

/* --- framing --------------------------------------------------------------------------------- */

struct frame {
    unsigned kind;
    struct bytes body; /* Borrowed from the input. */
    size_t size;       /* The bytes to skip: the whole frame with its header. */
};

/* Find the frame at the start of in. If *complete is false, more bytes are needed, and nothing else
 * is set. ERROR_TOO_LARGE (longer than size_max), ERROR_UNSUPPORTED (version), ERROR_INVALID (kind,
 * or shorter than its header). */
enum error frame_split(struct bytes in, size_t size_max, struct frame *out, bool *complete,
                       struct reason *why);
/* Begin a frame at the end of out; end it with frame_end(), which fills in the length.
 * ERROR_TOO_LARGE if the frame or out exceeded its limit: out is cut back to the start of the
 * frame. */
size_t frame_begin(struct buffer *out, unsigned kind);
enum error frame_end(struct buffer *out, size_t begin);
/* Append a whole frame with an encoded body. */
enum error frame_append(struct buffer *out, unsigned kind, struct bytes body);

/* --- the link's own frames ------------------------------------------------------------------- */

constexpr int HELLO_CLUSTER_MAX = 32;
constexpr int HELLO_ADDRESS_MAX = 79;

/* The first frame in both directions. */
struct hello {
    uint64_t id;
    uint64_t incarnation; /* A random number that the process draws when it starts. */
    char cluster[HELLO_CLUSTER_MAX + 1];
    char address[HELLO_ADDRESS_MAX + 1]; /* The sender's address for peers. */
};

enum error frame_encode_hello(struct buffer *out, const struct hello *hello);
enum error frame_decode_hello(struct bytes body, struct hello *out, struct reason *why);
/* Ping and pong: the answer repeats the number. */
enum error frame_encode_number(struct buffer *out, unsigned kind, uint64_t number);
enum error frame_decode_number(struct bytes body, uint64_t *number, struct reason *why);

constexpr unsigned SNAPSHOT_PIECE_MAX = 256 * 1024;

/* A piece of the snapshot file that an install snapshot frame announced; an ack confirms
 * everything before offset (last: the snapshot was delivered). The first byte of an ack's data is
 * the number of pieces that may be on their way. */
struct snapshot_piece {
    uint64_t number; /* The transfer's number, from the announcement. */
    uint64_t offset;
    bool last;
    struct bytes data; /* Borrowed when decoded; at most SNAPSHOT_PIECE_MAX. */
};

enum error frame_encode_piece(struct buffer *out, unsigned kind,
                              const struct snapshot_piece *piece);
enum error frame_decode_piece(struct bytes body, struct snapshot_piece *out, struct reason *why);

/* Sent before the pieces, together with the message (without its data). */
struct snapshot_offer {
    uint64_t number;
    uint64_t size; /* The size of the snapshot file, in bytes. */
};

enum error frame_encode_offer(struct buffer *out, const struct snapshot_offer *offer,
                              const struct raft_install_snapshot *message);
/* The caller closes message->conf (raft_configuration_close()); message->data is empty. */
enum error frame_decode_offer(struct bytes body, struct snapshot_offer *offer,
                              struct raft_install_snapshot *message, struct reason *why);

#endif
