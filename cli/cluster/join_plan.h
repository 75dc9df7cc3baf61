#ifndef CLI_CLUSTER_JOIN_PLAN_H
#define CLI_CLUSTER_JOIN_PLAN_H

#include "base/error.h"
#include "cli/cluster/resident.h"
#include "cli/installed_config.h"
#include "cli/service_user.h"
#include "node/cluster/files.h"
#include "node/cluster/join.h"

/* What `caisson cluster join` finds out before it changes anything. Call the functions in their
 * order, and then resident_decide(). They block. */

struct cli_labels;
struct cli_place;
struct installed;

struct join_request {
    /* The options. */
    const struct cli_place *place;
    const struct cli_labels *labels;
    struct installed *node; /* It is open, or NULL for a directory of its own. */
    struct join_options join;
    bool keeps_content, is_forced, is_dry_run;
    /* From join_plan_examine(). */
    char cluster[33]; /* The one to join; "": not known yet. */
    struct service_user user;
    struct resident resident;
    /* From join_plan_member(). */
    struct installed_plan plan; /* Only for the installed node. */
    struct cluster_files files; /* The new member, or the resident if it stays. */
    enum resident_fate fate;
};

/* Checks the token or the secret, and looks at the data directory. It asks the
 * cluster about a member that looks usable. */
enum error join_plan_examine(struct join_request *request, struct reason *why);
/* Chooses the name, the addresses and the labels of the new member. ERROR_INVALID: an option is
 * wrong. */
enum error join_plan_member(struct join_request *request, struct reason *why);

#endif
