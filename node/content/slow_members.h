#ifndef NODE_CONTENT_SLOW_MEMBERS_H
#define NODE_CONTENT_SLOW_MEMBERS_H

#include "store/catalog/members.h"

#include <stdint.h>

/* Members that recently delayed uploads through this worker, and their speed. Pure. */

constexpr unsigned SLOW_MEMBER_MS = 60000; /* Meaning of "recently". */

struct slow_members {
    /* Private. */
    struct {
        uint64_t member, rate, until_ms;
    } items[MEMBERS_MAX];
};

/* The member received at most rate bytes per second; 0: nothing. */
void slow_members_note(struct slow_members *slow, uint64_t member, uint64_t rate, uint64_t now_ms);
/* The last recorded rate; UINT64_MAX: it delayed no upload. */
uint64_t slow_members_rate(const struct slow_members *slow, uint64_t member, uint64_t now_ms);

#endif
