/* The life of a call:
 *
 *   s3_send() -> waits for its MD5, keys and time -> a hop -> judged -> done()
 *                      ^------------- unavailable, or other keys -----'
 *
 * Events may cancel any call, so only s3_calls_kick() frees them. */

#include "base/assert.h"
#include "base/base64.h"
#include "base/capped.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/core/peers/content_range.h"
#include "node/core/secret_file.h"
#include "node/s3/answer.h"
#include "node/s3/credentials.h"
#include "node/s3/payload.h"
#include "node/s3/place.h"
#include "node/s3/private.h"
#include "node/s3/question.h"
#include "node/s3/sign.h"
#include "node/s3/xml.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int TRIES = 3;
constexpr uint64_t WAIT_MAX_MS = 20000;
constexpr uint64_t URGENT_WAIT_MAX_MS = 1000;
constexpr int HEADERS_MAX = 11;
constexpr size_t REFUSAL_MAX = 64 * 1024;
/* A GET that has brought this much starts its tries anew. */
constexpr uint64_t PROGRESS_SIZE = 1024 * 1024;
/* A bucket answers a write only when it is durable: it gets this many times the usual wait. */
constexpr int WRITE_PATIENCE = 4;
/* Other calls end after this many tries in a row that got no answer in time. */
constexpr int SILENCES = 2;

struct s3_call {
    struct list link;
    struct s3 *s3;
    struct s3_request *request; /* NULL: over. */
    const struct s3_events *events;
    struct log_origin origin;
    struct s3_place place;
    enum s3_operation operation;
    char *key;
    struct buffer query;
    struct payload *payload; /* NULL: no body. */
    unsigned tries, failures, silences;
    uint64_t next_ms;
    bool is_urgent, is_paused, is_failing, is_hopeless;
    /* The try that is under way, or the last one. */
    struct hop *hop;
    struct sign_keys *keys;
    struct buffer text;
    struct s3_answer answer;
    enum s3_result result; /* While the hop runs, S3_OK unless its answer is senseless. */
    struct reason why;
    bool is_doubting, has_doubted; /* The keys were refused: one more try if there are others. */
    bool asks_restores;            /* S3_LIST: see needs_restores(). */
    /* S3_GET. */
    uint64_t position, end; /* UINT64_MAX: not known yet. */
    uint64_t try_position;
    bool is_content, has_begun;
};

/* --- the end ---------------------------------------------------------------------------------- */

void s3_cancel(struct s3_request *request)
{
    struct s3_call *call = request->call;

    if (call == NULL) {
        return;
    }
    request->call = NULL;
    call->request = NULL;
    if (call->hop != NULL) {
        hop_drop(call->hop);
        call->hop = NULL;
    }
    s3_kick(call->s3);
}

static void finish(struct s3_call *call, enum s3_result result)
{
    struct s3_request *request = call->request;
    struct log_origin origin = log_origin();

    s3_cancel(request);
    request->result = result;
    request->is_silent = result == S3_UNAVAILABLE && call->silences > 0;
    request->upload = call->answer.upload;
    request->entries = call->answer.entries;
    request->n_entries = call->answer.n_entries;
    request->has_more = call->answer.has_more;
    request->token = call->answer.token;
    request->is_set = call->answer.is_set;
    request->is_archived = call->answer.is_archived;
    request->message_at = call->answer.message_at;
    if (result == S3_OK) {
        call->why.text[0] = '\0';
    }
    log_origin_set(&call->origin);
    call->events->done(request, s3_result_error(result), &call->why);
    log_origin_set(&origin);
}

static void call_free(struct s3_call *call)
{
    list_remove(&call->link);
    s3_place_release(&call->place);
    payload_close(call->payload);
    s3_answer_release(&call->answer);
    buffer_release(&call->query);
    secret_release(&call->text); /* A refusal may repeat the token. */
    memory_wipe(call->keys, sizeof *call->keys);
    free(call->keys);
    free(call->key);
    free(call);
}

/* --- the answer ------------------------------------------------------------------------------- */

static void distrust(struct s3_call *call, const char *text)
{
    call->result = S3_UNAVAILABLE;
    reason_set(&call->why, "%s", text);
    hop_enough(call->hop);
}

/* Check that the content is the part that was asked for, of the same object as before. */
static void begin_content(struct s3_call *call, const char *etag)
{
    struct s3_request *request = call->request;
    struct content_range range = {.size = hop_length(call->hop)};

    if ((request->status == 206 &&
         !content_range_read(hop_header(call->hop, "Content-Range", 0), &range)) ||
        range.size < 0 || range.first != call->position || range.first > (uint64_t)range.size) {
        distrust(call, "it sent a different range than was requested, or no size");
    } else if (call->has_begun &&
               (request->size != (uint64_t)range.size || strcmp(request->etag.text, etag) != 0)) {
        call->failures = call->tries;
        distrust(call, "the object changed while it was read");
    } else {
        call->is_content = true;
        request->size = (uint64_t)range.size;
        call->end = call->end < request->size ? call->end : request->size;
    }
}

static void header_cb(struct hop *hop, void *data)
{
    struct s3_call *call = data;
    struct s3_request *request = call->request;
    const char *etag = hop_header(hop, "ETag", 0);

    request->status = hop_status(hop);
    if (request->status / 100 != 2) {
        return;
    }
    if (strlen(etag) > S3_ETAG_MAX) {
        distrust(call, "its response has no usable ETag");
    } else if (call->operation == S3_GET) {
        begin_content(call, etag);
    } else if (call->operation == S3_HEAD && hop_length(hop) < 0) {
        distrust(call, "its response has no size");
    } else if (call->operation == S3_HEAD) {
        request->size = (uint64_t)hop_length(hop);
    }
    if (call->result != S3_OK) {
        return;
    }
    snprintf(request->etag.text, sizeof request->etag.text, "%s", etag);
    request->is_encrypted =
        call->place.encryption[0] != '\0' &&
        strcmp(hop_header(hop, "x-amz-server-side-encryption", 0), call->place.encryption) == 0;
    if (call->is_content && !call->has_begun) {
        call->has_begun = true;
        if (call->events->begin != NULL) {
            call->events->begin(request);
        }
    }
}

static void piece_cb(struct hop *hop, void *data, struct bytes piece)
{
    struct s3_call *call = data;
    struct s3_counts *counts = call->s3->options.counts;

    if (counts != NULL) {
        counts->bytes_received += piece.size;
    }
    if (!call->is_content) {
        buffer_append(&call->text, piece);
        if (buffer_status(&call->text) != OK ||
            (hop_status(hop) / 100 != 2 && call->text.size > REFUSAL_MAX)) {
            distrust(call, "its response is too long");
        }
        return;
    }
    if (piece.size > call->end - call->position) {
        piece.size = (size_t)(call->end - call->position);
        hop_enough(hop);
    }
    call->position += piece.size;
    if (piece.size > 0 && call->events->piece != NULL) {
        call->events->piece(call->request, piece);
    }
}

/* Servers may quote the request. Its start is enough to know a token that was cut off. */
static void hide(struct reason *why, const char *secret)
{
    char start[17], *found;

    snprintf(start, sizeof start, "%.16s", secret);
    found = strlen(start) >= 8 ? strstr(why->text, start) : NULL;
    if (found != NULL) {
        memcpy(found, "...", 4);
    }
}

static enum s3_result read_answer(struct s3_call *call, const struct hop *hop)
{
    const char *region = hop_header(hop, "x-amz-bucket-region", 0);
    time_t date = curl_getdate(hop_header(hop, "Date", 0), NULL);
    struct s3_reply reply = {
        .operation = call->operation,
        .key = call->key,
        .status = hop_status(hop),
        .body = buffer_view(&call->text),
        .region = strcmp(region, call->place.region) != 0 ? region : "",
        .clock_ahead_s = date > 0 ? (int64_t)(clock_wall_ms() / 1000) - date : 0,
        .has_etag = hop_header(hop, "ETag", 0)[0] != '\0',
        .expires = strstr(hop_header(hop, "x-amz-expiration", 0), "expiry-date") != NULL,
    };
    enum s3_result result = s3_answer_read(&reply, &call->answer, &call->why);

    hide(&call->why, call->keys->token);
    hide(&call->why, call->keys->secret);
    return result;
}

/* Call it when call->why is replaced: the answer has facts about the refusal of an earlier try. */
static void forget_refusal(struct s3_call *call)
{
    call->answer.is_archived = false;
    call->answer.message_at = 0;
}

static enum s3_result judge(struct s3_call *call, const struct hop *hop, enum error error,
                            const struct reason *why)
{
    forget_refusal(call);
    if (call->result != S3_OK) {
        return call->result;
    }
    if (call->is_content && call->position == call->end) {
        return S3_OK;
    }
    if (error != OK) {
        call->why = *why;
        return error == ERROR_DENIED ? S3_REFUSED : S3_UNAVAILABLE;
    }
    if (call->is_content) {
        reason_set(&call->why, "its response ends too early");
        return S3_UNAVAILABLE;
    }
    return read_answer(call, hop);
}

/* Twice as long each time, less up to a half by chance, so that nodes do not come back at once. */
static uint64_t wait_ms(const struct s3_call *call, uint64_t asked_ms)
{
    uint64_t ms = call->s3->options.again_ms << (call->failures < 16 ? call->failures - 1 : 15);
    uint64_t most_ms = call->is_urgent ? URGENT_WAIT_MAX_MS : WAIT_MAX_MS;

    ms -= random_u64() % (ms / 2 + 1);
    ms = ms > asked_ms ? ms : asked_ms;
    return ms < most_ms ? ms : most_ms;
}

/* A list names restored copies only if a header asks for them. Some servers refuse headers that
 * they do not know, so only a page with archived objects is asked for again with it. */
static bool needs_restores(const struct s3_call *call)
{
    for (size_t i = 0; i < call->answer.n_entries && !call->asks_restores; i++) {
        if (call->answer.entries[i].is_archived) {
            return true;
        }
    }
    return false;
}

static void done_cb(struct hop *hop, void *data, enum error error, const struct reason *why)
{
    struct s3_call *call = data;
    struct s3_counts *counts = call->s3->options.counts;

    call->hop = NULL;
    call->result = judge(call, hop, error, why);
    if (counts != NULL) {
        counts->requests[call->operation][call->result]++;
    }
    if (call->position - call->try_position >= PROGRESS_SIZE) {
        call->failures = 0;
        call->has_doubted = false;
    }
    if (error != ERROR_TIMEOUT || call->position > call->try_position) {
        call->silences = 0;
    }
    call->silences += error == ERROR_TIMEOUT;
    if (call->result == S3_UNAVAILABLE && ++call->failures < call->tries &&
        (call->silences < SILENCES || s3_form_of(call->operation)->has_body)) {
        call->next_ms = clock_monotonic_ms() + wait_ms(call, hop_retry_after_ms(hop));
    } else if (call->result == S3_REFUSED && error == OK && !call->has_doubted) {
        call->is_doubting = call->has_doubted = true;
        s3_credentials_doubt(call->s3->credentials);
        s3_kick(call->s3);
    } else if (call->result == S3_OK && needs_restores(call)) {
        call->asks_restores = true;
        s3_answer_release(&call->answer);
        s3_kick(call->s3);
    } else {
        finish(call, call->result);
    }
}

/* --- a try ------------------------------------------------------------------------------------ */

static size_t body_cb(struct hop *, void *data, uint64_t offset, uint8_t *out, size_t size)
{
    struct s3_call *call = data;
    struct s3_counts *counts = call->s3->options.counts;
    size_t n = payload_read(call->payload, offset, out, size);

    if (counts != NULL) {
        counts->bytes_sent += n;
    }
    return n;
}

static void payload_cb(void *data)
{
    struct s3_call *call = data;

    if (call->hop != NULL) {
        hop_resume(call->hop);
    }
    s3_kick(call->s3);
}

static void sign(const struct s3_call *call, struct buffer *url, struct buffer *headers)
{
    const struct s3_form *form = s3_form_of(call->operation);
    char range[64] = "";
    struct buffer md5;

    buffer_init(&md5, 32);
    if (form->has_body) {
        base64_encode(bytes_of(payload_md5(call->payload), S3_MD5_SIZE), &md5);
    }
    if (call->end != UINT64_MAX && call->end > 0) {
        snprintf(range, sizeof range, "bytes=%" PRIu64 "-%" PRIu64, call->position, call->end - 1);
    } else if (call->position > 0) {
        snprintf(range, sizeof range, "bytes=%" PRIu64 "-", call->position);
    }
    sign_headers(&(struct sign_request){.place = &call->place,
                                        .keys = call->keys,
                                        .wall_ms = clock_wall_ms(),
                                        .method = form->method,
                                        .key = form->is_of_bucket ? "" : call->key,
                                        .query = buffer_string(&call->query),
                                        .md5 = form->has_body ? buffer_string(&md5) : NULL,
                                        .range = range,
                                        .attributes = call->asks_restores ? "RestoreStatus" : NULL,
                                        .makes_object = form->makes_object},
                 url, headers);
    buffer_release(&md5);
}

static bool is_read(const struct s3_call *call)
{
    return call->operation == S3_GET || call->operation == S3_HEAD;
}

/* How long a try waits for its answer to begin. Somebody waits for a read, so its two tries share
 * the usual wait: a short one, in case only the connection is dead, and a long one for a slow
 * bucket. */
static uint64_t patience_ms(const struct s3_call *call)
{
    uint64_t usual_ms = call->s3->hops.header_ms;

    if (s3_form_of(call->operation)->has_body) {
        return WRITE_PATIENCE * usual_ms;
    }
    if (!is_read(call)) {
        return usual_ms;
    }
    return call->silences == 0 && call->failures + 1 < call->tries ? usual_ms / 4
                                                                   : usual_ms * 2 / 3;
}

static void try_start(struct s3_call *call)
{
    static const struct hop_events events = {
        .body = body_cb, .header = header_cb, .piece = piece_cb, .done = done_cb};
    const struct s3_form *form = s3_form_of(call->operation);
    const char *headers[HEADERS_MAX + 1] = {NULL};
    struct buffer url, lines;
    char *rest = NULL;

    call->result = S3_OK;
    call->request->status = 0;
    call->is_content = call->is_doubting = false;
    call->try_position = call->position;
    buffer_clear(&call->text);
    buffer_init(&url, SIGN_TEXT_MAX);
    buffer_init(&lines, SIGN_TEXT_MAX);
    sign(call, &url, &lines);
    CHECK(buffer_status(&url) == OK && buffer_status(&lines) == OK);
    for (size_t i = 0; i < HEADERS_MAX; i++) {
        headers[i] = strtok_r(i == 0 ? (char *)lines.data : NULL, "\n", &rest);
    }
    call->hop =
        hop_start(&call->s3->hops,
                  &(struct hop_ask){.url = buffer_string(&url),
                                    .headers = headers,
                                    .is_head = call->operation == S3_HEAD,
                                    .method = form->method,
                                    .has_body = form->has_body,
                                    .body_size = form->has_body ? payload_size(call->payload) : 0,
                                    .header_ms = patience_ms(call)},
                  &events, call);
    if (call->is_paused) {
        hop_pause(call->hop);
    }
    buffer_release(&url);
    secret_release(&lines);
}

static void call_kick(struct s3_call *call)
{
    enum error error = call->payload != NULL ? payload_status(call->payload, &call->why) : OK;
    const struct sign_keys *keys;
    struct reason why;

    if (error == ERROR_IO) {
        finish(call, S3_UNREADABLE);
        return;
    }
    if (call->is_hopeless && call->request->status == 0) {
        call->silences++;
        forget_refusal(call);
        reason_set(&call->why, "it does not respond to any request");
        finish(call, S3_UNAVAILABLE);
        return;
    }
    call->is_hopeless = false;
    if (error != OK || call->hop != NULL || clock_monotonic_ms() < call->next_ms) {
        return;
    }
    error = s3_credentials_get(call->s3->credentials, &call->place, 0, &keys, &why);
    if (error == OK && call->is_doubting && memcmp(keys, call->keys, sizeof *keys) == 0) {
        finish(call, S3_REFUSED);
    } else if (error == OK) {
        *call->keys = *keys;
        try_start(call);
    } else if (error != ERROR_BUSY) {
        forget_refusal(call);
        call->why = why;
        finish(call,
               error == ERROR_UNAVAILABLE || error == ERROR_TIMEOUT ? S3_UNAVAILABLE : S3_REFUSED);
    }
}

/* --- for the caller --------------------------------------------------------------------------- */

static struct payload *open_payload(struct s3_call *call, const struct s3_ask *ask)
{
    uv_loop_t *loop = call->s3->options.loop;
    struct payload *payload;
    struct buffer parts;

    if (ask->operation == S3_PUT || ask->operation == S3_PART) {
        return payload_open(loop, ask, payload_cb, call);
    }
    buffer_init(&parts, (size_t)S3_PARTS_MAX * (5 * S3_ETAG_MAX + 100)); /* Escaped, with tags. */
    if (ask->operation == S3_COMPLETE) {
        s3_question_parts(ask, &parts);
    }
    payload = payload_open(loop, &(struct s3_ask){.body = buffer_view(&parts)}, payload_cb, call);
    buffer_release(&parts);
    return payload;
}

void s3_send(struct s3 *s3, struct s3_request *request, const struct s3_ask *ask,
             const struct s3_events *events)
{
    const struct s3_form *form = s3_form_of(ask->operation);
    struct s3_call *call = memory_zero(sizeof *call);

    PRE(request->call == NULL && !s3->is_closing);
    call->s3 = s3;
    call->request = request;
    call->events = events;
    call->origin = log_origin();
    call->place = s3_place_copy(&s3->options.place);
    call->operation = ask->operation;
    call->key = memory_string(ask->key != NULL ? ask->key : "");
    /* Without a key, a DELETE would be one of the bucket. */
    PRE(form->is_of_bucket || call->key[0] != '\0');
    call->keys = memory_zero(sizeof *call->keys);
    call->tries = ask->tries != 0 ? ask->tries : TRIES;
    call->is_urgent = ask->is_urgent;
    call->end = UINT64_MAX;
    if (ask->operation == S3_GET) {
        call->position = ask->offset;
        call->end = ask->size > 0 ? capped_add(ask->offset, ask->size) : UINT64_MAX;
    }
    buffer_init(&call->text, XML_SIZE_MAX);
    buffer_init(&call->query, SIGN_TEXT_MAX);
    s3_question_query(ask, &call->query);
    call->payload = form->has_body ? open_payload(call, ask) : NULL;
    request->call = call;
    list_append(&s3->calls, &call->link);
    s3_kick(s3);
}

void s3_pause(struct s3_request *request)
{
    struct s3_call *call = request->call;

    if (call != NULL) {
        call->is_paused = true;
        if (call->hop != NULL) {
            hop_pause(call->hop);
        }
    }
}

void s3_resume(struct s3_request *request)
{
    struct s3_call *call = request->call;

    if (call != NULL) {
        call->is_paused = false;
        if (call->hop != NULL) {
            hop_resume(call->hop);
        }
    }
}

/* --- all calls -------------------------------------------------------------------------------- */

void s3_calls_kick(struct s3 *s3)
{
    const struct list *last = s3->calls.previous;

    /* Calls that done() sends wait for the next kick, or one that always fails would never end. */
    LIST_FOR_EACH (item, &s3->calls) {
        struct s3_call *call = container_of(item, struct s3_call, link);
        bool is_last = item == last;

        if (call->request != NULL) {
            log_origin_set(&call->origin);
            call_kick(call);
            log_origin_set(&log_origin_none);
        }
        if (call->request == NULL) {
            call_free(call);
        }
        if (is_last) {
            break;
        }
    }
}

bool s3_is_kept_waiting(struct s3 *s3)
{
    LIST_FOR_EACH (item, &s3->calls) {
        const struct s3_call *call = container_of(item, struct s3_call, link);

        if (call->request != NULL && call->silences > 0) {
            return true;
        }
    }
    return false;
}

void s3_stop_waiting(struct s3 *s3)
{
    LIST_FOR_EACH (item, &s3->calls) {
        struct s3_call *call = container_of(item, struct s3_call, link);

        call->is_hopeless = is_read(call);
    }
    s3_kick(s3);
}

void s3_fail_all(struct s3 *s3)
{
    LIST_FOR_EACH (item, &s3->calls) {
        container_of(item, struct s3_call, link)->is_failing = true;
    }
    LIST_FOR_EACH (item, &s3->calls) {
        struct s3_call *call = container_of(item, struct s3_call, link);

        if (call->request != NULL && call->is_failing) {
            reason_set(&call->why, "this node has stopped using the bucket");
            finish(call, S3_UNAVAILABLE);
        }
    }
}

void s3_calls_cancel(struct s3 *s3)
{
    LIST_FOR_EACH (item, &s3->calls) {
        struct s3_call *call = container_of(item, struct s3_call, link);

        if (call->request != NULL) {
            s3_cancel(call->request);
        }
    }
}
