#ifndef NODE_CLUSTER_ACME_ORDER_H
#define NODE_CLUSTER_ACME_ORDER_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/files/operator_file.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/retry.h"

#include <jansson.h>
#include <stdint.h>
#include <uv.h>

/* One order of a certificate (RFC 8555), with http-01 challenges: any member answers those, with
 * the thumbprint of the account's key (node/api/certificates/challenge.c). Runs on one worker's
 * loop.
 *
 *   directory --> account --> order --> each authorization --> finalize --> certificate
 *                               ^            |      ^
 *                               +- all valid +      +-- challenge, then poll
 *
 * A step is repeated after a failure that may pass.
 *
 * Or only the question when to renew a certificate (RFC 9773): directory --> advice. */

constexpr unsigned ORDER_URL_MAX = 512;

enum order_step {
    ORDER_DIRECTORY,
    ORDER_ADVICE,
    ORDER_ACCOUNT,
    ORDER_NEW,
    ORDER_POLL, /* Read the order itself. */
    ORDER_AUTHORIZATION,
    ORDER_CHALLENGE,
    ORDER_FINALIZE,
    ORDER_CERTIFICATE,
};

/* Borrowed until the end. */
struct order_options {
    struct outbound *outbound;
    uv_timer_t *timer; /* The order uses its data until it ends. */
    const char *directory, *names, *email;
    const char *ca_file;                 /* "": the system's CAs. */
    const char *secret_id, *secret_file; /* For jws_bind(); "": not required. */
    const char *profile;                 /* "": the authority's default. */
    const char *held_id; /* jws_certificate_id() of the certificate to renew; "": none. */
    bool only_asks;      /* For advice about held_id; that needs no account_key. */
    struct bytes account_key;
};

/* The result of the order. */
struct order_end {
    enum error error;
    struct reason why;       /* A clause: "it answered ...". */
    uint64_t pause_ms;       /* The authority wants no such request before this; 0: unknown. */
    struct bytes chain, key; /* PEM. */
    const json_t *advice;    /* With only_asks: the answer; NULL: this authority gives none. */
};

struct order {
    struct order_options options;
    void (*done)(struct order *order, const struct order_end *end);
    /* Runs after each poll while the authority cannot validate a name. The order goes on. */
    void (*delayed)(struct order *order, const char *why);
    /* Private. */
    struct outbound_request request;
    struct file_read secret_read;
    struct file_copy secret;
    struct buffer payload, body, key;
    struct bytes sent;
    enum order_step step;
    bool wants_nonce;       /* The request under way only fetches a nonce for the step. */
    uint64_t challenged_ms; /* When the challenge was first sent (monotonic), or 0. */
    struct reason delay;    /* Why the current name is not validated yet, or "". */
    struct retry retry;     /* For the current step. */
    bool replaces;          /* The order names held_id. */
    unsigned refused_nonces;
    uint64_t deadline_ms;
    json_t *authorizations;
    size_t authorization;
    char nonce[ORDER_URL_MAX], url[ORDER_URL_MAX], new_nonce[ORDER_URL_MAX];
    char new_account[ORDER_URL_MAX], new_order[ORDER_URL_MAX], account[ORDER_URL_MAX];
    char order[ORDER_URL_MAX], finalize[ORDER_URL_MAX];
};

/* Start it, with options and done set. done runs once, unless the order is cancelled. */
void order_begin(struct order *order);
/* Call it only while the order is under way. */
void order_cancel(struct order *order);

#endif
