#include "node/core/peers/curl_loop.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/peers/dial.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

struct watched_socket {
    uv_poll_t poll;
    struct curl_loop *curl;
    curl_socket_t fd;
    int duplicate; /* Polled in the place of fd, or -1. */
};

static void handle_closed(struct curl_loop *curl)
{
    CHECK(curl->n_handles > 0);
    if (--curl->n_handles == 0) {
        curl_global_cleanup();
        curl->closed(curl);
    }
}

/* --- transfers that are connecting ------------------------------------------------------------ */

static void step_cb(uv_timer_t *timer);

static void plan_step(struct curl_loop *curl)
{
    if (!list_is_empty(&curl->connecting) && !uv_is_active((uv_handle_t *)&curl->step_timer)) {
        uv_timer_start(&curl->step_timer, step_cb, dial_step_ms(&curl->connecting), 0);
    }
}

static void after_action(struct curl_loop *curl)
{
    plan_step(curl);
    curl->moved(curl);
}

void curl_loop_dial(struct curl_loop *curl, struct dial *dial)
{
    dial_start(dial, curl->multi, &curl->connecting);
    plan_step(curl);
}

static void step_cb(uv_timer_t *timer)
{
    struct curl_loop *curl = container_of(timer, struct curl_loop, step_timer);
    int running;

    dial_step(&curl->connecting);
    if (!list_is_empty(&curl->connecting)) {
        /* No other function runs a transfer that has neither a socket nor a timer that is due. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
        curl_multi_socket_all(curl->multi, &running);
#pragma GCC diagnostic pop
        after_action(curl);
    }
}

/* --- sockets ---------------------------------------------------------------------------------- */

static void socket_close_cb(uv_handle_t *handle)
{
    struct watched_socket *socket = container_of((uv_poll_t *)handle, struct watched_socket, poll);
    struct curl_loop *curl = socket->curl;

    free(socket);
    handle_closed(curl);
}

static void poll_cb(uv_poll_t *poll, int status, int events)
{
    struct watched_socket *socket = container_of(poll, struct watched_socket, poll);
    struct curl_loop *curl = socket->curl;
    int flags = (status < 0 ? CURL_CSELECT_ERR : 0) | (events & UV_READABLE ? CURL_CSELECT_IN : 0) |
                (events & UV_WRITABLE ? CURL_CSELECT_OUT : 0);
    int running;

    curl_multi_socket_action(curl->multi, socket->fd, flags, &running);
    after_action(curl);
}

/* When libcurl 7.88 gives up a socket that is still connecting, it closes it first and says so
 * afterwards, and not through CURLOPT_CLOSESOCKETFUNCTION. By then the number may be another's. So
 * such a socket is polled through a duplicate, unless no descriptor is left. NULL: libuv refuses.
 */
static struct watched_socket *watch(struct curl_loop *curl, curl_socket_t fd,
                                    bool may_be_connecting)
{
    struct watched_socket *socket = memory_zero(sizeof *socket);
    int duplicate = may_be_connecting ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;

    if (uv_poll_init_socket(curl->loop, &socket->poll, duplicate >= 0 ? duplicate : fd) != 0) {
        if (duplicate >= 0) {
            close(duplicate);
        }
        free(socket);
        return NULL;
    }
    socket->curl = curl;
    socket->fd = fd;
    socket->duplicate = duplicate;
    curl->n_handles++;
    curl_multi_assign(curl->multi, fd, socket);
    return socket;
}

static void unwatch(struct watched_socket *socket)
{
    curl_multi_assign(socket->curl->multi, socket->fd, NULL);
    uv_close((uv_handle_t *)&socket->poll, socket_close_cb);
    if (socket->duplicate >= 0) {
        close(socket->duplicate);
    }
}

static int socket_cb(CURL *easy, curl_socket_t fd, int what, void *data, void *socket_data)
{
    struct curl_loop *curl = data;
    struct watched_socket *socket = socket_data;
    int events;

    if (curl->uses_socket != NULL) {
        curl->uses_socket(easy, fd, what != CURL_POLL_REMOVE);
    }
    if (socket != NULL && (what == CURL_POLL_REMOVE || socket->duplicate >= 0)) {
        unwatch(socket);
        socket = NULL;
    }
    if (what == CURL_POLL_REMOVE) {
        return 0;
    }
    if (socket == NULL) {
        socket = watch(curl, fd, what == CURL_POLL_OUT);
    }
    if (socket == NULL) {
        return -1;
    }
    events = (what & CURL_POLL_IN ? UV_READABLE : 0) | (what & CURL_POLL_OUT ? UV_WRITABLE : 0);
    return uv_poll_start(&socket->poll, events, poll_cb) == 0 ? 0 : -1;
}

/* --- the timer -------------------------------------------------------------------------------- */

static void timeout_cb(uv_timer_t *timer)
{
    struct curl_loop *curl = container_of(timer, struct curl_loop, timer);
    int running;

    curl_multi_socket_action(curl->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    after_action(curl);
}

static int timer_cb(CURLM *multi, long timeout_ms, void *data)
{
    struct curl_loop *curl = data;

    (void)multi;
    if (timeout_ms < 0) {
        uv_timer_stop(&curl->timer);
    } else {
        uv_timer_start(&curl->timer, timeout_cb, (uint64_t)timeout_ms, 0);
    }
    return 0;
}

/* --- life ------------------------------------------------------------------------------------- */

void curl_loop_open(struct curl_loop *curl, uv_loop_t *loop)
{
    CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK); /* Calls are counted. */
    curl->loop = loop;
    CHECK(uv_timer_init(loop, &curl->timer) == 0);
    CHECK(uv_timer_init(loop, &curl->step_timer) == 0);
    list_init(&curl->connecting);
    curl->n_handles = 2;
    curl->multi = curl_multi_init();
    CHECK(curl->multi != NULL);
    curl_multi_setopt(curl->multi, CURLMOPT_SOCKETFUNCTION, socket_cb);
    curl_multi_setopt(curl->multi, CURLMOPT_SOCKETDATA, curl);
    curl_multi_setopt(curl->multi, CURLMOPT_TIMERFUNCTION, timer_cb);
    curl_multi_setopt(curl->multi, CURLMOPT_TIMERDATA, curl);
}

static void timer_close_cb(uv_handle_t *handle)
{
    handle_closed(container_of((uv_timer_t *)handle, struct curl_loop, timer));
}

static void step_timer_close_cb(uv_handle_t *handle)
{
    handle_closed(container_of((uv_timer_t *)handle, struct curl_loop, step_timer));
}

void curl_loop_close(struct curl_loop *curl, void (*closed)(struct curl_loop *curl))
{
    curl->closed = closed;
    curl_multi_cleanup(curl->multi);
    curl->multi = NULL;
    uv_close((uv_handle_t *)&curl->timer, timer_close_cb);
    uv_close((uv_handle_t *)&curl->step_timer, step_timer_close_cb);
}
