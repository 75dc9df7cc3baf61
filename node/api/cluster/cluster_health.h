#ifndef NODE_API_CLUSTER_CLUSTER_HEALTH_H
#define NODE_API_CLUSTER_CLUSTER_HEALTH_H

#include "store/catalog/members.h"

#include <stddef.h>
#include <stdint.h>

/* The cluster's problems, and whether any one node or zone may go. It rests on what each member
 * reports about itself (raft/health.h, node/api/cluster/health_reporter.h), so nodes that get the
 * same reports find the same problems. A missing or old report is a problem, too. */

struct cluster_view;

constexpr int CLUSTER_HEALTH_PROBLEMS_MAX = 32;
constexpr int CLUSTER_HEALTH_TEXT_MAX = 320;
/* A report is made four times a second, and sent once a second. */
constexpr unsigned CLUSTER_HEALTH_REPORT_COUNTS_MS = 5000;

enum problem_kind {
    PROBLEM_NO_QUORUM,
    PROBLEM_OLD_LEVEL,     /* The cluster is below LEVEL_FLOOR (store/catalog/level.h). */
    PROBLEM_TOO_FEW_DISKS, /* A majority answers, but no majority can store an entry. */
    PROBLEM_UNREACHABLE,   /* No member hears it, as far as this node can tell. */
    PROBLEM_UNFINISHED_JOIN,
    PROBLEM_STOPPING,
    PROBLEM_SICK,
    PROBLEM_SLOW_DISK,
    PROBLEM_CATCHING_UP,
    PROBLEM_VOTE_CHANGE, /* A member's vote is not yet as its label asks. */
    PROBLEM_CLONE,
    PROBLEM_STATES_DIFFER,
    PROBLEM_DAMAGED_SNAPSHOT,
    PROBLEM_CANNOT_WRITE,
    PROBLEM_LOST_FILES,    /* Files of the log or the identity are lost. */
    PROBLEM_MISSING_BLOBS, /* The log lists copies that the node does not have. */
    PROBLEM_LOG_LINK,
    PROBLEM_CONTENT_LINK,
    PROBLEM_CLIENT_PORT,
    PROBLEM_LOST_CONTENT,
    PROBLEM_FEW_COPIES,
    PROBLEM_NO_ROOM,            /* A node may go in spite of it, if enough others have room. */
    PROBLEM_NO_ROOM_FOR_COPIES, /* Likewise, as long as all content has its copies. */
    /* These two never stand against the loss of a node, because no push waits for that site. */
    PROBLEM_STANDBY_NODE,
    PROBLEM_SITE_BEHIND,
    PROBLEM_UNKNOWN,
    PROBLEM_KINDS_N
};

struct problem_words {
    const char *name;   /* For programs: "content_link". These names are a public interface. */
    const char *remedy; /* For people; "": it ends by itself. */
    bool is_urgent;     /* Clients may notice it, or data is in danger. */
};

extern const struct problem_words problem_words[PROBLEM_KINDS_N];

struct problem {
    enum problem_kind kind;
    uint64_t member; /* 0: it is the cluster's. */
    uint64_t other;  /* For a link: the member that is not reached; otherwise 0. */
    char text[CLUSTER_HEALTH_TEXT_MAX];
};

enum health_answer { HEALTH_ANSWER_UNKNOWN, HEALTH_ANSWER_NO, HEALTH_ANSWER_YES };

struct zone_summary {
    char name[ZONE_NAME_MAX + 1]; /* "": a member without a zone, which is a zone of its own. */
    uint64_t members[MEMBERS_MAX];
    size_t n_members;
    size_t n_voters; /* The members that vote, or are to. */
    size_t n_running, n_with_room, n_witnesses;
};

struct zone_health {
    struct zone_summary list[MEMBERS_MAX]; /* In the order in which their first members joined. */
    size_t n;                              /* 0: no member has a zone, and nothing was judged. */
    /* Without any one zone, would the others still accept a layer and a tag, and have all content?
     */
    enum health_answer can_lose_a_zone;
    char why[2 * CLUSTER_HEALTH_TEXT_MAX];
};

struct cluster_health {
    /* Without any one node, would the others still accept a layer and a tag, and have all content?
     */
    enum health_answer can_lose_a_node;
    char why[CLUSTER_HEALTH_TEXT_MAX];
    struct problem
        problems[CLUSTER_HEALTH_PROBLEMS_MAX]; /* Causes before effects; the rest is cut off. */
    size_t n_problems;
    unsigned counts[PROBLEM_KINDS_N]; /* Including those that were cut off. */
    struct zone_health zones;
};

/* Pure. Reads all of the view except its health, which out may be. */
void cluster_health_judge(const struct cluster_view *view, struct cluster_health *out);
/* "yes", "no" or "unknown". */
const char *health_answer_name(enum health_answer answer);
/* The first link between this member and another running, healthy one that is broken or untried;
 * NULL: none. Borrowed from *health. */
const struct problem *cluster_health_link_problem(const struct cluster_health *health,
                                                  uint64_t member);

#endif
