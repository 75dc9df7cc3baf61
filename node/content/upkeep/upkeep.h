#ifndef NODE_CONTENT_UPKEEP_UPKEEP_H
#define NODE_CONTENT_UPKEEP_UPKEEP_H

/* The background work of a node, one of each. Every worker borrows the same struct as
 * worker->upkeep (node/core/worker.h); node/serve/workers.c opens and closes its members. */

struct buffer;
struct collector;
struct cutter;
struct event_sender;
struct lookout;
struct prover;
struct readiness;
struct recheck;
struct releaser;
struct reporter;
struct retainer;
struct scan_queue;
struct scrub;
struct stage_survey;
struct sweep;
struct worker;

struct upkeep {
    struct scrub *scrub;         /* Verifies all content: node/content/upkeep/scrub.h. */
    struct collector *collector; /* Garbage collection: node/content/upkeep/collector.h. */
    struct sweep *sweep;         /* Removes collected files: node/content/upkeep/sweep.h. */
    struct retainer *retainer;   /* Retention rules: node/content/upkeep/retainer.h. */
    struct cutter *cutter;       /* Cuts old history: node/content/upkeep/cutter.h. */
    struct releaser *releaser;   /* Gives up surplus copies: node/content/upkeep/releaser.h. */
    struct recheck *recheck;     /* People of directories: node/content/upkeep/recheck.h. */
    struct prover *prover;       /* Signs proofs of copies: node/content/upkeep/prover.h. */
    struct reporter *reporter;   /* Statistics: node/content/upkeep/reporter.h. */
    struct event_sender *sender; /* Calls webhooks: node/events/sender.h. */
    struct scan_queue *scans;    /* What is scanned next: node/scans/queue.h. */
    struct readiness *readiness; /* For /readyz: node/api/cluster/readiness.h. */
    struct lookout *lookout;     /* Reports for the verdict: node/api/cluster/lookout.h. */
    struct stage_survey *survey; /* Gauges of stages: node/api/lists/stage_state_metrics.h. */
    /* Its stage_metrics(), since /metrics is in a folder below that one. */
    void (*survey_metrics)(struct worker *worker, struct buffer *out);
};

#endif
