#ifndef RAFT_LINKS_LINK_H
#define RAFT_LINKS_LINK_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/stream/stream.h"
#include "raft/links/frame.h"

/* One connection to or from a peer: TLS, the hello both ways, then frames. Knows nothing of Raft;
 * raft/links/transport_frames.c decides what the frames mean. Allocated by link_accept() and
 * link_connect(), freed after its down event. */

struct link;
struct snapshot_receive;
struct tls_context;

struct link_events {
    /* The other side sent its hello, and its certificate confirms the id. An error refuses the
     * link. */
    enum error (*up)(struct link *link, const struct hello *hello, struct reason *why);
    /* A frame, borrowed; an error ends the link with why. */
    enum error (*frame)(struct link *link, const struct frame *frame, struct reason *why);
    /* The last event; the link is freed after it. */
    void (*down)(struct link *link, enum error error, const char *text);
};

struct link {
    void *data;       /* The owner's. */
    struct list item; /* The owner's. */
    bool outgoing, up;
    bool is_refused; /* raft/links/duplicate_member.c: its frames are dropped. */
    uint64_t id; /* Outgoing: the wanted peer. Incoming: the verified one; 0 before the hello. */
    uint64_t incarnation;                /* From its hello. */
    char address[HELLO_ADDRESS_MAX + 1]; /* Its listening address, from its hello. */
    struct snapshot_receive *receive;    /* The owner's. */
    uint64_t heard_ms;                   /* Monotonic time of the last bytes, or of the start. */
    uint64_t answered_ms;                /* The owner's: heard_ms at the last pong. */
    /* Private. */
    struct stream stream;
    const struct link_events *events;
    const struct hello *self;
    struct buffer in;
    struct buffer gathered; /* Frames that wait for link_flush(). */
    enum error error;       /* The reason if we close the link. */
    char text[160];
};

/* Accept a waiting connection of listener. self outlives the link. */
struct link *link_accept(uv_loop_t *loop, uv_stream_t *listener, struct tls_context *tls,
                         const struct hello *self, const struct link_events *events, void *data);
/* NULL and why if address is invalid; it cannot contain a host name. */
struct link *link_connect(uv_loop_t *loop, const char *address, uint64_t id,
                          struct tls_context *tls, const struct hello *self,
                          const struct link_events *events, void *data, struct reason *why);
/* Queue a frame. False if the link is not up, or more than bound bytes already wait. */
bool link_send(struct link *link, struct bytes frame, size_t bound);
/* Like link_send(), but a small frame may wait for the next link_flush() or link_send(), so that
 * several share one TLS record and one system call. Frames keep their order. */
bool link_gather(struct link *link, struct bytes frame, size_t bound);
void link_flush(struct link *link);
/* The bytes that wait to be sent. */
size_t link_queued(const struct link *link);
/* Has a part of a frame arrived, but not its end? */
bool link_is_in_frame(const struct link *link);
/* The loop then calls down with this error and text (may be OK and ""). */
void link_close(struct link *link, enum error error, const char *text);

#endif
