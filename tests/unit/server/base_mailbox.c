/* Tasks from several threads run on the loop, each once and those of one thread in their order. */

#include "base/mailbox.h"
#include "tests/lib/test.h"

constexpr unsigned THREADS = 4;
constexpr unsigned TASKS = 20000;

struct numbered {
    struct task task; /* First. */
    unsigned thread, number;
};

static struct mailbox mailbox;
static struct numbered tasks[THREADS][TASKS];
static unsigned next[THREADS], n_run;
static bool is_closed;

static void closed_cb(struct mailbox *closed)
{
    is_closed = closed == &mailbox;
}

static void numbered_run(struct task *task)
{
    const struct numbered *numbered = (struct numbered *)(void *)task;

    assert_int_equal(numbered->number, next[numbered->thread]);
    next[numbered->thread]++;
    /* At once, though whoever posted it may not be back from there. */
    if (++n_run == THREADS * TASKS) {
        mailbox_close(&mailbox, closed_cb);
    }
}

static void post_all(void *data)
{
    struct numbered *mine = data;

    for (unsigned i = 0; i < TASKS; i++) {
        mailbox_post(&mailbox, &mine[i].task);
    }
}

static void test_mailbox__each_task_runs_once_and_in_order(void **)
{
    uv_thread_t threads[THREADS];
    uv_loop_t loop;

    assert_int_equal(uv_loop_init(&loop), 0);
    mailbox_init(&mailbox, &loop);
    for (unsigned i = 0; i < THREADS; i++) {
        for (unsigned k = 0; k < TASKS; k++) {
            tasks[i][k] = (struct numbered){{.run = numbered_run}, i, k};
        }
    }
    for (unsigned i = 0; i < THREADS; i++) {
        assert_int_equal(uv_thread_create(&threads[i], post_all, tasks[i]), 0);
    }
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0); /* Until the mailbox is closed. */
    assert_true(is_closed);
    assert_int_equal(n_run, THREADS * TASKS);
    for (unsigned i = 0; i < THREADS; i++) {
        assert_int_equal(uv_thread_join(&threads[i]), 0);
    }
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mailbox__each_task_runs_once_and_in_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
