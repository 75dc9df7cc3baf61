#ifndef NODE_CONTENT_DAMAGE_REPORT_H
#define NODE_CONTENT_DAMAGE_REPORT_H

#include "node/core/control/periodic.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/command.h"

/* Reports this node's bad copies to the audit trail (promotion/record/bad_copies.h): those moved to
 * quarantine/, and those that are missing although the log lists them. The blob store records them,
 * wherever they are found. Runs on the loop of worker 0, with one proposal at a time; a failed one
 * is repeated with the same command id. */

struct worker;

struct damage_report {
    /* Private. */
    struct worker *worker;
    struct periodic *job; /* The owner's: a proposal counts as its work. */
    struct periodic_proposal propose;
    struct command_id id;
    struct blob_finding findings[BLOB_FINDINGS_MAX]; /* Being proposed. */
    size_t n;
};

void damage_report_init(struct damage_report *report, struct worker *worker, struct periodic *job);
/* Propose the new findings, if any. */
void damage_report_tick(struct damage_report *report);

#endif
