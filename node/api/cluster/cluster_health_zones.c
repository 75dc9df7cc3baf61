/* As for a node, "yes" needs every member healthy and linked to every other, and the rest is
 * counting. Reasons that lie in the layout come first, because no repair ends them. */

#include "node/api/cluster/cluster_health_zones.h"

#include "node/api/cluster/cluster_health.h"
#include "node/api/cluster/cluster_health_facts.h"
#include "node/api/cluster/cluster_view.h"
#include "store/catalog/placement.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

constexpr int TITLE_MAX = ZONE_NAME_MAX + VIEW_NAME_MAX;

struct zone_judge {
    const struct cluster_view *view;
    struct zone_health *out;
    char titles[MEMBERS_MAX][TITLE_MAX]; /* How sentences name each zone of the list. */
    size_t n_voters, n_with_room;        /* In all zones. */
    size_t n_zones_with_room, n_storing_zones;
    const char *without_zone; /* The name of the first member that has no zone, or NULL. */
};

/* --- the zones -------------------------------------------------------------------------------- */

static struct zone_summary *zone_of(struct zone_judge *judge, const struct member_view *member)
{
    struct zone_health *out = judge->out;

    if (member->zone[0] == '\0') {
        snprintf(judge->titles[out->n], TITLE_MAX, "%s (which has no zone)", member->name);
        judge->without_zone = judge->without_zone != NULL ? judge->without_zone : member->name;
        return &out->list[out->n++];
    }
    for (size_t i = 0; i < out->n; i++) {
        if (strcmp(out->list[i].name, member->zone) == 0) {
            return &out->list[i];
        }
    }
    snprintf(judge->titles[out->n], TITLE_MAX, "zone %s", member->zone);
    memcpy(out->list[out->n].name, member->zone, sizeof member->zone);
    return &out->list[out->n++];
}

/* Votes count as the labels ask for them. Where the log differs, the cluster has a problem. */
static void group(struct zone_judge *judge, const struct node_facts *nodes, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const struct member_view *member = nodes[i].member;
        struct zone_summary *zone = zone_of(judge, member);

        zone->members[zone->n_members++] = member->id;
        zone->n_voters += !member->is_nonvoting;
        zone->n_running += nodes[i].is_running;
        zone->n_with_room += nodes[i].has_room;
        zone->n_witnesses += member->is_witness;
    }
    for (size_t i = 0; i < judge->out->n; i++) {
        const struct zone_summary *zone = &judge->out->list[i];

        judge->n_voters += zone->n_voters;
        judge->n_with_room += zone->n_with_room;
        judge->n_zones_with_room += zone->n_with_room > 0;
        judge->n_storing_zones += zone->n_witnesses < zone->n_members;
    }
}

/* --- the answer ------------------------------------------------------------------------------- */

/* The first "no" stands. It replaces an "unknown". */
[[gnu::format(printf, 3, 4)]]
static void conclude(struct zone_health *out, enum health_answer given, const char *format, ...)
{
    va_list arguments;

    if (out->can_lose_a_zone != HEALTH_ANSWER_NO && out->can_lose_a_zone != given) {
        out->can_lose_a_zone = given;
        va_start(arguments, format);
        vsnprintf(out->why, sizeof out->why, format, arguments);
        va_end(arguments);
    }
}

static void judge_layout(const struct zone_judge *judge)
{
    struct zone_health *out = judge->out;

    if (out->n == 1) {
        conclude(out, HEALTH_ANSWER_NO, "all nodes are in %s; three zones are needed",
                 judge->titles[0]);
    } else if (out->n < ZONES_FOR_PROMISE) {
        conclude(out, HEALTH_ANSWER_NO,
                 "there are only two zones, so one has at least half of the votes, and a push "
                 "prefers copies in both zones but is also acknowledged with copies in one; add a "
                 "node or a witness in a third zone");
    }
    for (size_t i = 0; i < out->n; i++) {
        if (2 * out->list[i].n_voters >= judge->n_voters) {
            conclude(out, HEALTH_ANSWER_NO,
                     "%s has %zu of %zu votes, so the others have no quorum without it; give each "
                     "zone fewer than half with `caisson node update NAME --votes no`",
                     judge->titles[i], out->list[i].n_voters, judge->n_voters);
        }
    }
    if (judge->n_storing_zones < 2) {
        conclude(out, HEALTH_ANSWER_NO,
                 "only one zone stores content, because the others have only witnesses; add a node "
                 "that is not a witness in another zone");
    }
    if (judge->view->copies < 2) {
        conclude(out, HEALTH_ANSWER_NO,
                 "copies is 1, so each blob is in only one zone; raise it with `caisson "
                 "replication update`");
    }
}

static void judge_content(const struct zone_judge *judge)
{
    const struct cluster_view *view = judge->view;

    if (view->in_one_zone > 0) {
        conclude(judge->out, HEALTH_ANSWER_NO, "%" PRIu64 " blob%s in only one zone%s",
                 view->in_one_zone, view->in_one_zone == 1 ? " is" : "s are",
                 view->under_replicated + view->misplaced > 0
                     ? ", and the nodes are still copying content; wait until they have finished"
                     : ": `caisson replication list` shows the repositories that keep one copy");
    }
}

static void judge_pushes(const struct zone_judge *judge)
{
    unsigned quorum = judge->view->write_quorum;
    size_t zones_needed = placement_zones_needed(&judge->view->placement, quorum);
    struct zone_health *out = judge->out;

    for (size_t i = 0; i < out->n; i++) {
        size_t n_left = judge->n_with_room - out->list[i].n_with_room;

        if (n_left < quorum) {
            conclude(out, HEALTH_ANSWER_NO,
                     "a push waits for %u cop%s, and without %s, %zu node%s with free space would "
                     "be left; free some space, add a node, or lower the write quorum",
                     quorum, quorum == 1 ? "y" : "ies", judge->titles[i], n_left,
                     n_left == 1 ? "" : "s");
        } else if (judge->n_zones_with_room - (out->list[i].n_with_room > 0) < zones_needed) {
            conclude(out, HEALTH_ANSWER_NO,
                     "a push waits for copies in two zones, and without %s, only one zone would "
                     "have free space; free some space on the full disks",
                     judge->titles[i]);
        }
    }
}

void cluster_health_judge_zones(const struct cluster_view *view, const struct node_facts *nodes,
                                size_t n, enum health_answer health, const char *problem,
                                struct zone_health *out)
{
    struct zone_judge judge = {.view = view, .out = out};
    bool has_zones = false;

    memset(out, 0, sizeof *out);
    for (size_t i = 0; i < n; i++) {
        has_zones |= nodes[i].member->zone[0] != '\0';
    }
    if (!has_zones) {
        return;
    }
    group(&judge, nodes, n);
    out->can_lose_a_zone = HEALTH_ANSWER_YES;
    snprintf(out->why, sizeof out->why,
             "without any one of the %zu zones, the others have a quorum, all content, and room "
             "for pushes",
             out->n);
    judge_layout(&judge);
    if (health != HEALTH_ANSWER_YES) {
        conclude(out, health, "%s", problem);
    }
    judge_content(&judge);
    judge_pushes(&judge);
    if (judge.without_zone != NULL) {
        conclude(out, HEALTH_ANSWER_UNKNOWN,
                 "%s has no zone, so it counts as a zone of its own, although it may fail together "
                 "with other nodes; set its zone with `caisson node update %s --zone ZONE`",
                 judge.without_zone, judge.without_zone);
    }
}
