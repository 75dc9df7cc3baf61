#include "promotion/lifecycle/dependencies.h"

#include "base/memory.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "store/catalog/changes.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* A changed table concerns the promotions that depend on it:
 *   - promotions: its own record, by its key;
 *   - tables of repositories: by the names of its sources and targets, and of the repositories
 *     that its gates wait for;
 *   - statuses, findings about evidence, and scans: by the digest of every manifest in its images;
 *   - excerpts of scan reports: only if it may wait for one;
 *   - blobs: only if it waited for copies, since a lost blob makes nothing ready;
 *   - idle[]: none, since no gate reads these tables;
 *   - any other table: all promotions, which is right for tables that rarely change (policies,
 *     users, holds, drills, members) and safe for unknown ones. */

static const enum table of_repositories[] = {
    TABLE_REPOSITORIES,  TABLE_LINKS,         TABLE_TAGS,        TABLE_REPOSITORY_MANIFESTS,
    TABLE_TAG_INTERVALS, TABLE_REFERRERS,     TABLE_TAG_PUSHES,  TABLE_TAG_ENDS,
    TABLE_RETIRED,       TABLE_RELEASE_LISTS, TABLE_WITHDRAWALS, TABLE_DELETED_VERSIONS,
    TABLE_RELEASES};
static const enum table of_copies[] = {TABLE_BLOBS, TABLE_HOLDER_SETS, TABLE_BLOBS_BY_HOLDERS};
static const enum table idle[] = {
    TABLE_AUDIT,         TABLE_USAGE,          TABLE_REFERENCE_COUNTS, TABLE_TAGS_BY_DIGEST,
    TABLE_MANIFESTS,     TABLE_PROMOTION_KEYS, TABLE_JOIN_TOKENS,      TABLE_QUOTAS,
    TABLE_MEMBER_LEVELS, TABLE_GRACE_PERIODS,  TABLE_GRACE_ENDS,       TABLE_USES,
    TABLE_DROPS,         TABLE_DROP_ORDER,     TABLE_COLLECTION,       TABLE_EVIDENCE_AGES,
    TABLE_PROOFS,        TABLE_USERS_OF,       TABLE_CANDIDATES,       TABLE_UNTAGGED,
    TABLE_LEASES,        TABLE_REVISIONS,      TABLE_COMMITS,          TABLE_COMMIT_OF,
    TABLE_CONFIRMATIONS, TABLE_EVENTS,         TABLE_WEBHOOKS,         TABLE_WEBHOOK_STATES,
    TABLE_AWAITED,       TABLE_STAGE_RECEIPTS, TABLE_OBJECTS,          TABLE_UNFILED,
    TABLE_TAG_END_ORDER, TABLE_DELETED,        TABLE_FORMER_CAS,       TABLE_MEMBER_CERTIFICATES,
    TABLE_PUBLIC,        TABLE_UNLISTED_TAGS};

constexpr size_t SLOTS_N = (size_t)CHANGES_KEPT * 2; /* A power of two; half full at most. */
#define IN(list, id) is_in(list, sizeof(list) / sizeof(list)[0], id)

static bool is_in(const enum table *list, size_t n, enum table table)
{
    size_t i;

    for (i = 0; i < n && list[i] != table; i++) {
    }
    return i < n;
}

/* Repositories have one topic for all of their tables; never 0. */
static uint64_t topic_of(enum table table, uint64_t hash)
{
    uint64_t topic = (hash ^ (uint64_t)table) * 0x9e3779b97f4a7c15u;

    return topic != 0 ? topic : 1;
}

/* --- dependencies ----------------------------------------------------------------------------- */

static uint64_t digest_topic(enum table table, const struct digest *digest)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_digest(&key, digest);
    return topic_of(table, change_head(table_key_view(&key)));
}

static bool waits_for_copies(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (!gate_result_passes(gate->result) &&
            (strcmp(gate->type, "replicated") == 0 || strcmp(gate->type, "any") == 0)) {
            return true;
        }
    }
    return false;
}

/* An outcome shows only one reason, so any wait of these gates may be for an excerpt. */
static bool may_wait_for_excerpt(const struct gate_outcome *gate)
{
    return (gate->result == GATE_PENDING || gate->result == GATE_WARN) &&
           (strcmp(gate->type, "vulnerabilities") == 0 || strcmp(gate->type, "any") == 0);
}

void dependencies_find(const struct promotion *promotion, const struct evaluation *evaluation,
                       struct dependencies *out)
{
    size_t most = 2 * evaluation->n_gates, n = 0, i, k;
    uint64_t *topics;

    for (i = 0; i < promotion_size(promotion); i++) {
        most += 4 + 2 * promotion->items[i].closure.n;
    }
    topics = memory_resize_array(out->topics, most, sizeof *topics);
    for (i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        topics[n++] = topic_of(TABLE_REPOSITORIES, change_head(item->source));
        topics[n++] = topic_of(TABLE_REPOSITORIES, change_head(item->target));
        topics[n++] = digest_topic(TABLE_STATUSES, &item->root);
        topics[n++] = digest_topic(TABLE_EVIDENCE, &item->root);
        for (k = 0; k < item->closure.n; k++) {
            if ((item->closure.entries[k].roles & CLOSURE_CHILD) != 0) {
                topics[n++] = digest_topic(TABLE_STATUSES, &item->closure.entries[k].digest);
            }
            if ((item->closure.entries[k].roles & CLOSURE_CHILD) != 0 ||
                item->closure.entries[k].is_unread) {
                topics[n++] = digest_topic(TABLE_EVIDENCE, &item->closure.entries[k].digest);
            }
        }
    }
    for (i = 0; i < evaluation->n_gates; i++) {
        if (evaluation->gates[i].awaited_repository != 0) {
            topics[n++] = topic_of(TABLE_REPOSITORIES, evaluation->gates[i].awaited_repository);
        }
        if (may_wait_for_excerpt(&evaluation->gates[i])) {
            topics[n++] = topic_of(TABLE_EXCERPTS, 0);
        }
    }
    out->topics = topics;
    out->n_topics = n;
    out->waits_for_copies = waits_for_copies(evaluation);
}

void dependencies_add_repository(struct dependencies *dependencies, struct bytes repository)
{
    dependencies->topics = memory_resize_array(dependencies->topics, dependencies->n_topics + 1,
                                               sizeof *dependencies->topics);
    dependencies->topics[dependencies->n_topics++] =
        topic_of(TABLE_REPOSITORIES, change_head(repository));
}

void dependencies_release(struct dependencies *dependencies)
{
    free(dependencies->topics);
    *dependencies = (struct dependencies){};
}

uint64_t dependencies_next_ms(const struct evaluation *evaluation, uint64_t now_ms)
{
    uint64_t next_ms = UINT64_MAX;

    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (!gate_result_passes(gate->result) && gate->ready_ms > now_ms &&
            gate->ready_ms < next_ms) {
            next_ms = gate->ready_ms;
        }
    }
    return next_ms;
}

/* --- changes ---------------------------------------------------------------------------------- */

static uint64_t *slot_of(const struct change_set *set, uint64_t topic)
{
    size_t at = (size_t)(topic >> 32) & (SLOTS_N - 1);

    while (set->slots[at] != 0 && set->slots[at] != topic) {
        at = (at + 1) & (SLOTS_N - 1);
    }
    return &set->slots[at];
}

static void visit_change(void *data, const struct change *change)
{
    struct change_set *set = data;
    uint64_t topic;

    if (change->table == TABLE_PROMOTIONS) {
        set->has_promotions = true;
        topic = topic_of(TABLE_PROMOTIONS, change->key);
    } else if (IN(of_repositories, change->table)) {
        topic = topic_of(TABLE_REPOSITORIES, change->head);
    } else if (change->table == TABLE_STATUSES || change->table == TABLE_EVIDENCE) {
        topic = topic_of(change->table, change->head);
    } else if (change->table == TABLE_SCANS) { /* Its keys begin alike. */
        topic = topic_of(TABLE_EVIDENCE, change->head);
    } else if (change->table == TABLE_EXCERPTS) {
        topic = topic_of(TABLE_EXCERPTS, 0);
    } else {
        set->has_copies = set->has_copies || IN(of_copies, change->table);
        set->has_all = set->has_all || !(IN(of_copies, change->table) || IN(idle, change->table));
        return;
    }
    *slot_of(set, topic) = topic;
    set->has_topics = true;
}

void change_set_read(struct change_set *set, struct catalog *catalog, uint64_t *cursor)
{
    if (set->slots == NULL) {
        set->slots = memory_zero_array(SLOTS_N, sizeof *set->slots);
    } else if (set->has_topics) {
        memset(set->slots, 0, SLOTS_N * sizeof *set->slots);
    }
    *set = (struct change_set){.slots = set->slots};
    if (!catalog_changes(catalog, cursor, visit_change, set)) {
        set->has_all = set->has_promotions = true;
    }
}

void change_set_release(struct change_set *set)
{
    free(set->slots);
    *set = (struct change_set){};
}

bool change_set_has_record(const struct change_set *set, uint64_t record_key)
{
    return *slot_of(set, topic_of(TABLE_PROMOTIONS, record_key)) != 0;
}

bool change_set_concerns(const struct change_set *set, const struct dependencies *dependencies)
{
    if (set->has_copies && dependencies->waits_for_copies) {
        return true;
    }
    for (size_t i = 0; set->has_topics && i < dependencies->n_topics; i++) {
        if (*slot_of(set, dependencies->topics[i]) != 0) {
            return true;
        }
    }
    return false;
}
