#ifndef NODE_CLUSTER_MEMBER_CALLS_H
#define NODE_CLUSTER_MEMBER_CALLS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Sends one request to several members at once, and blocks until all have ended. Unlike
 * node/core/peers/peers.h, it needs neither a loop nor a catalog, so it also reaches the members of
 * a cluster that this node has left. */

struct member_call {
    uint64_t id; /* 0: any member. */
    char name[64];
    char address[80]; /* The data address. */
    /* The results. */
    json_t *answer; /* The object in a response with 200, or else NULL. */
    long status;    /* 0: there was no response. */
    /* Something runs at the address whose certificate is not that of this member. */
    bool is_foreign;
    struct reason why; /* Why there is no answer. */
};

struct member_request {
    const char *cluster; /* The members' cluster, */
    struct bytes cas;    /* and its CAs in PEM. */
    /* The data directory whose certificate this side presents. NULL presents none. */
    const char *directory;
    const char *path;
    struct bytes body; /* JSON for a POST. If it is empty, the request is a GET. */
    uint64_t timeout_ms;
};

/* n is at most MEMBERS_MAX. It replaces the results of an earlier run, so the calls must begin as
 * zeros. Call member_calls_release() at the end. */
void member_calls_run(const struct member_request *request, struct member_call *calls, size_t n);
void member_calls_release(struct member_call *calls, size_t n);

#endif
