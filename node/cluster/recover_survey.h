#ifndef NODE_CLUSTER_RECOVER_SURVEY_H
#define NODE_CLUSTER_RECOVER_SURVEY_H

#include "base/error.h"
#include "node/cluster/survey.h"
#include "store/catalog/members.h"

/* What a recovery learns from the other members (node/cluster/survey.h). It adds this to the
 * report:
 *
 *   {"last_client_change": {"time", "actor", "action", "object"}, or null
 *    "unasked": [{"node", "why"}]   the members that did not answer
 *    "to_fence": [name]             those that did, and that the new cluster will fence
 *    "objection"                    what speaks against the recovery, or null} */

struct catalog_txn;
struct data_state;
struct node_identity;

struct recover_survey {
    const char *directory;
    const struct node_identity *self; /* In the old cluster. */
    const struct data_state *data_state;
    struct log_end state; /* The end of this member's whole log. */
    uint64_t before;      /* As for survey_is_newer(). */
    /* The results. */
    uint64_t client_change_ms; /* This member's last change by a client, or 0. */
    struct reason refusal;     /* It is empty if the recovery may go on without --force. */
    bool has_successor;        /* A take-over or a recovery has already replaced the cluster. */
    bool has_leader;           /* Another member hears one. */
    /* It is false if the old cluster still has a leader, or already has a successor. What is
     * recovered may then be a copy for a test, which must not shut anything down. */
    bool may_fence;
    uint64_t to_fence[MEMBERS_MAX];
    size_t n_to_fence;
    json_t *report; /* The caller releases it. */
};

/* Blocks for three seconds if a member does not answer. txn is the state of the old cluster. */
void recover_survey_run(struct recover_survey *survey, struct catalog_txn *txn);

#endif
