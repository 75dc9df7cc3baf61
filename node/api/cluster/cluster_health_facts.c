#include "node/api/cluster/cluster_health_facts.h"

#include "node/api/cluster/cluster_health.h"
#include "node/api/cluster/cluster_view.h"
#include "node/core/control/leader_space.h"
#include "node/core/control/troubles.h"
#include "raft/consensus.h"

#include <string.h>

static struct node_facts facts_of(const struct cluster_view *view, const struct member_view *member)
{
    static const struct member_status untold = {.health = HEALTH_UNKNOWN};
    const struct member_status *told = view_status(view, member->id);
    struct node_facts facts = {.member = member, .told = &untold};

    if (told != NULL) {
        facts.told = told;
        facts.bit = 1u << (told - view->log.members);
        facts.tells_links = health_is_reported(told->health);
        facts.has_report = told->has_report &&
                           told->reported_ms_ago <= CLUSTER_HEALTH_REPORT_COUNTS_MS;
        facts.troubles = facts.has_report ? told->troubles : 0;
    }
    facts.has_vote = strcmp(member->role, "learner") != 0;
    /* A member announces its level once it has applied its own join. Without labels, every member
     * is to vote, so its join ends only when it does. */
    facts.is_joining = !facts.has_vote && (member->level == 0 || !view_has_labels(view));
    facts.has_room = !member_is_full(facts.told) && (facts.troubles & TROUBLE_NO_INODES) == 0;
    return facts;
}

size_t cluster_health_gather(const struct cluster_view *view, bool is_standby,
                             struct node_facts out[CONSENSUS_MEMBERS_MAX])
{
    uint32_t heard = UINT32_MAX, heard_by_others = 0;
    size_t n = 0;

    for (size_t i = 0; i < view->n_members; i++) {
        const struct node_facts facts = facts_of(view, &view->members[i]);

        if (facts.member->id == view->log.id && facts.tells_links) {
            heard = facts.told->hears;
        }
        if (facts.member->is_standby == is_standby) {
            out[n++] = facts;
        }
    }
    for (size_t i = 0; i < n; i++) {
        struct node_facts *node = &out[i];

        node->is_heard = node->member->id == view->log.id ||
                         (node->member->reachable && (heard & node->bit) != 0);
        heard_by_others |= node->is_heard && node->tells_links ? node->told->hears : 0;
    }
    for (size_t i = 0; i < n; i++) {
        out[i].is_running = out[i].is_heard || (heard_by_others & out[i].bit) != 0;
    }
    return n;
}
