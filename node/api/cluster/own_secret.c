#include "node/api/cluster/own_secret.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/cluster/shared_secret.h"
#include "node/core/config.h"
#include "node/core/files/operator_file.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"

#include <stdatomic.h>
#include <stdlib.h>

constexpr int TELL_MS = 60000;

struct reading {
    struct file_read read;
    struct exchange *exchange;
    const char *path;
    own_secret_cb cb;
    void *data;
};

/* Strangers cause reads, and must not fill the log. */
static bool may_tell(void)
{
    static _Atomic uint64_t next_ms;
    uint64_t now_ms = clock_monotonic_ms(), due_ms = next_ms;

    return now_ms >= due_ms && atomic_compare_exchange_strong(&next_ms, &due_ms, now_ms + TELL_MS);
}

static void read_cb(struct file_read *read, struct file_copy *copy)
{
    struct reading *reading = container_of(read, struct reading, read);
    char secret[SHARED_SECRET_MAX + 1];
    struct reason why = {""};
    enum error error = shared_secret_parse(copy, reading->path, secret, &why);

    if (error != OK && error != ERROR_NOT_FOUND && may_tell()) {
        LOG_WARN("nodes cannot join through this node with join.secret_file: %s", why.text);
    }
    reading->cb(reading->exchange, error == OK ? secret : NULL, reading->data);
    exchange_release(reading->exchange);
    memory_wipe(secret, sizeof secret);
    free(reading);
}

void own_secret_read(struct exchange *exchange, own_secret_cb cb, void *data)
{
    struct worker *worker = exchange_worker(exchange);
    const char *path = worker->self->config->join_secret_file;
    const struct operator_file file = {
        .kind = FILE_SECRET, .name = path, .limit = SHARED_SECRET_FILE_MAX};
    struct reading *reading;

    if (path[0] == '\0') {
        cb(exchange, NULL, data);
        return;
    }
    reading = memory_zero(sizeof *reading);
    *reading = (struct reading){.exchange = exchange, .path = path, .cb = cb, .data = data};
    exchange_hold(exchange);
    file_read_start(&worker->loop, &reading->read, &file, read_cb);
}
