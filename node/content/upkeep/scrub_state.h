#ifndef NODE_CONTENT_UPKEEP_SCRUB_STATE_H
#define NODE_CONTENT_UPKEEP_SCRUB_STATE_H

#include "base/digest.h"
#include "base/error.h"
#include "node/content/upkeep/scrub.h"

/* The file <data_dir>/scrub: the position of the pass. Losing it only costs a new pass from the
 * start, so an unreadable file counts as missing. Blocking: for start-up and pool threads. */

struct scrub_state {
    bool is_running;
    uint64_t rate;        /* Limit of the current pass; 0: none. */
    struct digest cursor; /* The last blob read; algorithm 0: none. */
    struct scrub_pass pass, last;
};

void scrub_state_load(const char *directory, struct scrub_state *out);
enum error scrub_state_save(const char *directory, const struct scrub_state *state,
                            struct reason *why);

#endif
