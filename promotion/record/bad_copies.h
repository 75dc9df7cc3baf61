#ifndef PROMOTION_RECORD_BAD_COPIES_H
#define PROMOTION_RECORD_BAD_COPIES_H

#include "base/digest.h"

/* Copies of content that a member found damaged or missing on its own disk. Each gets an audit
 * record "copy.damaged" or "copy.missing" with digest, size and the member's name.
 * node/content/repair.h replaces them. */

struct buffer;
struct command_id;

constexpr int BAD_COPIES_MAX = 64; /* In one command. */

struct bad_copy {
    struct digest digest;
    bool is_missing; /* Otherwise it was damaged, and is in quarantine/. */
};

/* member: the one with the bad copies. */
void command_copies_bad(struct buffer *out, const struct command_id *id, uint64_t member,
                        const struct bad_copy *copies, size_t n);

#endif
