/* A pass reads through the history in small steps, with a pause after each:
 *
 *   RESTING --a lifetime changed, or a pass is due--> SEARCHING <--> PROPOSING ... RESTING
 *
 * A pass that fails starts again later. */

#include "node/content/upkeep/cutter.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/upkeep/retainer.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/control.h"
#include "node/core/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "promotion/retention/cut.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define TICK_MS  1000u
#define RETRY_MS (60u * 1000)   /* After a pass that failed. */
#define REST_MS  (3600u * 1000) /* After a whole one. */

struct cutter {
    struct worker *worker;
    struct periodic job;
    struct control_propose propose;
    struct history_lifetimes seen;
    struct cut_place place;
    uint64_t next_ms; /* When the next pass begins, or this one began. */
    uint64_t n_cut;   /* In this pass. */
};

static void pass_end(struct cutter *cutter, uint64_t rest_ms)
{
    if (cutter->n_cut > 0) {
        LOG_INFO("deleted %" PRIu64 " old history records", cutter->n_cut);
    }
    cutter->n_cut = 0;
    cutter->place = (struct cut_place){0};
    cutter->next_ms = clock_monotonic_ms() + rest_ms;
}

static void proposed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *result)
{
    struct cutter *cutter = container_of(propose, struct cutter, propose);
    uint64_t n_cut = 0;

    periodic_end(&cutter->job);
    if (error != OK || result->error != OK || cut_result_read(result->body, &n_cut) != OK ||
        n_cut == 0) {
        pass_end(cutter, RETRY_MS);
    }
    cutter->n_cut += n_cut;
    periodic_after(&cutter->job, batch_pause_ms(propose));
}

static void propose(struct cutter *cutter, uint64_t by_ms)
{
    struct command_id id;

    command_id_make(&id);
    buffer_init(&cutter->propose.bytes, COMMAND_SIZE_MAX);
    command_history_cut(&cutter->propose.bytes, &id, BYTES_LITERAL("caisson"), by_ms,
                        &cutter->place);
    periodic_begin(&cutter->job);
    control_propose(cutter->worker, &cutter->propose, proposed_cb);
}

/* The time to go by; 0: this node cuts nothing now. */
static uint64_t cutting_time(struct worker *worker)
{
    struct retainer *retainer = worker->upkeep->retainer;
    struct consensus_status status;

    control_status(worker->control, &status);
    return status.role == ROLE_LEADER && !worker->self->is_stopping &&
                   retainer_waits_until(retainer) == 0
               ? retainer_time(retainer)
               : 0;
}

/* CUT_END also if no pass is due. */
static enum cut_search search(struct cutter *cutter, uint64_t by_ms)
{
    struct history_lifetimes lifetimes;
    enum cut_search result = CUT_END;
    struct catalog_txn txn;

    catalog_read(cutter->worker->catalog, &txn);
    lifetimes = catalog_history_lifetimes(&txn);
    if (memcmp(&lifetimes, &cutter->seen, sizeof lifetimes) != 0) {
        cutter->seen = lifetimes;
        pass_end(cutter, 0);
    }
    if (clock_monotonic_ms() >= cutter->next_ms) {
        result = cut_search(&txn, by_ms, &cutter->place);
        if (result == CUT_END) {
            pass_end(cutter, REST_MS);
        }
    }
    catalog_read_end(&txn);
    return result;
}

static void tick(struct periodic *job)
{
    struct cutter *cutter = container_of(job, struct cutter, job);
    uint64_t by_ms = cutting_time(cutter->worker);
    enum cut_search result = by_ms > 0 ? search(cutter, by_ms) : CUT_END;

    if (result == CUT_FOUND) {
        propose(cutter, by_ms);
    } else {
        periodic_after(job, result == CUT_LATER ? BATCH_PAUSE_MIN_MS : TICK_MS);
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct cutter, job));
}

struct cutter *cutter_open(struct worker *worker)
{
    struct cutter *cutter = memory_zero(sizeof *cutter);

    cutter->worker = worker;
    periodic_init(&cutter->job, &worker->loop, tick, release);
    periodic_after(&cutter->job, TICK_MS);
    return cutter;
}

void cutter_close(struct cutter *cutter, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&cutter->job, closed_cb, data);
}
