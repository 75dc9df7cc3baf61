#include "node/content/relay_targets.h"

#include "base/clock.h"
#include "node/content/content.h"
#include "node/content/forget.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

#include <string.h>

/* The first candidate that has not delayed uploads recently, or else the fastest. */
static size_t choose_one(struct worker *worker, const uint64_t *ids, size_t n)
{
    uint64_t now = clock_monotonic_ms(), best = 0;
    size_t found = n;

    for (size_t i = 0; i < n; i++) {
        uint64_t rate = slow_members_rate(&worker->content->slow, ids[i], now);

        if (ids[i] != 0 && !peers_avoids(worker->peers, ids[i]) && (found == n || rate > best)) {
            found = i;
            best = rate;
        }
    }
    return found;
}

/* Like choose_one(), but a member in a second zone comes first. covered lists the members that
 * already count. A second zone that is only preferred is not worth a member that has just failed.
 */
static size_t choose_next(struct worker *worker, const struct placement *placement,
                          size_t zones_needed, const uint64_t *covered, size_t n_covered,
                          const uint64_t *ids, size_t n)
{
    uint64_t preferred[MEMBERS_MAX], now = clock_monotonic_ms();
    size_t found;

    for (size_t i = 0; i < n; i++) {
        bool is_preferred =
            placement_prefers(placement, covered, n_covered, zones_needed, ids[i]) &&
            (zones_needed > 1 || slow_members_rate(&worker->content->slow, ids[i], now) > 0);

        preferred[i] = is_preferred ? ids[i] : 0;
    }
    found = choose_one(worker, preferred, n);
    return found < n ? found : choose_one(worker, ids, n);
}

/* A new copy would prolong the stop of a member, or its removal. */
static void leave_out_leaving(struct worker *worker, uint64_t *ids, size_t n)
{
    uint64_t departing = member_departing(worker);
    struct consensus_status log;

    control_status(worker->control, &log);
    for (size_t i = 0; i < n; i++) {
        const struct member_status *member = consensus_find_member(&log, ids[i]);

        if (ids[i] == departing || (member != NULL && member->is_leaving)) {
            ids[i] = 0;
        }
    }
}

static_assert(UPLOAD_TARGETS_MAX <= UPLOAD_ID_COPIES, "each target can have its own id");

static void add_target(struct worker *worker, struct session *session, uint64_t member)
{
    struct session_target target = {.member = member, .is_alive = true};

    memcpy(target.id.text, session->uuid, sizeof target.id.text);
    for (size_t i = 0; i < session->n_targets; i++) {
        if (session->targets[i].member == member) {
            target.id = upload_id_of_copy(bytes_of_string(session->uuid), peers_self(worker->peers),
                                          session->n_targets);
        }
    }
    session->targets[session->n_targets++] = target;
}

static void fill_vacancies(struct worker *worker, struct session *session,
                           const struct placement *placement, struct replication_setting setting,
                           bool counts_self)
{
    size_t zones_needed = placement_zones_needed(placement, setting.write_quorum);
    uint64_t ids[MEMBERS_MAX], covered[UPLOAD_TARGETS_MAX + 1] = {peers_self(worker->peers)};
    size_t n = members_beside(worker, placement, placement_slot(bytes_of_string(session->uuid)),
                              setting.copies, 1, ids);
    size_t n_covered = counts_self;

    leave_out_leaving(worker, ids, n);
    for (const struct session_target *at = session->targets;
         at < session->targets + session->n_targets; at++) {
        if (at->is_alive) {
            covered[n_covered++] = at->member;
        }
    }
    for (size_t i = 0; i < n; i++) {
        ids[i] = members_contain(covered, n_covered, ids[i]) ? 0 : ids[i];
    }
    for (; session->n_vacant > 0 && session->n_targets < UPLOAD_TARGETS_MAX; session->n_vacant--) {
        size_t chosen = choose_next(worker, placement, zones_needed, covered, n_covered, ids, n);

        if (chosen == n) {
            break;
        }
        add_target(worker, session, ids[chosen]);
        covered[n_covered++] = ids[chosen];
        ids[chosen] = 0;
    }
}

void relay_choose(struct worker *worker, struct session *session, bool is_for_all)
{
    const struct replication_setting setting =
        replication_setting_of(worker, bytes_of_string(session->repository));
    size_t n, wanted = is_for_all ? setting.copies : setting.write_quorum;
    struct placement placement;
    uint64_t ids[MEMBERS_MAX];
    bool counts_self;

    placement_now(worker, &placement);
    n = placement_rank(&placement, placement_slot(bytes_of_string(session->uuid)), ids);
    session->is_own =
        members_contain(ids, n < setting.copies ? n : setting.copies, peers_self(worker->peers));
    /* This node's own copy counts. If one copy is enough and belongs elsewhere, store it there. */
    counts_self = session->is_own || (!is_for_all && wanted > 1);
    session->n_targets = 0;
    session->n_vacant = wanted - counts_self;
    fill_vacancies(worker, session, &placement, setting, counts_self);
}

void relay_choose_more(struct worker *worker, struct session *session)
{
    const struct replication_setting setting =
        replication_setting_of(worker, bytes_of_string(session->repository));
    struct placement placement;

    placement_now(worker, &placement);
    session->n_vacant = setting.write_quorum > 1 ? session->n_vacant : 0;
    fill_vacancies(worker, session, &placement, setting, true);
}

void relay_checkin(struct worker *worker, struct session *session)
{
    struct session_target targets[UPLOAD_TARGETS_MAX];
    size_t n = session->n_targets;

    /* Other threads may use the session's other fields. */
    memcpy(targets, session->targets, sizeof targets);
    if (session_checkin(session, &worker->loop)) {
        for (size_t i = 0; i < n; i++) {
            if (targets[i].is_alive) {
                forget_upload_at(worker, targets[i].member, targets[i].id.text);
            }
        }
    }
}
