#ifndef RAFT_CONTRADICTION_H
#define RAFT_CONTRADICTION_H

#include "base/error.h"

/* A leader's log can contradict an entry that this member knows as committed only if a majority has
 * lost it, as when a disk is restored from an old image. This member may then have the only copy.
 * It stops for good, because a service manager would start it again and again, until a snapshot of
 * that leader replaced its state. The file log/contradicted records that; a recovery or an emptied
 * directory removes it with the log. directory: that of struct consensus_options. */

_Noreturn void contradiction_stop(const char *directory);
/* ERROR_DENIED, with the way out, if this member has stopped for that reason. */
enum error contradiction_check(const char *directory, struct reason *why) MUST_USE;

#endif
