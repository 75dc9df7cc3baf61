#ifndef NODE_API_CLUSTER_OTHER_CLUSTER_H
#define NODE_API_CLUSTER_OTHER_CLUSTER_H

#include "base/error.h"
#include "node/api/cluster/roll_call.h"
#include "node/cluster/kinship.h"
#include "store/catalog/members.h"

#include <uv.h>

/* A node without a quorum looks for another cluster at the addresses of its members. That cluster
 * cannot report itself, because the node rejects its certificates before it shows its own.
 *
 *   IDLE --no quorum for a while--> CALLING --some are foreign--> ASKING (kinship) --> IDLE
 *
 * It is a part of the readiness job, on the first worker. */

constexpr unsigned OTHER_CLUSTER_SEARCH_MS = 3000;

struct consensus_status;

enum other_cluster_step { OTHER_CLUSTER_IDLE, OTHER_CLUSTER_CALLING, OTHER_CLUSTER_ASKING };

struct other_cluster {
    /* TROUBLE_SHUT_OUT or TROUBLE_STRANDED if so many voters are foreign that this node cannot get
     * a quorum, and otherwise 0. */
    uint64_t trouble;
    /* Private. */
    struct roll_call call;
    struct periodic *job;
    enum other_cluster_step step;
    uint64_t search_ms; /* When the next search begins, by the monotonic clock. */
    uv_work_t work;
    char name[64];                   /* The first foreign member. */
    char addresses[MEMBERS_MAX][80]; /* The data addresses of all foreign members. */
    size_t n_foreign;
    bool are_most_foreign;
    enum kinship kinship;
    uv_mutex_t lock; /* For warning. */
    struct reason warning;
};

/* Its requests count as work of the job. */
void other_cluster_init(struct other_cluster *search, struct worker *worker, struct periodic *job);
/* Call it in each tick of the job. */
void other_cluster_tick(struct other_cluster *search, const struct consensus_status *log);
void other_cluster_cancel(struct other_cluster *search);
/* Call it after the job has closed. */
void other_cluster_release(struct other_cluster *search);

/* Returns true if another cluster was found. out then says so, and what to do. On any worker. */
bool other_cluster_warning(struct other_cluster *search, struct reason *out);

#endif
