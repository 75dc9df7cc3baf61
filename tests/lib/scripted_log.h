#ifndef TESTS_LIB_SCRIPTED_LOG_H
#define TESTS_LIB_SCRIPTED_LOG_H

/* The log of a scripted node (tests/lib/scripted_node.h). Proposals and reads wait until the test
 * answers them. A fake: it defines control_status(), control_read() and control_propose(). */

#include "tests/lib/scripted_node.h"

struct scripted_log {
    /* The test may change it at any time. At first, this node follows, and all members are
     * connected voters. */
    struct consensus_status status;
    /* What the node waits for. The oldest proposal is the first. */
    struct control_read *read;
    struct control_propose *proposals[4];
    size_t n_proposals;
};

extern struct scripted_log scripted_log;

/* Calls scripted_open(). The catalog also knows the commands of promotion/. */
void scripted_log_open(const char *members);

/* Each of these answers the read or the oldest proposal, which must exist, and settles. */
void scripted_log_answer_read(enum error error);
void scripted_log_apply(void);
/* The node does not learn whether the proposal was applied. */
void scripted_log_time_out(bool is_applied);

/* Lets this time pass, and applies each proposal within 50 ms. */
void scripted_log_run(uint64_t ms);

/* For the close of a job: it sets the bool to which data points. */
void scripted_closed_cb(void *data);

#endif
