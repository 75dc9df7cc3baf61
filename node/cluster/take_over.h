#ifndef NODE_CLUSTER_TAKE_OVER_H
#define NODE_CLUSTER_TAKE_OVER_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/cluster/member_calls.h"
#include "store/catalog/members.h"

/* The node that is asked for a take-over leads it up to the decision
 * (docs/decisions/0076-take-over.md). It sends these requests to the members, itself included:
 *
 *   GET  SURVEY_PATH              see node/cluster/survey.h
 *   POST TAKE_OVER_PATH/pledge    offers a plan, and returns the plan that the member holds
 *   POST TAKE_OVER_PATH/decide    makes the founder restart into the new cluster
 *
 * It keeps nothing of its own, so any member can continue what another has begun. */

#define TAKE_OVER_PATH "/internal/v1/take-over"

struct cluster_cas;

struct take_over {
    const char *directory, *cluster;
    const struct cluster_cas *cas;
    const char *actor;
    bool is_forced, is_dry_run;
    /* The members of the site that takes over in the order of joining, and then those of the
     * other site. The caller releases them. */
    struct member_call members[MEMBERS_MAX];
    size_t n_in_site, n_members;
    /* The results. */
    char founder[64];
    bool has_begun;              /* Members have pledged themselves, in this call or before. */
    bool is_absent[MEMBERS_MAX]; /* It did not answer the survey. */
    struct reason given_up; /* The newer state that is_forced overrides. It is empty if none. */
};

/* Blocks for some seconds. OK means that the founder has been told to begin, or cannot be asked
 * because it is restarting or down. Returns ERROR_CONFLICT if the take-over is refused, and
 * ERROR_UNAVAILABLE if it was interrupted, in which case another call continues it. */
enum error take_over_lead(struct take_over *take_over, struct reason *why);

#endif
