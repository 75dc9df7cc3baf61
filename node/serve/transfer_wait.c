#include "node/serve/transfer_wait.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "node/content/uploads_left.h"
#include "node/core/worker.h"
#include "node/serve/private.h"
#include "node/serve/worker_life.h"
#include "raft/consensus.h"

#include <inttypes.h>

constexpr unsigned ROUND_MS = 50;
constexpr unsigned FIRST_REPORT_MS = 1000;
constexpr unsigned REPORT_MS = 10000;

static void visit_next(struct transfer_wait *wait);

static void timer_closed_cb(uv_handle_t *timer)
{
    struct transfer_wait *wait = timer->data;

    wait->closed_cb(wait->node);
}

static void timer_cb(uv_timer_t *timer)
{
    struct transfer_wait *wait = timer->data;

    wait->is_visiting = true;
    wait->n_visited = 0;
    wait->found = (struct transfers){};
    visit_next(wait);
}

static void report(struct transfer_wait *wait, unsigned n_paused, uint64_t now_ms)
{
    const struct transfers *found = &wait->found;
    struct reason why;

    if (now_ms < wait->report_ms || now_ms >= wait->until_ms ||
        found->n_uploads + found->n_downloads + n_paused == 0) {
        return;
    }
    wait->report_ms = now_ms + REPORT_MS;
    LOG_INFO("stopping: waiting up to %" PRIu64
             " s for transfers in progress (uploads: %u, downloads: %u)%s%s",
             (wait->until_ms - now_ms + 999) / 1000, found->n_uploads + n_paused,
             found->n_downloads, found->example[0] != '\0' ? ", such as " : "", found->example);
    /* The first attempt may have failed, or this node may have been elected since. */
    if (consensus_transfer(wait->node->consensus, 0, &why) == OK) {
        LOG_INFO("stopping: handing leadership over");
    }
}

static void round_over_run(struct task *task)
{
    struct transfer_wait *wait = container_of(task, struct transfer_wait, task);
    void (*done_cb)(struct node *) = wait->done_cb;
    uint64_t now_ms = clock_monotonic_ms();
    struct awaited_uploads uploads;

    wait->is_visiting = wait->is_first_round = false;
    if (wait->closed_cb != NULL) {
        uv_close((uv_handle_t *)&wait->timer, timer_closed_cb);
        return;
    }
    CHECK(uv_timer_start(&wait->timer, timer_cb, ROUND_MS, 0) == 0);
    uploads = uploads_count_awaited(wait->node->uploads);
    report(wait, done_cb != NULL ? uploads.n_paused : 0, now_ms);
    if (done_cb != NULL && (now_ms >= wait->until_ms ||
                            (!wait->found.has_early && uploads.n_busy + uploads.n_paused == 0))) {
        wait->done_cb = NULL;
        done_cb(wait->node);
    }
}

/* Runs on a worker's thread. */
static void visit_run(struct task *task)
{
    struct transfer_wait *wait = container_of(task, struct transfer_wait, task);
    struct worker *worker = &wait->node->workers[wait->n_visited++];

    if (wait->is_first_round) {
        worker_begin_wait(worker, wait->keeps_clients);
    }
    worker_count_transfers(worker, &wait->found);
    visit_next(wait);
}

static void visit_next(struct transfer_wait *wait)
{
    struct node *node = wait->node;
    bool is_over = wait->n_visited == node->n_workers;

    wait->task.run = is_over ? round_over_run : visit_run;
    mailbox_post(is_over ? &node->mailbox : &node->workers[wait->n_visited].mailbox, &wait->task);
}

void transfer_wait_start(struct transfer_wait *wait, struct node *node, bool keeps_clients,
                         void (*done_cb)(struct node *node))
{
    uint64_t now_ms = clock_monotonic_ms();

    *wait = (struct transfer_wait){.node = node,
                                   .keeps_clients = keeps_clients,
                                   .is_first_round = true,
                                   .until_ms = now_ms + node->workers[0].drain_ms,
                                   .report_ms = now_ms + FIRST_REPORT_MS,
                                   .done_cb = done_cb};
    CHECK(uv_timer_init(&node->loop, &wait->timer) == 0);
    wait->timer.data = wait;
    uploads_await(node->uploads);
    timer_cb(&wait->timer);
}

void transfer_wait_close(struct transfer_wait *wait, void (*closed_cb)(struct node *node))
{
    PRE(wait->done_cb == NULL);
    wait->closed_cb = closed_cb;
    if (!wait->is_visiting) {
        uv_close((uv_handle_t *)&wait->timer, timer_closed_cb);
    }
}
