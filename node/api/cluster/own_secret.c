#include "node/api/cluster/own_secret.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/cluster/shared_secret.h"
#include "node/core/config.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"

#include <stdatomic.h>
#include <stdlib.h>

#define TELL_MS 60000

struct reading {
    struct pool_work work;
    struct exchange *exchange;
    const char *path;
    own_secret_cb cb;
    void *data;
    char secret[SHARED_SECRET_MAX + 1];
};

/* Strangers cause reads, and must not fill the log. */
static bool may_tell(void)
{
    static _Atomic uint64_t next_ms;
    uint64_t now_ms = clock_monotonic_ms(), due_ms = next_ms;

    return now_ms >= due_ms && atomic_compare_exchange_strong(&next_ms, &due_ms, now_ms + TELL_MS);
}

static void read_run(struct pool_work *work)
{
    struct reading *reading = container_of(work, struct reading, work);
    struct reason why = {""};
    enum error error = shared_secret_read(reading->path, reading->secret, &why);

    if (error != OK && error != ERROR_NOT_FOUND && may_tell()) {
        LOG_WARN("nodes cannot join through this node with join.secret_file: %s", why.text);
    }
}

static void read_done(struct pool_work *work)
{
    struct reading *reading = container_of(work, struct reading, work);

    reading->cb(reading->exchange, reading->secret[0] != '\0' ? reading->secret : NULL,
                reading->data);
    exchange_release(reading->exchange);
    memory_wipe(reading->secret, sizeof reading->secret);
    free(reading);
}

void own_secret_read(struct exchange *exchange, own_secret_cb cb, void *data)
{
    struct worker *worker = exchange_worker(exchange);
    const char *path = worker->self->config->join_secret_file;
    struct reading *reading;

    if (path[0] == '\0') {
        cb(exchange, NULL, data);
        return;
    }
    reading = memory_zero(sizeof *reading);
    *reading = (struct reading){.exchange = exchange, .path = path, .cb = cb, .data = data};
    exchange_hold(exchange);
    pool_start(&worker->loop, &reading->work, read_run, read_done);
}
