#ifndef NODE_REMOTES_TROUBLES_H
#define NODE_REMOTES_TROUBLES_H

#include "store/catalog/members.h"

#include <stddef.h>
#include <stdint.h>

/* The answers of the members that had trouble of their own with one lookup. */

struct peers;
struct remote_answer;

/* All zeros is an empty list. */
struct troubles {
    size_t n;
    uint64_t members[MEMBERS_MAX];
    struct remote_answer *answers[MEMBERS_MAX];
};

/* The answer must not have been given to anybody else, since troubles_answer() changes it. */
void troubles_add(struct troubles *troubles, uint64_t member, struct remote_answer *answer_taken);
/* The cluster's answer, if no member is left to ask: a cached answer if there is one, else a
 * failure. Its warning or reason names the members. The list must not be empty, and the caller owns
 * the result. */
struct remote_answer *troubles_answer(const struct troubles *troubles, struct peers *peers);
void troubles_release(struct troubles *troubles);

#endif
