#include "node/s3/key_file.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/core/secret_file.h"
#include "node/core/secret_program.h"
#include "node/s3/keys.h"

#include <stdlib.h>

#define AGAIN_MS 1000

struct key_file {
    uv_timer_t timer;
    struct pool_work work;
    char *path;
    void (*read_cb)(void *data);
    void *data;
    struct key_file_copy last;
    struct key_file_copy next; /* It belongs to the pool while is_reading. */
    bool has_last, is_reading, is_closed;
};

static void closed_cb(uv_handle_t *timer)
{
    struct key_file *file = timer->data;

    secret_release(&file->last.text);
    free(file->path);
    free(file);
}

static void timer_cb(uv_timer_t *timer)
{
    key_file_read(timer->data);
}

static void read_run(struct pool_work *work)
{
    struct key_file *file = container_of(work, struct key_file, work);
    struct key_file_copy *copy = &file->next;

    *copy = (struct key_file_copy){.is_program = secret_program_is(file->path)};
    if (!copy->is_program) {
        copy->error = secret_file_read("", file->path, S3_KEYS_TEXT_MAX, &copy->text, &copy->why);
    }
}

static void read_done(struct pool_work *work)
{
    struct key_file *file = container_of(work, struct key_file, work);

    secret_release(&file->last.text);
    file->last = file->next;
    file->has_last = true;
    file->is_reading = false;
    if (file->is_closed) {
        uv_close((uv_handle_t *)&file->timer, closed_cb);
        return;
    }
    CHECK(uv_timer_start(&file->timer, timer_cb, AGAIN_MS, 0) == 0);
    file->read_cb(file->data);
}

void key_file_read(struct key_file *file)
{
    if (!file->is_reading) {
        file->is_reading = true;
        pool_start(file->timer.loop, &file->work, read_run, read_done);
    }
}

const struct key_file_copy *key_file_last(const struct key_file *file)
{
    return file->has_last ? &file->last : NULL;
}

struct key_file *key_file_open(uv_loop_t *loop, const char *path, void (*read_cb)(void *data),
                               void *data)
{
    struct key_file *file = memory_zero(sizeof *file);

    file->path = memory_string(path);
    file->read_cb = read_cb;
    file->data = data;
    CHECK(uv_timer_init(loop, &file->timer) == 0);
    file->timer.data = file;
    uv_unref((uv_handle_t *)&file->timer);
    return file;
}

void key_file_close(struct key_file *file)
{
    if (file == NULL) {
        return;
    }
    file->is_closed = true;
    if (!file->is_reading) {
        uv_close((uv_handle_t *)&file->timer, closed_cb);
    }
}
