/* One connection to one member:
 *
 *   connecting --ready--> SENDING --the answer--> idle --the next request--> SENDING
 *        +-- failed -----------+-- broken, canceled, answered too early --> closed
 *
 * The response's header stays with the request, for its owner. The other end is our own server: a
 * response has a Content-Length or no body. */

#include "node/core/peers/sender.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/piece.h"
#include "base/stream/stream.h"
#include "base/stream/stream_write.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/private.h"
#include "node/core/peers/request.h"

#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/socket.h>

constexpr unsigned SENDER_PART = 128 * 1024; /* Bytes of the body in one write. */
constexpr unsigned SENDER_UNSENT = 512 * 1024;
constexpr unsigned SENDER_HEAD = 32 * 1024;
constexpr int SENDER_IDLE_MS = 20000; /* The member would close it after 75 s. */

struct sender {
    struct list link;
    struct peers *peers;
    struct peer_request *request; /* NULL: idle, or closing. */
    uint64_t member, used_ms;
    struct stream stream;
    struct buffer head; /* An incomplete response header. */
    uint64_t left;      /* Bytes left of the response's body. */
    bool is_ready, is_sent, has_head, is_last;
    bool is_idle;   /* Counted in peers->n_idle. */
    bool is_reused; /* The request reused an idle connection, */
    bool is_begun;  /* and has already sent some of its body. */
};

/* --- sending ---------------------------------------------------------------------------------- */

static void send_head(struct sender *sender)
{
    const struct peer_request *request = sender->request;
    const struct curl_slist *header = request->headers;
    struct buffer out;

    buffer_init(&out, 2 * SENDER_HEAD);
    buffer_print(&out, "%s HTTP/1.1\r\nHost: node-%016" PRIx64 ".invalid\r\n", request->line,
                 request->member);
    for (; header != NULL; header = header->next) {
        buffer_print(&out, "%s\r\n", header->data);
    }
    if (request->length < 0) {
        buffer_append_string(&out, "Transfer-Encoding: chunked\r\n\r\n");
    } else {
        buffer_print(&out, "Content-Length: %" PRId64 "\r\n\r\n", request->length);
    }
    if (buffer_status(&out) == OK) {
        stream_write(&sender->stream, buffer_view(&out));
    } else {
        stream_fail(&sender->stream, ERROR_TOO_LARGE, "the request's header is too long");
    }
    buffer_release(&out);
}

static void send_part(struct sender *sender, struct bytes part)
{
    struct bytes parts[] = {BYTES_NONE, part, BYTES_LITERAL("\r\n")};
    char size[24];

    if (sender->request->length >= 0) {
        stream_write(&sender->stream, part);
        return;
    }
    snprintf(size, sizeof size, "%zx\r\n", part.size);
    parts[0] = bytes_of_string(size);
    stream_write_parts(&sender->stream, parts, 3);
}

/* What comes next of the body: fixed bytes, or the pieces of a stream. */
static struct bytes body_next(const struct peer_request *request)
{
    return request->fixed.size > 0
               ? bytes_slice(request->fixed, request->fixed_taken, SENDER_PART)
               : bytes_slice(piece_queue_first(&request->queue), 0, SENDER_PART);
}

static void body_taken(struct peer_request *request, size_t size)
{
    if (request->fixed.size > 0) {
        request->fixed_taken += size;
    } else {
        piece_queue_skip(&request->queue, size);
    }
    peer_progress(request);
    if (request->events->taken != NULL && !request->ended) {
        log_origin_set(&request->request);
        request->events->taken(request);
        log_origin_set(&log_origin_none);
    }
}

void sender_push(struct peer_request *request)
{
    struct sender *sender = request->sender;

    while (sender->is_ready && !sender->is_sent && !stream_is_closing(&sender->stream) &&
           stream_queued(&sender->stream) == 0) {
        struct bytes part = body_next(request);

        if (part.size > 0) {
            sender->is_begun = true;
            send_part(sender, part);
            body_taken(request, part.size);
        } else if (request->ended) {
            sender->is_sent = true;
            if (request->length < 0) {
                stream_write(&sender->stream, BYTES_LITERAL("0\r\n\r\n"));
            }
        } else {
            return;
        }
    }
}

static void drained(struct stream *stream)
{
    struct sender *sender = container_of(stream, struct sender, stream);

    if (sender->request != NULL) {
        peer_progress(sender->request);
        sender_push(sender->request);
    }
}

static void request_begin(struct sender *sender)
{
    peer_end_connecting(sender->request);
    sender->is_sent = sender->has_head = sender->is_last = sender->is_begun = false;
    sender->left = 0;
    sender->request->fixed_taken = 0; /* It may begin again. */
    (void)uv_fileno((const uv_handle_t *)&sender->stream.tcp, &sender->request->fd);
    send_head(sender);
    sender_push(sender->request);
}

static void ready(struct stream *stream)
{
    struct sender *sender = container_of(stream, struct sender, stream);
    unsigned none = 0;
    uv_os_fd_t fd;

    /* A member with a slow disk may read nothing for a long time; probes tell whether it is alive.
     * With megabytes waiting in the kernel, progress on a slow link would be invisible. */
    if (uv_fileno((const uv_handle_t *)&stream->tcp, &fd) == 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &none, sizeof none);
    }
    stream_bound_unsent(stream, SENDER_UNSENT);
    (void)uv_tcp_keepalive(&stream->tcp, 1, PEER_KEEPALIVE_S);
    sender->is_ready = true;
    if (sender->request != NULL) {
        peer_progress(sender->request);
        request_begin(sender);
    }
}

/* --- the answer ------------------------------------------------------------------------------- */

/* request->answer is the header with a zero byte in place of each carriage return. */
const char *sender_answer_header(const struct peer_request *request, const char *name)
{
    size_t size = strlen(name);
    struct bytes rest = bytes_of(request->answer, request->answer_size);

    while (rest.size > size) {
        const char *line = (const char *)rest.data;

        if (strncasecmp(line, name, size) == 0 && line[size] == ':') {
            return line + size + 1 + strspn(line + size + 1, " \t");
        }
        rest = bytes_slice(rest, (size_t)(bytes_find(rest, '\n') + 1), rest.size);
    }
    return "";
}

static enum error read_head(struct sender *sender, struct bytes head)
{
    struct peer_request *request = sender->request;
    uint64_t status, length = 0;
    const char *text;

    free(request->answer);
    request->answer = bytes_to_string(head);
    request->answer_size = head.size;
    for (size_t i = 0; i < head.size; i++) {
        request->answer[i] = request->answer[i] == '\r' ? '\0' : request->answer[i];
    }
    if (!bytes_starts_with(head, BYTES_LITERAL("HTTP/1.1 ")) ||
        bytes_to_uint(bytes_slice(head, 9, 3), &status) != OK) {
        return ERROR_PEER;
    }
    request->status = (unsigned)status;
    text = sender_answer_header(request, "Content-Length");
    if (text[0] != '\0' && bytes_to_uint(bytes_of_string(text), &length) != OK) {
        return ERROR_PEER;
    }
    sender->left = length;
    sender->is_last = strcasecmp(sender_answer_header(request, "Connection"), "close") == 0;
    return sender_answer_header(request, "Transfer-Encoding")[0] == '\0' ? OK : ERROR_PEER;
}

/* Returns the bytes after the header; sender->has_head tells whether it was complete. */
static struct bytes take_head(struct sender *sender, struct bytes bytes)
{
    static const char end[] = "\r\n\r\n";
    const uint8_t *found;
    size_t size;

    buffer_append(&sender->head, bytes);
    if (buffer_status(&sender->head) != OK) {
        stream_fail(&sender->stream, ERROR_PEER, "the response's header is too long");
        return BYTES_NONE;
    }
    found = memmem(sender->head.data, sender->head.size, end, 4);
    if (found == NULL) {
        return BYTES_NONE;
    }
    size = (size_t)(found - sender->head.data) + 4;
    bytes = bytes_slice(bytes, bytes.size - (sender->head.size - size), bytes.size);
    if (read_head(sender, bytes_of(sender->head.data, size)) != OK) {
        stream_fail(&sender->stream, ERROR_PEER, "the response is not from a Caisson node");
    }
    buffer_clear(&sender->head);
    sender->has_head = sender->request->status >= 200; /* 100 only means "continue". */
    return bytes;
}

static void take_body(struct sender *sender, struct bytes bytes)
{
    struct peer_request *request = sender->request;

    if (bytes.size > sender->left) {
        stream_fail(&sender->stream, ERROR_PEER, "unexpected data followed the response");
        return;
    }
    sender->left -= bytes.size;
    if (bytes.size > 0 && request->events->piece != NULL && !request->canceled) {
        log_origin_set(&request->request);
        request->events->piece(request, bytes);
        log_origin_set(&log_origin_none);
    }
    if (sender->left == 0) {
        peers_finish(request, CURLE_OK); /* This calls sender_leave(). */
    }
}

static void received(struct stream *stream, struct bytes bytes)
{
    struct sender *sender = container_of(stream, struct sender, stream);

    if (sender->request == NULL) {
        stream_close(stream); /* There is no request. */
        return;
    }
    peer_progress(sender->request);
    while (!sender->has_head && bytes.size > 0 && !stream_is_closing(stream)) {
        bytes = take_head(sender, bytes);
    }
    if (sender->has_head && !stream_is_closing(stream)) {
        take_body(sender, bytes);
    }
}

/* --- idle connections ------------------------------------------------------------------------- */

static void set_idle(struct sender *sender, bool is_idle)
{
    sender->peers->n_idle -= sender->is_idle;
    sender->peers->n_idle += is_idle;
    sender->is_idle = is_idle;
}

static void close_idle(struct sender *sender)
{
    set_idle(sender, false);
    stream_close(&sender->stream);
}

static void idle_cb(uv_timer_t *timer)
{
    struct peers *peers = container_of(timer, struct peers, idle_timer);
    uint64_t now = clock_monotonic_ms();

    LIST_FOR_EACH (item, &peers->senders) {
        struct sender *sender = container_of(item, struct sender, link);

        if (sender->is_idle && now - sender->used_ms >= SENDER_IDLE_MS) {
            close_idle(sender);
        }
    }
    if (peers->n_idle == 0) {
        uv_timer_stop(timer);
    }
}

/* Move it to the end: the list is in order of last use. */
static void keep_idle(struct sender *sender)
{
    struct peers *peers = sender->peers;

    set_idle(sender, true);
    sender->used_ms = clock_monotonic_ms();
    list_remove(&sender->link);
    list_append(&peers->senders, &sender->link);
    if (!uv_is_active((uv_handle_t *)&peers->idle_timer)) {
        uv_timer_start(&peers->idle_timer, idle_cb, SENDER_IDLE_MS / 4, SENDER_IDLE_MS / 4);
    }
}

void senders_make_room(struct peers *peers)
{
    if (peers->connections_max == 0 || peers->n_idle == 0 ||
        peers->n_running + peers->n_idle <= peers->connections_max) {
        return;
    }
    LIST_FOR_EACH (item, &peers->senders) {
        struct sender *sender = container_of(item, struct sender, link);

        if (sender->is_idle) {
            close_idle(sender);
            return;
        }
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void ended(struct stream *stream)
{
    stream_fail(stream, ERROR_PEER, "the other side closed the connection");
}

/* True if the member closed an idle connection just as the request took it, and all of the body is
 * still here. Of a stream, nothing was sent yet. A large body may have arrived: sending it again
 * has the same result. */
static bool can_begin_again(const struct sender *sender)
{
    const struct peer_request *request = sender->request;
    bool has_body = request->fixed.size > 0 || (!sender->is_begun && !sender->is_sent);

    return sender->is_reused && has_body && sender->head.size == 0 && request->length != 0 &&
           request->answer == NULL && !request->canceled && !request->failed_idle;
}

static void closed(struct stream *stream, enum error, const char *text)
{
    struct sender *sender = container_of(stream, struct sender, stream);
    struct peer_request *request = sender->request;
    struct peers *peers = sender->peers;

    set_idle(sender, false);
    if (request != NULL && can_begin_again(sender)) {
        sender_start(request);
    } else if (request != NULL) {
        request->sender = NULL;
        if (!sender->is_ready) {
            peers_mark(peers, request->member, true);
        }
        request->error =
            fail(&request->why, sender->is_ready ? ERROR_PEER : ERROR_UNAVAILABLE,
                 sender->is_ready ? "the request to %s failed: %s" : "%s cannot be reached: %s",
                 peers_name(peers, request->member).text, text);
        peers_finish(request, CURLE_OK);
    }
    list_remove(&sender->link);
    buffer_release(&sender->head);
    free(sender);
    peers_handle_closed(peers);
}

static struct sender *sender_open(struct peer_request *request)
{
    static const struct stream_events events = {
        .ready = ready, .received = received, .ended = ended, .drained = drained, .closed = closed};
    struct peers *peers = request->peers;
    char address[RESOLVED_MAX];
    struct sender *sender;

    request->error = peers_address(peers, request->member, address, &request->why);
    if (request->error != OK) {
        return NULL;
    }
    sender = memory_zero(sizeof *sender);
    sender->peers = peers;
    sender->member = request->member;
    buffer_init(&sender->head, SENDER_HEAD);
    if (stream_connect(&sender->stream, peers->loop, address, peers->tls,
                       peers->tls != NULL ? request->member : 0, PEER_CONNECT_MS, &events) != OK) {
        request->error = fail(&request->why, ERROR_UNAVAILABLE, "%s has no address: %s",
                              peers_name(peers, request->member).text, address);
        free(sender);
        return NULL;
    }
    peers->open_handles++;
    list_append(&peers->senders, &sender->link);
    return sender;
}

/* False if the member has closed the connection since the loop last checked. Nothing is sent
 * between two requests, so any readable data means that the connection is of no use. */
static bool is_quiet(const struct sender *sender)
{
    uv_os_fd_t fd;
    char byte;

    return uv_fileno((const uv_handle_t *)&sender->stream.tcp, &fd) == 0 &&
           recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

static struct sender *sender_find(struct peers *peers, uint64_t member)
{
    struct sender *found = NULL;

    LIST_FOR_EACH (item, &peers->senders) {
        struct sender *sender = container_of(item, struct sender, link);

        if (sender->is_idle && sender->member == member && !stream_is_closing(&sender->stream)) {
            found = sender;
        }
    }
    return found != NULL && is_quiet(found) ? found : NULL;
}

void sender_start(struct peer_request *request)
{
    struct peers *peers = request->peers;
    struct sender *sender =
        peers_is_down(peers, request->member) ? NULL : sender_find(peers, request->member);

    request->sender = NULL;
    request->fd = -1;
    if (sender == NULL) {
        sender = sender_open(request);
    }
    if (sender == NULL) {
        peers_finish(request, CURLE_OK);
        return;
    }
    request->sender = sender;
    sender->request = request;
    sender->is_reused = sender->is_ready;
    set_idle(sender, false);
    senders_make_room(peers);
    if (sender->is_ready) {
        request_begin(sender);
    }
}

void sender_leave(struct peer_request *request)
{
    struct sender *sender = request->sender;

    request->sender = NULL;
    sender->request = NULL;
    if (!sender->is_sent || !sender->has_head || sender->left > 0 || sender->is_last) {
        stream_close(&sender->stream);
    } else if (!stream_is_closing(&sender->stream)) {
        keep_idle(sender);
    }
}

bool sender_is_connected(const struct peer_request *request)
{
    return request->sender != NULL && request->sender->is_ready;
}

void senders_close(struct peers *peers)
{
    LIST_FOR_EACH (item, &peers->senders) {
        stream_close(&container_of(item, struct sender, link)->stream);
    }
}
