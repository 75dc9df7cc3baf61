/* "Yes" needs every member healthy, and linked to every other on all ports. Then it does not
 * matter which node goes, and the rest is counting: voters for a quorum, and nodes with room for
 * the copies of a push. One broken link is a "no" also in a large cluster: which pushes it stops
 * depends on who leads next, and on where their content belongs. */

#include "node/api/cluster/cluster_health.h"

#include "base/text/duration.h"
#include "base/text/letters.h"
#include "node/api/cluster/cluster_health_facts.h"
#include "node/api/cluster/cluster_health_zones.h"
#include "node/api/cluster/cluster_view.h"
#include "node/core/control/troubles.h"
#include "raft/consensus.h"
#include "store/catalog/level.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A push waits for two copies, and further ones follow, so a cluster in use always has blobs with
 * too few. So many may be so old; more of them must be younger. */
constexpr unsigned UNDER_WAY_FEW = 100;
constexpr unsigned UNDER_WAY_FEW_MS = 300000;
constexpr unsigned UNDER_WAY_MANY_MS = 30000;

/* The arguments for "%s%s" that append a link's last error, which may be "". */
#define CAUSE(error) (error)[0] != '\0' ? ": " : "", (error)

const struct problem_words problem_words[PROBLEM_KINDS_N] = {
    [PROBLEM_NO_QUORUM] = {"no_quorum", "Start the nodes that are down, or repair the network.",
                           true},
    [PROBLEM_OLD_LEVEL] =
        {"old_level",
         "Upgrade and start all nodes. If one is lost, run `caisson node delete NAME`.", true},
    [PROBLEM_TOO_FEW_DISKS] = {"too_few_disks",
                               "Repair the disks of the nodes that are not ready, and start those "
                               "that are down. Pulls continue on the other nodes.",
                               true},
    [PROBLEM_UNREACHABLE] = {"unreachable",
                             "On that machine, run systemctl status caisson. If the node is "
                             "running, check its address and the network.",
                             true},
    [PROBLEM_UNFINISHED_JOIN] = {"unfinished_join",
                                 "On that machine, run systemctl start caisson. If the node is "
                                 "already running, its cluster ports are blocked.",
                                 true},
    [PROBLEM_STOPPING] = {"stopping", "", false},
    [PROBLEM_SICK] = {"sick",
                      "Check the node's disk and its log (journalctl -u caisson). The node resumes "
                      "serving automatically when it recovers.",
                      true},
    [PROBLEM_SLOW_DISK] = {"slow_disk",
                           "Pushes wait for this disk. Check for other programs that write to it, "
                           "or use a faster disk.",
                           false},
    [PROBLEM_CATCHING_UP] = {"catching_up", "", false},
    [PROBLEM_VOTE_CHANGE] = {"vote_change",
                             "The leader changes a vote within seconds, once the nodes are running "
                             "and have caught up. If this persists, check the leader's log.",
                             false},
    [PROBLEM_CLONE] =
        {"clone",
         "A copy of the node's disk was started, which can cause lost writes. Stop the copy "
         "immediately. Then run `caisson doctor` on both machines, and follow its advice.",
         true},
    [PROBLEM_STATES_DIFFER] = {"states_differ",
                               "Keep the logs of all nodes, and report this as a bug.", true},
    [PROBLEM_DAMAGED_SNAPSHOT] =
        {"damaged_snapshot",
         "The node writes a new snapshot automatically, so keep it running. If this persists, "
         "check its free space and its log: journalctl -u caisson.",
         true},
    [PROBLEM_CANNOT_WRITE] =
        {"cannot_write", "Check its disk and its data directory. The node retries automatically.",
         true},
    [PROBLEM_LOST_FILES] =
        {"lost_files",
         "Do not stop the node, which is trying to write the files again from its memory. If this "
         "persists, run `caisson backup create PLACE` now, and read the node's log.",
         true},
    [PROBLEM_MISSING_BLOBS] =
        {"missing_blobs",
         "The node fetches what the other nodes have. If a disk is not mounted, mount it and "
         "restart the node. If the files are gone for good, run `caisson scrub run --node NAME`.",
         true},
    [PROBLEM_LOG_LINK] =
        {"log_link",
         "All nodes must resolve each other's names, and reach each other on this port.", true},
    [PROBLEM_CONTENT_LINK] =
        {"content_link",
         "All nodes must reach each other on this port, or pushes of layers may fail.", true},
    [PROBLEM_CLIENT_PORT] = {"client_port", "Check that node's listen key and firewall.", true},
    [PROBLEM_LOST_CONTENT] =
        {"lost_content",
         "Run `caisson cluster status` to list the affected images and receipts. Push the images "
         "again, rescan the images of the receipts, or run `caisson backup repair PLACE`.",
         true},
    [PROBLEM_FEW_COPIES] = {"few_copies", "", false},
    [PROBLEM_NO_ROOM] = {"no_room",
                         "Delete images and run `caisson gc run --now`, or use a larger disk.",
                         true},
    [PROBLEM_NO_ROOM_FOR_COPIES] = {"no_room_for_copies",
                                    "Delete images and run `caisson gc run --now`, or add a node.",
                                    true},
    [PROBLEM_STANDBY_NODE] =
        {"standby_node",
         "Check that node, and the link between the sites. Pushes do not wait for it.", false},
    [PROBLEM_SITE_BEHIND] = {"site_behind",
                             "Run `caisson site list`. Check the link between the sites, and the "
                             "nodes and disks of the standby site.",
                             false},
    [PROBLEM_UNKNOWN] = {"unknown",
                         "This is normal for a few seconds after a start. If it persists, check "
                         "that node's load and log: journalctl -u caisson.",
                         false},
};

struct judge {
    const struct cluster_view *view;
    bool is_standby; /* The nodes are those of the standby site. */
    struct node_facts nodes[CONSENSUS_MEMBERS_MAX];
    size_t n;
    size_t n_voters;  /* The members of this site that vote now. */
    size_t n_storage; /* The members that do not vote, and are not meant to. */
    struct cluster_health *out;
};

/* --- facts ------------------------------------------------------------------------------------ */

static void gather(struct judge *judge)
{
    judge->n = cluster_health_gather(judge->view, judge->is_standby, judge->nodes);
    for (size_t i = 0; i < judge->n; i++) {
        const struct node_facts *node = &judge->nodes[i];

        judge->n_voters += node->has_vote;
        judge->n_storage += !node->has_vote && node->member->is_nonvoting;
    }
}

static const char *port_of(const char *address)
{
    const char *colon = strrchr(address, ':');

    return colon != NULL ? colon + 1 : address;
}

/* --- the list --------------------------------------------------------------------------------- */

/* The first "no" stands. It replaces an "unknown". */
static void conclude(struct cluster_health *health, enum health_answer given, const char *why)
{
    if (health->can_lose_a_node != HEALTH_ANSWER_NO && health->can_lose_a_node != given) {
        health->can_lose_a_node = given;
        snprintf(health->why, sizeof health->why, "%s", why);
    }
}

[[gnu::format(printf, 5, 6)]]
static void add(struct judge *judge, enum problem_kind kind, const struct node_facts *node,
                const struct node_facts *other, const char *format, ...)
{
    struct problem problem = {.kind = kind,
                              .member = node != NULL ? node->member->id : 0,
                              .other = other != NULL ? other->member->id : 0};
    struct cluster_health *health = judge->out;
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(problem.text, sizeof problem.text, format, arguments);
    va_end(arguments);
    letters_mark_cut(problem.text, sizeof problem.text); /* JSON refuses half a character. */
    /* Changes do wait for a standby member that still has its vote. */
    if (judge->is_standby && node != NULL && !node->has_vote && kind != PROBLEM_CLONE &&
        kind != PROBLEM_STATES_DIFFER && kind != PROBLEM_UNKNOWN) {
        problem.kind = PROBLEM_STANDBY_NODE;
    }
    health->counts[problem.kind]++;
    if (health->n_problems < CLUSTER_HEALTH_PROBLEMS_MAX) {
        health->problems[health->n_problems++] = problem;
    }
    if (!judge->is_standby && kind != PROBLEM_NO_ROOM && kind != PROBLEM_NO_ROOM_FOR_COPIES) {
        conclude(health, kind == PROBLEM_UNKNOWN ? HEALTH_ANSWER_UNKNOWN : HEALTH_ANSWER_NO,
                 problem.text);
    }
}

/* --- members ---------------------------------------------------------------------------------- */

static void judge_clone(struct judge *judge, const struct node_facts *node)
{
    const uint64_t sign = TROUBLE_SEES_CLONE | TROUBLE_ABOUT(node->member->id);
    bool is_seen = node->told->has_twin;

    for (size_t i = 0; i < judge->n; i++) {
        is_seen |= (judge->nodes[i].troubles & (TROUBLE_SEES_CLONE | TROUBLE_ABOUT_MASK)) == sign;
    }
    if (is_seen) {
        add(judge, PROBLEM_CLONE, node, NULL, "two processes are running as %s",
            node->member->name);
    }
}

/* Nothing records when a member joined. It may have been a moment ago, so no text advises deleting
 * it. */
static void judge_absence(struct judge *judge, const struct node_facts *node)
{
    const char *name = node->member->name, *address = node->told->member.address;

    if (node->is_joining) {
        add(judge, PROBLEM_UNFINISHED_JOIN, node, NULL,
            "%s has joined, but has not started yet or is not reachable: start it, or wait if it "
            "is starting%s%s",
            name, CAUSE(node->told->link_error));
    } else {
        add(judge, PROBLEM_UNREACHABLE, node, NULL, "%s%s is not reachable%s%s%s%s", name,
            judge->is_standby ? " of the standby site" : "", address[0] != '\0' ? " at " : "",
            address, CAUSE(node->told->link_error));
    }
}

static void judge_progress(struct judge *judge, const struct node_facts *node)
{
    const struct consensus_status *log = &judge->view->log;
    const char *name = node->member->name;
    uint64_t lag;

    if (node->is_joining) {
        add(judge, PROBLEM_CATCHING_UP, node, NULL,
            "%s is still catching up (learner): wait until it has finished joining", name);
    } else if (health_is_sick(node->told->health)) {
        add(judge, PROBLEM_SICK, node, NULL, "%s is not ready: %s", name,
            health_text(node->told->health));
    } else if (!log->has_quorum || !member_is_behind(log, node->member->id, &lag)) {
        return;
    } else if (lag > 0) {
        add(judge, PROBLEM_CATCHING_UP, node, NULL, "%s is %" PRIu64 " log entries behind", name,
            lag);
    } else {
        add(judge, PROBLEM_UNKNOWN, node, NULL, "%s has not reported its log position yet", name);
    }
}

/* For a member that this node hears. */
static void judge_health(struct judge *judge, const struct node_facts *node)
{
    enum member_health health = node->told->health;
    const char *name = node->member->name;

    if (node->told->is_leaving) {
        add(judge, PROBLEM_STOPPING, node, NULL, "%s is stopping", name);
    } else if (health == HEALTH_DISK_SLOW) {
        add(judge, PROBLEM_SLOW_DISK, node, NULL,
            "the disk of %s is slow: it has waited %" PRIu64 " ms", name, node->told->disk_wait_ms);
    } else if (health == HEALTH_UNKNOWN && node->told->is_one_way) {
        /* Its reports need that connection, so only the member itself knows the error. */
        add(judge, PROBLEM_LOG_LINK, node, NULL,
            "%s cannot connect to the Raft port of %s: run `caisson status` on %s for the cause",
            name, judge->view->node_name, name);
    } else if (health == HEALTH_UNKNOWN && !node->is_joining) {
        if (judge->view->log.health != HEALTH_STUCK) {
            add(judge, PROBLEM_UNKNOWN, node, NULL, "%s has not reported its health recently",
                name);
        }
    } else if (!health_has_bad_disk(health)) {
        judge_progress(judge, node);
        if (node->tells_links && !node->has_report) {
            add(judge, PROBLEM_UNKNOWN, node, NULL,
                "%s has not recently reported which nodes it can reach", name);
        }
    }
}

static void judge_troubles(struct judge *judge, const struct node_facts *node)
{
    const struct repair_status *own = &judge->view->repair;
    bool is_self = node->member->id == judge->view->log.id;
    const char *name = node->member->name;

    if ((node->troubles & TROUBLE_STATES_DIFFER) != 0) {
        add(judge, PROBLEM_STATES_DIFFER, node, NULL,
            "%s and another node have different metadata at the same entry of the log", name);
    }
    if (is_self ? own->write_failure.text[0] != '\0'
                : (node->troubles & TROUBLE_CANNOT_WRITE) != 0) {
        add(judge, PROBLEM_CANNOT_WRITE, node, NULL, "%s cannot store copies: %s", name,
            is_self ? own->write_failure.text : "run `caisson doctor` on that node for the cause");
    }
    if (is_self ? own->is_full : (node->troubles & TROUBLE_REPAIR_FULL) != 0) {
        add(judge, PROBLEM_NO_ROOM_FOR_COPIES, node, NULL,
            "%s has no space for its share of the copies", name);
    }
    if (!node->has_room) {
        add(judge, PROBLEM_NO_ROOM, node, NULL, "the disk of %s %s", name,
            (node->troubles & TROUBLE_NO_INODES) != 0 ? "has no free inodes" : "is full");
    }
}

static void judge_files(struct judge *judge, const struct node_facts *node)
{
    const struct file_findings *own = &judge->view->repair.files;
    bool is_self = node->member->id == judge->view->log.id;
    const char *name = node->member->name;

    if ((node->troubles & TROUBLE_LOST_FILES) != 0) {
        add(judge, PROBLEM_LOST_FILES, node, NULL,
            "%s has lost files of its Raft log or its identity, and could not start again", name);
    }
    if (is_self ? own->n_missing > 0 : (node->troubles & TROUBLE_BLOBS_MISSING) != 0) {
        add(judge, PROBLEM_MISSING_BLOBS, node, NULL, "blob files are missing from the disk of %s",
            name);
    } else if ((is_self ? own->is_unchecked : (node->troubles & TROUBLE_BLOBS_UNCHECKED) != 0) &&
               judge->view->log.has_quorum && !node->is_joining &&
               judge->view->level >= LEVEL_FLOOR) {
        /* Without a quorum, before the end of its join, or below the floor, a node cannot look yet.
         */
        add(judge, PROBLEM_UNKNOWN, node, NULL, "%s is still checking that its files are there",
            name);
    }
}

struct votes {
    size_t n, n_bad; /* All of them, and those of nodes with a bad disk. */
    size_t n_storing;
};

static void count_votes(const struct node_facts *nodes, size_t n, struct votes *votes)
{
    for (size_t i = 0; i < n; i++) {
        bool is_bad = health_has_bad_disk(nodes[i].told->health);

        if (nodes[i].has_vote) {
            votes->n++;
            votes->n_bad += is_bad;
            votes->n_storing += nodes[i].is_running && !is_bad;
        }
    }
}

/* A node whose disk hangs still answers, so it counts for the quorum of reads, but not of writes.
 * During a switch-over, both sites have votes. */
static void judge_disks(struct judge *judge)
{
    struct node_facts standby[CONSENSUS_MEMBERS_MAX];
    struct votes votes = {};

    count_votes(judge->nodes, judge->n, &votes);
    count_votes(standby, cluster_health_gather(judge->view, true, standby), &votes);
    if (votes.n_bad > 0 && votes.n + judge->n_storage > 1 && votes.n_storing <= votes.n / 2) {
        add(judge, PROBLEM_TOO_FEW_DISKS, NULL, NULL,
            "pushes and all other changes are refused: %zu of %zu %s can store them, and %zu "
            "are needed",
            votes.n_storing, votes.n,
            judge->n_storage > 0 || judge->view->sites.has_standby ? "voters" : "nodes",
            votes.n / 2 + 1);
    }
}

static void judge_vote(struct judge *judge, const struct node_facts *node)
{
    if (!judge->is_standby && !node->is_joining && node->has_vote == node->member->is_nonvoting) {
        add(judge, PROBLEM_VOTE_CHANGE, node, NULL, "%s %s", node->member->name,
            node->has_vote ? "is to become a storage node, but still votes"
                           : "is to become a voter, but does not vote yet");
    }
}

/* Until they have lost their votes, the loss of a standby member counts against the quorum. */
static void judge_switch_over(struct judge *judge)
{
    const struct sites_view *sites = &judge->view->sites;

    if (sites->standby.n_voters > 0) {
        add(judge, PROBLEM_VOTE_CHANGE, NULL, NULL,
            "the switch-over to %s has not ended: the site %s still has %zu of the %zu votes",
            sites->active.name, sites->standby.name, sites->standby.n_voters,
            sites->standby.n_voters + sites->active.n_voters);
    }
}

/* A standby member cannot tell whether the active site or only the link has failed. */
static void judge_no_quorum(struct judge *judge)
{
    const struct sites_view *sites = &judge->view->sites;

    if (view_is_from_standby(judge->view)) {
        add(judge, PROBLEM_NO_QUORUM, NULL, NULL,
            "this node of the standby site %s cannot reach a quorum of the active site %s",
            sites->standby.name, sites->active.name);
    } else {
        add(judge, PROBLEM_NO_QUORUM, NULL, NULL, "no quorum now");
    }
}

/* A new node finds itself in the catalog only once it has applied the log up to its own join. */
static bool knows_itself(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->n_members; i++) {
        if (view->members[i].id == view->log.id) {
            return true;
        }
    }
    return false;
}

static void judge_members(struct judge *judge)
{
    if (!judge->is_standby && !knows_itself(judge->view)) {
        add(judge, judge->view->log.has_quorum ? PROBLEM_CATCHING_UP : PROBLEM_NO_QUORUM, NULL,
            NULL, "%s is still joining the cluster", judge->view->node_name);
        return;
    }
    if (!judge->is_standby) {
        judge_disks(judge);
    }
    for (size_t i = 0; i < judge->n; i++) {
        const struct node_facts *node = &judge->nodes[i];

        judge_clone(judge, node);
        /* This comes early, because it may be the reason why another member is behind. */
        if ((node->troubles & TROUBLE_BAD_SNAPSHOT) != 0) {
            add(judge, PROBLEM_DAMAGED_SNAPSHOT, node, NULL, "the newest snapshot of %s is damaged",
                node->member->name);
        }
        if (health_has_bad_disk(node->told->health)) {
            add(judge, PROBLEM_SICK, node, NULL, "%s is not ready: %s", node->member->name,
                health_text(node->told->health));
        }
    }
    if (!judge->is_standby && !judge->view->log.has_quorum) {
        judge_no_quorum(judge);
    } else if (!judge->is_standby && judge->view->level < LEVEL_FLOOR) {
        add(judge, PROBLEM_OLD_LEVEL, NULL, NULL,
            "the cluster is older than version 0.%u, so %s does not serve clients", LEVEL_FLOOR,
            judge->view->node_name);
    }
    for (size_t i = 0; i < judge->n; i++) {
        if (!judge->nodes[i].is_running) {
            judge_absence(judge, &judge->nodes[i]);
        }
    }
    for (size_t i = 0; i < judge->n; i++) {
        if (judge->nodes[i].is_heard) {
            judge_health(judge, &judge->nodes[i]);
            judge_troubles(judge, &judge->nodes[i]);
            judge_files(judge, &judge->nodes[i]);
        }
        judge_vote(judge, &judge->nodes[i]);
    }
}

/* --- links ------------------------------------------------------------------------------------ */

/* Links of other members fail for a reason that is in the list already. */
static bool should_be_linked(const struct node_facts *node)
{
    const struct member_status *told = node->told;

    return node->is_running &&
           (!node->is_heard ||
            (!told->is_leaving && told->health != HEALTH_UNKNOWN && !health_is_sick(told->health)));
}

static bool misses(const struct node_facts *from, const struct node_facts *to)
{
    return from->is_heard && from->tells_links && (from->told->hears & to->bit) == 0;
}

/* Returns the error that `from` reports about its connections to `to`, or "". */
static const char *error_of(const struct node_facts *from, const struct node_facts *to)
{
    return from->told->fault.member == to->member->id ? from->told->fault.error : "";
}

static const char *error_between(const struct node_facts *a, const struct node_facts *b)
{
    return error_of(a, b)[0] != '\0' ? error_of(a, b) : error_of(b, a);
}

/* A member tells only one of its faults, and whether the others are at the same port. */
static void judge_probes(struct judge *judge, const struct node_facts *from,
                         const struct node_facts *to)
{
    const struct link_fault *fault = &from->told->fault;
    bool is_log = fault->member != 0 && fault->port == PORT_LOG;
    const char *port = port_of(is_log ? to->told->member.address : to->member->data_address);

    if (!from->is_heard || !from->has_report) {
        return;
    }
    if ((from->told->reaches & to->bit) != 0) {
        /* Storage nodes need not serve clients. */
        if (fault->member == to->member->id && fault->port == PORT_CLIENTS && to->has_vote) {
            add(judge, PROBLEM_CLIENT_PORT, to, NULL, "%s cannot reach the client port of %s at %s",
                from->member->name, to->member->name, fault->error);
        }
    } else if ((from->troubles & TROUBLE_PORTS_DIFFER) != 0 && fault->member != to->member->id) {
        add(judge, PROBLEM_CONTENT_LINK, from, to, "%s cannot reach %s on port %s or %s",
            from->member->name, to->member->name, port_of(to->told->member.address),
            port_of(to->member->data_address));
    } else if ((from->troubles & TROUBLE_PROBE_FAILS) != 0) {
        add(judge, is_log ? PROBLEM_LOG_LINK : PROBLEM_CONTENT_LINK, from, to,
            "%s cannot reach %s on port %s, which carries %s%s%s", from->member->name,
            to->member->name, port, is_log ? "the Raft log" : "content", CAUSE(error_of(from, to)));
    } else {
        add(judge, PROBLEM_UNKNOWN, from, to,
            "%s has not reported yet whether it reaches %s on port %s", from->member->name,
            to->member->name, port);
    }
}

static void judge_pair(struct judge *judge, const struct node_facts *a, const struct node_facts *b)
{
    const char *port_a = port_of(a->told->member.address);
    const char *port_b = port_of(b->told->member.address);
    bool is_same = strcmp(port_a, port_b) == 0;

    /* A link counts only if it works both ways, so neither end can tell which way fails. */
    if (misses(a, b) || misses(b, a)) {
        add(judge, PROBLEM_LOG_LINK, a, b,
            "%s and %s cannot reach each other on port %s%s%s, which carries the Raft log%s%s",
            a->member->name, b->member->name, port_a, is_same ? "" : " or ", is_same ? "" : port_b,
            CAUSE(error_between(a, b)));
    } else {
        judge_probes(judge, a, b);
        judge_probes(judge, b, a);
    }
}

static void judge_links(struct judge *judge)
{
    for (size_t i = 0; i < judge->n; i++) {
        const struct node_facts *node = &judge->nodes[i];

        for (size_t k = i + 1; k < judge->n && should_be_linked(node); k++) {
            if (should_be_linked(&judge->nodes[k])) {
                judge_pair(judge, node, &judge->nodes[k]);
            }
        }
    }
}

/* --- content ---------------------------------------------------------------------------------- */

/* Do current pushes explain the missing copies, and is every member able to fetch them? */
static bool is_under_way(const struct judge *judge)
{
    const struct cluster_view *view = judge->view;
    const unsigned *counts = judge->out->counts;

    for (size_t i = 0; i < judge->n; i++) {
        const struct node_facts *node = &judge->nodes[i];

        if (!node->is_running || !node->tells_links || health_is_sick(node->told->health) ||
            (node->troubles & TROUBLE_REPAIR_BACKLOG) != 0) {
            return false;
        }
    }
    return view->lost == 0 && counts[PROBLEM_CANNOT_WRITE] == 0 &&
           counts[PROBLEM_NO_ROOM_FOR_COPIES] == 0 &&
           view->under_replicated_ms <=
               (view->under_replicated <= UNDER_WAY_FEW ? UNDER_WAY_FEW_MS : UNDER_WAY_MANY_MS);
}

static void judge_content(struct judge *judge)
{
    const struct cluster_view *view = judge->view;
    /* Lost blobs count as under-replicated too, but the nodes have nothing to copy them from. */
    uint64_t few = view->under_replicated > view->lost ? view->under_replicated - view->lost : 0;

    if (view->lost > 0) {
        add(judge, PROBLEM_LOST_CONTENT, NULL, NULL,
            "%" PRIu64 " blob%s no intact copy on any node", view->lost,
            view->lost == 1 ? " has" : "s have");
    }
    if (few > 0 && !is_under_way(judge)) {
        add(judge, PROBLEM_FEW_COPIES, NULL, NULL, "%" PRIu64 " blob%s too few copies", few,
            few == 1 ? " has" : "s have");
    }
}

/* --- the standby site ------------------------------------------------------------------------- */

static bool fails_to_reach(const struct node_facts *from, const struct node_facts *to)
{
    return from->is_heard && (from->troubles & TROUBLE_PROBE_FAILS) != 0 &&
           (from->told->reaches & to->bit) == 0;
}

/* Reports only the first broken link of a standby member, because one closed port between the sites
 * breaks many. It names no other member, so that no node's readiness waits for this link. */
static bool judge_standby_links(struct judge *judge, const struct node_facts *node,
                                const struct judge *others)
{
    for (size_t i = 0; i < others->n; i++) {
        const struct node_facts *other = &others->nodes[i];
        bool lacks_log = misses(node, other) || misses(other, node);

        if (other != node && should_be_linked(other) &&
            (lacks_log || fails_to_reach(node, other) || fails_to_reach(other, node))) {
            const struct node_facts *from = fails_to_reach(node, other) ? node : other;

            add(judge, PROBLEM_STANDBY_NODE, node, NULL,
                "%s and %s cannot reach each other on the port that carries %s%s%s",
                node->member->name, other->member->name,
                lacks_log || from->told->fault.port == PORT_LOG ? "the Raft log" : "content",
                CAUSE(error_between(node, other)));
            return true;
        }
    }
    return false;
}

static void judge_standby_site(const struct judge *active)
{
    const struct cluster_view *view = active->view;
    struct judge judge = {.view = view, .is_standby = true, .out = active->out};
    const struct site_view *site = &view->sites.standby;
    char lag[DURATION_TEXT_MAX];

    if (site->n_nodes == 0) {
        add(&judge, PROBLEM_SITE_BEHIND, NULL, NULL,
            "the standby site %s has no nodes: join them with `caisson cluster join --site %s "
            "--peer ADDRESS`",
            site->name, site->name);
    } else if (site->lag_ms == SITE_LAG_UNKNOWN) {
        add(&judge, PROBLEM_SITE_BEHIND, NULL, NULL, "the lag of the standby site %s is unknown",
            site->name);
    } else if (site->lag_ms > SITE_LAG_TOLERATED_MS) {
        duration_format(site->lag_ms, lag);
        add(&judge, PROBLEM_SITE_BEHIND, NULL, NULL, "the standby site %s is %s behind", site->name,
            lag);
    }
    gather(&judge);
    judge_members(&judge);
    for (size_t i = 0; i < judge.n; i++) {
        const struct node_facts *node = &judge.nodes[i];

        if (should_be_linked(node) && !judge_standby_links(&judge, node, active)) {
            (void)judge_standby_links(&judge, node, &judge);
        }
    }
}

/* --- what is left without one node ------------------------------------------------------------ */

/* These follow from the size and the settings of the cluster, so they are not problems. */
static void judge_rest(const struct judge *judge)
{
    const struct cluster_view *view = judge->view;
    size_t n_with_room = 0, n_left;
    char why[CLUSTER_HEALTH_TEXT_MAX];
    const char *full = NULL, *voter = "";

    for (size_t i = 0; i < judge->n; i++) {
        const struct node_facts *node = &judge->nodes[i];

        n_with_room += node->has_room;
        full = node->has_room ? full : node->member->name;
        voter = node->has_vote ? node->member->name : voter;
    }
    n_left = n_with_room > 0 ? n_with_room - 1 : 0;
    if (judge->n_voters == 1 && judge->n_storage > 0) {
        snprintf(
            why, sizeof why,
            "%s is the only voter: losing it leaves no quorum, and a change of the metadata is "
            "acknowledged when it is on that one disk; give three nodes a vote with `caisson "
            "node update NAME --votes yes`",
            voter);
    } else if (judge->n_voters < 3) {
        snprintf(why, sizeof why,
                 "%zu voting node%s: losing one leaves no quorum; three or more are needed%s",
                 judge->n_voters, judge->n_voters == 1 ? "" : "s",
                 judge->n_storage > 0
                     ? "; give a storage node a vote with `caisson node update NAME --votes yes`"
                     : "");
    } else if (view->single > 0) {
        snprintf(
            why, sizeof why,
            "%" PRIu64
            " blob%s on one node only: `caisson replication list` shows the affected repositories",
            view->single, view->single == 1 ? " is" : "s are");
    } else if (n_left < view->write_quorum) {
        snprintf(
            why, sizeof why, "a push waits for %u cop%s, and %zu node%s would be left for them%s%s",
            view->write_quorum, view->write_quorum == 1 ? "y" : "ies", n_left,
            n_left == 1 ? "" : "s", full != NULL ? ": no space on " : "", full != NULL ? full : "");
    } else {
        return;
    }
    conclude(judge->out, HEALTH_ANSWER_NO, why);
}

static void explain_yes(const struct judge *judge)
{
    const char *copies = judge->view->under_replicated > 0 ? "only new blobs are waiting for a copy"
                                                           : "all blobs are fully replicated";
    char *why = judge->out->why;
    char storage[48] = "";

    if (judge->n_storage > 0) {
        snprintf(storage, sizeof storage, " and %zu storage node%s", judge->n_storage,
                 judge->n_storage == 1 ? "" : "s");
    }
    snprintf(why, CLUSTER_HEALTH_TEXT_MAX, "all %zu voters%s are healthy and reach each other, %s",
             judge->n_voters, storage, copies);
}

/* --- public ----------------------------------------------------------------------------------- */

void cluster_health_judge(const struct cluster_view *view, struct cluster_health *out)
{
    struct judge judge = {.view = view, .out = out};

    memset(out, 0, sizeof *out);
    out->can_lose_a_node = HEALTH_ANSWER_YES;
    gather(&judge);
    judge_members(&judge);
    judge_switch_over(&judge);
    judge_links(&judge);
    judge_content(&judge);
    /* So far, the answer reflects only the problems, which stand against losing a zone, too. */
    cluster_health_judge_zones(view, judge.nodes, judge.n, out->can_lose_a_node, out->why,
                               &out->zones);
    judge_rest(&judge);
    if (out->can_lose_a_node == HEALTH_ANSWER_YES) {
        explain_yes(&judge);
    }
    if (view->sites.has_standby) {
        judge_standby_site(&judge);
    }
}

const char *health_answer_name(enum health_answer answer)
{
    return answer == HEALTH_ANSWER_YES ? "yes" : answer == HEALTH_ANSWER_NO ? "no" : "unknown";
}

const struct problem *cluster_health_link_problem(const struct cluster_health *health,
                                                  uint64_t member)
{
    for (size_t i = 0; i < health->n_problems; i++) {
        const struct problem *problem = &health->problems[i];

        if (problem->other != 0 && (problem->member == member || problem->other == member)) {
            return problem;
        }
    }
    return NULL;
}
