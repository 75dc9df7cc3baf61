#include "promotion/retention/deletion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/retention/explain.h"
#include "promotion/retention/protection.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/untagged_lifetime.h"

constexpr uint64_t RESTORED_MS = 7 * 24 * 3600 * 1000;
constexpr unsigned INTERVALS_MAX = 100000; /* The most tag history that one question reads. */
constexpr unsigned STEPS_PER_SEARCH = 100;
constexpr unsigned INTERVALS_PER_SEARCH = 256;

struct question {
    struct deletion *deletion;
    struct catalog_txn *txn;
    struct bytes repository, tag;
    const struct digest *digest;
    struct reason *why;
};

static const struct keep_decision goes = {KEEP_REASON_NONE, 0};

static struct keep_decision kept_until(const struct question *question, enum keep_reason reason,
                                       uint64_t until_ms)
{
    return question->deletion->now_ms < until_ms ? (struct keep_decision){reason, until_ms} : goes;
}

/* --- protections ------------------------------------------------------------------------------ */

static struct keep_decision by_own_lease(const struct question *question)
{
    uint64_t now_ms = question->deletion->now_ms;
    struct lease lease;

    LEASE_FOR_EACH (lease, question->txn, question->repository, question->digest, now_ms) {
        return (struct keep_decision){KEEP_REASON_LEASE,
                                      lease.until_ms > now_ms ? lease.until_ms : 0};
    }
    return goes;
}

static struct keep_decision by_protection(const struct question *question)
{
    struct deletion *deletion = question->deletion;
    enum keep_reason reason;

    if (!deletion->has_protection ||
        !bytes_equal(deletion->protection.repository, question->repository)) {
        deletion_release(deletion);
        protection_open(question->txn, question->repository, deletion->now_ms,
                        &deletion->protection);
        deletion->has_protection = true;
    }
    deletion->n_searches++;
    reason = protection_find(&deletion->protection, question->tag, question->digest, question->why);
    return (struct keep_decision){
        reason, reason == KEEP_REASON_LEASE ? by_own_lease(question).until_ms : 0};
}

/* --- tags that have expired ------------------------------------------------------------------- */

static struct keep_decision judge_expired(const struct question *question)
{
    struct write_rule write;

    catalog_write_rule(question->txn, question->repository, &write);
    if (write.mode != WRITE_OPEN) {
        explain(question->why,
                "its repository no longer accepts pushes, so its tags do not expire");
        return (struct keep_decision){KEEP_REASON_STAGE, 0};
    }
    return by_protection(question);
}

/* --- untagged images -------------------------------------------------------------------------- */

static enum keep_reason find_owner(const struct question *question)
{
    struct catalog_txn *txn = question->txn;
    struct manifest_record manifest, subject;

    if (remote_of_repository(txn, question->repository, NULL)) {
        return KEEP_REASON_REMOTE;
    }
    if (untagged_since(txn, question->repository, question->digest) == 0 ||
        catalog_manifest(txn, question->repository, question->digest, &manifest) != OK) {
        return KEEP_REASON_TAG;
    }
    if (reference_count(txn, question->repository, question->digest) > 0) {
        return KEEP_REASON_INDEX;
    }
    return manifest.subject.algorithm != 0 &&
                   catalog_manifest(txn, question->repository, &manifest.subject, &subject) == OK
               ? KEEP_REASON_SUBJECT
               : KEEP_REASON_NONE;
}

static struct keep_decision by_grace(const struct question *question)
{
    uint64_t until_ms = catalog_grace_until(question->txn, question->repository, question->digest);

    return until_ms > stamp_now(question->txn, question->deletion->now_ms)
               ? (struct keep_decision){KEEP_REASON_GRACE, stamp_time(question->txn, until_ms)}
               : goes;
}

static struct keep_decision by_limit(const struct question *question)
{
    struct catalog_txn *txn = question->txn;
    uint64_t limit_ms = untagged_limit(txn, question->repository, question->deletion->draft);
    uint64_t since_ms = untagged_since(txn, question->repository, question->digest);

    return limit_ms == 0
               ? (struct keep_decision){KEEP_REASON_SETTING, 0}
               : kept_until(question, KEEP_REASON_SETTING, stamp_time(txn, since_ms) + limit_ms);
}

static struct keep_decision by_undo(const struct question *question, uint64_t until_ms)
{
    struct keep_decision decision = kept_until(question, KEEP_REASON_UNDO, until_ms);

    return decision.reason != KEEP_REASON_NONE &&
                   undo_is_released(question->txn, question->repository, question->digest)
               ? goes
               : decision;
}

/* The undo period replaces the time limit, whether it is shorter or longer. */
static struct keep_decision by_age(const struct question *question)
{
    struct catalog_txn *txn = question->txn;
    uint64_t retired_ms = retired_until(txn, question->repository, question->digest);
    uint64_t since_ms = untagged_since(txn, question->repository, question->digest);

    return retired_ms == 0 ? by_limit(question)
                           : by_undo(question, stamp_deadline(txn, since_ms, retired_ms));
}

/* An attachment stays as long as its deleted subject can be restored. */
static struct keep_decision by_deleted_subject(const struct question *question)
{
    struct catalog_txn *txn = question->txn;
    struct manifest_record manifest;

    if (catalog_manifest(txn, question->repository, question->digest, &manifest) != OK ||
        manifest.subject.algorithm == 0) {
        return goes;
    }
    return kept_until(question, KEEP_REASON_UNDO,
                      stamp_time(txn, deleted_until(txn, question->repository, &manifest.subject)));
}

static struct keep_decision by_pull(const struct question *question)
{
    uint64_t pulled_ms = stamp_time(
        question->txn, image_last_pull(question->txn, question->repository, question->digest));
    uint64_t period_ms = untagged_period(question->txn, question->repository, question->digest,
                                         question->deletion->draft);

    return pulled_ms == 0 ? goes
                          : kept_until(question, KEEP_REASON_PULL,
                                       pulled_ms + pulls_apart_ms(period_ms) + period_ms);
}

/* Return whichever of two time-based reasons lasts longer. */
static struct keep_decision later(struct keep_decision a, struct keep_decision b)
{
    return a.reason == KEEP_REASON_NONE || (a.until_ms != 0 && b.until_ms > a.until_ms) ? b : a;
}

/* Below LEVEL_9, apply ignores pulls, protects only retired images, and ends the undo period
 * at the time limit. */
static struct keep_decision judge_untagged_at_level_8(const struct question *question)
{
    struct keep_decision decision = by_own_lease(question);
    bool is_retired = retired_until(question->txn, question->repository, question->digest) != 0;

    decision = decision.reason != KEEP_REASON_NONE ? decision : by_grace(question);
    if (decision.reason == KEEP_REASON_NONE && by_limit(question).reason != KEEP_REASON_NONE) {
        decision = by_age(question);
    }
    return decision.reason == KEEP_REASON_NONE && is_retired ? by_protection(question) : decision;
}

/* Did the image lose a tag at this stamp? False if the history is too long to tell. */
static bool lost_tag_at(const struct question *question, uint64_t stamp_ms)
{
    struct tag_interval interval;
    size_t n = 0;

    INTERVAL_FOR_EACH_BACK (interval, question->txn, question->repository, BYTES_NONE,
                            INTERVALS_MAX) {
        if (interval.to_ms == stamp_ms && digest_equal(&interval.digest, question->digest)) {
            return true;
        }
        if (++n == INTERVALS_MAX) {
            break;
        }
        question->deletion->n_searches += n % INTERVALS_PER_SEARCH == 0 ? 1 : 0;
    }
    return false;
}

/* A manifest that was just pushed by its digest may be waiting for its index or its tag. */
static struct keep_decision by_running_push(const struct question *question, uint64_t grace_ms)
{
    struct catalog_txn *txn = question->txn;
    uint64_t since_ms = untagged_since(txn, question->repository, question->digest);
    struct keep_decision decision =
        kept_until(question, KEEP_REASON_GRACE, stamp_time(txn, since_ms) + grace_ms);
    struct manifest_record manifest;

    if (decision.reason == KEEP_REASON_NONE ||
        catalog_manifest(txn, question->repository, question->digest, &manifest) != OK) {
        return decision;
    }
    if (since_ms == manifest.since_ms) { /* It was pushed once. A deleted index ended that push. */
        return catalog_grace_is_of_deletion(txn, question->repository, question->digest) ? goes
                                                                                         : decision;
    }
    return lost_tag_at(question, since_ms)
               ? kept_until(question, KEEP_REASON_GRACE,
                            stamp_time(txn, since_ms) + DELETION_SETTLE_MS)
               : decision;
}

/* For ignores_limit. A pull counts for one grace period after the latest time that it may have. */
static struct keep_decision judge_unused(const struct question *question)
{
    const struct untagged_setting any_limit = {.kept_ms = 1};
    struct catalog_txn *txn = question->txn;
    uint64_t pulled_ms =
        stamp_time(txn, image_last_pull(txn, question->repository, question->digest));
    struct keep_decision decision = by_protection(question);
    struct collection_setting setting;
    struct write_rule write;

    if (decision.reason != KEEP_REASON_NONE) {
        return decision;
    }
    catalog_write_rule(txn, question->repository, &write);
    if (write.mode != WRITE_OPEN || untagged_limit(txn, question->repository, &any_limit) == 0) {
        return (struct keep_decision){KEEP_REASON_SETTING, 0};
    }
    catalog_collection_setting(txn, &setting);
    decision = by_running_push(question, setting.grace_ms);
    if (!catalog_grace_is_of_deletion(txn, question->repository, question->digest)) {
        decision = later(decision, by_grace(question));
    }
    return pulled_ms == 0
               ? decision
               : later(decision, kept_until(question, KEEP_REASON_PULL,
                                            pulled_ms + PULLS_APART_MS + setting.grace_ms));
}

static struct keep_decision judge_untagged(const struct question *question)
{
    enum deletion_mode mode = question->deletion->mode;
    struct keep_decision decision = {find_owner(question), 0}, protection;

    if (decision.reason != KEEP_REASON_NONE) {
        return decision;
    }
    if (mode == DELETION_APPLIED && replays_below(question->txn, LEVEL_9)) {
        return judge_untagged_at_level_8(question);
    }
    if (question->deletion->ignores_limit &&
        retired_until(question->txn, question->repository, question->digest) == 0) {
        return judge_unused(question);
    }
    decision = later(by_age(question), by_grace(question));
    decision = later(decision, by_deleted_subject(question));
    decision =
        later(decision, by_undo(question, undo_of_tags_until(question->txn, question->repository,
                                                             question->digest)));
    if (decision.reason == KEEP_REASON_NONE || mode == DELETION_EXPLAINED) {
        decision = later(decision, by_pull(question));
    }
    if (decision.reason != KEEP_REASON_NONE && mode != DELETION_EXPLAINED) {
        return decision;
    }
    /* A limit of "forever" outlasts every protection. Leases are named even then, as released. */
    protection = decision.reason == KEEP_REASON_SETTING && decision.until_ms == 0 &&
                         by_own_lease(question).reason == KEEP_REASON_NONE
                     ? goes
                     : by_protection(question);
    return protection.reason != KEEP_REASON_NONE ? protection : decision;
}

/* --- all deleters ----------------------------------------------------------------------------- */

static struct keep_decision judge_cached(const struct question *question)
{
    struct keep_decision decision = {eviction_keep_reason(question->txn, question->repository,
                                                          question->digest,
                                                          question->deletion->now_ms),
                                     0};

    return decision.reason != KEEP_REASON_NONE || question->deletion->deleter == DELETER_SPACE
               ? decision
               : by_protection(question);
}

struct keep_decision deletion_decide(struct deletion *deletion, struct bytes repository,
                                     struct bytes tag, const struct digest *digest,
                                     struct reason *why)
{
    static struct keep_decision (*const judges[DELETERS])(const struct question *question) = {
        [DELETER_RULE] = by_protection,      [DELETER_EXPIRY] = judge_expired,
        [DELETER_UNTAGGED] = judge_untagged, [DELETER_UNUSED] = judge_cached,
        [DELETER_SPACE] = judge_cached,
    };
    const struct question question = {deletion, deletion->txn, repository, tag, digest, why};
    const uint64_t steps = walk_steps_paid(deletion->txn);
    struct keep_decision decision = judges[deletion->deleter](&question);

    deletion->n_searches += (walk_steps_paid(deletion->txn) - steps) / STEPS_PER_SEARCH;
    if (decision.reason != KEEP_REASON_NONE || deletion->deleter == DELETER_SPACE ||
        deletion->mode == DELETION_REQUESTED || deletion->mode == DELETION_APPLIED) {
        return decision;
    }
    return kept_until(&question, KEEP_REASON_RESTORED,
                      deletion_waits_until(deletion->txn, deletion->now_ms));
}

void deletion_release(struct deletion *deletion)
{
    if (deletion->has_protection) {
        protection_close(&deletion->protection);
        deletion->has_protection = false;
    }
}

uint64_t deletion_waits_until(struct catalog_txn *txn, uint64_t now_ms)
{
    uint64_t adopted_ms = stamp_time(txn, catalog_adopted(txn));

    return adopted_ms != 0 && now_ms < adopted_ms + RESTORED_MS ? adopted_ms + RESTORED_MS : 0;
}
