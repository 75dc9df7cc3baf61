#include "promotion/retention/prune.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/candidate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/apply.h"
#include "promotion/record/attachment.h"
#include "promotion/record/kept_checks.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "promotion/record/rejections.h"
#include "promotion/record/revisions.h"
#include "promotion/record/statuses.h"
#include "promotion/record/webhook_answer.h"
#include "promotion/releases/ledger.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/keys.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

constexpr unsigned BYTES_PER_WORK = 2048;
constexpr unsigned PIPELINE_WORK = 32; /* The work that parsing one pipeline counts as. */

struct pruning {
    struct catalog_txn *txn;
    uint64_t before_ms[HISTORY_PARTS]; /* Stamps. What ended earlier is old; 0: nothing is. */
    size_t work;
    struct pipeline *pipeline; /* The last one that was needed; NULL: none. */
};

enum decision { STAYS, GOES, ALL_STAY /* This record, and the later ones of its kind. */ };

/* Gates, rollbacks, receipts and undelete only ask about images that exist: in any repository, or
 * deleted and not yet collected. */
static bool image_exists(struct pruning *pruning, const struct digest *digest)
{
    struct blob_record blob;

    return catalog_blob(pruning->txn, digest, &blob) == OK;
}

/* --- the audit trail: only its beginning goes, so that the rest is one chain ------------------ */

static enum decision audit_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    (void)key;
    (void)value;
    return audit_can_prune(pruning->txn, pruning->before_ms[HISTORY_AUDIT]) ? GOES : ALL_STAY;
}

static void audit_remove(struct catalog_txn *txn, struct bytes key)
{
    (void)key;
    audit_prune_oldest(txn);
}

/* --- the history of tags ---------------------------------------------------------------------- */

/* A rollback may find no record of what a tag pointed to at the target revision. Either the tag did
 * not exist yet, or the record was deleted (environment_lost_tag()). To tell these cases apart,
 * Caisson keeps each tag's first record (interval), which shows when the tag was created, for as
 * long as the tag exists. */
static bool begins_present_tag(struct catalog_txn *txn, struct bytes repository,
                               const struct tag_interval *interval)
{
    struct tag_interval first;
    struct tag_record now;

    if (catalog_tag(txn, repository, interval->tag, &now) == OK) {
        INTERVAL_FOR_EACH (first, txn, repository, interval->tag) {
            return first.from_ms == interval->from_ms;
        }
    }
    return false;
}

/* A version is one image for ever, and its history is what remembers that image. */
static bool is_version(struct pruning *pruning, struct bytes repository, struct bytes tag)
{
    const struct stage *stage;
    struct write_rule rule;
    struct reason why;

    catalog_write_rule(pruning->txn, repository, &rule);
    if (rule.pipeline.size == 0 || attachment_tag_is(tag)) {
        return false;
    }
    if (pruning->pipeline == NULL || !bytes_equal_string(rule.pipeline, pruning->pipeline->name)) {
        pipeline_release(pruning->pipeline);
        pruning->pipeline = NULL;
        pruning->work += PIPELINE_WORK;
        if (policy_load(pruning->txn, rule.pipeline, &pruning->pipeline, &why) != OK) {
            return true;
        }
    }
    stage = pipeline_stage(pruning->pipeline, rule.stage);
    return stage != NULL && stage_tag_is_version(pruning->txn, stage, tag);
}

static enum decision interval_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    struct catalog_txn *txn = pruning->txn;
    struct tag_interval interval;
    struct bytes repository = tag_interval_read(key, value, &interval);
    bool stays;

    if (interval.to_index == 0 || interval.to_ms >= pruning->before_ms[HISTORY_TAGS]) {
        return STAYS;
    }
    if (catalog_history_is_due(txn)) {
        return ALL_STAY; /* Under a repository's old name, its tags and its stage are unknown. */
    }
    if (remote_of_repository(txn, repository, NULL)) {
        return STAYS; /* They have their own limit: store/catalog/cached/history.h. */
    }
    stays = image_exists(pruning, &interval.digest) ||
            begins_present_tag(txn, repository, &interval) ||
            is_version(pruning, repository, interval.tag);
    return stays ? STAYS : GOES;
}

static void interval_remove(struct catalog_txn *txn, struct bytes key)
{
    struct prune_mark mark = {.n = 1};
    struct tag_interval interval;
    struct bytes value, repository;

    CHECK(table_get(txn, TABLE_TAG_INTERVALS, key, &value) == OK);
    repository = tag_interval_read(key, value, &interval);
    if (!attachment_tag_is(interval.tag)) { /* The content of a stage is shown without them. */
        mark.time_ms = interval.to_ms;
        mark.index = interval.to_index;
    }
    prune_mark_add(txn, HISTORY_TAGS, repository, mark);
    CHECK(table_delete(txn, TABLE_TAG_INTERVALS, key) == OK);
}

/* --- promotions, and what was noted for them -------------------------------------------------- */

static bool is_needed(struct pruning *pruning, const struct promotion *promotion)
{
    bool is_needed = promotion->state == PROMOTION_OPEN ||
                     promotion->updated_ms >= pruning->before_ms[HISTORY_PROMOTIONS];

    pruning->work += promotion_size(promotion);
    for (size_t i = 0; i < promotion_size(promotion) && !is_needed; i++) {
        is_needed = image_exists(pruning, &promotion->items[i].root);
    }
    return is_needed;
}

/* To undo a promotion, a stage is rolled back to the revision before it. */
static bool precedes_needed(struct pruning *pruning, const struct promotion *promotion)
{
    struct catalog_txn *txn = pruning->txn;
    struct promotion next;
    struct bytes id;
    bool precedes;

    if (promotion->state != PROMOTION_COMMITTED) {
        return false;
    }
    if (revisions_find_next(txn, promotion, &id) != OK || promotion_load(txn, id, &next) != OK) {
        return revisions_end_with(txn, promotion);
    }
    precedes = is_needed(pruning, &next);
    promotion_destroy(&next);
    return precedes;
}

static void promotion_at(struct catalog_txn *txn, struct bytes key, struct promotion *out)
{
    (void)key_take_name(&key);
    CHECK(promotion_load(txn, key, out) == OK);
}

static enum decision promotion_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    struct promotion promotion;
    bool stays;

    (void)value;
    promotion_at(pruning->txn, key, &promotion);
    stays = is_needed(pruning, &promotion) || precedes_needed(pruning, &promotion);
    promotion_destroy(&promotion);
    return stays ? STAYS : GOES;
}

static void promotion_remove(struct catalog_txn *txn, struct bytes key)
{
    struct promotion promotion;

    promotion_at(txn, key, &promotion);
    prune_mark_add(txn, HISTORY_PROMOTIONS, BYTES_NONE,
                   (struct prune_mark){1, promotion.updated_ms, promotion.commit_index});
    webhook_answers_delete(txn, promotion.id);
    kept_scans_delete(txn, promotion.id);
    kept_checks_delete(txn, promotion.id);
    rejections_delete(txn, &promotion);
    promotion_delete(txn, &promotion);
    promotion_destroy(&promotion);
}

static enum decision candidate_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    struct candidate candidate;
    bool stays;

    (void)key;
    candidate_read(value, &candidate);
    pruning->work += candidate.n_items;
    stays = candidate.time_ms >= pruning->before_ms[HISTORY_PROMOTIONS];
    for (size_t i = 0; i < candidate.n_items && !stays; i++) {
        stays = image_exists(pruning, &candidate.items[i].digest);
    }
    candidate_release(&candidate);
    return stays ? STAYS : GOES;
}

static enum decision status_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    struct status_record status;
    struct digest digest;

    key_take_digest(&key, &digest);
    status_read(key, value, &status);
    return status.time_ms >= pruning->before_ms[HISTORY_PROMOTIONS] ||
                   image_exists(pruning, &digest)
               ? STAYS
               : GOES;
}

static enum decision release_list_judge(struct pruning *pruning, struct bytes key,
                                        struct bytes value)
{
    return list_change_may_be_pruned(pruning->txn, key, value,
                                     pruning->before_ms[HISTORY_PROMOTIONS])
               ? GOES
               : STAYS;
}

/* An earlier stage may still have the image, and must not bring it back. */
static enum decision withdrawal_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    struct withdrawal withdrawal;

    withdrawal_read(key, value, &withdrawal);
    return withdrawal.time_ms >= pruning->before_ms[HISTORY_PROMOTIONS] ||
                   image_exists(pruning, &withdrawal.digest)
               ? STAYS
               : GOES;
}

/* The ledger keeps the name of a withdrawn release for good, so that its job cannot return it. */
static enum decision release_judge(struct pruning *pruning, struct bytes key, struct bytes value)
{
    struct digest digest;

    return ledger_record_is_old(key, value, pruning->before_ms[HISTORY_PROMOTIONS], &digest) &&
                   !image_exists(pruning, &digest)
               ? GOES
               : STAYS;
}

/* --- the walk --------------------------------------------------------------------------------- */

/* Commands name these by their position: append only. */
static const struct kind {
    enum history_part part;
    enum table table;
    const char *first; /* The first part of its keys; NULL: it has the whole table. */
    enum decision (*judge)(struct pruning *pruning, struct bytes key, struct bytes value);
    void (*remove)(struct catalog_txn *txn, struct bytes key); /* NULL: only the record goes. */
} kinds[] = {
    {HISTORY_AUDIT, TABLE_AUDIT, NULL, audit_judge, audit_remove},
    {HISTORY_TAGS, TABLE_TAG_INTERVALS, NULL, interval_judge, interval_remove},
    {HISTORY_PROMOTIONS, TABLE_PROMOTIONS, PROMOTION_RECORDS, promotion_judge, promotion_remove},
    {HISTORY_PROMOTIONS, TABLE_CANDIDATES, NULL, candidate_judge, NULL},
    {HISTORY_PROMOTIONS, TABLE_STATUSES, NULL, status_judge, NULL},
    {HISTORY_PROMOTIONS, TABLE_RELEASE_LISTS, NULL, release_list_judge, NULL},
    {HISTORY_PROMOTIONS, TABLE_WITHDRAWALS, NULL, withdrawal_judge, NULL},
    {HISTORY_PROMOTIONS, TABLE_RELEASES, NULL, release_judge, ledger_record_delete},
};
constexpr size_t KINDS_N = sizeof kinds / sizeof kinds[0];

uint64_t history_count(struct catalog_txn *txn, enum history_part part)
{
    uint64_t n = 0;

    for (size_t i = 0; i < KINDS_N; i++) {
        n += kinds[i].part == part ? table_count(txn, kinds[i].table) : 0;
    }
    return n;
}

static struct pruning pruning_of(struct catalog_txn *txn, uint64_t by_ms)
{
    const struct history_lifetimes kept = catalog_history_lifetimes(txn);
    struct pruning pruning = {.txn = txn};

    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        pruning.before_ms[i] =
            kept.ms[i] > 0 && by_ms > kept.ms[i] ? stamp_at(txn, by_ms - kept.ms[i]) : 0;
    }
    return pruning;
}

/* The records of a kind from this key on. */
static struct table_cursor records_from(struct catalog_txn *txn, const struct kind *kind,
                                        struct bytes from)
{
    struct table_key prefix = {.size = 0};

    if (kind->first != NULL) {
        prefix = key_of_names(bytes_of_string(kind->first), BYTES_NONE);
    }
    return bytes_starts_with(from, table_key_view(&prefix))
               ? table_cursor(txn, kind->table, from, prefix.size)
               : table_cursor_under(txn, kind->table, table_key_view(&prefix));
}

static enum prune_search search_kind(struct pruning *pruning, const struct kind *kind,
                                     struct table_key *place)
{
    if (pruning->before_ms[kind->part] == 0) {
        return PRUNE_END;
    }
    ROW_FOR_EACH (row, records_from(pruning->txn, kind, table_key_view(place))) {
        enum decision decision;

        *place = key_of_name(row.key);
        if (pruning->work >= PRUNE_WORK_MAX) {
            return PRUNE_LATER;
        }
        pruning->work += 1 + row.value.size / BYTES_PER_WORK;
        decision = kind->judge(pruning, row.key, row.value);
        if (decision != STAYS) {
            return decision == GOES ? PRUNE_FOUND : PRUNE_END;
        }
    }
    return PRUNE_END;
}

static enum prune_search search(struct pruning *pruning, struct prune_place *place)
{
    for (; place->kind < KINDS_N; place->kind++) {
        enum prune_search result = search_kind(pruning, &kinds[place->kind], &place->key);

        if (result != PRUNE_END) {
            return result;
        }
        table_key_init(&place->key);
    }
    return PRUNE_END;
}

enum prune_search prune_search(struct catalog_txn *txn, uint64_t by_ms, struct prune_place *place)
{
    struct pruning pruning = pruning_of(txn, by_ms);
    enum prune_search result = search(&pruning, place);

    pipeline_release(pruning.pipeline);
    return result;
}

/* --- history.cut: [by_ms, kind, key] -> the number of records that went ----------------------- */

void command_history_prune(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t by_ms, const struct prune_place *place)
{
    command_begin(out, COMMAND_HISTORY_PRUNE, id, actor);
    pack_array(out, 3);
    pack_uint(out, by_ms);
    pack_uint(out, place->kind);
    pack_bin(out, table_key_view(&place->key));
}

enum error prune_result_read(struct bytes body, uint64_t *n_pruned)
{
    struct unpacker in;

    unpack_start(&in, body);
    *n_pruned = unpack_uint(&in);
    return unpack_end(&in);
}

void apply_history_prune(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    struct pruning pruning;
    struct prune_place place;
    uint64_t by_ms, n_pruned = 0;

    unpack_array_of(body, 3);
    by_ms = unpack_uint(body);
    place.kind = unpack_uint(body);
    place.key = key_of_name(unpack_bin(body, TABLE_KEY_MAX - 1));
    if (!body_check(body, outcome)) {
        return;
    }
    pruning = pruning_of(context->txn, by_ms < context->now_ms ? by_ms : context->now_ms);
    for (; search(&pruning, &place) == PRUNE_FOUND; n_pruned++) {
        const struct kind *kind = &kinds[place.kind];

        if (kind->remove != NULL) {
            kind->remove(context->txn, table_key_view(&place.key));
        } else {
            CHECK(table_delete(context->txn, kind->table, table_key_view(&place.key)) == OK);
        }
    }
    pipeline_release(pruning.pipeline);
    pack_uint(&outcome->body, n_pruned);
}
