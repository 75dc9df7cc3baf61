#include "node/download/growing_file.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

struct growing_file {
    int fd; /* -1: not open yet. Set before the first advance, which makes it visible to readers. */
    uint64_t size;
    uv_mutex_t lock; /* Protects the fields below. */
    unsigned references;
    uint64_t readable, consumed;
    enum error error;
    struct reason why;
    struct list waiting;
};

struct growing_file *growing_file_create(uint64_t size)
{
    struct growing_file *growing = memory_zero(sizeof *growing);

    PRE(size > 0);
    growing->fd = -1;
    growing->size = size;
    growing->references = 1;
    list_init(&growing->waiting);
    CHECK(uv_mutex_init(&growing->lock) == 0);
    return growing;
}

void growing_file_hold(struct growing_file *growing)
{
    uv_mutex_lock(&growing->lock);
    growing->references++;
    uv_mutex_unlock(&growing->lock);
}

void growing_file_release(struct growing_file *growing)
{
    bool is_last;

    uv_mutex_lock(&growing->lock);
    is_last = --growing->references == 0;
    uv_mutex_unlock(&growing->lock);
    if (is_last) {
        PRE(list_is_empty(&growing->waiting)); /* Each waiting reader has a reference. */
        uv_mutex_destroy(&growing->lock);
        if (growing->fd >= 0) {
            close(growing->fd);
        }
        free(growing);
    }
}

int growing_file_fd(const struct growing_file *growing)
{
    return growing->fd;
}

int growing_file_read(const struct growing_file *growing, uint64_t offset, uint8_t *out,
                      size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = pread(growing->fd, out + done, size - done, (off_t)(offset + done));

        if (n > 0) {
            done += (size_t)n;
        } else if (n == 0 || errno != EINTR) {
            return n == 0 ? EIO : errno;
        }
    }
    return 0;
}

enum error growing_file_poll(struct growing_file *growing, uint64_t *readable, struct reason *why)
{
    enum error error;

    uv_mutex_lock(&growing->lock);
    error = growing->error;
    *readable = error == OK ? growing->readable : 0;
    if (error != OK && why != NULL) {
        *why = growing->why;
    }
    uv_mutex_unlock(&growing->lock);
    return error;
}

void growing_file_consume(struct growing_file *growing, uint64_t offset)
{
    uv_mutex_lock(&growing->lock);
    growing->consumed = offset > growing->consumed ? offset : growing->consumed;
    uv_mutex_unlock(&growing->lock);
}

uint64_t growing_file_consumed(struct growing_file *growing)
{
    uint64_t consumed;

    uv_mutex_lock(&growing->lock);
    consumed = growing->consumed;
    uv_mutex_unlock(&growing->lock);
    return consumed;
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void reader_run(struct task *task)
{
    struct growing_file_reader *reader = container_of(task, struct growing_file_reader, task);
    struct growing_file *growing = reader->growing;

    reader->cb(reader); /* May free the reader. */
    growing_file_release(growing);
}

/* Call with the lock held. Posting a task takes no other lock of this module. */
static void growing_file_wake(struct growing_file *growing, bool is_stir)
{
    LIST_FOR_EACH (item, &growing->waiting) {
        struct growing_file_reader *reader = container_of(item, struct growing_file_reader, link);

        if (growing->error != OK || growing->readable > reader->offset ||
            (is_stir && reader->is_stirred)) {
            list_remove(&reader->link);
            mailbox_post(reader->mailbox, &reader->task);
        }
    }
}

void growing_file_wait(struct growing_file *growing, struct growing_file_reader *reader,
                       uint64_t offset, struct mailbox *mailbox,
                       void (*cb)(struct growing_file_reader *reader))
{
    PRE(offset < growing->size);
    reader->growing = growing;
    reader->offset = offset;
    reader->mailbox = mailbox;
    reader->cb = cb;
    reader->task.run = reader_run;
    uv_mutex_lock(&growing->lock);
    growing->references++;
    if (growing->error != OK || growing->readable > offset) {
        mailbox_post(mailbox, &reader->task);
    } else {
        list_append(&growing->waiting, &reader->link);
    }
    uv_mutex_unlock(&growing->lock);
}

void growing_file_open(struct growing_file *growing, int fd)
{
    PRE(growing->fd < 0 && fd >= 0);
    growing->fd = fd;
}

bool growing_file_is_open(const struct growing_file *growing)
{
    return growing->fd >= 0;
}

void growing_file_advance(struct growing_file *growing, uint64_t readable)
{
    PRE(readable <= growing->size && growing->fd >= 0);
    uv_mutex_lock(&growing->lock);
    if (readable > growing->readable && growing->error == OK) {
        growing->readable = readable;
        growing_file_wake(growing, false);
    }
    uv_mutex_unlock(&growing->lock);
}

void growing_file_notify(struct growing_file *growing)
{
    uv_mutex_lock(&growing->lock);
    growing_file_wake(growing, true);
    uv_mutex_unlock(&growing->lock);
}

static void break_unless(struct growing_file *growing, bool spares_complete, enum error error,
                         const struct reason *why)
{
    PRE(error != OK);
    uv_mutex_lock(&growing->lock);
    if (growing->error == OK && !(spares_complete && growing->readable == growing->size)) {
        growing->error = error;
        growing->why = *why;
        growing_file_wake(growing, false);
    }
    uv_mutex_unlock(&growing->lock);
}

void growing_file_break(struct growing_file *growing, enum error error, const struct reason *why)
{
    break_unless(growing, true, error, why);
}

/* A hole would read as zeros, but a read past the end fails. */
void growing_file_discard(struct growing_file *growing, enum error error, const struct reason *why)
{
    break_unless(growing, false, error, why);
    CHECK(growing->fd < 0 || ftruncate(growing->fd, 0) == 0);
}
