#include "node/serve/stop_guard.h"

#include "base/assert.h"
#include "base/disk_watch.h"
#include "base/log.h"
#include "base/log_writer.h"
#include "base/memory.h"

#include <dirent.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

constexpr unsigned LOOK_MS = 250;

struct stop_guard {
    struct disk_watch *_Atomic watch; /* NULL until the node serves. */
    uv_thread_t thread;
    uv_loop_t loop;
    uv_signal_t terminate, interrupt;
    uv_timer_t look; /* Runs from the first signal on. */
    uv_async_t closing;
};

/* The kernel cannot end a thread that waits for a hung disk, and the process keeps its sockets
 * until the last thread has ended. Clients would connect to a port where nobody answers. A client
 * that is blocked in sending does not notice a shutdown, so TCP sockets are reset by a
 * connect() to AF_UNSPEC. Both calls fail for everything but sockets. */
static void shut_down_sockets(void)
{
    static const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};
    DIR *descriptors = opendir("/proc/self/fd");
    const struct dirent *entry;

    if (descriptors == NULL) {
        return;
    }
    while ((entry = readdir(descriptors)) != NULL) {
        int fd = (int)strtol(entry->d_name, NULL, 10);

        if (fd > STDERR_FILENO && connect(fd, &nowhere, sizeof nowhere) != 0) {
            (void)shutdown(fd, SHUT_RDWR);
        }
    }
    closedir(descriptors);
}

[[noreturn]] static void end_now(int code)
{
    log_writer_flush();
    shut_down_sockets();
    _exit(code);
}

static void look_cb(uv_timer_t *look)
{
    struct stop_guard *guard = look->loop->data;
    uint64_t wait_ms = disk_watch_look(atomic_load(&guard->watch)).wait_ms;

    if (wait_ms >= STOP_GUARD_DISK_MS) {
        LOG_ERROR("cannot stop cleanly, because the disk has not responded for %" PRIu64
                  " s. Exiting now: no acknowledged data is lost, but clients must repeat their "
                  "unfinished uploads",
                  wait_ms / 1000);
        end_now(EXIT_FAIL_STOP);
    }
}

/* Process 1 of a container cannot die of a signal, so it exits with the code that a shell shows. */
[[noreturn]] static void die_of(int number)
{
    (void)signal(number, SIG_DFL);
    (void)raise(number);
    _exit(128 + number);
}

static void signal_cb(uv_signal_t *signal, int number)
{
    struct stop_guard *guard = signal->loop->data;

    if (atomic_load(&guard->watch) == NULL) {
        die_of(number);
    }
    if (uv_is_active((uv_handle_t *)&guard->look)) {
        LOG_WARN("second signal %d: exiting immediately", number);
        end_now(128 + number);
    }
    CHECK(uv_timer_start(&guard->look, look_cb, 0, LOOK_MS) == 0);
}

static void closing_cb(uv_async_t *closing)
{
    struct stop_guard *guard = closing->loop->data;

    uv_close((uv_handle_t *)&guard->terminate, NULL);
    uv_close((uv_handle_t *)&guard->interrupt, NULL);
    uv_close((uv_handle_t *)&guard->look, NULL);
    uv_close((uv_handle_t *)closing, NULL);
}

static void mask_signals(int how)
{
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    CHECK(pthread_sigmask(how, &signals, NULL) == 0);
}

static void guard_main(void *data)
{
    struct stop_guard *guard = data;

    mask_signals(SIG_UNBLOCK);
    CHECK(uv_run(&guard->loop, UV_RUN_DEFAULT) == 0);
}

struct stop_guard *stop_guard_open(void)
{
    struct stop_guard *guard = memory_zero(sizeof *guard);

    mask_signals(SIG_BLOCK);
    CHECK(uv_loop_init(&guard->loop) == 0);
    guard->loop.data = guard;
    CHECK(uv_signal_init(&guard->loop, &guard->terminate) == 0);
    CHECK(uv_signal_init(&guard->loop, &guard->interrupt) == 0);
    CHECK(uv_timer_init(&guard->loop, &guard->look) == 0);
    CHECK(uv_async_init(&guard->loop, &guard->closing, closing_cb) == 0);
    CHECK(uv_signal_start(&guard->terminate, signal_cb, SIGTERM) == 0);
    CHECK(uv_signal_start(&guard->interrupt, signal_cb, SIGINT) == 0);
    CHECK(uv_thread_create(&guard->thread, guard_main, guard) == 0);
    return guard;
}

void stop_guard_arm(struct stop_guard *guard, struct disk_watch *watch)
{
    atomic_store(&guard->watch, watch);
}

void stop_guard_close(struct stop_guard *guard)
{
    CHECK(uv_async_send(&guard->closing) == 0);
    CHECK(uv_thread_join(&guard->thread) == 0);
    CHECK(uv_loop_close(&guard->loop) == 0);
    free(guard);
    mask_signals(SIG_UNBLOCK);
}
