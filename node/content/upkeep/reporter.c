#include "node/content/upkeep/reporter.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/traffic/tally.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/stamps.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"

#include <stdatomic.h>
#include <stdlib.h>

constexpr unsigned TICK_MS = 1000;
constexpr unsigned REPORT_MS = 60000;
constexpr unsigned SOON_MS = 50; /* If one entry did not have room for all. */

struct reporter {
    struct periodic job;
    struct worker *home;
    uint64_t due_ms; /* Steady clock. */
    atomic_bool is_hurried;
    /* The report under way. After a failure it is sent again with the same id, so it counts once.
     */
    struct command_id id;
    struct tally_sum sums[STATISTICS_ADD_MAX];
    size_t n_sums;
    struct periodic_proposal propose;
    unsigned n_tallies, turn;
    struct tally *tallies[]; /* By worker. */
};

/* NULL in unit tests. */
static struct reporter *reporter_of(const struct worker *worker)
{
    return worker->upkeep != NULL ? worker->upkeep->reporter : NULL;
}

void reporter_count(struct worker *worker, enum statistic statistic, struct bytes subject,
                    uint64_t value)
{
    struct reporter *reporter = reporter_of(worker);
    struct figure figure = {statistic, subject, value};

    if (reporter != NULL && !tally_add(reporter->tallies[worker->number], &figure) &&
        statistic == STATISTIC_PULLS) {
        figure.subject = BYTES_NONE; /* It still counts for the cluster. */
        (void)tally_add(reporter->tallies[worker->number], &figure);
    }
}

void reporter_hurry(struct worker *worker)
{
    struct reporter *reporter = reporter_of(worker);

    if (reporter != NULL) {
        atomic_store(&reporter->is_hurried, true);
    }
}

/* --- reporting -------------------------------------------------------------------------------- */

static bool is_due(struct reporter *reporter)
{
    if (atomic_exchange(&reporter->is_hurried, false) || clock_monotonic_ms() >= reporter->due_ms) {
        return true;
    }
    for (unsigned i = 0; i < reporter->n_tallies; i++) {
        if (tally_size(reporter->tallies[i]) >= TALLY_SLOTS / 4) {
            return true;
        }
    }
    return false;
}

static void take_stored(struct reporter *reporter, struct catalog_txn *txn)
{
    uint64_t bytes = catalog_stored_bytes(txn), before = 0;

    (void)statistics_stored_by(txn, &statistics_days,
                               stamp_time(txn, catalog_last_stamp(txn)) / statistics_days.ms,
                               &before);
    if (bytes != before) {
        reporter->sums[reporter->n_sums++].figure =
            (struct figure){STATISTIC_STORED, BYTES_NONE, bytes};
    }
}

static void take(struct reporter *reporter, bool is_leader)
{
    struct catalog_txn txn;

    catalog_read(reporter->home->catalog, &txn);
    if (is_leader) {
        take_stored(reporter, &txn);
    }
    reporter->turn++;
    for (unsigned i = 0; i < reporter->n_tallies; i++) {
        reporter->n_sums +=
            tally_take(reporter->tallies[(reporter->turn + i) % reporter->n_tallies],
                       reporter->sums + reporter->n_sums, STATISTICS_ADD_MAX - reporter->n_sums);
    }
    catalog_read_end(&txn);
    command_id_make(&reporter->id);
}

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct reporter *reporter = container_of(propose, struct reporter, propose);
    bool has_more = error == OK && reporter->n_sums == STATISTICS_ADD_MAX;

    (void)result; /* A refusal would be the same each time. */
    if (error == OK) {
        reporter->n_sums = 0;
    }
    if (has_more) {
        reporter->due_ms = 0;
    }
    periodic_after(&reporter->job, has_more ? SOON_MS : TICK_MS);
}

static void propose(struct reporter *reporter)
{
    struct figure figures[STATISTICS_ADD_MAX];

    for (size_t i = 0; i < reporter->n_sums; i++) {
        figures[i] = reporter->sums[i].figure;
    }
    command_statistics_add(periodic_command(&reporter->propose), &reporter->id, figures,
                           reporter->n_sums);
    periodic_propose(&reporter->job, &reporter->propose, "record statistics", proposed_cb);
}

static void tick(struct periodic *job)
{
    struct reporter *reporter = container_of(job, struct reporter, job);
    struct consensus_status status;

    control_status(reporter->home->control, &status);
    if (status.has_quorum && is_due(reporter)) {
        reporter->due_ms = clock_monotonic_ms() + REPORT_MS;
        if (reporter->n_sums == 0) {
            take(reporter, periodic_leads(job));
        }
        if (reporter->n_sums > 0) {
            propose(reporter);
            return;
        }
    }
    periodic_after(job, TICK_MS);
}

struct reporter *reporter_open(struct worker *home, unsigned n_workers)
{
    struct reporter *reporter = memory_zero(sizeof *reporter + n_workers * sizeof(struct tally *));

    reporter->home = home;
    reporter->due_ms = clock_monotonic_ms() + REPORT_MS;
    reporter->n_tallies = n_workers;
    for (unsigned i = 0; i < n_workers; i++) {
        reporter->tallies[i] = tally_open();
    }
    periodic_open(&reporter->job, JOB_STATISTICS, home, tick, NULL);
    periodic_after(&reporter->job, TICK_MS);
    return reporter;
}

void reporter_close(struct reporter *reporter, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&reporter->job, closed_cb, data);
}

void reporter_release(struct reporter *reporter)
{
    for (unsigned i = 0; i < reporter->n_tallies; i++) {
        tally_close(reporter->tallies[i]);
    }
    free(reporter);
}
