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
#include "promotion/retention/explain.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned SIBLINGS_MAX = 32; /* Tags of the same image to look at. */

bool keep_governs(const struct retention_scope *scope, const struct retention_rule *rule,
                  struct bytes tag, const struct digest *digest)
{
    return !attachment_tag_is(tag) && keep_scope_rule(scope, tag, digest) == rule;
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
        if (!bytes_equal(tag, input->tag) && keep_governs(input->scope, input->rule, tag, digest) &&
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
        explain(why, "it was restored or its age is unknown, and fewer than %llu %s came after it",
                n, rule->counts_images ? "images" : "tags");
    } else {
        explain(why, "%s among the newest %llu", rule->counts_images ? "its image is" : "it is", n);
    }
    return true;
}

/* --- versions --------------------------------------------------------------------------------- */

bool keep_cannot_rank(const struct retention_rule *rule, struct bytes tag)
{
    struct version version;

    return rule->versions > 0 && !version_parse(tag, &version);
}

/* A team's releases may have names that are no versions: release-1.4, 20260115. */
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
    uint64_t pulled_ms = stamp_time(txn, catalog_level(txn) < LEVEL_9
                                             ? catalog_last_pull(txn, input->repository, digest)
                                             : image_last_pull(txn, input->repository, digest));
    uint64_t since_ms = stamp_time(txn, catalog_level_since(txn, LEVEL_5));
    uint64_t last_ms;

    pulled_ms += pulled_ms > 0 ? PULLS_APART_MS : 0;
    last_ms = pushed_ms > pulled_ms ? pushed_ms : pulled_ms;
    return last_ms > since_ms ? last_ms : since_ms;
}

bool keep_wants(const struct retention_input *input, struct reason *why, uint64_t *until_ms)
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
