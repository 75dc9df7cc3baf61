#ifndef CLI_DRILL_TAKE_OVER_H
#define CLI_DRILL_TAKE_OVER_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The kind take-over: the active site of a temporary cluster is killed for good, and `caisson site
 * take-over` makes a new cluster of the standby site. That may lose the newest writes by design, so
 * the canary must have finished, and this kind pushes images of its own. */

struct drill_faults;
struct drill_http;

struct drill_take_over {
    uint64_t killed_us, served_us; /* The kill began; the new cluster served pushes. 0: never. */
    size_t n_images;               /* Acknowledged before the kill. */
    size_t n_late;                 /* Missing afterwards, and not known to have arrived before. */
    size_t n_lost;                 /* Missing afterwards, although the site had reported them. */
    uint64_t lag_us;               /* The age of the oldest missing image at the kill. */
};

/* Only for the thread of drill_run(). *out is filled as far as it got. Missing images are no error.
 * ERROR_CANCELED: a signal arrived. */
enum error drill_take_over(struct drill_http *http, const struct drill_faults *injector,
                           struct drill_take_over *out, struct reason *why);

#endif
