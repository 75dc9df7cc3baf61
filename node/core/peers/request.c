/* One outgoing request:
 *
 *   kick -> (waiting for a free slot ->) running -> header -> pieces -> done
 *             any of these -> done with an error
 *
 * It fails if no connection is made within PEER_CONNECT_MS, or if nothing moves for idle_ms while
 * this side does not pause it. The owner keeps it until done. */

#include "node/core/peers/request.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/piece.h"
#include "base/shares.h"
#include "base/stream/stream.h"
#include "base/tls/tls_chain.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_expect.h"
#include "node/core/peers/body.h"
#include "node/core/peers/curl_cas.h"
#include "node/core/peers/dial.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/private.h"
#include "node/core/peers/probe.h"
#include "node/core/peers/sender.h"
#include "raft/consensus.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int PEER_TICK_MS = 500;
constexpr long PEER_BUFFER = 128 * 1024;
constexpr long PEER_IDLE_CONN_SEC = 20;
constexpr long PEER_LIFE_CONN_SEC = 300;
constexpr size_t CONNECTING_MAX = 32; /* For each member. */

/* --- libcurl's callbacks --------------------------------------------------------------------- */

static size_t write_cb(char *piece, size_t size, size_t n, void *data)
{
    struct peer_request *request = data;

    if (request->canceled) {
        return 0;
    }
    if (request->paused) {
        request->receive_waits = true;
        return CURL_WRITEFUNC_PAUSE;
    }
    peer_progress(request);
    if (request->events->piece != NULL) {
        log_origin_set(&request->request);
        request->events->piece(request, bytes_of(piece, size * n));
        log_origin_set(&log_origin_none);
    }
    return size * n;
}

static size_t header_cb(char *line, size_t size, size_t n, void *data)
{
    struct peer_request *request = data;
    size_t length = size * n;

    peer_progress(request);
    if (length <= 2 && (line[0] == '\r' || line[0] == '\n') && peer_status(request) >= 200 &&
        !request->has_header && !request->canceled) {
        request->has_header = true;
        if (request->events->header != NULL) {
            log_origin_set(&request->request);
            request->events->header(request);
            log_origin_set(&log_origin_none);
        }
    }
    return length;
}

static CURLcode context_cb(CURL *easy, void *context, void *data)
{
    const struct peer_expected *item = data;
    struct peer_request *request = NULL;

    curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&request);
    request->has_begun_tls = true;
    tls_context_share(item->tls, context);
    tls_expect_node(context, &item->expected);
    return CURLE_OK;
}

static int connected_cb(void *request, char *, char *, int, int)
{
    peer_end_connecting(request);
    return CURL_PREREQFUNC_OK;
}

/* --- set-up ---------------------------------------------------------------------------------- */

static char *line_of(const char *method, const char *target)
{
    size_t size = strlen(method) + strlen(target) + 2;
    char *line = memory_alloc(size);

    snprintf(line, size, "%s %s", method, target);
    return line;
}

void peer_request_init(struct peer_request *request, uint64_t member, const char *method,
                       const char *target, const struct peer_events *events)
{
    CURL *easy = dial_new_handle();

    *request = (struct peer_request){};
    request->idle_ms = PEER_IDLE_MS;
    request->events = events;
    request->request = log_origin();
    request->member = member;
    request->easy = easy;
    request->fd = -1;
    list_init(&request->link);
    list_init(&request->kick);
    piece_queue_init(&request->queue);
    curl_easy_setopt(easy, CURLOPT_PRIVATE, request);
    curl_easy_setopt(easy, CURLOPT_REQUEST_TARGET, target);
    request->line = line_of(method, target);
    if (strcmp(method, "HEAD") == 0) {
        curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    } else if (strcmp(method, "GET") != 0) {
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method);
        if (strcmp(method, "DELETE") != 0) {
            peer_request_body(request, BYTES_NONE);
        }
    }
    if (request->request.id[0] != '\0') {
        peer_request_header(request, "X-Request-Id", bytes_of_string(request->request.id));
    }
    if (request->request.address[0] != '\0') {
        peer_request_header(request, LOG_ADDRESS_HEADER, bytes_of_string(request->request.address));
    }
    if (request->request.account != 0) {
        char account[17];

        snprintf(account, sizeof account, "%016llx", (unsigned long long)request->request.account);
        peer_request_header(request, LOG_ACCOUNT_HEADER, bytes_of_string(account));
    }
}

void peer_request_header(struct peer_request *request, const char *name, struct bytes value)
{
    struct buffer line;

    for (size_t i = 0; i < value.size; i++) {
        if (value.data[i] < ' ' || value.data[i] == 0x7f) {
            return; /* Not a valid header value, so it is not one of ours: do not pass it on. */
        }
    }
    buffer_init(&line, 32u * 1024);
    buffer_print(&line, "%s: " BYTES_FMT, name, BYTES_ARG(value));
    request->headers = curl_slist_append(request->headers, buffer_string(&line));
    buffer_release(&line);
}

static struct peer_expected *expected_of(struct peers *peers, uint64_t member)
{
    struct peer_expected *item = peers->expected;

    while (item != NULL && item->expected.node != member) {
        item = item->next;
    }
    if (item == NULL) {
        item = memory_zero(sizeof *item);
        memcpy(item->expected.cluster, peers->cluster, sizeof item->expected.cluster);
        item->expected.node = member;
        item->tls = peers->tls;
        item->next = peers->expected;
        peers->expected = item;
    }
    return item;
}

static void tls_setup(struct peer_request *request)
{
    struct peers *peers = request->peers;
    CURL *easy = request->easy;

    /* A renewal keeps the connections, or all requests under way would need a handshake at once. */
    curl_cas_leave_to_caller(easy, BYTES_LITERAL("the cluster's CAs"));
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_3);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 1L);
    /* The certificate must name the node id, which context_cb checks; addresses change. */
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, context_cb);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, expected_of(peers, request->member));
}

static void common_setup(struct peer_request *request)
{
    CURL *easy = request->easy;

    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)PEER_CONNECT_MS);
    curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, PEER_IDLE_CONN_SEC);
    curl_easy_setopt(easy, CURLOPT_MAXLIFETIME_CONN, PEER_LIFE_CONN_SEC);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, PEER_KEEPALIVE_S);
    curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, 1L);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, request->why.text);
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, PEER_BUFFER);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, connected_cb);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, request);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, write_cb);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, request);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, header_cb);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, request);
    request->headers = curl_slist_append(request->headers, "Expect:");
    request->headers = curl_slist_append(request->headers, "Accept:");
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, request->headers);
}

static enum error request_setup(struct peer_request *request)
{
    struct peers *peers = request->peers;
    char address[RESOLVED_MAX], text[RESOLVED_MAX + 16];
    bool is_plain = peers->tls == NULL;
    enum error error = peers_address(peers, request->member, address, &request->why);

    if (error != OK) {
        return error;
    }
    snprintf(text, sizeof text, "%s://node-%016" PRIx64 ".invalid/", is_plain ? "http" : "https",
             request->member);
    curl_easy_setopt(request->easy, CURLOPT_URL, text);
    snprintf(text, sizeof text, "::%s", address);
    request->connect_to = curl_slist_append(NULL, text);
    /* An existing connection may be dead. */
    if (request->is_fresh || peers_is_down(peers, request->member)) {
        curl_easy_setopt(request->easy, CURLOPT_FRESH_CONNECT, 1L);
    }
    curl_easy_setopt(request->easy, CURLOPT_CONNECT_TO, request->connect_to);
    if (!is_plain) {
        tls_setup(request);
    }
    common_setup(request);
    return OK;
}

/* --- the end --------------------------------------------------------------------------------- */

struct peer_name peer_name_of(const struct peer_request *request)
{
    return peers_name(request->peers, request->member);
}

/* libcurl has left its text in request->why. That hides the error of the system call. */
static struct reason cause_of(const struct peer_request *request, CURLcode code)
{
    struct reason cause = request->why;
    long errnum = 0;

    curl_easy_getinfo(request->easy, CURLINFO_OS_ERRNO, &errnum);
    if (code == CURLE_OPERATION_TIMEDOUT) {
        reason_set(&cause, "no %s within %d ms%s",
                   request->has_begun_tls ? "TLS handshake" : "connection", PEER_CONNECT_MS,
                   request->has_begun_tls ? ": " STREAM_STALLED : "");
    } else if (code == CURLE_COULDNT_CONNECT && errnum != 0) {
        (void)fail_errno(&cause, (int)errnum, "cannot connect");
    } else if (cause.text[0] == '\0') {
        reason_set(&cause, "%s", curl_easy_strerror(code));
    }
    return cause;
}

static enum error error_of(struct peer_request *request, CURLcode code)
{
    curl_off_t connected_us = 0;

    if (request->canceled) {
        return fail(&request->why, ERROR_CANCELED, "the request to a peer was cancelled");
    }
    if (!request->started) { /* This says nothing about the member. */
        return fail(&request->why, ERROR_UNAVAILABLE,
                    "no connection to %s was free for %" PRIu64 " ms", peer_name_of(request).text,
                    clock_monotonic_ms() - request->progress_ms);
    }
    curl_easy_getinfo(request->easy, CURLINFO_PRETRANSFER_TIME_T, &connected_us);
    if (connected_us == 0 && !sender_is_connected(request)) {
        peers_mark(request->peers, request->member, true);
        return fail(&request->why, ERROR_UNAVAILABLE, "%s cannot be reached: %s",
                    peer_name_of(request).text, cause_of(request, code).text);
    }
    if (request->failed_idle) {
        peers_mark(request->peers, request->member, true);
        return fail(&request->why, ERROR_TIMEOUT, "%s made no progress for %" PRIu64 " ms",
                    peer_name_of(request).text, clock_monotonic_ms() - request->progress_ms);
    }
    return fail(&request->why, ERROR_PEER, "the request to %s failed: %s",
                peer_name_of(request).text, cause_of(request, code).text);
}

/* A member that hangs must not hold up the questions to the others, nor a slow kind of question
 * the quick ones. Other requests may change their idle_ms while they run. */
static uint64_t asker_of(const struct peer_request *request)
{
    const uint64_t kind[] = {request->member, request->is_quick ? request->idle_ms : 0};

    return hash_bytes(request->request.account, bytes_of(kind, sizeof kind));
}

/* Hundreds of TLS handshakes at once would all exceed PEER_CONNECT_MS, and a busy member would be
 * taken for dead. An account's first one never waits for those of others. If the member seems to be
 * down, waiting would only delay the turn of the next member. Members have random ids, so they can
 * be counted like accounts. */
static bool may_connect(const struct peer_request *request)
{
    struct peers *peers = request->peers;

    /* An account's further questions soon find a free connection anyway. */
    return shares_held(&peers->connecting, asker_of(request)) == 0 ||
           peers_is_down(peers, request->member) ||
           (!request->is_quick &&
            shares_held(&peers->connecting, request->member) < CONNECTING_MAX);
}

static bool has_room(const struct peer_request *request)
{
    const struct peers *peers = request->peers;

    if (!may_connect(request)) {
        return false;
    }
    if (request->is_quick && shares_held(&peers->quick, asker_of(request)) >= PEER_QUICK_MAX) {
        return false;
    }
    return peers->connections_max == 0 ||
           share_fits(peers->connections_max, peers->n_running,
                      shares_held(&peers->shares, request->request.account), 1);
}

/* A slot is free: start the next waiting request that may have it. */
static void start_next(struct peers *peers)
{
    if (peers->n_waiting == 0) {
        return;
    }
    LIST_FOR_EACH (item, &peers->requests) {
        struct peer_request *next = container_of(item, struct peer_request, link);

        if (next->is_waiting && list_is_empty(&next->kick) && has_room(next)) {
            peer_kick(next);
            return;
        }
    }
}

void peer_end_connecting(struct peer_request *request)
{
    if (request->is_connecting) {
        request->is_connecting = false;
        shares_give_back(&request->peers->connecting, request->member, 1);
        shares_give_back(&request->peers->connecting, asker_of(request), 1);
        start_next(request->peers);
    }
}

static void turn_over(struct peer_request *request)
{
    struct peers *peers = request->peers;

    if (request->is_running) {
        peers->n_running--;
        shares_give_back(&peers->shares, request->request.account, 1);
        shares_give_back(&peers->quick, asker_of(request), request->is_quick);
    }
    peers->n_waiting -= request->is_waiting;
    request->is_running = request->is_waiting = false;
    peer_end_connecting(request);
    start_next(peers);
}

void peers_finish(struct peer_request *request, CURLcode code)
{
    enum error error = request->error;
    struct reason why;

    if (error == OK && (code != CURLE_OK || request->canceled)) {
        error = error_of(request, code);
    } else if (error == OK) {
        peers_mark(request->peers, request->member, false);
    }
    if (request->sender != NULL) {
        sender_leave(request);
    }
    list_remove(&request->link);
    list_remove(&request->kick);
    turn_over(request);
    if (list_is_empty(&request->peers->requests) && !request->peers->is_closing) {
        uv_timer_stop(&request->peers->tick_timer);
    }
    /* The owner may free the request in done, so release everything before it, except the data that
     * peer_status() and peer_answer_header() read, which are released afterwards. */
    CURL *easy = request->easy;
    struct curl_slist *headers = request->headers, *connect_to = request->connect_to;
    char *line = request->line, *answer = request->answer;

    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, NULL);
    curl_multi_remove_handle(request->peers->curl.multi, easy);
    piece_queue_clear(&request->queue);
    why = request->why;
    log_origin_set(&request->request);
    request->events->done(request, error, &why);
    log_origin_set(&log_origin_none);
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
    curl_slist_free_all(connect_to);
    free(line);
    free(answer);
}

void peers_collect(struct peers *peers)
{
    CURLMsg *message;
    int left;

    while (peers->curl.multi != NULL &&
           (message = curl_multi_info_read(peers->curl.multi, &left)) != NULL) {
        struct peer_request *request = NULL;
        CURLcode code = message->data.result;

        if (message->msg == CURLMSG_DONE) {
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&request);
            peers_finish(request, code);
        }
    }
}

/* --- kicks and ticks -------------------------------------------------------------------------- */

static bool waits_for_us(const struct peer_request *request)
{
    return (request->paused && request->receive_waits) ||
           (request->has_stream && !request->ended && peer_queued(request) == 0);
}

/* A member whose disk hangs answers probes, but may never answer this. */
static bool has_waited_enough(const struct peer_request *request, uint64_t now)
{
    const struct consensus *consensus = request->peers->consensus;
    uint64_t waited_ms = now - request->progress_ms;

    return waited_ms > request->idle_ms ||
           (waited_ms > PEER_SILENT_MS && waited_ms > request->patience_ms && consensus != NULL &&
            consensus_avoids(consensus, request->member));
}

static void tick_cb(uv_timer_t *timer)
{
    struct peers *peers = container_of(timer, struct peers, tick_timer);
    const struct peer_request *silent = NULL;
    uint64_t now = clock_monotonic_ms();

    LIST_FOR_EACH (item, &peers->requests) {
        struct peer_request *request = container_of(item, struct peer_request, link);

        if (waits_for_us(request)) {
            request->progress_ms = now;
        } else if (has_waited_enough(request, now) && !request->failed_idle) {
            peer_request_give_up(request);
        } else if (request->is_waiting && has_room(request)) { /* Its member may be down by now. */
            peer_kick(request);
        } else if (silent == NULL && request != peers->probe &&
                   peer_request_is_silent(request, now)) {
            silent = request;
        }
    }
    /* Not within the loop, which would then find a probe that is younger than `now`. */
    if (silent != NULL) {
        peers_probe(peers, silent->member);
    }
}

void peer_request_give_up(struct peer_request *request)
{
    request->failed_idle = true;
    peer_kick(request);
}

static void request_unpause(struct peer_request *request)
{
    if (request->receive_waits && !request->paused) {
        request->receive_waits = false;
        peer_progress(request);
        curl_easy_pause(request->easy, CURLPAUSE_CONT);
    }
}

/* Requests over the limit wait here, not in libcurl, which would blame the member for the wait. The
 * probe never waits: otherwise a member that was never asked would be declared dead. */
static bool take_turn(struct peer_request *request)
{
    struct peers *peers = request->peers;
    bool must_wait = request != peers->probe && !has_room(request);

    peers->n_waiting += must_wait;
    peers->n_waiting -= request->is_waiting;
    request->is_waiting = must_wait;
    if (!must_wait && request != peers->probe) {
        request->is_running = true;
        peers->n_running++;
        request->is_connecting = true;
        shares_add(&peers->connecting, request->member, 1);
        shares_add(&peers->connecting, asker_of(request), 1);
        shares_add(&peers->shares, request->request.account, 1);
        shares_add(&peers->quick, asker_of(request), request->is_quick);
    }
    return !must_wait;
}

static void request_start(struct peer_request *request)
{
    if (!take_turn(request)) {
        return;
    }
    request->started = true;
    if (request->has_stream) {
        peer_progress(request);
        sender_start(request);
        return;
    }
    request->error = request_setup(request);
    if (request->error != OK) {
        peers_finish(request, CURLE_OK);
        return;
    }
    senders_make_room(request->peers);
    peer_progress(request);
    CHECK(curl_multi_add_handle(request->peers->curl.multi, request->easy) == CURLM_OK);
}

static void kick_cb(uv_timer_t *timer)
{
    struct peers *peers = container_of(timer, struct peers, kick_timer);
    struct list kicks;

    list_move(&peers->kicks, &kicks);
    while (!list_is_empty(&kicks)) {
        struct peer_request *request = container_of(kicks.next, struct peer_request, kick);

        list_remove(&request->kick);
        if (request->canceled || request->failed_idle) {
            peers_finish(request, CURLE_OPERATION_TIMEDOUT);
        } else if (!request->started) {
            request_start(request);
        } else if (request->sender != NULL) {
            sender_push(request);
        } else {
            request_unpause(request);
        }
    }
    peers_collect(peers);
}

void peer_kick(struct peer_request *request)
{
    struct peers *peers = request->peers;

    if (!list_is_empty(&request->kick) || peers->is_closing) {
        return;
    }
    list_append(&peers->kicks, &request->kick);
    if (!uv_is_active((uv_handle_t *)&peers->kick_timer)) {
        uv_timer_start(&peers->kick_timer, kick_cb, 0, 0);
    }
}

void peer_request_start(struct peers *peers, struct peer_request *request)
{
    PRE(request->peers == NULL);
    request->peers = peers;
    if (list_is_empty(&peers->requests) && !peers->is_closing) {
        uv_timer_start(&peers->tick_timer, tick_cb, PEER_TICK_MS, PEER_TICK_MS);
    }
    list_append(&peers->requests, &request->link);
    peer_progress(request);
    peer_kick(request);
}

/* --- while it runs --------------------------------------------------------------------------- */

void peer_pause(struct peer_request *request)
{
    request->paused = true;
}

void peer_resume(struct peer_request *request)
{
    request->paused = false;
    peer_kick(request);
}

void peer_cancel(struct peer_request *request)
{
    PRE(request->peers != NULL);
    request->canceled = true;
    peer_kick(request);
}

bool peer_is_foreign(const struct peer_request *request)
{
    long result = 0;

    return request->easy != NULL &&
           curl_easy_getinfo(request->easy, CURLINFO_SSL_VERIFYRESULT, &result) == CURLE_OK &&
           tls_is_of_another_ca(result);
}

unsigned peer_status(const struct peer_request *request)
{
    long status = 0;

    if (request->has_stream) {
        return request->status;
    }
    curl_easy_getinfo(request->easy, CURLINFO_RESPONSE_CODE, &status);
    return (unsigned)status;
}

int64_t peer_content_length(const struct peer_request *request)
{
    curl_off_t length = -1;

    curl_easy_getinfo(request->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    return (int64_t)length;
}

const char *peer_answer_header(const struct peer_request *request, const char *name)
{
    struct curl_header *header;

    if (request->has_stream) {
        return sender_answer_header(request, name);
    }
    return curl_easy_header(request->easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK
               ? header->value
               : "";
}
