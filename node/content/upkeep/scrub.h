#ifndef NODE_CONTENT_UPKEEP_SCRUB_H
#define NODE_CONTENT_UPKEEP_SCRUB_H

#include "base/digest.h"

#include <stdint.h>

/* Verifies all content that this node holds according to the log: a pass reads it from the disk, in
 * the order of digests, and hashes it, at a bounded rate. Damaged copies go to quarantine/, missing
 * ones are reported, and node/content/repair.h fetches both again. One per node, on the loop of
 * worker 0, reading in libuv's pool. Its position is saved in <data_dir>/scrub, so that a restart
 * continues there (up to SCRUB_SAVE_MS back). */

struct catalog_check;
struct repair;
struct scrub;
struct worker;

constexpr int SCRUB_SAVE_MS = 10000;
constexpr int SCRUB_FINDINGS_MAX = 16;

struct scrub_options {
    struct worker *worker;
    struct repair *repair; /* NULL: report only. */
    /* A pass first waits for it to verify the catalog. It is borrowed, and may be NULL. */
    struct catalog_check *catalog_check;
    const char *directory;     /* Borrowed. */
    uint64_t bytes_per_second; /* 0: passes run only on request. */
    uint64_t interval_ms;      /* From the start of one pass to the start of the next. */
};

void scrub_open(const struct scrub_options *options, struct scrub **out);
void scrub_close(struct scrub *scrub, void (*closed_cb)(void *data), void *data);
/* Set a new rate for the passes that start from now on. Call it on worker 0. */
void scrub_set_rate(struct scrub *scrub, uint64_t bytes_per_second);

/* Start a pass now. A running one continues at this rate; 0: as fast as the disk can. Any thread
 * may call it. */
void scrub_start(struct scrub *scrub, uint64_t bytes_per_second);

struct scrub_pass {
    uint64_t started_ms, finished_ms; /* Wall clock; 0: not yet. */
    uint64_t blobs, bytes;            /* Read so far. */
    uint64_t bad, missing;            /* Damaged; missing, although the log lists them. */
    uint64_t healed; /* The part of these that was replaced, without those found by an earlier
                      * process. */
};

struct scrub_finding {
    struct digest digest;
    bool is_missing; /* Otherwise it was damaged. */
    uint64_t at_ms;
};

struct scrub_status {
    bool is_running;
    uint64_t bytes_per_second;    /* The current limit; 0: none. */
    struct scrub_pass pass, last; /* The current or newest one; the one before it. */
    struct scrub_finding findings[SCRUB_FINDINGS_MAX]; /* The newest, newest first. */
    unsigned n_findings;
};

/* Any thread may call it. */
void scrub_status(struct scrub *scrub, struct scrub_status *out);

#endif
