#ifndef CLI_DRILL_STANDBY_H
#define CLI_DRILL_STANDBY_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <stdint.h>

/* The two measurements of the kind standby: how long an image takes to become whole at the standby
 * site (the recovery point), and a dry run of the recovery on one of its nodes. Only for the thread
 * of drill_run(). */

struct drill_faults;
struct drill_http;
struct drill_layers;
struct drill_setup;

constexpr unsigned DRILL_STANDBY_IMAGES = 8;

enum drill_part { DRILL_PART_LAYER, DRILL_PART_MANIFEST, DRILL_PART_CONFIG, DRILL_PART_N };

struct drill_image {
    struct digest parts[DRILL_PART_N];
    uint32_t holders[DRILL_PART_N]; /* The standby nodes known to have each (cli/drill/nodes.h). */
    uint64_t acknowledged_us;
};

struct drill_standby {
    struct drill_image images[DRILL_STANDBY_IMAGES];
    size_t n_pushed, n_whole;
    /* The greatest age of anything that the site lacked. It is the recovery point if is_measured.
     * Otherwise the drill gave up, and the recovery point is at least that. */
    uint64_t lag_us;
    bool is_measured;

    uint64_t applied_index; /* The chosen node's index before it was stopped. */
    uint64_t dry_run_us;    /* 0: there was no valid dry run. */
    uint64_t start_us;      /* From the action "start" until it was ready again; 0: it was not. */
    bool is_recovered;      /* The hook ran a real recovery, so the node must not be started. */
};

/* Pushes images at the active site, and waits until the standby site has them. Returns OK, too, if
 * it gives up because the lag is over setup->max_lag_ms. ERROR_IO: a push failed, or the site's own
 * lag is unknown. ERROR_DENIED: the user is no administrator. ERROR_CANCELED: a signal arrived. */
enum error drill_standby_measure(struct drill_http *http, struct drill_layers *layers,
                                 struct drill_standby *standby, struct reason *why);
/* Chooses the node to stop, and checks while it still runs that the action "rehearse" reaches its
 * data directory. Every error says what to check. */
enum error drill_standby_choose(struct drill_http *http, const struct drill_faults *injector,
                                struct drill_standby *standby, unsigned *node, struct reason *why);
/* Runs the dry run on the stopped node, checks its report, and sets dry_run_us. */
enum error drill_standby_rehearse(const struct drill_faults *injector, unsigned node,
                                  struct drill_standby *standby, struct reason *why);
/* Checks that the output is the report of a dry run on this node after it was stopped, and that it
 * found the files that the node claimed to have. May set is_recovered. Pure. */
enum error drill_standby_check_report(const struct drill_setup *setup, unsigned node,
                                      struct bytes output, struct drill_standby *standby,
                                      struct reason *why);

#endif
