#ifndef NODE_CONTENT_UPKEEP_REPORTER_H
#define NODE_CONTENT_UPKEEP_REPORTER_H

#include "base/bytes.h"
#include "store/catalog/statistics/statistics.h"

#include <stdint.h>

/* Reports what this node has counted to the log, once a minute, and only if there is something; the
 * leader adds the stored bytes if they have changed. What is not reported when the node ends is
 * lost. */

struct reporter;
struct worker;

/* Count for the next report: no lock, no allocation. On the worker's own thread. */
void reporter_count(struct worker *worker, enum statistic statistic, struct bytes subject,
                    uint64_t value);
/* Somebody looks at the figures: report within a second. On any worker's thread. */
void reporter_hurry(struct worker *worker);

/* It lives on the loop of home. */
struct reporter *reporter_open(struct worker *home, unsigned n_workers);
void reporter_close(struct reporter *reporter, void (*closed_cb)(void *data), void *data);
/* After the last worker has ended. */
void reporter_release(struct reporter *reporter);

#endif
