/* An eventfd, not uv_async_t: a loop woken by uv_async_t spins until the sender has returned from
 * the system call that woke it. On a busy machine that is a large part of the cost of a request
 * through the control thread. */

#include "base/mailbox.h"

#include "base/assert.h"
#include "base/turn_cause.h"

#include <errno.h>
#include <sched.h>
#include <stddef.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void mailbox_poll_cb(uv_poll_t *poll, int status, int events)
{
    struct mailbox *mailbox = container_of(poll, struct mailbox, poll);
    struct task *task;
    uint64_t rings;

    CHECK(status == 0 && (events & UV_READABLE) != 0);
    if (read(mailbox->bell, &rings, sizeof rings) < 0) {
        CHECK(errno == EAGAIN || errno == EINTR);
    }
    uv_mutex_lock(&mailbox->lock);
    task = mailbox->first;
    mailbox->first = NULL;
    mailbox->last = &mailbox->first;
    uv_mutex_unlock(&mailbox->lock);
    while (task != NULL) {
        struct task *next = task->next;

        task->next = NULL;
        (void)turn_set_cause(TURN_OTHER); /* From here on, other threads can see a stuck task. */
        task->run(task);
        task = next;
    }
}

void mailbox_init(struct mailbox *mailbox, uv_loop_t *loop)
{
    CHECK(uv_mutex_init(&mailbox->lock) == 0);
    atomic_init(&mailbox->posting, 0);
    mailbox->bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    CHECK(mailbox->bell >= 0);
    CHECK(uv_poll_init(loop, &mailbox->poll, mailbox->bell) == 0);
    CHECK(uv_poll_start(&mailbox->poll, UV_READABLE, mailbox_poll_cb) == 0);
    mailbox->first = NULL;
    mailbox->last = &mailbox->first;
}

void mailbox_post(struct mailbox *mailbox, struct task *task)
{
    const uint64_t one = 1;
    bool is_first;

    PRE(task->run != NULL);
    atomic_fetch_add(&mailbox->posting, 1);
    task->next = NULL;
    uv_mutex_lock(&mailbox->lock);
    is_first = mailbox->first == NULL;
    *mailbox->last = task;
    mailbox->last = &task->next;
    uv_mutex_unlock(&mailbox->lock);
    if (is_first) { /* Otherwise another thread has rung, or is about to. */
        while (write(mailbox->bell, &one, sizeof one) < 0) {
            CHECK(errno == EINTR);
        }
    }
    atomic_fetch_sub(&mailbox->posting, 1); /* The mailbox may be gone from here on. */
}

static void mailbox_close_cb(uv_handle_t *handle)
{
    struct mailbox *mailbox = container_of((uv_poll_t *)handle, struct mailbox, poll);

    while (atomic_load(&mailbox->posting) > 0) { /* Its task has run, but it has not rung yet. */
        (void)sched_yield();
    }
    close(mailbox->bell);
    uv_mutex_destroy(&mailbox->lock);
    if (mailbox->closed_cb != NULL) {
        mailbox->closed_cb(mailbox);
    }
}

void mailbox_close(struct mailbox *mailbox, void (*closed_cb)(struct mailbox *mailbox))
{
    mailbox->closed_cb = closed_cb;
    uv_close((uv_handle_t *)&mailbox->poll, mailbox_close_cb);
}
