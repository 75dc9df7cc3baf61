#ifndef NODE_HTTP_HANDLER_ASK_MEMBERS_H
#define NODE_HTTP_HANDLER_ASK_MEMBERS_H

#include "base/bytes.h"

#include <jansson.h>

/* Sends one request to all other members at once, for an exchange that combines their answers.
 * Members of the other site whose link is down count as failed at once, since that may last for
 * days.
 *
 * Each request needs a connection, and hundreds of handshakes at once would stall the loops of all
 * members. So on each worker, an account has at most PEER_QUICK_MAX questions with an idle_ms under
 * way, and as many others. Further ones wait in order. */

struct asking;
struct exchange;

constexpr int ASK_MEMBERS_MS = 3000; /* Timeout for silent members. */

/* Its fields are valid during the callback, which may change the JSON or keep references to it. */
struct member_answer {
    uint64_t member;
    const char *name;
    struct bytes text; /* Empty: no success, or too long. */
    json_t *json;      /* NULL: the text is not JSON. */
};

struct ask_members {
    const char *target;        /* Target of the GET between members. It is copied. */
    const char *header;        /* NULL: none. There can be none with an idle_ms. */
    struct bytes header_value; /* Both are copied. */
    size_t answer_max;
    uint64_t idle_ms; /* For answers that take longer; 0: ASK_MEMBERS_MS. */
    /* Skip members whose link to this one (raft/links/) is down, as it is after 3 s of silence. */
    bool skips_silent;
    /* Begins the work for this node's own answer, which must end in ask_members_own(). It is called
     * in the question's turn, possibly inside ask_members(), and returns false if the others need
     * not be asked. NULL: there is no such answer. */
    bool (*ask_self)(struct exchange *exchange, struct asking *asking);
    /* Called for each member in the order of their names, once all have answered or failed. */
    void (*answered)(struct exchange *exchange, const struct member_answer *answer);
    /* Called after that, also if there is no other member. If the client left while the question
     * waited for its turn, this is the only callback. */
    void (*done)(struct exchange *exchange);
};

/* Holds the exchange until done(). */
void ask_members(struct exchange *exchange, const struct ask_members *ask);
/* The callbacks may run inside this call. */
void ask_members_own(struct asking *asking, json_t *answer_taken);

#endif
