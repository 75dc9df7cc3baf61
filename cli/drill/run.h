#ifndef CLI_DRILL_RUN_H
#define CLI_DRILL_RUN_H

#include "base/error.h"
#include "cli/drill/check.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/history.h"
#include "cli/drill/measure.h"
#include "cli/drill/promotions.h"
#include "cli/drill/proof.h"
#include "cli/drill/standby.h"
#include "cli/drill/take_over.h"

/* One run of a drill: start the canary, inject and heal each fault in turn, stop the canary, check
 * the history. */

struct drill_step {
    enum drill_fault fault;
    unsigned node;    /* The target; for a rolling restart or a handover, the previous leader. */
    uint32_t victims; /* The set of nodes to break (cli/drill/nodes.h), including node. */
    unsigned leader_before, leader_after;
    uint64_t from_us, healed_us, to_us; /* Start of the fault; all nodes ready again; next step. */
    uint64_t elected_us, repaired_us;   /* Another node led; the fault was taken away. 0: never. */
    struct drill_proof proof;
    bool has_served; /* Layers and tags worked: during the fault if they must, and after it. */
    struct drill_span broken[DRILL_NODES_MAX]; /* For each node; empty if it was left alone. */
    /* For a zone: the time in which all victims were silent and the others were tested, and the
     * number of layers that all others returned in it. Both are 0 unless that test passed. */
    struct drill_span down;
    size_t layers_verified;
    struct drill_standby standby; /* For the kind standby. */
    /* For a switch-over: how long each way took (0: it did not end), and who led in between. */
    uint64_t forth_us, back_us;
    unsigned leader_between;
    struct drill_take_over take_over;
};

struct drill_result {
    struct reason failure; /* Why the run ended early; "" if it did not. */
    struct drill_step steps[DRILL_STEPS_MAX];
    size_t n_steps;
    struct drill_history history;
    struct drill_watch watch;
    struct drill_check check;
    struct drill_promotions promotions;
    bool has_left_promotions; /* Their pipeline or their images are still there. */
    uint64_t lost_content;    /* Acknowledged manifests and layers that a node did not return. */
    uint64_t unread;          /* Nodes where some tags could not be read at the end. */
    size_t not_deleted;       /* Canary manifests that are still there. */
    uint64_t from_us, to_us;  /* Start and end of the canary. */
};

/* result is filled as far as the run got, even on failure; always drill_result_release() it.
 * Only the last fault may be a take-over, and only in a temporary cluster.
 * ERROR_CANCELED: one of drill_signals() arrived (they must be blocked in all threads); the fault
 * under way is healed first. tell: gets a sentence about each step. */
enum error drill_run(const struct drill_setup *setup, const struct drill_faults *injector,
                     const enum drill_fault *faults, size_t n_faults,
                     void (*tell)(const char *sentence), struct drill_result *result,
                     struct reason *why);
void drill_result_release(struct drill_result *result);

#endif
