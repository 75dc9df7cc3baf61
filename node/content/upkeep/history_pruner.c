/* A pass reads through the history in small steps, with a pause after each:
 *
 *   RESTING --a lifetime changed, or a pass is due--> SEARCHING <--> PROPOSING ... RESTING
 *
 * A pass that fails starts again later. */

#include "node/content/upkeep/history_pruner.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/periodic.h"
#include "node/core/deletion_time.h"
#include "node/core/worker.h"
#include "promotion/retention/prune.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned TICK_MS = 1000;
constexpr unsigned RETRY_MS = 60 * 1000;  /* After a pass that failed. */
constexpr unsigned REST_MS = 3600 * 1000; /* After a whole one. */

struct history_pruner {
    struct worker *worker;
    struct periodic job;
    struct periodic_proposal propose;
    struct history_lifetimes seen;
    struct prune_place place;
    uint64_t next_ms;  /* When the next pass begins, or this one began. */
    uint64_t n_pruned; /* In this pass. */
};

static void pass_end(struct history_pruner *pruner, uint64_t rest_ms)
{
    if (pruner->n_pruned > 0) {
        LOG_INFO("deleted %" PRIu64 " old history records", pruner->n_pruned);
    }
    pruner->n_pruned = 0;
    pruner->place = (struct prune_place){};
    pruner->next_ms = clock_monotonic_ms() + rest_ms;
}

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct history_pruner *pruner = container_of(propose, struct history_pruner, propose);
    uint64_t n_pruned = 0;

    if (error != OK || result->error != OK || prune_result_read(result->body, &n_pruned) != OK ||
        n_pruned == 0) {
        pass_end(pruner, RETRY_MS);
    }
    pruner->n_pruned += n_pruned;
    periodic_after(&pruner->job, 0);
}

static void propose(struct history_pruner *pruner, uint64_t by_ms)
{
    command_history_prune(periodic_command(&pruner->propose), &pruner->propose.id,
                          BYTES_LITERAL("caisson"), by_ms, &pruner->place);
    periodic_propose(&pruner->job, &pruner->propose, "delete old history", proposed_cb);
}

/* The time to go by; 0: this node prunes nothing now. */
static uint64_t pruning_time(const struct history_pruner *pruner)
{
    return periodic_leads(&pruner->job) && deletion_time_waits_until(pruner->worker) == 0
               ? deletion_time_ms(pruner->worker)
               : 0;
}

/* PRUNE_END also if no pass is due. */
static enum prune_search search(struct history_pruner *pruner, uint64_t by_ms)
{
    struct history_lifetimes lifetimes;
    enum prune_search result = PRUNE_END;
    struct catalog_txn txn;

    catalog_read(pruner->worker->catalog, &txn);
    lifetimes = catalog_history_lifetimes(&txn);
    if (memcmp(&lifetimes, &pruner->seen, sizeof lifetimes) != 0) {
        pruner->seen = lifetimes;
        pass_end(pruner, 0);
    }
    if (clock_monotonic_ms() >= pruner->next_ms) {
        result = prune_search(&txn, by_ms, &pruner->place);
        if (result == PRUNE_END) {
            pass_end(pruner, REST_MS);
        }
    }
    catalog_read_end(&txn);
    return result;
}

static void tick(struct periodic *job)
{
    struct history_pruner *pruner = container_of(job, struct history_pruner, job);
    uint64_t by_ms = pruning_time(pruner);
    enum prune_search result = by_ms > 0 ? search(pruner, by_ms) : PRUNE_END;

    if (result == PRUNE_FOUND) {
        propose(pruner, by_ms);
    } else {
        periodic_after(job, result == PRUNE_LATER ? BATCH_PAUSE_MIN_MS : TICK_MS);
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct history_pruner, job));
}

struct history_pruner *history_pruner_open(struct worker *worker)
{
    struct history_pruner *pruner = memory_zero(sizeof *pruner);

    pruner->worker = worker;
    periodic_open(&pruner->job, JOB_HISTORY, worker, tick, release);
    periodic_after(&pruner->job, TICK_MS);
    return pruner;
}

void history_pruner_close(struct history_pruner *pruner, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&pruner->job, closed_cb, data);
}
