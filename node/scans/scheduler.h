#ifndef NODE_SCANS_SCHEDULER_H
#define NODE_SCANS_SCHEDULER_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/list.h"
#include "node/scans/line.h"
#include "node/scans/need.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* Keeps a scanner's line (line.h) in step with the catalog, and takes jobs from it.
 *
 * Single manifests are reviewed when they change. A survey walks all of them, in small steps: at
 * the start, with a new database, setting or level, when the line runs short of what it had no room
 * for, and once an hour, for pulls. The line may be out of date in between, so each image is
 * checked again before a worker gets it. */

struct scan_wanted;

constexpr unsigned SCAN_BATCH_MAX = 50; /* Package lists for one worker at a time. */

struct scan_survey {
    bool is_wanted, is_running, has_wrapped;
    /* Keys of TABLE_REPOSITORY_MANIFESTS. It goes round from `start`, where the last one ran out of
     * room, or the end of a large catalog would never have its turn. */
    struct table_key start, at, next_start;
    struct table_key before; /* The key before at: a round begins after its start. */
    enum scan_reason next_start_reason;
    uint64_t began_ms, ended_ms;
    uint64_t database_ms;                              /* With which it began. */
    bool records_gaps;                                 /* Likewise. */
    size_t left_out[SCAN_REASON_N], upgrades_left_out; /* So far. */
};

struct scan_scheduler {
    struct list link; /* The owner's. */
    char *name;
    enum scanner_tool tool;
    struct scan_line line;
    /* Images for which the last survey had no room. One that several repositories or indexes have
     * counts several times. */
    size_t left_out[SCAN_REASON_N];
    size_t upgrades_left_out; /* Those among them whose results await the upgrade. */
    unsigned level;           /* The cluster's, as last seen. */
    uint64_t opened_ms;
    uint64_t newest_seen_ms;     /* When a worker last had the scanner's newest database. */
    uint64_t lists_from_ms;      /* The scanner's, as last seen. */
    uint64_t wanted_database_ms; /* The owner's: with which promotions were last asked. */
    struct scan_survey survey;
};

/* A scheduler at one moment, with its scanner's record. */
struct scheduler_view {
    struct scan_scheduler *scheduler;
    struct catalog_txn *txn;
    struct scanner_record scanner;
    uint64_t now_ms;
};

struct scan_scheduler *scan_scheduler_open(const struct scanner_record *scanner, uint64_t now_ms);
void scan_scheduler_close(struct scan_scheduler *scheduler);

/* --- following the catalog; a size_t is the work done, in manifests --------------------------- */

/* Changes were missed, or settings have changed. */
void scan_scheduler_want_survey(struct scan_scheduler *scheduler);
/* If the scanner's results have been outdated since the last call, forget the databases that its
 * workers had, and return true. */
bool scan_scheduler_see_outdating(const struct scheduler_view *view);
/* Go on with the survey, if one is due, for about this much work. */
void scan_scheduler_survey(const struct scheduler_view *view, size_t work);
/* Is no survey running or due? */
bool scan_scheduler_is_settled(const struct scan_scheduler *scheduler);
/* A manifest with this digest has come or gone, or one of its tags or leases. */
size_t scan_scheduler_review(const struct scheduler_view *view, const struct digest *digest);

/* To renew what promotions wait for: scan_line_doubt(), the first for each, then the second. */
void scan_scheduler_want(const struct scheduler_view *view, const struct scan_wanted *wanted);
void scan_scheduler_end_unwanted(const struct scheduler_view *view);

/* --- work ------------------------------------------------------------------------------------- */

/* A worker with a database of this time asks for work. Returns true if no worker has had the
 * scanner's newest database for SCAN_ABSENT_MS. Promotions would wait for that one in vain. */
bool scan_scheduler_is_newest_abandoned(const struct scheduler_view *view, uint64_t database_ms);

/* Somebody asks for a scan, which reads the layers. False: too many requests wait. */
[[nodiscard]] bool scan_scheduler_request(const struct scheduler_view *view,
                                          const struct scan_image *image);

/* Valid as long as the view. */
struct scan_job {
    struct scan_image image;
    struct digest package_list; /* algorithm 0: read the layers. */
    struct bytes fingerprint;   /* The last result's fingerprint; empty: none. */
};

/* Claim the worker's next jobs: one for layers, or several for package lists. Returns their number.
 * *has_more: there is none so far, but another call may find one. */
size_t scan_scheduler_take(const struct scheduler_view *view, struct scan_worker *worker,
                           struct scan_job jobs[SCAN_BATCH_MAX], bool *has_more);
/* The image's result or failure is in the catalog. */
void scan_scheduler_done(const struct scheduler_view *view, const struct digest *digest);

/* --- figures ---------------------------------------------------------------------------------- */

struct scan_totals {
    uint64_t waiting, running, failed;
    uint64_t upgrades;        /* The part of the first two whose results await the upgrade. */
    uint64_t oldest_ms;       /* Since when the longest wait has lasted; 0: nothing waits. */
    uint64_t absent_since_ms; /* As in struct scan_place (queue.h). */
    size_t n_able;            /* Workers that are present, and have a database. */
};

struct scan_totals scan_scheduler_totals(const struct scan_scheduler *scheduler, uint64_t now_ms);

#endif
