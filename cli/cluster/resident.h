#ifndef CLI_CLUSTER_RESIDENT_H
#define CLI_CLUSTER_RESIDENT_H

#include "base/error.h"
#include "node/cluster/data_state.h"

/* What `caisson cluster join` does about the node that the data directory already has. Pure. */

struct resident {
    struct data_state data_state;
    const char *config_file;   /* For advice, as for data_state_advise(). */
    bool is_ours;              /* It is, or was, a member of the cluster to join. */
    bool is_nameless_stranger; /* It has no identity, and a certificate of another cluster. */
    bool is_working;           /* It runs, and follows a leader of that cluster. */
    bool is_unused;            /* It is the unused registry of the package. */
    bool is_alone;             /* It is an installed registry with a single node, and can run. */
    bool has_successor;        /* The cluster to join has proved that it replaced its own. */
    /* It looks usable, but was made on a machine with another name and address. It may be a copy
     * whose original is off. */
    bool is_from_elsewhere;
    /* For a usable member of ours: the cluster could not confirm it. For another node: why it does
     * not count as unused. Otherwise it is OK. */
    enum error doubt;
    struct reason doubt_why;
    /* The options. */
    bool keeps_content, is_forced, has_name, has_address;
};

enum resident_fate {
    RESIDENT_NONE,
    RESIDENT_STAYS,
    RESIDENT_REPLACED, /* A new member takes its place, and its blobs. */
    /* The same, but it is a confirmed member. If the token is used up, the command is probably the
     * one that made this member, which then stays. */
    RESIDENT_REPLACED_UNLESS_REPEATED,
    RESIDENT_FORKED, /* Its last changes are saved first (cli/cluster/keep_content.h). */
};

/* Returns the identity whose name and addresses are the defaults of the new member, or NULL. */
const struct node_identity *resident_defaults(const struct resident *resident);
/* Writes a finding about a node of an unrelated cluster, and how to keep or discard that node. */
void resident_describe_unrelated(const struct resident *resident, const char *finding,
                                 struct reason *why);
/* Returns true if it must not pass on its name, because the new member would replace another. */
bool resident_may_be_copy(const struct resident *resident);
/* wanted has the name and the addresses of the new member. An error is a refusal, and why then has
 * the way out. */
enum error resident_decide(const struct resident *resident, const struct node_identity *wanted,
                           enum resident_fate *out, struct reason *why);

#endif
