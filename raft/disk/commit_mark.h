#ifndef RAFT_DISK_COMMIT_MARK_H
#define RAFT_DISK_COMMIT_MARK_H

#include "base/error.h"

#include <stdint.h>

/* log/committed: the commit index, as far as this member knew it. Raft does not need this file,
 * because a new leader finds the index again. But without it, a member that restarts alone could
 * not tell which entries it may show, and nobody could tell which ones a lost majority had agreed
 * to.
 *
 * It is written about once a second and never synced, so it can be older than the log: it is only a
 * lower bound. If the log has an entry with this index and term, that entry and all before it are
 * committed. */

struct commit_mark {
    uint64_t index, term; /* index 0: there is none. */
};

/* A missing, torn or damaged file gives index 0. */
void commit_mark_read(const char *directory, struct commit_mark *out);
/* Overwrites the file in place. Blocking. */
enum error commit_mark_write(const char *directory, const struct commit_mark *mark,
                             struct reason *why);

#endif
