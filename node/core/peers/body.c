/* The body of an outgoing request: libcurl reads a fixed one when it needs it, and
 * node/core/peers/sender.c takes the pieces of a streamed one, and large fixed ones. */

#include "node/core/peers/body.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/piece.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/private.h"
#include "node/core/peers/request.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

constexpr long PEER_BUFFER = 128 * 1024;

/* libcurl sends one TLS record at a time. While more are queued, the kernel gathers them into full
 * packets, so there are fewer of them, and the peer wakes up less often. */
static void gather(struct peer_request *request, bool is_more)
{
    int on = is_more;

    if (is_more != request->is_gathering && request->fd >= 0) {
        request->is_gathering = is_more;
        (void)setsockopt(request->fd, IPPROTO_TCP, TCP_CORK, &on, sizeof on);
    }
}

static size_t read_cb(char *out, size_t size, size_t n, void *data)
{
    struct peer_request *request = data;
    struct bytes part = bytes_slice(request->fixed, request->fixed_taken, size * n);

    if (request->canceled) {
        return CURL_READFUNC_ABORT;
    }
    if (part.size > 0) {
        memcpy(out, part.data, part.size);
        request->fixed_taken += part.size;
        peer_progress(request);
    }
    gather(request, peer_queued(request) > 0);
    return part.size;
}

/* libcurl wants to send the body again, on a fresh connection. */
static int seek_cb(void *data, curl_off_t offset, int origin)
{
    struct peer_request *request = data;

    if (origin != SEEK_SET || offset < 0 || (size_t)offset > request->fixed.size) {
        return CURL_SEEKFUNC_CANTSEEK;
    }
    request->fixed_taken = (size_t)offset;
    return CURL_SEEKFUNC_OK;
}

static void body_setup(struct peer_request *request, int64_t length)
{
    curl_easy_setopt(request->easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(request->easy, CURLOPT_READFUNCTION, read_cb);
    curl_easy_setopt(request->easy, CURLOPT_READDATA, request);
    curl_easy_setopt(request->easy, CURLOPT_SEEKFUNCTION, seek_cb);
    curl_easy_setopt(request->easy, CURLOPT_SEEKDATA, request);
    curl_easy_setopt(request->easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)length);
    curl_easy_setopt(request->easy, CURLOPT_UPLOAD_BUFFERSIZE, PEER_BUFFER);
}

void peer_request_body(struct peer_request *request, struct bytes body)
{
    PRE(!request->started);
    request->fixed = body;
    request->has_stream = false;
    request->ended = true;
    body_setup(request, (int64_t)body.size);
}

void peer_request_stream(struct peer_request *request, int64_t length)
{
    PRE(!request->started);
    request->has_stream = true;
    request->ended = false;
    request->length = length;
}

void peer_request_large_body(struct peer_request *request, struct bytes body)
{
    peer_request_stream(request, (int64_t)body.size);
    request->fixed = body;
    request->ended = true;
}

void peer_write(struct peer_request *request, struct bytes bytes)
{
    while (bytes.size > 0) {
        struct piece *piece = NULL;

        bytes = piece_fill(&piece, bytes);
        peer_write_piece(request, piece);
        piece_release(piece);
    }
}

void peer_write_piece(struct peer_request *request, struct piece *piece)
{
    PRE(request->has_stream);
    PRE(!request->ended);
    piece_queue_add(&request->queue, piece);
    if (request->queue.size > PEER_QUEUE_MAX) {
        request->error = fail(&request->why, ERROR_TOO_LARGE, "too much data is queued for a peer");
        request->failed_idle = true;
    }
    peer_kick(request);
}

size_t peer_queued(const struct peer_request *request)
{
    return request->queue.size + request->fixed.size - request->fixed_taken; /* One is empty. */
}

void peer_end(struct peer_request *request)
{
    PRE(request->has_stream);
    request->ended = true;
    peer_kick(request);
}
