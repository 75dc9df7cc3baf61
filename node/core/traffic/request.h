#ifndef NODE_CORE_TRAFFIC_REQUEST_H
#define NODE_CORE_TRAFFIC_REQUEST_H

#include "base/bytes.h"
#include "node/core/route.h"

#include <stdint.h>

/* Facts about a finished request, for counters and lists of requests. */

struct log_origin;

/* Few, since they are a label of metrics with their own times and sizes. */
enum request_kind {
    KIND_PULL_MANIFEST, /* One for each pulled image. */
    KIND_PULL_BLOB,
    KIND_CHECK,         /* HEAD of a manifest or blob. */
    KIND_PUSH_MANIFEST, /* One for each pushed image. */
    KIND_PUSH_BLOB,
    KIND_LIST, /* Tags, repositories, referrers. */
    KIND_DELETE,
    KIND_LOGIN,
    KIND_API,
    KIND_HEALTH, /* Also metrics. */
    KIND_OTHER,
    REQUEST_KINDS
};

struct request_facts {
    const struct log_origin *origin; /* The request's id, and the client's address. */
    enum request_kind kind;
    struct bytes user, method, path, agent; /* path: without the query, which may hold secrets. */
    struct bytes digest;                    /* The digest of the answer's content; empty: none. */
    const char *why;                        /* The client's error message; "": none. */
    uint64_t peer;                          /* The member that forwarded or sent it; 0: a client. */
    unsigned status;                        /* 499: the client disconnected before the answer. */
    bool is_cut;                            /* The answer is incomplete. */
    uint64_t received, sent;                /* Sizes of the bodies. */
    uint64_t ms;
    uint64_t ended_ms; /* By the wall clock. */
};

/* route NULL: no route matched. */
enum request_kind request_kind_of(const struct route *route, enum http_method method);
/* "pull_manifest" */
const char *request_kind_name(enum request_kind kind);

#endif
