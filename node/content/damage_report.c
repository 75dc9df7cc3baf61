#include "node/content/damage_report.h"

#include "base/assert.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "promotion/record/bad_copies.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/findings.h"
#include "store/catalog/command.h"

static_assert(BLOB_FINDINGS_MAX <= BAD_COPIES_MAX, "one command takes them all");

void damage_report_init(struct damage_report *report, struct worker *worker, struct periodic *job)
{
    *report = (struct damage_report){.worker = worker, .job = job};
}

/* Without a quorum the report is repeated later; a refused report is dropped. */
static void proposed_cb(struct periodic_proposal *request, enum error error,
                        const struct command_result *)
{
    struct damage_report *report = container_of(request, struct damage_report, propose);

    if (error == OK) {
        report->n = 0;
    }
}

static void propose(struct damage_report *report)
{
    struct bad_copy copies[BLOB_FINDINGS_MAX];

    PRE(report->n > 0 && !report->propose.is_pending);
    for (size_t i = 0; i < report->n; i++) {
        copies[i] = (struct bad_copy){report->findings[i].digest, report->findings[i].is_missing};
    }
    command_copies_bad(periodic_command(&report->propose), &report->id,
                       peers_self(report->worker->peers), copies, report->n);
    periodic_propose(report->job, &report->propose, "record bad copies in the audit trail",
                     proposed_cb);
}

void damage_report_tick(struct damage_report *report)
{
    if (report->propose.is_pending) {
        return;
    }
    if (report->n == 0) {
        report->n = blob_store_findings(report->worker->content->blobs, report->findings);
        command_id_make(&report->id);
    }
    if (report->n > 0) {
        propose(report);
    }
}
