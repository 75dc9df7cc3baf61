#ifndef PROMOTION_LIFECYCLE_WATCH_H
#define PROMOTION_LIFECYCLE_WATCH_H

#include "promotion/record/promotion.h"

/* Finds the open promotions that may be ready to commit, without evaluating all of them again and
 * again. A promotion is evaluated when something that it depends on has changed (its own record,
 * its repositories, reports about its images, its pipeline, ...), at the time when a gate expects
 * to pass, and at least every WATCH_PERIOD_MS, since some results change with time alone. The
 * commit command decides for itself: a mistake here costs a delay or a refusal. */

struct catalog;
struct promotion_watch;

/* The longest pause between two evaluations of a promotion. */
constexpr unsigned WATCH_PERIOD_MS = 60000;
/* Pause after a request or an approval, since the same user usually commits next. */
constexpr unsigned WATCH_HEAD_START_MS = 300;
/* Pause before a promotion that is still open after a commit is tried again. */
constexpr unsigned WATCH_TRY_AGAIN_MS = 500;
/* Pause between two checks of content that a promotion waits for (promotion/evaluation/storage.h).
 */
constexpr unsigned WATCH_CHECK_AGAIN_MS = 3000;
/* Pause before evidence that could not be read is tried again. */
constexpr unsigned WATCH_VERIFY_AGAIN_MS = 5000;

/* The key under which a change of the promotion's record is reported (store/catalog/changes.h). */
uint64_t promotion_change_key(struct bytes id);

/* The catalog is borrowed. */
struct promotion_watch *promotion_watch_open(struct catalog *catalog);
void promotion_watch_close(struct promotion_watch *watch);

/* The longest pause for a promotion with work outside the log: one turn may not have had room for
 * it. */
constexpr unsigned WATCH_WORK_MS = 3000;

struct watch_turn {
    uint64_t now_ms;        /* Wall clock, as for gates. */
    size_t evaluations_max; /* In this turn. */
    /* After a change that may concern every promotion, their evaluations are this far apart, so
     * that they take only a small share of the caller's time. */
    uint64_t spacing_ms;
    /* Ids of promotions for which a commit would decide something, or whose fetch from the bucket
     * is due for a check; oldest first, unless the last turn ran out of room. */
    char (*due)[PROMOTION_ID_SIZE + 1];
    size_t n_due, due_max;
    /* Ids of promotions with unverified evidence; room for due_max as well. */
    char (*unverified)[PROMOTION_ID_SIZE + 1];
    size_t n_unverified;
    /* Ids of promotions with work outside the log (has_work in struct evaluation). */
    char (*work)[PROMOTION_ID_SIZE + 1];
    size_t n_work, work_max;
    /* Ids of promotions whose approvers have to be told (promotion/lifecycle/awaited.h). */
    char (*awaited)[PROMOTION_ID_SIZE + 1];
    size_t n_awaited, awaited_max;
    /* Ids of promotions for which a sync is due (promotion/lifecycle/evidence_sync.h). */
    char (*lacking)[PROMOTION_ID_SIZE + 1];
    size_t n_lacking, lacking_max;
    /* Told that a promotion has waited ms more at a gate, "pipeline/stage/gate"; may be NULL. */
    void (*waited)(void *data, const char *gate, uint64_t ms);
    /* Asked before each evaluation but the first. False leaves the rest to the next turn. May be
     * NULL. */
    bool (*has_time)(void *data);
    void *data;
    /* Unless 0, the turn evaluates no large promotion (promotion/record/size.h) itself. From this
     * time on, it chooses one for promotion_watch_finish(), and sets has_large. */
    uint64_t large_ms;
    bool has_large;
    uint64_t next_ms; /* Time of the next turn unless something changes first; now_ms: at once. */
};

/* Read the changes, and evaluate the promotions that may have become ready by them or by time. */
void promotion_watch_turn(struct promotion_watch *watch, struct watch_turn *turn);
/* After a turn with has_large, evaluate that promotion, and add to the turn's results. Any thread
 * may do this, while no other uses the watch. It makes none of the turn's callbacks. */
void promotion_watch_finish(struct promotion_watch *watch, struct watch_turn *turn);
/* The number of evaluations so far, which the watch exists to keep low. */
uint64_t promotion_watch_evaluations(const struct promotion_watch *watch);

#endif
