#ifndef NODE_HTTP_HANDLER_ASK_MEMBERS_H
#define NODE_HTTP_HANDLER_ASK_MEMBERS_H

#include "base/bytes.h"

#include <stdbool.h>

/* Sends one request to all other members at once, for an exchange that combines their answers.
 * Members of the other site whose link is down count as failed at once, since that may last for
 * days. */

struct exchange;

#define ASK_MEMBERS_MS 3000 /* Timeout for silent members. */

struct ask_members {
    const char *target;        /* Target of the GET between members. */
    const char *header;        /* NULL: none. */
    struct bytes header_value; /* Both are copied. */
    size_t answer_max;
    uint64_t idle_ms; /* For answers that take longer; 0: ASK_MEMBERS_MS. */
    /* Skip members whose link to this one (raft/links/) is down, as it is after 3 s of silence. */
    bool skips_silent;
    /* One member's answer; text NULL: no success, or too long. */
    void (*answered)(struct exchange *exchange, uint64_t member, const struct bytes *text);
    /* Called when all have answered, or if there is no other member. */
    void (*done)(struct exchange *exchange);
};

/* Holds the exchange until done(). */
void ask_members(struct exchange *exchange, const struct ask_members *ask);

#endif
