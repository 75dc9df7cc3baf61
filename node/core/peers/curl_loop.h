#ifndef NODE_CORE_PEERS_CURL_LOOP_H
#define NODE_CORE_PEERS_CURL_LOOP_H

#include "base/list.h"

#include <curl/curl.h>
#include <uv.h>

/* libcurl's multi interface on a uv loop: its sockets and its timer. Embedded in its owner. */

struct dial;

struct curl_loop {
    CURLM *multi; /* NULL from curl_loop_close() on. */
    /* Called from the loop, outside libcurl's callbacks, to collect the finished transfers. */
    void (*moved)(struct curl_loop *curl);
    /* The transfer starts or stops using the socket. May be NULL. */
    void (*uses_socket)(CURL *easy, curl_socket_t fd, bool is_used);
    uv_loop_t *loop;
    /* Private. */
    struct list connecting;
    uv_timer_t timer, step_timer;
    unsigned n_handles;
    void (*closed)(struct curl_loop *curl);
};

/* Set the callbacks first. */
void curl_loop_open(struct curl_loop *curl, uv_loop_t *loop);
/* Starts a transfer (node/core/peers/dial.h). */
void curl_loop_dial(struct curl_loop *curl, struct dial *dial);
/* Call it only when no transfer is left. closed runs from the loop, and is the last use of curl. */
void curl_loop_close(struct curl_loop *curl, void (*closed)(struct curl_loop *curl));

#endif
