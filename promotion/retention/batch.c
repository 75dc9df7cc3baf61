/* tags.sweep: [repository, rule, changed_ms, by_ms, [newest tag, ...], [highest version, ...],
 *              [[tag, digest], ...], (has_no_label)] -> number of tags removed */

#include "promotion/retention/batch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/version.h"
#include "promotion/record/apply.h"
#include "promotion/retention/deletion.h"
#include "promotion/retention/keep.h"
#include "promotion/retention/tag_end.h"
#include "promotion/retention/version_ranks.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static void pack_names(struct buffer *out, const struct bytes *names, size_t n)
{
    PRE(n <= RETENTION_VERSIONS_MAX);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_string(out, names[i]);
    }
}

void command_retention_batch(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct retention_batch *batch)
{
    PRE(batch->n_tags <= RETENTION_BATCH_MAX);
    command_begin(out, COMMAND_RETENTION_BATCH, id, actor);
    pack_array(out, batch->has_no_label ? 8 : 7);
    pack_string(out, batch->repository);
    pack_string(out, batch->rule);
    pack_uint(out, batch->changed_ms);
    pack_uint(out, batch->by_ms);
    pack_names(out, batch->newest, batch->n_newest);
    pack_names(out, batch->versions, batch->n_versions);
    pack_array(out, batch->n_tags);
    for (size_t i = 0; i < batch->n_tags; i++) {
        pack_array(out, 2);
        pack_string(out, batch->tags[i].name);
        pack_digest(out, &batch->tags[i].digest);
    }
    if (batch->has_no_label) {
        pack_bool(out, true);
    }
}

enum error retention_result_read(struct bytes body, uint64_t *removed)
{
    struct unpacker in;

    unpack_start(&in, body);
    *removed = unpack_uint(&in);
    return unpack_end(&in);
}

/* --- apply ------------------------------------------------------------------------------------ */

struct judged {
    struct bytes name;
    struct digest digest;
    bool goes;
    /* For an expired tag that stays: its new expiry, which is none if until_ms is 0. */
    bool has_new_end;
    uint64_t until_ms;
    enum expiry_origin origin;
};

/* Everything is decided before anything changes, since rules and pipelines are borrowed from
 * tables. */
struct judging {
    const struct command_context *context;
    struct bytes repository, rule;
    uint64_t changed_ms, now_ms;
    bool has_no_label;
    struct bytes newest, versions; /* Packed arrays. */
    struct judged tags[RETENTION_BATCH_MAX];
    size_t n;
    uint64_t undo_ms;
    struct retention_scope scope;
    struct deletion deletion;
    /* What the tags that the entry names prove. */
    struct retention_bounds bounds;
    struct retention_bounds own_newest, pushed_since; /* For bounds_of(). They own nothing. */
    bool has_lowest; /* Below LEVEL_7: the lowest of its versions. */
    struct version lowest;
};

static bool judging_unpack(struct unpacker *in, struct judging *out)
{
    size_t n_fields = unpack_array(in);
    uint64_t by_ms;

    if (n_fields != 7 && (n_fields != 8 || catalog_level(out->context->txn) < LEVEL_12)) {
        return false;
    }
    out->repository = unpack_string(in, NAME_MAX_SIZE);
    out->rule = unpack_string(in, RETENTION_RULE_NAME_MAX);
    out->changed_ms = unpack_uint(in);
    by_ms = unpack_uint(in);
    out->now_ms = by_ms < out->context->now_ms ? by_ms : out->context->now_ms;
    out->newest = unpack_raw(in);
    out->versions = unpack_raw(in);
    out->n = unpack_array(in);
    if (out->n > RETENTION_BATCH_MAX) {
        return false;
    }
    for (size_t i = 0; i < out->n; i++) {
        unpack_array_of(in, 2);
        out->tags[i].name = unpack_string(in, TAG_MAX_SIZE);
        unpack_digest(in, &out->tags[i].digest);
    }
    out->has_no_label = n_fields == 8 && unpack_bool(in);
    return unpack_end(in) == OK && repository_name_is_valid(out->repository);
}

/* True if the tag still names the digest that it named when it was chosen. */
static bool is_same(const struct judging *judging, const struct judged *tag,
                    struct tag_record *record)
{
    return catalog_tag(judging->context->txn, judging->repository, tag->name, record) == OK &&
           digest_equal(&record->digest, &tag->digest);
}

static enum keep_reason keep_reason_of(struct judging *judging, const struct judged *tag)
{
    return deletion_decide(&judging->deletion, judging->repository, tag->name, &tag->digest, NULL)
        .reason;
}

/* --- by a rule ------------------------------------------------------------------------------- */

/* Takes a tag as proof; false if it does not count. */
typedef bool (*proof_visit)(struct judging *judging, struct bytes tag, const struct digest *digest,
                            uint64_t pushed_ms);

/* Call visit for each of the first max tags of the list that the rule applies to, and return how
 * many count. Tags that are repeated or out of order do not. */
static uint64_t count_kept(struct judging *judging, const struct retention_rule *rule,
                           struct bytes packed, size_t max, proof_visit visit)
{
    struct catalog_txn *txn = judging->context->txn;
    struct bytes last = BYTES_LITERAL("");
    struct tag_record record;
    struct unpacker in;
    uint64_t n_kept = 0;
    size_t n;

    unpack_start(&in, packed);
    n = unpack_array(&in);
    for (size_t i = 0; i < n && i < max; i++) {
        struct bytes tag = unpack_string(&in, TAG_MAX_SIZE);

        if (unpack_status(&in) == OK && bytes_compare(last, tag) < 0 &&
            catalog_tag(txn, judging->repository, tag, &record) == OK &&
            keep_counts(&judging->scope, rule, tag, &record.digest)) {
            n_kept += visit(judging, tag, &record.digest,
                            catalog_tag_rank(txn, judging->repository, tag, &record).earliest_ms);
            last = tag;
        }
    }
    return n_kept;
}

static bool visit_newest(struct judging *judging, struct bytes tag, const struct digest *,
                         uint64_t pushed_ms)
{
    (void)tag;
    if (judging->bounds.newest_ms == 0 || pushed_ms < judging->bounds.newest_ms) {
        judging->bounds.newest_ms = pushed_ms;
    }
    return true;
}

static bool visit_image(struct judging *judging, struct bytes tag, const struct digest *digest,
                        uint64_t pushed_ms)
{
    return keep_bounds_add_image(&judging->bounds, digest) &&
           visit_newest(judging, tag, digest, pushed_ms);
}

static bool visit_version(struct judging *judging, struct bytes tag, const struct digest *,
                          uint64_t pushed_ms)
{
    keep_bounds_add_version(&judging->bounds, &judging->scope, tag, pushed_ms);
    return true;
}

/* Below LEVEL_7, apply keeps the highest tags of either scheme, in one order. A leader of
 * this version proposes only what it would remove at that level too. */
static bool read_old_version(struct bytes tag, struct version *out)
{
    return version_parse_as(VERSION_SEMVER, tag, out) ||
           version_parse_as(VERSION_NUMBERS, tag, out);
}

/* A tag that is not a version counts as the lowest possible one, so it proves nothing. */
static bool visit_old_version(struct judging *judging, struct bytes tag, const struct digest *,
                              uint64_t pushed_ms)
{
    struct version version;

    (void)pushed_ms;
    if (!read_old_version(tag, &version)) {
        version = (struct version){.n = 0};
    }
    if (!judging->has_lowest || version_compare(&version, &judging->lowest) < 0) {
        judging->has_lowest = true;
        judging->lowest = version;
    }
    return true;
}

static bool is_high_old_version(const struct judging *judging, struct bytes tag)
{
    struct version version;

    return read_old_version(tag, &version) &&
           (!judging->has_lowest || version_compare(&version, &judging->lowest) >= 0);
}

static void read_proof(struct judging *judging, const struct retention_rule *rule, bool is_old)
{
    if (count_kept(judging, rule, judging->newest, KEEP_COUNT_MAX,
                   rule->counts_images ? visit_image : visit_newest) < rule->newest) {
        judging->bounds.newest_ms = 0;
    }
    if (is_old) {
        judging->has_lowest = count_kept(judging, rule, judging->versions, KEEP_COUNT_MAX,
                                         visit_old_version) >= rule->versions;
    } else if (rule->versions > 0) {
        judging->bounds.versions.wanted = rule->versions;
        (void)count_kept(judging, rule, judging->versions, RETENTION_VERSIONS_MAX, visit_version);
        version_ranks_finish(&judging->bounds.versions);
    }
}

/* For other tags and rules than those that the entry has a proof for. The proof has the newest tags
 * of the whole rule, but the highest versions only of some series. */
static const struct retention_bounds *bounds_of(void *data, const struct retention_scope *scope,
                                                const struct retention_rule *rule)
{
    struct judging *judging = data;

    if (scope == &judging->scope && bytes_equal(rule->name, judging->rule)) {
        judging->own_newest = judging->bounds;
        judging->own_newest.versions = (struct version_ranks){};
        return &judging->own_newest;
    }
    judging->pushed_since.newest_ms = stamp_at(judging->context->txn, judging->now_ms) + 1;
    return &judging->pushed_since;
}

/* The entry has a tag that stays after all, so the channels of its image do too. */
static void spare_channels(struct judging *judging, const struct judged *staying)
{
    struct tag_record record;

    for (struct judged *tag = judging->tags; tag < judging->tags + judging->n; tag++) {
        tag->goes =
            tag->goes &&
            !(digest_equal(&tag->digest, &staying->digest) && is_same(judging, staying, &record) &&
              keep_is_channel(judging->context->txn, judging->repository, tag->name, &tag->digest));
    }
}

static void judge_by_rule(struct judging *judging, const struct retention_rule *rule)
{
    bool is_old = rule->versions > 0 && replays_below(judging->context->txn, LEVEL_7);
    struct retention_scope *former = keep_scope_former(&judging->scope);
    struct retention_rule without_versions = *rule;

    read_proof(judging, rule, is_old);
    without_versions.versions = 0;
    for (size_t i = 0; i < judging->n; i++) {
        struct judged *tag = &judging->tags[i];
        struct tag_record record;
        const struct retention_input input = {.txn = judging->context->txn,
                                              .scope = &judging->scope,
                                              .former = former,
                                              .rule = is_old ? &without_versions : rule,
                                              .bounds = &judging->bounds,
                                              .bounds_of = bounds_of,
                                              .data = judging,
                                              .now_ms = judging->now_ms,
                                              .repository = judging->repository,
                                              .tag = tag->name,
                                              .record = &record};

        tag->goes = is_same(judging, tag, &record) &&
                    keep_governs(&judging->scope, rule, tag->name, &tag->digest) &&
                    !(is_old && is_high_old_version(judging, tag->name)) &&
                    !keep_wants(&input, NULL, NULL) &&
                    keep_reason_of(judging, tag) == KEEP_REASON_NONE;
    }
    keep_bounds_release(&judging->bounds);
    free(former);
    for (size_t i = 0; i < judging->n && !judging->scope.is_level_11; i++) {
        if (!judging->tags[i].goes) {
            spare_channels(judging, &judging->tags[i]);
        }
    }
}

/* The rule, if it has not changed since the proposal. */
static const struct retention_rule *find_rule(struct judging *judging)
{
    keep_scope_read(judging->context->txn, judging->repository, NULL, &judging->scope);
    for (size_t i = 0; i < judging->scope.n; i++) {
        const struct retention_rule *rule = &judging->scope.rules[i];

        if (bytes_equal(rule->name, judging->rule) && rule->changed_ms == judging->changed_ms) {
            judging->undo_ms = rule->undo_ms;
            return rule;
        }
    }
    return NULL;
}

/* --- expired tags ----------------------------------------------------------------------------- */

/* If the image runs or was promoted, the tag's expiry is removed; a hold only postpones it. */
static void judge_expired(struct judging *judging, struct judged *tag)
{
    struct catalog_txn *txn = judging->context->txn;
    enum keep_reason reason = keep_reason_of(judging, tag);

    tag->origin = catalog_tag_expiry_origin(txn, judging->repository, tag->name);
    if (tag->origin == EXPIRY_UNKNOWN && catalog_level(txn) >= LEVEL_12) {
        tag->origin = judging->has_no_label ? EXPIRY_STATED : EXPIRY_LABEL;
    }
    if (reason != KEEP_REASON_NONE) {
        tag->until_ms = reason == KEEP_REASON_HOLD ? judging->context->now_ms + DAY_MS : 0;
    } else if (tag->origin == EXPIRY_LABEL) {
        tag->until_ms = tag_end_by_label(txn, judging->repository, tag->name, judging->now_ms);
        tag->goes = tag->until_ms == judging->now_ms;
    } else {
        tag->goes = true;
    }
    tag->has_new_end = !tag->goes;
}

static void judge_by_end(struct judging *judging)
{
    judging->undo_ms = catalog_undo_period(judging->context->txn);
    for (size_t i = 0; i < judging->n; i++) {
        struct judged *tag = &judging->tags[i];
        struct tag_record record;
        uint64_t until_ms =
            catalog_tag_expiry(judging->context->txn, judging->repository, tag->name);

        if (until_ms != 0 && until_ms <= judging->now_ms && is_same(judging, tag, &record)) {
            judge_expired(judging, tag);
        }
    }
}

/* --- both ------------------------------------------------------------------------------------- */

static void judge(struct judging *judging)
{
    const struct retention_rule *rule = judging->rule.size > 0 ? find_rule(judging) : NULL;

    if (judging->rule.size > 0 && rule == NULL) {
        return;
    }
    judging->deletion = (struct deletion){.txn = judging->context->txn,
                                          .deleter = rule != NULL ? DELETER_RULE : DELETER_EXPIRY,
                                          .mode = DELETION_APPLIED,
                                          .now_ms = judging->now_ms};
    if (rule != NULL) {
        judge_by_rule(judging, rule);
    } else {
        judge_by_end(judging);
    }
    deletion_release(&judging->deletion);
}

void apply_retention_batch(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct judging *judging = memory_zero(sizeof *judging);
    uint64_t removed = 0;

    judging->context = context;
    if (!judging_unpack(body, judging)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "tags.sweep: malformed command");
        free(judging);
        return;
    }
    judge(judging);
    for (size_t i = 0; i < judging->n; i++) {
        const struct judged *tag = &judging->tags[i];

        if (tag->goes &&
            tag_retire(context, judging->repository, tag->name, judging->undo_ms) == OK) {
            removed++;
        } else if (tag->has_new_end) {
            tag_expiry_put(context->txn, judging->repository, tag->name, tag->until_ms,
                           tag->origin);
        }
    }
    pack_uint(&outcome->body, removed);
    free(judging);
}
