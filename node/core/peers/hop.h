#ifndef NODE_CORE_PEERS_HOP_H
#define NODE_CORE_PEERS_HOP_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "node/core/peers/curl_loop.h"

#include <stdint.h>

/* One HTTP request to one URL, without redirects, logins or retries. The rules of
 * node/core/peers/outbound.h decide whether the host is allowed; connections are reused. */

struct admin_route;
struct hop;
struct outbound_rules;

/* The hops of one owner, which embeds this and sets the public members before hops_open(). */
struct hops {
    const struct outbound_rules *rules;
    uint64_t header_ms; /* The longest wait for an answer, from the last byte sent. */
    uint64_t idle_ms;   /* The longest wait within an answer. */
    /* Asks the owner to call hops_kick() soon, from the loop. */
    void (*wake)(struct hops *hops);
    /* For the owner to read. */
    struct curl_loop curl;
    struct list all;
};

struct hop_events {
    /* With has_body: copy at most size bytes of the body from offset on, and return their number.
     * 0: none are at hand, and hop_resume() will follow. */
    size_t (*body)(struct hop *hop, void *data, uint64_t offset, uint8_t *out, size_t size);
    /* The answer's header is complete. May be NULL. */
    void (*header)(struct hop *hop, void *data);
    void (*piece)(struct hop *hop, void *data, struct bytes piece);
    /* The last event; hop is invalid afterwards. OK: the answer is complete, or hop_enough() was
     * called. ERROR_DENIED: the host is not allowed. ERROR_TIMEOUT, ERROR_UNAVAILABLE. */
    void (*done)(struct hop *hop, void *data, enum error error, const struct reason *why);
};

struct hop_ask {
    const char *url;
    struct admin_route *admin;  /* See struct dial_options. */
    const char *const *headers; /* "Name: value", ends with NULL. */
    bool is_head;
    const char *method; /* NULL: GET or HEAD. */
    bool has_body;
    uint64_t body_size;
    uint64_t header_ms;            /* 0: that of the hops. */
    const struct reason *no_proxy; /* Why it is refused if it needs the proxy; NULL: it is not. */
};

/* Copies everything in ask. Events are called from the loop; header and piece from inside libcurl,
 * but they may still call every function of this module. */
struct hop *hop_start(struct hops *hops, const struct hop_ask *ask, const struct hop_events *events,
                      void *data);
void hop_pause(struct hop *hop);
void hop_resume(struct hop *hop);
/* Skip the rest of the answer: done() follows with OK. Call it in an event. */
void hop_enough(struct hop *hop);
/* No more events are called, and the caller must not use hop any more. */
void hop_drop(struct hop *hop);

/* Valid from the header event to the end of done(); status 0: there was no answer. */
unsigned hop_status(const struct hop *hop);
/* In done(): was the host's certificate refused? */
bool hop_is_untrusted(const struct hop *hop);
/* Can the answer be an error page of this node's proxy? Without TLS, its refusals and failures look
 * like those of the host. */
bool hop_may_be_proxy_error(const struct hop *hop);
/* The value of the header, "" if it is missing; n: 0 for the first of several. */
const char *hop_header(const struct hop *hop, const char *name, size_t n);
int64_t hop_length(const struct hop *hop); /* -1: unknown. */
/* The pause that the header Retry-After asks for; 0: none. */
uint64_t hop_retry_after_ms(const struct hop *hop);

void hops_open(struct hops *hops, uv_loop_t *loop);
/* Perform the starts, resumes and ends that were recorded. */
void hops_kick(struct hops *hops);
/* Check the time limits: call it several times a second while there are hops. */
void hops_tick(struct hops *hops);
/* Drop all hops. closed runs from the loop, with &hops->curl. */
void hops_close(struct hops *hops, void (*closed)(struct curl_loop *curl));

#endif
