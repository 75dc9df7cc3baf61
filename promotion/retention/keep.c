#include "promotion/retention/keep.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/duration.h"
#include "base/text/version.h"
#include "base/text/wildcard.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/release_list.h"
#include "promotion/retention/explain.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned SIBLINGS_MAX = 32; /* Tags of the same image to look at. */
constexpr unsigned MOVES_MAX = 32;    /* Earlier images of a tag to look at. */

bool keep_governs(const struct retention_scope *scope, const struct retention_rule *rule,
                  struct bytes tag, const struct digest *digest)
{
    return !attachment_tag_is(tag) && keep_scope_rule(scope, tag, digest) == rule;
}

bool keep_counts(const struct retention_scope *scope, const struct retention_rule *rule,
                 struct bytes tag, const struct digest *digest)
{
    return !attachment_tag_is(tag) && keep_scope_applies(scope, rule, tag, digest);
}

/* --- the newest ------------------------------------------------------------------------------- */

static bool has_image(const struct retention_bounds *bounds, const struct digest *digest)
{
    for (size_t i = 0; i < bounds->n_images; i++) {
        if (digest_equal(&bounds->images[i], digest)) {
            return true;
        }
    }
    return false;
}

bool keep_bounds_add_image(struct retention_bounds *bounds, const struct digest *digest)
{
    if (has_image(bounds, digest)) {
        return false;
    }
    PRE(bounds->n_images < KEEP_COUNT_MAX);
    if (bounds->images == NULL) {
        bounds->images = memory_alloc_array(KEEP_COUNT_MAX, sizeof *bounds->images);
    }
    bounds->images[bounds->n_images++] = *digest;
    return true;
}

void keep_bounds_release(struct retention_bounds *bounds)
{
    free(bounds->images);
    version_ranks_release(&bounds->versions);
    *bounds = (struct retention_bounds){.newest_ms = 0};
}

/* Besides the images of the bounds, those that are as new, or have just got another tag. */
static bool is_of_new_image(const struct retention_input *input)
{
    const struct digest *digest = &input->record->digest;
    struct tag_record record;
    struct bytes tag;
    unsigned n = 0;

    TAG_OF_FOR_EACH (tag, input->txn, input->repository, digest) {
        if (!bytes_equal(tag, input->tag) && keep_counts(input->scope, input->rule, tag, digest) &&
            catalog_tag(input->txn, input->repository, tag, &record) == OK &&
            catalog_tag_rank(input->txn, input->repository, tag, &record).latest_ms >=
                input->bounds->newest_ms) {
            return true;
        }
        if (++n == SIBLINGS_MAX) {
            break;
        }
    }
    return has_image(input->bounds, digest);
}

static bool is_new(const struct retention_input *input, struct tag_rank rank, struct reason *why)
{
    const struct retention_rule *rule = input->rule;
    bool is_new_itself = rank.latest_ms >= input->bounds->newest_ms;
    unsigned long long n = rule->newest;

    if (!is_new_itself && !(rule->counts_images && is_of_new_image(input))) {
        return false;
    }
    if (is_new_itself && rank.earliest_ms != rank.latest_ms) {
        explain(why, "it was restored or its age is unknown, and it may be among the newest %llu",
                n);
    } else {
        explain(why, "%s among the newest %llu", rule->counts_images ? "its image is" : "it is", n);
    }
    return true;
}

/* --- versions --------------------------------------------------------------------------------- */

static bool is_version(const struct retention_scope *scope, struct bytes tag)
{
    struct version version;

    return scope->is_level_11 ? version_parse(tag, &version) : version_is_certain(tag);
}

bool keep_cannot_rank(const struct retention_scope *scope, const struct retention_rule *rule,
                      struct bytes tag)
{
    return rule->versions > 0 && !is_version(scope, tag);
}

void keep_bounds_add_version(struct retention_bounds *bounds, const struct retention_scope *scope,
                             struct bytes tag, uint64_t pushed_ms)
{
    if (bounds->versions.wanted > 0 && (scope->is_level_11 || version_is_certain(tag))) {
        version_ranks_add(&bounds->versions, tag, pushed_ms);
    }
}

/* Below LEVEL_12, only some of the tags that are no versions stay. */
static bool may_be_release(const struct retention_input *input, uint64_t pushed_ms,
                           struct reason *why)
{
    const struct retention_rule *rule = input->rule;
    const struct version_ranks *ranks = &input->bounds->versions;

    if (pattern_match("*#.#*", input->tag)) {
        explain(why, "it is not a version that the rule can rank, but it may be a release");
        return true;
    }
    if (!version_ranks_have_release(ranks) && rule->newest <= 1 &&
        rule->within_ms + rule->pulled_ms == 0) {
        explain(why, "it is not a version, but the rule only ranks versions and finds no release");
        return true;
    }
    if (!version_ranks_displace(ranks, input->tag, pushed_ms)) {
        explain(why,
                "it is not a version, but the rule finds no release, so it keeps the newest %llu",
                (unsigned long long)rule->versions);
        return true;
    }
    return false;
}

static bool is_high(const struct retention_input *input, uint64_t pushed_ms, struct reason *why)
{
    struct version version;

    if (!input->scope->is_level_11 && !version_is_certain(input->tag)) {
        explain(why, "it is not certainly a version, so a rule with \"versions\" cannot rank it");
        return true;
    }
    if (input->bounds->versions.wanted == 0) {
        return false;
    }
    if (!version_parse(input->tag, &version)) {
        return may_be_release(input, pushed_ms, why);
    }
    if (version_ranks_displace(&input->bounds->versions, input->tag, pushed_ms)) {
        return false;
    }
    explain(why, "it is %samong the highest %llu versions%s" BYTES_FMT,
            version_is_release(&version) ? "" : "a pre-release ",
            (unsigned long long)input->rule->versions,
            version.variant.size > 0 ? " of the variant " : "", (int)version.variant.size,
            version.variant.size > 0 ? (const char *)version.variant.data : "");
    return true;
}

/* --- times ------------------------------------------------------------------------------------ */

static void end_at(uint64_t *until_ms, uint64_t time_ms)
{
    if (until_ms != NULL) {
        *until_ms = time_ms;
    }
}

/* Unknown times count as recent: older versions did not record pulls, and not every pull is
 * recorded. Below LEVEL_9, apply ignores the pulls of platforms. */
static uint64_t last_use(const struct retention_input *input, uint64_t pushed_ms)
{
    struct catalog_txn *txn = input->txn;
    const struct digest *digest = &input->record->digest;
    uint64_t pulled_ms = stamp_time(txn, replays_below(txn, LEVEL_9)
                                             ? catalog_last_pull(txn, input->repository, digest)
                                             : image_last_pull(txn, input->repository, digest));
    uint64_t since_ms = stamp_time(txn, catalog_level_since(txn, LEVEL_5));
    uint64_t last_ms;

    pulled_ms += pulled_ms > 0 ? PULLS_APART_MS : 0;
    last_ms = pushed_ms > pulled_ms ? pushed_ms : pulled_ms;
    return last_ms > since_ms ? last_ms : since_ms;
}

/* A pull of the tag was recorded for the image that it named at that time. */
uint64_t keep_pulled_until(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                           const struct digest *digest)
{
    uint64_t last_ms = image_last_pull(txn, repository, digest);
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, MOVES_MAX) {
        if (interval.to_index != 0) {
            uint64_t pulled_ms = catalog_last_pull(txn, repository, &interval.digest);

            pulled_ms = pulled_ms < interval.to_ms ? pulled_ms : interval.to_ms;
            last_ms = pulled_ms > last_ms ? pulled_ms : last_ms;
        }
    }
    return last_ms == 0 ? 0 : stamp_time(txn, last_ms) + PULLS_APART_MS + KEEP_PULLED_MS;
}

/* --- one rule --------------------------------------------------------------------------------- */

static bool rule_wants(const struct retention_input *input, struct reason *why, uint64_t *until_ms)
{
    const struct retention_rule *rule = input->rule;
    uint64_t pushed_ms = stamp_time(
        input->txn, catalog_tag_pushed(input->txn, input->repository, input->tag, input->record));
    struct tag_rank rank =
        catalog_tag_rank(input->txn, input->repository, input->tag, input->record);
    char text[DURATION_TEXT_MAX];
    uint64_t used_ms;

    end_at(until_ms, 0);
    if (rule->keeps_all) {
        explain(why, "the rule keeps everything that it matches");
        return true;
    }
    if ((rule->newest > 0 && is_new(input, rank, why)) ||
        (rule->versions > 0 && is_high(input, rank.latest_ms, why))) {
        return true;
    }
    if (rule->within_ms > 0 && input->now_ms < pushed_ms + rule->within_ms) {
        duration_format(rule->within_ms, text);
        explain(why, "it was pushed within %s", text);
        end_at(until_ms, pushed_ms + rule->within_ms);
        return true;
    }
    used_ms = rule->pulled_ms > 0 ? last_use(input, pushed_ms) : 0;
    if (rule->pulled_ms > 0 && input->now_ms < used_ms + rule->pulled_ms) {
        duration_format(rule->pulled_ms, text);
        explain(why,
                "it was pushed or pulled within %s, or pulls have not been recorded for that long",
                text);
        end_at(until_ms, used_ms + rule->pulled_ms);
        return true;
    }
    return false;
}

/* --- several rules ---------------------------------------------------------------------------- */

/* Ask another rule about the same tag. relation: what that rule has to do with it. */
static bool other_wants(const struct retention_input *input, const struct retention_scope *scope,
                        const struct retention_rule *rule, const char *relation, struct reason *why)
{
    struct retention_input other = *input;
    struct reason its_why;

    other.scope = scope;
    other.rule = rule;
    other.bounds = input->bounds_of(input->data, scope, rule);
    if (!rule_wants(&other, why != NULL ? &its_why : NULL, NULL)) {
        return false;
    }
    explain(why, "the rule " BYTES_FMT " %s: %s", BYTES_ARG(rule->name), relation, its_why.text);
    return true;
}

/* LEVEL_12 may hand a tag to a stricter rule, or make a rule count more tags. Nobody has seen a
 * preview of that, so the former decision holds as well until one of the two rules is changed. */
static bool former_wants(const struct retention_input *input, struct reason *why)
{
    const struct retention_rule *rule;

    if (input->former == NULL || !retention_rule_is_old(input->txn, input->rule)) {
        return false;
    }
    rule = keep_scope_rule(input->former, input->tag, &input->record->digest);
    return rule != NULL && retention_rule_is_old(input->txn, rule) &&
           other_wants(input, input->former, rule, "kept it before the upgrade, and still does",
                       why);
}

static bool others_want(const struct retention_input *input, struct reason *why)
{
    const struct retention_scope *scope = input->scope;

    for (const struct retention_rule *rule = scope->rules; rule < scope->rules + scope->n; rule++) {
        if (rule != input->rule &&
            keep_scope_applies(scope, rule, input->tag, &input->record->digest) &&
            other_wants(input, scope, rule, "also applies", why)) {
            return true;
        }
    }
    return former_wants(input, why);
}

/* --- what every rule keeps -------------------------------------------------------------------- */

bool keep_is_channel(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                     const struct digest *digest)
{
    struct version version;

    if (version_parse(tag, &version)) {
        return !tag_is_exact(tag);
    }
    /* A tag such as latest-arm64 is meant to move, even if it has not moved yet. */
    return tag_is_channel(NULL, tag,
                          pattern_match("*latest*", tag) || pattern_match("*stable*", tag) ||
                              tag_has_moved(txn, repository, tag, digest));
}

/* Does this other tag of the image stay, apart from being a channel itself? */
static bool sibling_stays(const struct retention_input *input, struct bytes tag)
{
    struct retention_input sibling = *input;
    struct tag_record record;

    sibling.tag = tag;
    sibling.record = &record;
    sibling.rule = keep_scope_rule(input->scope, tag, &input->record->digest);
    if (sibling.rule == NULL || catalog_tag(input->txn, input->repository, tag, &record) != OK) {
        return true;
    }
    sibling.bounds = input->bounds_of(input->data, input->scope, sibling.rule);
    return rule_wants(&sibling, NULL, NULL) || others_want(&sibling, NULL) ||
           input->now_ms < keep_pulled_until(input->txn, input->repository, tag, &record.digest);
}

static bool is_channel_of_kept_image(const struct retention_input *input, struct reason *why)
{
    const struct digest *digest = &input->record->digest;
    struct bytes tag;
    unsigned n = 0;

    if (!keep_is_channel(input->txn, input->repository, input->tag, digest)) {
        return false;
    }
    TAG_OF_FOR_EACH (tag, input->txn, input->repository, digest) {
        if (!bytes_equal(tag, input->tag) && !attachment_tag_is(tag) &&
            (++n > KEEP_SIBLINGS_MAX || sibling_stays(input, tag))) {
            explain(why, "it is a channel of an image that stays as " BYTES_FMT, BYTES_ARG(tag));
            return true;
        }
    }
    return false;
}

bool keep_wants(const struct retention_input *input, struct reason *why, uint64_t *until_ms)
{
    uint64_t end_ms, pulled_ms;
    bool is_wanted = rule_wants(input, why, &end_ms);

    end_at(until_ms, end_ms);
    if (input->scope->is_level_11 || (is_wanted && (end_ms == 0 || until_ms == NULL))) {
        return is_wanted;
    }
    pulled_ms =
        keep_pulled_until(input->txn, input->repository, input->tag, &input->record->digest);
    if (input->now_ms < pulled_ms && end_ms < pulled_ms) {
        explain(why, "it was pulled within the last seven days");
        end_at(until_ms, pulled_ms);
        return true;
    }
    return is_wanted || others_want(input, why) || is_channel_of_kept_image(input, why);
}
