/* The order and the limits of background jobs and of claims of memory. */

#include "base/assert.h"
#include "base/background.h"
#include "tests/lib/test.h"

#include <semaphore.h>

constexpr size_t MIB = 1024 * 1024;

struct item {
    struct background_job job;
    sem_t may_end;
    bool has_run, saw_cancel, is_done;
};

static uv_loop_t loop;
static struct mailbox home;
static sem_t has_started;
static struct item items[BACKGROUND_JOBS + 4];

static void run(struct background_job *job)
{
    struct item *item = container_of(job, struct item, job);

    item->has_run = true;
    CHECK(sem_post(&has_started) == 0 && sem_wait(&item->may_end) == 0);
    CHECK(background_is_this_thread());
    item->saw_cancel = background_is_canceled();
}

static void done(struct background_job *job)
{
    container_of(job, struct item, job)->is_done = true;
}

static struct background_job *prepare(size_t i, uint64_t client)
{
    items[i] = (struct item){.job = {.client = client, .run = run, .done = done}};
    CHECK(sem_init(&items[i].may_end, 0, 0) == 0);
    return &items[i].job;
}

static bool start(size_t i, uint64_t client)
{
    return background_start(&home, prepare(i, client));
}

static void expect_start(size_t i)
{
    CHECK(sem_wait(&has_started) == 0);
    assert_true(items[i].has_run);
}

static void end(size_t i)
{
    CHECK(sem_post(&items[i].may_end) == 0);
    while (!items[i].is_done) {
        uv_run(&loop, UV_RUN_ONCE);
    }
}

/* Ends the first n jobs. The last is canceled first, so that no other starts meanwhile. */
static void cancel_all(size_t n)
{
    while (n-- > 0) {
        background_cancel(&items[n].job);
        end(n);
    }
    assert_int_equal(sem_trywait(&has_started), -1);
}

static void occupy_threads(uint64_t first_client)
{
    for (size_t i = 0; i < BACKGROUND_THREADS; i++) {
        assert_true(start(i, first_client + i));
        expect_start(i);
    }
}

static void test_background_start__clients_take_turns(void **)
{
    occupy_threads(10);
    assert_true(start(3, 10) && start(4, 10) && start(5, 20));
    end(0);
    expect_start(5); /* It passes the older jobs of the client that has had its turn. */
    end(5);
    expect_start(3);
    end(1);
    expect_start(4);
    end(2);
    end(3);
    end(4);
}

static void test_background_start__leaves_threads_for_others(void **)
{
    assert_true(start(0, BACKGROUND_VISITORS));
    expect_start(0);
    assert_true(start(1, BACKGROUND_VISITORS) && start(2, 10));
    expect_start(2);
    assert_true(start(3, 10));
    expect_start(3);
    assert_true(start(4, 10));
    end(0);
    expect_start(1);
    end(1);
    assert_true(start(5, 20) && start(6, 20));
    expect_start(5);
    background_cancel(&items[4].job);
    cancel_all(7);
    assert_false(items[4].has_run || items[6].has_run);
    assert_true(items[2].saw_cancel && !items[1].saw_cancel);
    assert_false(background_is_this_thread() || background_is_canceled());
}

static void test_background_start__limits_the_queue(void **)
{
    size_t n = BACKGROUND_THREADS;
    struct background_counts counts;

    occupy_threads(10);
    while (start(n, BACKGROUND_VISITORS)) {
        n++;
    }
    assert_int_equal(n, BACKGROUND_THREADS + BACKGROUND_VISITOR_JOBS);
    while (start(n, 20)) {
        n++;
    }
    assert_int_equal(n, BACKGROUND_THREADS + BACKGROUND_VISITOR_JOBS + BACKGROUND_CLIENT_JOBS);
    while (start(n, 100 + n % 8)) {
        n++;
    }
    assert_int_equal(n, BACKGROUND_JOBS);
    assert_true(background_has_room(30, 1));
    assert_false(background_has_room(30, 2) || background_has_room(100, 1));
    background_count_refusal(BACKGROUND_VISITORS);
    background_count_refusal(20);
    background_count_refusal(100);
    counts = background_count();
    assert_int_equal(counts.waiting_reads, BACKGROUND_JOBS - BACKGROUND_THREADS);
    assert_true(counts.refused_visitors == 1 && counts.refused_client == 1 &&
                counts.refused_total == 1);
    background_cancel(&items[n - 1].job);
    end(n - 1);
    assert_true(start(n - 1, 100) && start(n, BACKGROUND_NODE));
    prepare(n + 1, 20)->is_required = true;
    assert_true(background_start(&home, &items[n + 1].job));
    assert_true(start(n + 2, 30)); /* A client's first job. */
    assert_false(start(n + 3, 30));
    cancel_all(n + 3);
}

static void test_background_start__required_jobs_leave_room_for_others(void **)
{
    size_t n = BACKGROUND_THREADS;

    occupy_threads(10);
    for (; n < BACKGROUND_JOBS; n++) {
        prepare(n, BACKGROUND_VISITORS)->is_required = true;
        assert_true(background_start(&home, &items[n].job));
    }
    assert_true(start(n, BACKGROUND_VISITORS) && start(n + 1, 20));
    cancel_all(n + 2);
}

static void test_background_start__writes_pass_reads_and_are_not_refused(void **)
{
    size_t n = BACKGROUND_THREADS;

    occupy_threads(10);
    for (; n < BACKGROUND_JOBS; n++) {
        prepare(n, 10)->is_for_write = true;
        assert_true(background_start(&home, &items[n].job));
        if (n < BACKGROUND_THREADS + BACKGROUND_CLIENT_THREADS) {
            expect_start(n);
        }
    }
    assert_int_equal(background_count().waiting_writes,
                     n - BACKGROUND_THREADS - BACKGROUND_CLIENT_THREADS);
    cancel_all(n);
}

static bool is_granted(size_t i)
{
    uv_run(&loop, UV_RUN_NOWAIT);
    return items[i].is_done;
}

static bool claim(size_t i, size_t size, uint64_t key)
{
    assert_true(background_claim(&home, prepare(i, 10 + i), size, key));
    return is_granted(i);
}

static void test_background_claim__shares_the_budget(void **)
{
    assert_true(claim(0, 10 * MIB, 0));
    assert_false(claim(1, 2 * BACKGROUND_MEMORY, 0));
    assert_false(claim(2, 10 * MIB, 0)); /* It would fit, but must not pass the large one. */
    assert_true(claim(3, BACKGROUND_SMALL_CLAIM, 0));
    assert_int_equal(background_count().waiting_claims, 2);
    background_release(&items[0].job);
    assert_true(is_granted(1));
    assert_false(is_granted(2));
    background_release(&items[1].job);
    assert_true(is_granted(2));
    background_release(&items[2].job);
    background_release(&items[3].job);
}

static void test_background_claim__grants_one_for_each_key(void **)
{
    assert_true(claim(0, 1, 7));
    assert_false(claim(1, 1, 7));
    assert_true(claim(2, 1, 8));
    background_release(&items[0].job);
    assert_true(is_granted(1));
    background_release(&items[1].job);
    background_release(&items[2].job);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_background_start__clients_take_turns),
        cmocka_unit_test(test_background_start__leaves_threads_for_others),
        cmocka_unit_test(test_background_start__limits_the_queue),
        cmocka_unit_test(test_background_start__required_jobs_leave_room_for_others),
        cmocka_unit_test(test_background_start__writes_pass_reads_and_are_not_refused),
        cmocka_unit_test(test_background_claim__shares_the_budget),
        cmocka_unit_test(test_background_claim__grants_one_for_each_key),
    };

    CHECK(uv_loop_init(&loop) == 0 && sem_init(&has_started, 0, 0) == 0);
    mailbox_init(&home, &loop);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
