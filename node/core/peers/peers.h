#ifndef NODE_CORE_PEERS_PEERS_H
#define NODE_CORE_PEERS_PEERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/piece.h"
#include "base/resolver.h"

#include <uv.h>

/* Requests to other nodes' internal listeners: HTTP/1.1 over mutual TLS 1.3, on one worker's loop
 * (libcurl's multi interface, or node/core/peers/sender.h for streamed and large bodies). The
 * server's certificate must name the requested member; redirects and proxies are never followed;
 * connections are reused.
 *
 * A struct peer_request is embedded in its owner, which keeps it until the done event. That always
 * comes, as the last event. Events never run inside the call that causes them. */

struct catalog;
struct consensus;
struct peer_request;
struct peers;
struct sender;

struct peers_options {
    uv_loop_t *loop;
    struct catalog *catalog;           /* Members' data addresses. */
    const struct consensus *consensus; /* Members' health; NULL: all count as healthy. */
    const char *cluster;               /* 32 hex digits, in every node certificate. */
    uint64_t self;                     /* This member's id. */
    /* PEM texts, which are borrowed for the call. All empty: plain HTTP (unit tests on loopback
     * only). */
    struct bytes certificate, key, ca;
    size_t connections_max; /* Concurrent connections; further requests wait. 0: no limit. */
};

struct peers *peers_open(const struct peers_options *options);
/* Use these PEM texts, which are borrowed for the call, for new connections; open ones continue.
 * Not for plain HTTP. */
void peers_renew(struct peers *peers, struct bytes certificate, struct bytes key, struct bytes ca);
/* peer_cancel() for every request in progress. */
void peers_cancel(struct peers *peers);
/* Cancels the requests in progress. closed_cb runs from the loop, after the last use of peers. */
void peers_close(struct peers *peers, void (*closed_cb)(void *data), void *data);
/* True once peers_close() was called: start no new requests. */
bool peers_is_closing(const struct peers *peers);
uint64_t peers_self(const struct peers *peers);
/* True if a connection to this member failed within the last seconds: ask another one first. */
bool peers_is_down(const struct peers *peers, uint64_t member);
/* True if it is down, or its disk may hang: content goes to other members first, and comes from
 * them. */
bool peers_avoids(const struct peers *peers, uint64_t member);

struct peer_name {
    char text[80];
};

/* For messages: the member's name, or "node ID" if the catalog does not have it. */
struct peer_name peers_name(const struct peers *peers, uint64_t member);

constexpr int PEERS_MAX = 16;

/* Ids of the catalog's members in the order in which they joined, this one included; returns their
 * number. */
size_t peers_members(struct peers *peers, uint64_t ids[PEERS_MAX]);
/* The same for the members of this node's site. */
size_t peers_of_site(struct peers *peers, uint64_t ids[PEERS_MAX]);
/* The same for the members that this node may wait for: the active site never waits for the standby
 * site. */
size_t peers_to_wait_for(struct peers *peers, uint64_t ids[PEERS_MAX]);
/* Returns true if the member is in the other site than this node. */
bool peers_is_far(struct peers *peers, uint64_t member);
/* Moves the members of this node's site to the front of a list of at most PEERS_MAX, and otherwise
 * keeps its order. */
void peers_near_first(struct peers *peers, uint64_t *ids, size_t n);

constexpr int PEER_CONNECT_MS = 2000;
/* A member that moves nothing for this long is probed. If it does not answer within
 * PEER_CONNECT_MS, the requests that wait for it fail with ERROR_TIMEOUT. */
constexpr int PEER_SILENT_MS = 2000;
constexpr int PEER_IDLE_MS = 10000;
constexpr unsigned PEER_QUICK_MAX = 8; /* See is_quick in struct peer_request. */
/* TCP keepalive, which also keeps firewalls from forgetting a connection. */
constexpr long PEER_KEEPALIVE_S = 3;
/* For idle_ms: the time that a live member may need to answer if it first has to read this many
 * bytes from a disk as slow as 10 MB/s. */
#define PEER_READ_MS(bytes) (30000 + (uint64_t)(bytes) / 10000)
/* For patience_ms: how long to wait for a stalled member that has this many bytes, which another
 * one would have to get first. Docker waits 30 seconds for a response. */
#define PEER_PATIENCE_MS(bytes) ((bytes) / 8000 < 20000 ? (uint64_t)(bytes) / 8000 : 20000)
/* The most bytes of a streamed body that may be queued; beyond that, the request fails. */
constexpr unsigned PEER_QUEUE_MAX = 16 * 1024 * 1024;

struct peer_events {
    /* The response's header is complete: peer_status(), peer_answer_header(). May be NULL. Requests
     * with a streamed or large body have no such event, and peer_pause() does not stop them. */
    void (*header)(struct peer_request *request);
    /* Bytes of the response's body, borrowed for the call. NULL: the body is dropped. */
    void (*piece)(struct peer_request *request, struct bytes piece);
    /* The peer took bytes of a streamed body: check peer_queued() again. May be NULL. */
    void (*taken)(struct peer_request *request);
    /* OK: a complete response, with any status. ERROR_UNAVAILABLE: no connection, so the peer got
     * nothing. ERROR_PEER, ERROR_TIMEOUT: interrupted. ERROR_CANCELED: peer_cancel(). */
    void (*done)(struct peer_request *request, enum error error, const struct reason *why);
};

struct peer_request {
    void *data; /* The owner's. */
    /* The longest time without progress, except while this side pauses the request. Set it after
     * init; PEER_IDLE_MS by default. */
    uint64_t idle_ms;
    uint64_t patience_ms; /* It waits this long even for a member that seems dead or sick. */
    /* A mere question. It waits for one of PEER_QUICK_MAX others with its account and idle_ms, and
     * while others open connections. Many handshakes at once would stall both members. */
    bool is_quick;
    /* Private. */
    struct list link, kick;
    struct peers *peers;
    const struct peer_events *events;
    struct log_origin request;
    uint64_t member;
    void *easy, *headers, *connect_to;
    struct piece_queue queue;
    struct bytes fixed;
    size_t fixed_taken;
    int64_t length;
    uint64_t progress_ms, answered_ms;
    /* For a streamed or large body (node/core/peers/sender.h), without libcurl. */
    struct sender *sender;
    char *line;   /* "PUT /path" */
    char *answer; /* The response's header. */
    size_t answer_size;
    unsigned status;
    int fd; /* -1: no connection yet. */
    bool is_gathering, has_begun_tls;
    bool is_fresh, has_stream, ended, paused, receive_waits, has_header, canceled, failed_idle,
        started, is_waiting, is_running, is_connecting;
    enum error error;
    struct reason why;
};

void peers_mark(struct peers *peers, uint64_t member, bool is_down);
/* For this module: one of the handles that peers_close() waits for is gone. */
void peers_handle_closed(struct peers *peers);
/* The member's address for requests: IP address and port. ERROR_UNAVAILABLE: it is not a member, or
 * its name does not resolve. */
enum error peers_address(struct peers *peers, uint64_t member, char address[RESOLVED_MAX],
                         struct reason *why);

#endif
