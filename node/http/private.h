#ifndef NODE_HTTP_PRIVATE_H
#define NODE_HTTP_PRIVATE_H

#include "base/bytes.h"
#include "base/list.h"
#include "base/log.h"
#include "base/shares.h"
#include "base/stream/stream.h"
#include "node/access/access.h"
#include "node/access/known_login.h"
#include "node/access/token.h"
#include "node/core/host.h"
#include "node/http/exchange.h"
#include "node/http/message.h"
#include "node/http/router.h"
#include "node/http/turns.h"
#include "node/http/view.h"
#include "node/http/virtual_name.h"
#include "node/http/waits.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/resolution.h"

/* Shared by the files of the HTTP server: the listener, its connections and their exchanges. All of
 * it belongs to one worker's loop. The states of a connection:
 *
 *   HEAD --a whole head--> EXCHANGE --answered--> HEAD, for the next request
 *                              `--answered before the body ended--> DRAIN --> HEAD
 *   any of these --an error, a timeout, "Connection: close"--> LINGER --> CLOSED
 *   any state --the client is gone or stalls, the port is full--> CLOSED
 *
 * The listener owns its connections; each is freed when its stream has closed. A connection holds a
 * reference to its exchange in EXCHANGE and DRAIN. Handlers may hold more, so an exchange can
 * outlive its connection. */

struct background_job;
struct certificate_login; /* node/access/issuers/certificates.h */
struct file_send;
struct worker;

/* Unwanted body bytes to read in order to keep a connection. */
constexpr unsigned DRAIN_MAX = 256 * 1024;
constexpr int DRAIN_MS = 10000;
constexpr int LINGER_MS = 5000;
/* When the port closes: clients' connection pools may not notice. */
constexpr int IDLE_LINGER_MS = 500;
constexpr int FIRST_MS = 2000;             /* Wait for the first request when the port closes. */
constexpr unsigned QUEUE_LOW = 256 * 1024; /* Read the next request if less than this is queued. */
constexpr unsigned RESPONSE_MAX = 64 * 1024; /* Size of a response's headers. */
constexpr int TLS_HANDSHAKE_MS = 10000;
/* Consecutive slow sweeps before a full port may close the connection. */
constexpr int SLOW_SWEEPS = 2;
constexpr int SLOW_BYTES = 4096; /* Less progress than this in one sweep is slow. */
/* Only a token makes a head longer than this. Such a head may take a megabyte before anybody has
 * logged in, so a listener has room for few. */
constexpr unsigned HEAD_LONG = HTTP_TARGET_MAX + HTTP_HEADERS_MAX + 32;
#define LONG_HEADS_MAX SHARES_CAPACITY(100)

struct http_listener {
    struct http_listener_options options;
    struct router *router;
    uv_loop_t *loop;
    uv_tcp_t tcp;
    uv_pipe_t admin;        /* Listens only after http_listener_add_admin_socket(). */
    uv_timer_t close_timer; /* Closes tcp when no client is connecting any more. */
    uv_timer_t sweep;       /* One timer for all deadlines. */
    uv_idle_t idle;         /* Runs the connections in ready. */
    struct list connections, ready;
    struct turns turns;
    struct waits waits;
    size_t n_connections, n_open; /* All connections, and those that are not closing. */
    bool is_full;                 /* Logged once, until half of them are gone. */
    /* Bytes of large answers; recounted if there seem to be too many. */
    size_t waiting;
    struct shares requests;   /* See node/http/request_share.h. */
    struct shares long_heads; /* Connections with has_long_head, by their address. */
    uint64_t told_ms;         /* When listener_tell() last logged. */
    uint64_t next_request;    /* Id for the next request without an id; the first one is random. */
    time_t date_s;            /* Second for which date was formatted. */
    char date[40];
    bool is_closing;
    uint64_t drain_deadline_ms;            /* For requests other than transfers. */
    uint64_t wait_begun_ms, wait_until_ms; /* See transfers_await(); 0: no stop has begun. */
    bool awaits_requests;                  /* See transfers_awaits_request(). */
    unsigned open_handles;
    void (*closed_cb)(void *data);
    void *closed_data;
};

enum connection_state {
    CONNECTION_HEAD,     /* Reading a head. */
    CONNECTION_EXCHANGE, /* A handler is running. */
    CONNECTION_DRAIN,    /* Answered; reading and dropping the rest of the body. */
    /* Our FIN was sent; still reading for a while, so that a RST does not destroy the answer. */
    CONNECTION_LINGER,
    CONNECTION_CLOSED
};

struct connection {
    struct http_listener *listener;
    struct stream stream;
    struct list link, ready;
    enum connection_state state;
    struct exchange *exchange; /* Holds one reference. */
    struct buffer input;       /* Received, but not used yet. */
    struct bytes view;         /* While advancing: the unused part of input. */
    bool advancing, is_paused, has_ended;
    bool is_admin;      /* It came through the socket of the local administrator. */
    bool has_begun;     /* The first byte of a head was received. */
    bool has_long_head; /* It holds the memory of a head over HEAD_LONG. */
    bool is_used;       /* It has had a request. */
    bool is_cut;        /* The request's body will stay incomplete. */
    unsigned n_drained; /* Calls of drained_cb in this turn of the loop. */
    bool has_turn;      /* Its file may continue: see connection_has_turn(). */
    size_t dropped;
    uint64_t deadline_ms;       /* For the current state; 0: none. */
    uint64_t write_deadline_ms; /* 0: nothing is queued. */
    uint64_t written;           /* Bytes given to the stream. */
    uint64_t flushed;           /* Part of written that was sent to the kernel by the last sweep. */
    uint64_t received, moved;   /* Bytes received; bytes transferred both ways by the last sweep. */
    unsigned slow_sweeps;       /* Consecutive sweeps with almost no progress. */
    /* When it last made progress, and the value of moved then (node/http/transfers.h). */
    uint64_t progress_ms, progress_moved;
    uint64_t
        active_ms;    /* When it was opened, or last had a request of a push or pull (uv_now()). */
    struct host peer; /* The stream's address, as node/http/network.c has read it. */
    bool has_peer;
    uint64_t account;         /* The caller of its last request with a login. */
    uint64_t long_head_owner; /* Only valid with has_long_head. */
    struct known_login login;
    bool may_have_certificate;             /* The client was asked for one. */
    struct certificate_login *certificate; /* The login it gives; NULL: unknown. */
};

enum body_state {
    BODY_UNREAD,  /* The handler has not requested it yet. */
    BODY_WHOLE,   /* Collected for body_cb. */
    BODY_STREAM,  /* Passed to the sink. */
    BODY_FINISHED /* Delivered, or given up. */
};

/* A name that a request uses for a repository. */
struct request_name {
    struct request_name *next;
    char used[NAME_MAX_SIZE + 1];
    struct name_resolution resolution;
    bool is_other; /* From the query or the body, and the request depends on its meaning. */
};

struct exchange {
    struct connection *connection; /* NULL: the client is gone. */
    struct worker *worker;
    unsigned references;
    /* While this is set, another thread uses the exchange (node/http/background.h). */
    struct background_job *background;
    bool has_background_view; /* That job runs in a view. */
    bool is_internal;
    /* These three are copied from the listener, because the connection may go at any time. */
    bool has_tls;
    const char *listen_address;
    const char *prefix; /* See proxied_prefix(). */
    uint64_t peer_node;
    struct http_message message;
    struct route_match match;
    struct request_name *names;       /* All that were resolved, the newest first; owned. */
    const struct request_name *named; /* The route's, one of them; NULL: it has none. */
    enum remote_state remote; /* The remote state of match.repository; see exchange_serve_from(). */
    char *mirror_path;        /* The path below /mirror/ on a mirror's port; owned. */
    char *dry_run_path;       /* The route's path, if this is a dry run; owned. */
    json_t *preview;          /* See dry_run_add(); NULL: nothing. */
    bool is_mirror;           /* Requested below /mirror/. */
    bool is_settled;          /* http_listener_options.settle has had its answers. */
    bool has_asked_upstream;  /* The same for ask_upstream, since the name was resolved. */
    bool has_stale_right;     /* See exchange_has_stale_right(). */
    bool shows_repository;    /* The refusal may name it: node/http/hidden_names.h. */
    /* See node/http/view.h. */
    unsigned n_views;
    enum freshness freshness; /* That this request has waited for... */
    uint64_t reached_index;   /* ...and the index. */
    bool accepts_stale;
    bool is_cut_off; /* It is answered from an old state, which the client has not asked for. */
    void (*view_cb)(struct exchange *exchange);
    exchange_body_cb fresh_body_cb;
    struct identity identity;
    struct login_check *check;                   /* Set while a password is checked. */
    void (*login_cb)(struct exchange *exchange); /* Called afterwards; NULL: the route's handler. */
    uint64_t login_revision;                     /* See exchange_log_in_as(). */
    bool has_key;                                /* The login was a key. */
    uint8_t key[32];                             /* The hash of that key. */
    struct token token;                          /* The client's token, if any. */
    json_t *job;                                 /* See exchange_job(); of a password. */
    bool has_bad_token;
    struct credential credential; /* See node/http/caller.h, as for the next three. */
    struct buffer rights;         /* Those that were relied on; none for GET and HEAD. */
    bool is_admitted, has_proposed;
    uint64_t settings_seen; /* See exchange_expect_settings(). */
    struct buffer owners;   /* See exchange_state_owner(). */
    /* The log index and time of the last check, or of the request's start. */
    uint64_t checked_index, checked_ms;
    struct access_refresh refresh;
    bool is_refreshed;         /* A refusal is reconsidered at most once. */
    struct log_origin request; /* The id is never empty. */
    uint64_t started_ms;
    uint64_t received; /* Received bytes of the body. */
    bool is_recorded;  /* See node/http/record.h... */
    char why[200];     /* ...and exchange_record_why(). */
    bool has_share;    /* See node/http/request_share.h. */
    bool is_paced;     /* See node/http/fair.h, as for the next two. */
    unsigned sending_class;
    struct list waiting; /* Only valid while a file is being sent. */
    struct list turn;    /* While turn_step waits: see node/http/turns.h. */
    void (*turn_step)(struct exchange *exchange);
    struct room_wait wait;

    enum body_state body_state;
    exchange_body_cb body_cb;
    struct exchange_sink sink;
    struct buffer body;
    size_t body_held;      /* The memory that is counted for the body... */
    uint64_t body_account; /* ...for this account. */
    bool has_overdraft;    /* See node/http/body_memory.h. */
    bool is_paused;

    struct buffer headers; /* The response's headers. */
    unsigned status;
    /* Announced size of the response's body; -1: chunked or until the connection ends. */
    int64_t length;
    uint64_t sent; /* Queued bytes of it. */
    bool is_started, is_ended, must_close;
    void (*drained_cb)(struct exchange *exchange);
    struct file_send *file; /* File being sent. */

    void *data;
    void (*destroy)(void *data);
};

#endif
