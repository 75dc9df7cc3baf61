#include "node/api/promotion/layers.h"

#include "node/bucket/bucket.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/control/leader_space.h"
#include "node/core/control/troubles.h"
#include "node/core/worker.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/storage.h"
#include "promotion/gates/gates.h"
#include "promotion/wording/sentence.h"
#include "raft/consensus.h"
#include "store/catalog/placement.h"

#include <string.h>

/* Without the bucket's own reason, which may name accounts: it is for administrators. */
struct obstacle {
    const char *text, *next;
};

/* NULL: none is known. */
static const struct obstacle *obstacle_of(struct worker *worker)
{
    static const struct obstacle down = {"this node cannot read the bucket",
                                         "it continues automatically when the bucket responds "
                                         "again; `caisson bucket show` shows the reason"};
    static const struct obstacle full = {"the disk of this node has no room for them",
                                         "free up space on the disks, or promote fewer images at a "
                                         "time; see `caisson cluster status`"};
    struct repair_status repair = {};
    struct bucket_status bucket;

    bucket_status(worker->bucket, &bucket);
    if (worker->content->repair != NULL) {
        repair_status(worker->content->repair, &repair);
    }
    return bucket.exists && !bucket.is_up ? &down : repair.is_full ? &full : NULL;
}

/* Do full disks leave too few nodes for the missing copies? A reservation allows for a minority of
 * nodes that cannot fetch. */
static bool lacks_room(struct worker *worker)
{
    struct consensus_status log;
    struct placement members;
    size_t n_full = 0, n_unable = 0;

    control_status(worker->control, &log);
    placement_now(worker, &members);
    for (size_t i = 0; i < log.n_members; i++) {
        const struct member_status *member = &log.members[i];
        uint64_t id = member->member.id;
        bool is_full = member_is_full(member) ||
                       (member->has_report && (member->troubles & TROUBLE_REPAIR_FULL) != 0);

        if (members_contain(members.ids, members.n, id)) {
            n_full += is_full;
            n_unable += is_full || placement_is_witness(&members, id) ||
                        (id != log.id && !member->connected);
        }
    }
    return n_full > 0 && 2 * n_unable >= members.n;
}

/* NULL: none is known. */
static const struct obstacle *obstacle_of_gate(struct worker *worker,
                                               const struct gate_outcome *gate)
{
    static const struct obstacle full = {
        "too few nodes have the disk space for another copy",
        "free up space with `caisson gc run`, or enlarge the disks; "
        "`caisson cluster status` shows which are full"};

    if (strcmp(gate->code, STORAGE_CODE_FETCHING) == 0) {
        return obstacle_of(worker);
    }
    return strcmp(gate->code, "REPLICAS_MISSING") == 0 && lacks_room(worker) ? &full : NULL;
}

bool layers_are_coming(struct worker *worker, const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates && evaluation->is_fetching; i++) {
        if (obstacle_of_gate(worker, &evaluation->gates[i]) != NULL) {
            return false;
        }
    }
    return evaluation->is_fetching && obstacle_of(worker) == NULL;
}

void layers_explain(struct worker *worker, const struct evaluation *evaluation, json_t *document)
{
    if (layers_are_coming(worker, evaluation)) {
        json_object_set_new(document, "is_fetching", json_true());
        return;
    }
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];
        json_t *view = json_array_get(json_object_get(document, "gates"), i);
        const struct obstacle *obstacle = obstacle_of_gate(worker, gate);
        char text[SENTENCE_SIZE];

        if (obstacle == NULL) {
            continue;
        }
        sentence_write(bytes_of_string(gate->text), text, sizeof text);
        json_object_set_new(view, "detail", json_sprintf("%s; but %s", text, obstacle->text));
        json_object_set_new(view, "short", json_string(obstacle->text));
        json_object_set_new(view, "fix", json_string(obstacle->next));
        if (strcmp(evaluation->code, gate->code) == 0) {
            json_object_set_new(document, "summary",
                                json_sprintf("gate %s: %s; but %s; %s", gate->id, text,
                                             obstacle->text, obstacle->next));
        }
    }
}
