#ifndef NODE_CLUSTER_RECOVERY_FILES_H
#define NODE_CLUSTER_RECOVERY_FILES_H

#include "base/error.h"

/* Turns a member of a lost cluster into the first of a new one, in its own data directory. The new
 * files are created in recovery/ next to the old ones, which stay unchanged until then:
 *
 *   recovery_files_begin()   creates an empty recovery/
 *   recovery_files_commit()  ends the old member: moves its node.json away, in one step
 *   recovery_files_finish()  moves log/, snapshots/, meta/ and tls/ to quarantine/member/, the new
 *                            ones into their places, and the new node.json last
 *
 * A part that stays in place (node/cluster/member_parts.h) gets new content instead.
 *
 * After a crash before the commit, nothing has changed, and recovery/ can be removed. After a later
 * crash, the directory belongs to no member, but must not be treated as empty, and finish() is
 * called again. Blobs stay in place. Blocking; the caller has locked the directory. */

#define RECOVERY_DIRECTORY "recovery"
/* The recovery's report: written in recovery/, then moved next to node.json. */
#define RECOVERY_REPORT "recovered.json"

/* Was a recovery interrupted after the commit? */
bool recovery_is_interrupted(const char *directory);
enum error recovery_files_begin(const char *directory, struct reason *why);
enum error recovery_files_commit(const char *directory, struct reason *why);
enum error recovery_files_finish(const char *directory, struct reason *why);
/* Remove recovery/. */
enum error recovery_files_drop(const char *directory, struct reason *why);

#endif
