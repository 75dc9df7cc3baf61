/* PATCH /api/v1/cluster/members/{member}: changes a member's zone, weight or vote, and reports what
 * follows from that. */

#include "node/api/cluster/cluster.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "node/cluster/label_json.h"
#include "node/core/control/control.h"
#include "node/core/control/leader_space.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "raft/consensus.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/content/movement.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

#include <inttypes.h>

/* The members of one site as they would be after the change. Its texts are borrowed from the
 * transaction and from the change. */
struct layout {
    struct member_walk all;
    const struct member_record *changed; /* It points into all. */
    struct placement placement;
    size_t n_voters;
};

static void layout_make(struct catalog_txn *txn, const struct member_record *changed,
                        const struct label_change *change, struct layout *out)
{
    struct member_record member;

    *out = (struct layout){.n_voters = 0};
    MEMBER_FOR_EACH (member, txn) {
        if (member.labels.is_standby != changed->labels.is_standby) {
            continue;
        }
        if (member.id == changed->id) {
            label_change_apply(change, &member.labels);
            out->changed = &out->all.members[out->all.n];
        }
        out->all.members[out->all.n++] = member;
        out->n_voters += !member.labels.is_nonvoting;
    }
    CHECK(out->changed != NULL);
    catalog_placement_with(txn, &out->all, changed->labels.is_standby, &out->placement);
}

/* --- warnings --------------------------------------------------------------------------------- */

static void warn_of_voters(const struct layout *layout, json_t *warnings)
{
    if (layout->n_voters == 1 && layout->all.n > 1) {
        json_array_append_new(
            warnings, json_string("with this change, only one node votes, and the cluster "
                                  "stops while that node is down: give three nodes a vote"));
    } else if (layout->n_voters % 2 == 0) {
        json_array_append_new(
            warnings, json_sprintf("with this change, %zu nodes vote, which survives no more "
                                   "failures than %zu: give an odd number of nodes a vote",
                                   layout->n_voters, layout->n_voters - 1));
    }
}

static void warn_of_zones(const struct layout *layout, json_t *warnings)
{
    size_t votes[MEMBERS_MAX] = {}; /* By the first member of each zone. */

    for (size_t i = 0; i < layout->all.n; i++) {
        votes[layout->placement.zones[i]] += !layout->all.members[i].labels.is_nonvoting;
    }
    for (size_t i = 0; i < layout->all.n; i++) {
        struct bytes zone = layout->all.members[i].labels.zone;

        if (zone.size > 0 && layout->n_voters > 1 && 2 * votes[i] >= layout->n_voters) {
            json_array_append_new(
                warnings,
                json_sprintf("with this change, the zone " BYTES_FMT " has %zu of the %zu "
                             "votes, and the cluster stops while that zone is down: "
                             "spread the votes over three zones",
                             BYTES_ARG(zone), votes[i], layout->n_voters));
        }
    }
}

static void warn_of_pushes(struct api_call *call, const struct layout *layout,
                           unsigned write_quorum, json_t *warnings)
{
    uint64_t usable[CONSENSUS_MEMBERS_MAX];
    struct consensus_status log;
    size_t n = 0;

    control_status(call->worker->control, &log);
    for (size_t i = 0; i < log.n_members; i++) {
        const struct member_status *member = &log.members[i];

        if ((member->member.id == log.id || member->connected) && !member_is_full(member)) {
            usable[n++] = member->member.id;
        }
    }
    if (placement_zones_needed(&layout->placement, write_quorum) > 1 &&
        placement_zones_of(&layout->placement, usable, n) < 2) {
        json_array_append_new(
            warnings, json_string("with this change, pushes fail until a node in a second zone is "
                                  "up and has free space, because each push needs two zones"));
    }
}

/* Returns {"moves", "warnings"}, which the caller owns. */
static json_t *consequences(struct api_call *call, const struct label_change *change,
                            const struct layout *layout)
{
    struct replication_setting setting;
    json_t *warnings = json_array();
    struct blobs_count moves;
    /* The votes and zones of the standby site have no such effects now. */
    bool has_votes = change->votes != VOTES_KEEP && !layout->placement.is_standby;
    bool has_zone = change->has_zone && !layout->placement.is_standby;

    catalog_setting(call->txn, BYTES_NONE, &setting);
    moves = catalog_count_movement(call->txn, &layout->placement, setting.copies);
    if (has_votes) {
        warn_of_voters(layout, warnings);
    }
    if (has_votes || has_zone) {
        warn_of_zones(layout, warnings);
    }
    if (has_zone) {
        warn_of_pushes(call, layout, catalog_write_quorum(call->txn, &setting), warnings);
    }
    return json_pack("{s:{s:I, s:I}, s:o}", "moves", "copies", (json_int_t)moves.blobs, "bytes",
                     (json_int_t)moves.bytes, "warnings", warnings);
}

/* --- the request ------------------------------------------------------------------------------ */

static enum error read_change(struct api_call *call, struct label_change *change)
{
    enum error error = label_change_read(call->body, change, call->why);

    if (error != OK) {
        return error;
    }
    if (label_change_is_empty(change)) {
        return fail(call->why, ERROR_INVALID, "specify at least one of zone, weight and votes");
    }
    return OK;
}

static json_t *member_json(const struct member_record *member)
{
    const struct member_labels *labels = &member->labels;

    return json_pack("{s:o, s:o, s:o*, s:i, s:b}", "id", json_sprintf("%016" PRIx64, member->id),
                     "name", json_of_text(member->name), "zone",
                     labels->zone.size > 0 ? json_of_text(labels->zone) : NULL, "weight",
                     (int)member_weight(labels), "votes", !labels->is_nonvoting);
}

static enum error member_patch(struct api_call *call)
{
    struct label_change change;
    struct member_record member;
    struct layout layout;
    enum error error = read_change(call, &change);
    json_t *preview;

    error = error != OK ? error : member_of_call(call, &member);
    if (error != OK) {
        return error;
    }
    layout_make(call->txn, &member, &change, &layout);
    /* Apply refuses a witness and the last voter with a better reason. */
    if (member.labels.is_nonvoting != layout.changed->labels.is_nonvoting && !member.is_witness &&
        !member.labels.is_standby && layout.n_voters > 0) {
        error = member_check_quorum(call, &member, change.votes == VOTES_YES);
    }
    if (error != OK) {
        return error;
    }
    preview = consequences(call, &change, &layout);
    dry_run_add(call->exchange, preview);
    call->answer = member_json(layout.changed);
    json_object_update_new(call->answer, preview);
    command_member_update(call->command, call->id, call->actor, member.id, &change);
    return OK;
}

const struct route routes_member_update[] = {
    API_ROUTE(HTTP_PATCH_, "/api/v1/cluster/members/{member}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .change = member_patch, .reads_first = true, .waits_for_all = true,
              .as_conflict = ERROR_BUSY),
    {},
};
