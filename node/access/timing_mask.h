#ifndef NODE_ACCESS_TIMING_MASK_H
#define NODE_ACCESS_TIMING_MASK_H

#include "base/error.h"
#include "node/access/logins.h"

#include <stdint.h>

/* Keeps refused passwords from revealing which names exist.
 *
 * A company's directory answers sooner about unknown names, and wrong passwords are only counted
 * for people it knows (node/access/failed_attempts.h). Therefore, if there is a directory, each
 * refusal is sent a whole number of TIMING_MASK_MS after its request, and after FAILED_ATTEMPTS_MAX
 * different passwords for a name, clients are told to wait, whether the name exists or not. This
 * changes only the answers, never which passwords are checked. It also covers the answers during an
 * outage, when only the names of local users would be slow or throttled. */

constexpr unsigned TIMING_MASK_MS = 500;

struct timing_mask; /* One per node, in its logins. */

struct timing_mask *timing_mask_open(void);
void timing_mask_close(struct timing_mask *timing_mask);
/* Another node refused a password; pair: a struct guess. */
void timing_mask_hear(struct timing_mask *timing_mask, const uint8_t pair[16]);

/* Called when a check ends with this error. True: cb will be called later on the loop of the
 * check's worker, perhaps with ERROR_BUSY instead. False: there is nothing to hide. */
bool timing_mask_refusal(struct login_check *check, enum error error, login_check_cb cb);

#endif
