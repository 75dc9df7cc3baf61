/* Outgoing requests on libcurl's multi interface and a uv loop. The kick timer drives the life of a
 * request (start, resume, cancel), so that libcurl is never entered from its own callbacks and no
 * event runs inside the call that causes it.
 *
 * A connection belongs to one member: the URL's host names the member, and CONNECT_TO gives libcurl
 * its address. A member that returns with another id at the same address never gets the old one's
 * connection. TLS sessions are not resumed, so each handshake checks names. */

#include "node/core/peers/peers.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/tls/tls_context.h"
#include "node/core/peers/curl_loop.h"
#include "node/core/peers/private.h"
#include "node/core/peers/request.h"
#include "node/core/peers/sender.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* A connection costs a TLS handshake on both sides, which is more than most requests cost. So keep
 * as many as there may be concurrent requests under load. Idle ones age out. */
constexpr long PEERS_CONNECTIONS_KEPT = 256;

/* --- life ------------------------------------------------------------------------------------ */

static void peers_free(struct peers *peers)
{
    struct peer_expected *expected = peers->expected;

    while (expected != NULL) {
        struct peer_expected *next = expected->next;

        free(expected);
        expected = next;
    }
    tls_context_release(peers->tls);
    free(peers);
}

void peers_handle_closed(struct peers *peers)
{
    CHECK(peers->open_handles > 0);
    if (--peers->open_handles == 0) {
        void (*cb)(void *data) = peers->closed_cb;
        void *data = peers->closed_data;

        peers_free(peers);
        cb(data);
    }
}

static void moved(struct curl_loop *curl)
{
    peers_collect(container_of(curl, struct peers, curl));
}

static void uses_socket(CURL *easy, curl_socket_t fd, bool is_used)
{
    struct peer_request *request = NULL;

    curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&request);
    if (request != NULL && is_used) {
        request->fd = fd;
    } else if (request != NULL && request->fd == fd) { /* Ignore old connections. */
        request->fd = -1;
    }
}

static void peers_timer_init(struct peers *peers, uv_timer_t *timer)
{
    CHECK(uv_timer_init(peers->loop, timer) == 0);
    peers->open_handles++;
}

static struct tls_context *peers_tls(const struct peers_options *options)
{
    struct tls_options tls = {.role = TLS_PEER,
                              .certificate = options->certificate,
                              .key = options->key,
                              .ca = options->ca,
                              .cluster = options->cluster};
    struct tls_context *context = NULL;

    /* The listener for peers has already opened the same texts. */
    CHECK(options->certificate.size == 0 || tls_context_open(&tls, &context, NULL) == OK);
    return context;
}

struct peers *peers_open(const struct peers_options *options)
{
    struct peers *peers = memory_zero(sizeof *peers);

    PRE(strlen(options->cluster) == 32);
    peers->loop = options->loop;
    peers->catalog = options->catalog;
    peers->consensus = options->consensus;
    peers->self = options->self;
    peers->connections_max = options->connections_max;
    memcpy(peers->cluster, options->cluster, sizeof peers->cluster);
    list_init(&peers->requests);
    list_init(&peers->kicks);
    list_init(&peers->senders);
    peers->tls = peers_tls(options);
    peers->curl.moved = moved;
    peers->curl.uses_socket = uses_socket;
    curl_loop_open(&peers->curl, options->loop);
    peers->open_handles = 1;
    curl_multi_setopt(peers->curl.multi, CURLMOPT_MAXCONNECTS, PEERS_CONNECTIONS_KEPT);
    if (options->connections_max > 0) { /* Plus one for the probe. */
        curl_multi_setopt(peers->curl.multi, CURLMOPT_MAX_TOTAL_CONNECTIONS,
                          (long)options->connections_max + 1);
    }
    peers_timer_init(peers, &peers->kick_timer);
    peers_timer_init(peers, &peers->tick_timer);
    peers_timer_init(peers, &peers->idle_timer);
    return peers;
}

void peers_renew(struct peers *peers, struct bytes certificate, struct bytes key, struct bytes ca)
{
    const struct peers_options options = {
        .cluster = peers->cluster, .certificate = certificate, .key = key, .ca = ca};

    PRE(peers->tls != NULL && certificate.size > 0);
    tls_context_renew(peers->tls, peers_tls(&options));
}

static void curl_closed(struct curl_loop *curl)
{
    peers_handle_closed(container_of(curl, struct peers, curl));
}

static void peers_timer_close_cb(uv_handle_t *handle)
{
    peers_handle_closed(handle->data);
}

void peers_cancel(struct peers *peers)
{
    LIST_FOR_EACH (item, &peers->requests) {
        peer_cancel(container_of(item, struct peer_request, link));
    }
}

void peers_close(struct peers *peers, void (*closed_cb)(void *data), void *data)
{
    uv_timer_t *timers[] = {&peers->kick_timer, &peers->tick_timer, &peers->idle_timer};

    peers->closed_cb = closed_cb;
    peers->closed_data = data;
    peers->is_closing = true;
    /* In its done event, an owner may retry at another member; the loop ends that request, too. */
    while (!list_is_empty(&peers->requests)) {
        struct peer_request *request =
            container_of(peers->requests.next, struct peer_request, link);

        request->canceled = true;
        peers_finish(request, CURLE_ABORTED_BY_CALLBACK);
    }
    senders_close(peers);
    curl_loop_close(&peers->curl, curl_closed);
    for (size_t i = 0; i < sizeof timers / sizeof timers[0]; i++) {
        timers[i]->data = peers;
        uv_close((uv_handle_t *)timers[i], peers_timer_close_cb);
    }
}

bool peers_is_closing(const struct peers *peers)
{
    return peers->is_closing;
}

/* --- members --------------------------------------------------------------------------------- */

uint64_t peers_self(const struct peers *peers)
{
    return peers->self;
}

bool peers_is_down(const struct peers *peers, uint64_t member)
{
    for (size_t i = 0; i < PEERS_MAX; i++) {
        if (peers->down[i].member == member) {
            return clock_monotonic_ms() < peers->down[i].until_ms;
        }
    }
    return false;
}

bool peers_avoids(const struct peers *peers, uint64_t member)
{
    return peers_is_down(peers, member) ||
           (peers->consensus != NULL && consensus_avoids(peers->consensus, member));
}

void peers_mark(struct peers *peers, uint64_t member, bool is_down)
{
    struct peer_down *slot = &peers->down[0];

    for (size_t i = 0; i < PEERS_MAX; i++) {
        if (peers->down[i].member == member) {
            slot = &peers->down[i];
            break;
        }
        if (peers->down[i].until_ms < slot->until_ms) {
            slot = &peers->down[i];
        }
    }
    if (is_down || slot->member == member) {
        slot->member = member;
        slot->until_ms = is_down ? clock_monotonic_ms() + PEER_DOWN_MS : 0;
    }
}

enum scope { ALL_MEMBERS, OWN_SITE, OWN_AND_ACTIVE_SITE };

static size_t list_members(struct peers *peers, enum scope scope, uint64_t ids[PEERS_MAX])
{
    struct member_record member;
    struct catalog_txn txn;
    bool is_standby;
    size_t n = 0;

    catalog_read(peers->catalog, &txn);
    is_standby = catalog_member_is_standby(&txn, peers->self);
    MEMBER_FOR_EACH (member, &txn) {
        if (n < PEERS_MAX && (scope == ALL_MEMBERS || member.labels.is_standby == is_standby ||
                              (scope == OWN_AND_ACTIVE_SITE && is_standby))) {
            ids[n++] = member.id;
        }
    }
    catalog_read_end(&txn);
    return n;
}

size_t peers_members(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    return list_members(peers, ALL_MEMBERS, ids);
}

size_t peers_of_site(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    return list_members(peers, OWN_SITE, ids);
}

size_t peers_to_wait_for(struct peers *peers, uint64_t ids[PEERS_MAX])
{
    return list_members(peers, OWN_AND_ACTIVE_SITE, ids);
}

bool peers_is_far(struct peers *peers, uint64_t member)
{
    struct catalog_txn txn;
    bool is_far;

    catalog_read(peers->catalog, &txn);
    is_far = catalog_member_is_standby(&txn, member) !=
             catalog_member_is_standby(&txn, peers->self);
    catalog_read_end(&txn);
    return is_far;
}

void peers_near_first(struct peers *peers, uint64_t *ids, size_t n)
{
    size_t n_near = 0, n_far = 0;
    uint64_t far[PEERS_MAX];
    struct catalog_txn txn;
    bool is_standby;

    PRE(n <= PEERS_MAX);
    catalog_read(peers->catalog, &txn);
    is_standby = catalog_member_is_standby(&txn, peers->self);
    for (size_t i = 0; i < n; i++) {
        if (catalog_member_is_standby(&txn, ids[i]) == is_standby) {
            ids[n_near++] = ids[i];
        } else {
            far[n_far++] = ids[i];
        }
    }
    catalog_read_end(&txn);
    memcpy(ids + n_near, far, n_far * sizeof far[0]);
}

struct peer_name peers_name(const struct peers *peers, uint64_t member)
{
    struct member_record record;
    struct catalog_txn txn;
    struct peer_name name;

    catalog_read(peers->catalog, &txn);
    if (catalog_member(&txn, member, &record) == OK) {
        snprintf(name.text, sizeof name.text, BYTES_FMT, BYTES_ARG(record.name));
    } else {
        snprintf(name.text, sizeof name.text, "node %016" PRIx64, member);
    }
    catalog_read_end(&txn);
    return name;
}

enum error peers_address(struct peers *peers, uint64_t member, char address[RESOLVED_MAX],
                         struct reason *why)
{
    struct member_record record;
    char text[80];
    struct catalog_txn txn;
    enum error error;

    catalog_read(peers->catalog, &txn);
    error = catalog_member(&txn, member, &record);
    if (error == OK && record.data_address.size > 0 && record.data_address.size < sizeof text) {
        snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(record.data_address));
    } else {
        error = fail(why, ERROR_UNAVAILABLE, "node %016" PRIx64 " is not in the cluster", member);
    }
    catalog_read_end(&txn);
    /* The log's connections have usually resolved the name before. */
    if (error == OK && resolver_get(text, address, why) != OK) {
        error = ERROR_UNAVAILABLE;
        reason_prefix(why, "%s cannot be reached", peers_name(peers, member).text);
    }
    return error;
}
