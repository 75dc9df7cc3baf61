#include "node/api/cluster/cluster.h"

#include "base/bytes.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/worker.h"
#include "node/scans/queue.h"
#include "node/scans/scheduler.h"
#include "store/catalog/scans/scanners.h"

#include <inttypes.h>

enum figure { WAITING, OLDEST, FAILED, FINISHED, WORKERS, DATABASE_AGE, DATABASE_MAX_AGE, FIGURES };

constexpr uint64_t UNKNOWN = UINT64_MAX; /* It gets no sample. */

static const struct {
    const char *name, *type, *help;
} metrics[FIGURES] = {
    [WAITING] = {"caisson_scan_waiting_images", "gauge", "Images waiting for a worker."},
    [OLDEST] = {"caisson_scan_oldest_wait_seconds", "gauge", "Longest wait of a queued image."},
    [FAILED] = {"caisson_scan_failed_images", "gauge", "Images whose last scan failed."},
    [FINISHED] = {"caisson_scans_total", "counter", "Scans that finished under this leader."},
    [WORKERS] = {"caisson_scan_workers", "gauge",
                 "Workers with a database that have polled in the last ten minutes."},
    [DATABASE_AGE] = {"caisson_scan_database_age_seconds", "gauge",
                      "Age of the workers' newest database."},
    [DATABASE_MAX_AGE] = {"caisson_scan_database_max_age_seconds", "gauge",
                          "Maximum database age that the scanner's settings allow."},
};

struct figures {
    struct bytes scanner; /* Names of accounts need no escapes. */
    uint64_t values[FIGURES];
};

static uint64_t age_s(uint64_t then_ms, uint64_t now_ms)
{
    return then_ms != 0 && then_ms < now_ms ? (now_ms - then_ms) / 1000 : 0;
}

static struct figures figures_of(const struct scheduler_view *view)
{
    const struct scan_line *line = &view->scheduler->line;
    struct scan_totals totals = scan_scheduler_totals(view->scheduler, view->now_ms);

    return (struct figures){
        view->scanner.name,
        {[WAITING] = totals.waiting,
         [OLDEST] = age_s(totals.oldest_ms, view->now_ms),
         [FAILED] = totals.failed,
         [FINISHED] = line->n_finished,
         [WORKERS] = totals.n_able,
         [DATABASE_AGE] = line->database_ms != 0 ? age_s(line->database_ms, view->now_ms) : UNKNOWN,
         [DATABASE_MAX_AGE] = view->scanner.database_max_age_ms / 1000}};
}

void scan_metrics(struct worker *worker, struct buffer *out)
{
    struct figures all[SCANNERS_WITH_TOOL_MAX];
    struct scanner_record scanner;
    struct scan_visit visit;
    struct scheduler_view view;
    size_t n = 0;

    scan_queue_enter(worker->upkeep->scans, &visit);
    SCANNER_FOR_EACH (scanner, &visit.txn) {
        if (n < SCANNERS_WITH_TOOL_MAX && scan_visit_view(&visit, scanner.name, &view)) {
            all[n++] = figures_of(&view);
        }
    }
    for (size_t i = 0; i < FIGURES; i++) {
        metric_heading(out, metrics[i].name, metrics[i].type, metrics[i].help);
        for (size_t k = 0; k < n; k++) {
            if (all[k].values[i] != UNKNOWN) {
                buffer_print(out, "%s{scanner=\"" BYTES_FMT "\"} %" PRIu64 "\n", metrics[i].name,
                             BYTES_ARG(all[k].scanner), all[k].values[i]);
            }
        }
    }
    scan_queue_leave(&visit);
}
