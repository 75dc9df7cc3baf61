#ifndef RAFT_LINKS_TRANSPORT_STATE_H
#define RAFT_LINKS_TRANSPORT_STATE_H

#include "base/bytes.h"
#include "base/list.h"
#include "raft/links/frame.h"
#include "raft/links/link.h"
#include "raft/links/transport.h"

/* Shared by the files of the transport in raft/links/, and by a test. */

constexpr int TRANSPORT_PEERS_MAX = 32;
constexpr int TRANSPORT_PENDING_MAX = 64; /* Incoming links before their hello. */
constexpr int TRANSPORT_FORGOTTEN_MAX = 64;
constexpr int TRANSPORT_BACKOFF_MS_MIN = 50;
constexpr int TRANSPORT_BACKOFF_MS_MAX = 1000;
/* A message is dropped if more bytes than this wait on its link. Entries and application frames
 * have the lower limit, to leave room for votes, heartbeats and results. */
constexpr unsigned TRANSPORT_BULK_MAX = 8 * 1024 * 1024;
constexpr unsigned TRANSPORT_SMALL_MAX = 12 * 1024 * 1024;
/* The bytes of a snapshot that may be sent and not yet written. Every version accepts the first
 * window. A receiver names a larger one in its acks; ours leaves room for other frames on the link.
 */
constexpr unsigned SNAPSHOT_WINDOW_MIN = 4u * SNAPSHOT_PIECE_MAX;
constexpr unsigned SNAPSHOT_WINDOW_MAX = 24u * SNAPSHOT_PIECE_MAX;
/* The number in a pong that answers no ping, but says that bytes are arriving. */
constexpr uint64_t PONG_PROGRESS = UINT64_MAX;
/* A pong with this bit comes from a busy leader, and the other bits are its term. No ping has such
 * a time. */
constexpr uint64_t PONG_BUSY_LEADER = UINT64_C(1) << 63;
/* The offset of an ack that refuses the snapshot. */
constexpr uint64_t SNAPSHOT_REFUSED = UINT64_MAX;

/* The address of a peer's link, or the one being tried. */
enum peer_place {
    PEER_AS_CONFIGURED,
    PEER_AS_TOLD,
    PEER_AS_GUESSED, /* Only while this member has lost the others. */
};

/* A member that we send to. */
struct peer {
    struct list item;
    uint64_t id;
    char address[HELLO_ADDRESS_MAX + 1]; /* From the configuration; */
    char told[HELLO_ADDRESS_MAX + 1];    /* from its hello, which may be newer. "": none. */
    char guess[HELLO_ADDRESS_MAX + 1];   /* Made from one of transport_options.places. */
    size_t n_guesses;                    /* Since the other addresses were last tried. */
    enum peer_place place;
    struct link *link; /* NULL: waiting for retry_ms. */
    uint64_t backoff_ms, retry_ms;
    uint64_t round_trip_us, heard_ms;
    uint64_t giving_ms, taking_ms; /* See struct transport_peer; 0: never. */
    uint64_t sent_term,
        sent_index; /* The request with the last entries that were queued, and their end. */
    bool forgotten; /* Freed once its link is down. */
    char error[160];
    struct snapshot_send *sending;
};

struct transport {
    struct transport_options options;
    struct hello self;
    char listen[HELLO_ADDRESS_MAX + 1];
    uv_tcp_t listener;
    uv_timer_t tick;
    unsigned open_handles;
    bool started, closing;
    bool is_lost;      /* transport_set_lost() */
    bool accept_waits; /* A connection waits because too many are pending. */
    unsigned pending;
    struct list peers;    /* struct peer. */
    struct list incoming; /* struct link. */
    unsigned n_peers, n_links, n_works;
    struct list finished; /* snapshot_send whose callback is due. */
    uint64_t forgotten[TRANSPORT_FORGOTTEN_MAX];
    unsigned n_forgotten;
    uint64_t number; /* The transfer number of the last snapshot sent. */
    uint64_t ping_due_ms;
    uint64_t unread_since_ms;  /* transport_set_unread_since() */
    uint64_t refused_since_ms; /* Start of the count n_refused: raft/links/duplicate_member.c. */
    unsigned n_refused;
    uint64_t twin_id, twin_ms; /* The last member that was refused that often, and when. */
    uint64_t ignored_since_ms, ignored_ms; /* The first and the last FRAME_TWIN of a series. */
    struct buffer out;                     /* Scratch for encoding. */
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* Handlers of every link. */
extern const struct link_events transport_link_events;

#endif
