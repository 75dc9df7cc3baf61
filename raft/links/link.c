/* A link: splits received bytes into frames. The first one must be a hello with the id in the
 * verified certificate.
 *
 *   link_accept, link_connect -> TLS -> hello -> up -> frames -> down, freed
 *
 * A wrong hello, a malformed frame, an error from the owner's handlers or the end of the connection
 * closes this link, and no other. The owner may use it until its down event. */

#include "raft/links/link.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/stream/stream.h"
#include "base/stream/stream_write.h"
#include "raft/links/frame.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int HANDSHAKE_MS = 2000;
constexpr unsigned IN_SIZE_MAX = FRAME_SIZE_MAX + (1u << 20);
constexpr unsigned GATHERED_MAX = 16 * 1024; /* One TLS record. */

static struct link *link_of(struct stream *stream)
{
    return container_of(stream, struct link, stream);
}

static bool is_closing(const struct link *link)
{
    return link->stream.state >= STREAM_CLOSING;
}

/* --- events of the stream -------------------------------------------------------------------- */

static void on_ready(struct stream *stream)
{
    struct link *link = link_of(stream);
    struct buffer out;
    enum error error;

    buffer_init(&out, FRAME_HELLO_MAX);
    error = frame_encode_hello(&out, link->self);
    CHECK(error == OK);
    stream_write(stream, buffer_view(&out));
    buffer_release(&out);
}

static enum error check_hello(struct link *link, const struct hello *hello, struct reason *why)
{
    uint64_t proved = stream_peer_node(&link->stream);

    if (strcmp(hello->cluster, link->self->cluster) != 0) {
        return fail(why, ERROR_FOREIGN, "it belongs to cluster %s, but this is cluster %s",
                    hello->cluster, link->self->cluster);
    }
    if (hello->id != proved) {
        return fail(why, ERROR_FOREIGN,
                    "it says that it is node %016" PRIx64 ", its certificate says %016" PRIx64,
                    hello->id, proved);
    }
    if (link->outgoing && hello->id != link->id) {
        return fail(why, ERROR_FOREIGN, "it is node %016" PRIx64 ", not %016" PRIx64, hello->id,
                    link->id);
    }
    if (hello->id == link->self->id) {
        return fail(why, ERROR_FOREIGN, "it has this node's own id");
    }
    return OK;
}

static enum error take_hello(struct link *link, const struct frame *frame, struct reason *why)
{
    struct hello hello;
    enum error error;

    if (frame->kind != FRAME_HELLO) {
        return fail(why, ERROR_INVALID, "its first frame is not a hello but %s",
                    frame_kind_name(frame->kind));
    }
    error = frame_decode_hello(frame->body, &hello, why);
    if (error == OK) {
        error = check_hello(link, &hello, why);
    }
    if (error != OK) {
        return error;
    }
    link->id = hello.id;
    link->incarnation = hello.incarnation;
    snprintf(link->address, sizeof link->address, "%s", hello.address);
    link->up = true;
    return link->events->up(link, &hello, why);
}

/* Handle the whole frames at the front of bytes; returns their size. */
static size_t take_frames(struct link *link, struct bytes bytes)
{
    size_t taken = 0;
    struct reason why;
    enum error error = OK;

    while (!is_closing(link)) {
        struct frame frame;
        bool complete;

        error = frame_split(bytes_slice(bytes, taken, bytes.size),
                            link->up ? FRAME_SIZE_MAX : FRAME_HELLO_MAX, &frame, &complete, &why);
        if (error == OK && !complete) {
            break;
        }
        if (error == OK) {
            taken += frame.size;
            error = link->up ? link->events->frame(link, &frame, &why)
                             : take_hello(link, &frame, &why);
        }
        if (error != OK) {
            link_close(link, error, why.text);
        }
    }
    return taken;
}

static void on_received(struct stream *stream, struct bytes bytes)
{
    struct link *link = link_of(stream);
    size_t taken;

    link->heard_ms = clock_monotonic_ms();
    if (link->in.size == 0) {
        taken = take_frames(link, bytes);
        buffer_append(&link->in, bytes_slice(bytes, taken, bytes.size));
    } else {
        buffer_append(&link->in, bytes);
        taken = take_frames(link, buffer_view(&link->in));
        buffer_skip(&link->in, taken);
    }
    if (buffer_status(&link->in) != OK) {
        IMPOSSIBLE("a frame that frame_split() should have refused");
    }
}

static void on_ended(struct stream *stream)
{
    link_close(link_of(stream), ERROR_PEER, "the other side closed the connection");
}

static void on_drained(struct stream *)
{
}

static void on_closed(struct stream *stream, enum error why, const char *text)
{
    struct link *link = link_of(stream);

    if (link->error != OK) {
        why = link->error;
        text = link->text;
    }
    link->events->down(link, why, text);
    buffer_release(&link->in);
    buffer_release(&link->gathered);
    free(link);
}

static const struct stream_events stream_events = {on_ready, on_received, on_ended, on_drained,
                                                   on_closed};

/* --- life ------------------------------------------------------------------------------------ */

static struct link *link_new(const struct hello *self, const struct link_events *events, void *data)
{
    struct link *link = memory_zero(sizeof *link);

    list_init(&link->item);
    buffer_init(&link->in, IN_SIZE_MAX);
    buffer_init(&link->gathered, GATHERED_MAX);
    link->self = self;
    link->events = events;
    link->data = data;
    link->heard_ms = clock_monotonic_ms();
    return link;
}

struct link *link_accept(uv_loop_t *loop, uv_stream_t *listener, struct tls_context *tls,
                         const struct hello *self, const struct link_events *events, void *data)
{
    struct link *link = link_new(self, events, data);

    stream_accept(&link->stream, loop, listener, tls, HANDSHAKE_MS, &stream_events);
    return link;
}

struct link *link_connect(uv_loop_t *loop, const char *address, uint64_t id,
                          struct tls_context *tls, const struct hello *self,
                          const struct link_events *events, void *data, struct reason *why)
{
    struct link *link = link_new(self, events, data);
    enum error error;

    PRE(id != 0);
    link->outgoing = true;
    link->id = id;
    error = stream_connect(&link->stream, loop, address, tls, id, HANDSHAKE_MS, &stream_events);
    if (error != OK) {
        reason_set(why, "\"%.60s\" is not a valid address", address);
        buffer_release(&link->in);
        free(link);
        return NULL;
    }
    return link;
}

bool link_gather(struct link *link, struct bytes frame, size_t bound)
{
    size_t queued = link_queued(link);

    PRE(bound <= STREAM_QUEUE_MAX);
    if (!link->up || is_closing(link) || queued > bound || frame.size > STREAM_QUEUE_MAX - queued) {
        return false;
    }
    if (frame.size > GATHERED_MAX - link->gathered.size) {
        link_flush(link);
    }
    if (frame.size > GATHERED_MAX) {
        stream_write(&link->stream, frame);
    } else {
        buffer_append(&link->gathered, frame);
    }
    return true;
}

void link_flush(struct link *link)
{
    if (link->gathered.size > 0) {
        stream_write(&link->stream, buffer_view(&link->gathered));
        buffer_clear(&link->gathered);
    }
}

bool link_send(struct link *link, struct bytes frame, size_t bound)
{
    bool is_taken = link_gather(link, frame, bound);

    link_flush(link);
    return is_taken;
}

size_t link_queued(const struct link *link)
{
    return stream_queued(&link->stream) + link->gathered.size;
}

bool link_is_in_frame(const struct link *link)
{
    return link->in.size > 0;
}

void link_close(struct link *link, enum error error, const char *text)
{
    if (is_closing(link)) {
        return;
    }
    link->error = error;
    snprintf(link->text, sizeof link->text, "%.*s", (int)sizeof link->text - 1, text);
    stream_close(&link->stream);
}
