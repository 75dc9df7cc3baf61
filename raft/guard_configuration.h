#ifndef RAFT_GUARD_CONFIGURATION_H
#define RAFT_GUARD_CONFIGURATION_H

#include "raft/guard_io.h"

#include <raft.h>

struct guard;

/* Remember the configuration of the newest snapshot. */
void guard_configuration_keep(struct guard *guard, const struct raft_snapshot *snapshot);

void guard_configuration_close(struct guard *guard);

/* Before libraft gets a request: hide the uncommitted configuration from it, if the request cuts
 * that off and libraft would fail at it. */
struct guard_hidden guard_configuration_hide(struct guard *guard,
                                             const struct raft_append_entries *request);
/* After the request: show the configuration again, unless the log was cut. */
void guard_configuration_show(struct guard *guard, struct guard_hidden hidden);
/* True if the log has a configuration at index or later. configuration_index is no answer: after a
 * restart, libraft sets it to the index of each older configuration that it applies, while it uses
 * the newest. */
bool guard_configuration_follows(struct raft *raft, raft_index index);
/* The log is about to be cut at index. */
void guard_configuration_cut(struct guard *guard, raft_index index);

#endif
