#ifndef NODE_CORE_CONTROL_LABEL_WATCH_H
#define NODE_CORE_CONTROL_LABEL_WATCH_H

#include "store/catalog/member_labels.h"

/* The keys join.site, join.zone and join.weight only take effect when a node joins. An operator who
 * changes them later gets a warning after each start, which says how to change the member's record.
 * Use it only on the control thread. */

struct catalog;
struct config;
struct consensus;

struct label_watch {
    /* Private. */
    struct consensus *consensus;
    struct catalog *catalog;
    struct label_change configured;
    uint64_t due_ms; /* In monotonic time. It is 0 until the node has caught up. */
    bool is_done;
};

void label_watch_init(struct label_watch *watch, struct consensus *consensus,
                      struct catalog *catalog, const struct config *config);
/* Call it regularly. It compares the labels once, soon after the node has caught up. */
void label_watch_tick(struct label_watch *watch);

#endif
