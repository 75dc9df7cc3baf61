#ifndef NODE_CONTENT_HOLDER_UPDATES_H
#define NODE_CONTENT_HOLDER_UPDATES_H

#include "base/list.h"

#include <stdint.h>
#include <uv.h>

/* A queue of facts for the log, in order: a member has some content, or no longer has it. Any
 * thread adds facts; node/content/repair.c takes and proposes them. Beyond HOLDER_NOTES_MAX they
 * are dropped: a walk finds missing content again, and a reader finds missing copies. */

struct digest;

constexpr int HOLDER_NOTES_MAX = 4096;

struct holder_updates {
    /* Private. */
    uv_mutex_t lock;
    struct list notes, taken;
    size_t n; /* Number of notes not taken yet. */
};

void holder_updates_init(struct holder_updates *notes);
void holder_updates_release(struct holder_updates *notes);
void holder_updates_add(struct holder_updates *notes, uint64_t node, const struct digest *digest,
                        bool is_present, uint64_t as_of_ms);
/* Take up to max notes that fit into one command: those with the member and kind of the oldest one,
 * up to the first of the other kind. as_of_ms: the log's time of the oldest of them. Returns their
 * number; 0: none. Call holder_updates_done() with the outcome before the next call. */
size_t holder_updates_take(struct holder_updates *notes, size_t max, uint64_t *node,
                           bool *is_present, uint64_t *as_of_ms, struct digest *digests);
/* With is_told false, notes of missing copies are queued again, since no walk finds those. A walk
 * finds copies that the log does not know. */
void holder_updates_done(struct holder_updates *notes, bool is_told);
size_t holder_updates_count(struct holder_updates *notes);

#endif
