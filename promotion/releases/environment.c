#include "promotion/releases/environment.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

bool environment_has_reached(const struct environment_instant *instant, uint64_t time_ms,
                             uint64_t index)
{
    return instant->is_now ||
           (instant->time_ms > 0 ? time_ms <= instant->time_ms : index <= instant->index);
}

enum error environment_of_revision(struct catalog_txn *txn, const struct pipeline *pipeline,
                                   const struct stage *stage, uint64_t revision,
                                   struct environment_instant *out, struct reason *why)
{
    struct bytes name = bytes_of_string(pipeline->name), to = bytes_of_string(stage->name), id;
    struct promotion promotion;

    if (promotion_of_revision(txn, name, to, revision, &id) != OK ||
        promotion_load(txn, id, &promotion) != OK) {
        uint64_t last = promotion_stage_revision(txn, name, to);

        if (revision >= 1 && revision <= last) {
            return fail(why, ERROR_NOT_FOUND,
                        "revision %llu of stage %s was removed from the history, because its "
                        "images were deleted: caisson stage history lists the remaining revisions",
                        (unsigned long long)revision, stage->name);
        }
        if (last <= 1) {
            return fail(
                why, ERROR_NOT_FOUND, "stage %s of pipeline %s has %s", stage->name, pipeline->name,
                last == 0 ? "no revision yet: nothing was promoted to it" : "only revision 1");
        }
        return fail(why, ERROR_NOT_FOUND, "stage %s of pipeline %s has the revisions 1 to %llu",
                    stage->name, pipeline->name, (unsigned long long)last);
    }
    /* Commands that arrive together share an index, but each has a time of its own. */
    *out = (struct environment_instant){.time_ms = promotion.committed_ms};
    promotion_destroy(&promotion);
    return OK;
}

static bool is_reached(struct catalog_txn *txn, struct bytes id,
                       const struct environment_instant *instant)
{
    struct promotion promotion;
    bool is_reached;

    if (promotion_load(txn, id, &promotion) != OK) {
        return true;
    }
    is_reached = environment_has_reached(instant, promotion.committed_ms, promotion.commit_index);
    promotion_destroy(&promotion);
    return is_reached;
}

/* May something that was cut have ended after the instant? */
static bool is_before_prune_mark(const struct environment_instant *instant,
                                 const struct prune_mark *mark)
{
    return !environment_has_reached(instant, mark->time_ms, mark->index);
}

uint64_t environment_revision(struct catalog_txn *txn, const struct pipeline *pipeline,
                              const struct stage *stage, const struct environment_instant *instant)
{
    struct bytes name = bytes_of_string(pipeline->name), to = bytes_of_string(stage->name), id;
    uint64_t revision = promotion_stage_revision(txn, name, to), least = 0;
    const struct prune_mark mark = catalog_prune_mark(txn, HISTORY_PROMOTIONS, BYTES_NONE);

    while (!instant->is_now && least < revision) {
        uint64_t middle = revision - (revision - least) / 2;
        uint64_t kept = promotion_revision_before(txn, name, to, middle + 1);

        if (promotion_of_revision(txn, name, to, kept, &id) != OK || is_reached(txn, id, instant)) {
            least = middle;
        } else {
            revision = kept - 1;
        }
    }
    /* The search ends at the last of the revisions that were cut between two others. */
    if (revision > 0 && is_before_prune_mark(instant, &mark) &&
        promotion_of_revision(txn, name, to, revision, &id) != OK) {
        return ENVIRONMENT_REVISION_UNKNOWN;
    }
    return revision;
}

enum error environment_check_kept(struct catalog_txn *txn, const struct environment_part *part,
                                  struct reason *why)
{
    struct bytes repository, capture;
    char time[CLOCK_TEXT_MAX];
    uint64_t complete_ms = 0;
    struct prune_mark mark;

    if (part->instant.is_now) {
        return OK;
    }
    TAG_PRUNE_FOR_EACH(repository, mark, txn)
    {
        if (mark.time_ms > complete_ms && is_before_prune_mark(&part->instant, &mark) &&
            (part->only.size > 0
                 ? bytes_equal(repository, part->only)
                 : repository_pattern_match(&part->stage->repos, repository, &capture))) {
            complete_ms = mark.time_ms;
        }
    }
    if (complete_ms == 0) {
        return OK;
    }
    clock_format(stamp_time(txn, complete_ms), time);
    return fail(why, ERROR_NOT_FOUND,
                "the content of stage %s at that time is no longer known, because its tag history "
                "only goes back to %s (see caisson gc show)",
                part->stage->name, time);
}

bool environment_is_at(const struct tag_interval *interval,
                       const struct environment_instant *instant)
{
    return environment_has_reached(instant, interval->from_ms, interval->from_index) &&
           (interval->to_index == 0 ||
            !environment_has_reached(instant, interval->to_ms, interval->to_index));
}

/* What a remote left under a stage's names, before that was refused, is not served. */
static bool is_in_stage(struct catalog_txn *txn, const struct stage *stage, struct bytes name)
{
    struct bytes capture;

    return repository_pattern_match(&stage->repos, name, &capture) &&
           !(stage->is_promotion_only && remote_of_repository(txn, name, NULL));
}

/* Not the repositories of today: one that was emptied since has disappeared. */
struct bytes environment_next_repository(struct catalog_txn *txn,
                                         const struct environment_part *part, struct bytes last)
{
    const struct repository_pattern *repos = &part->stage->repos;
    /* Each name of the stage begins with this, and is longer. */
    const struct bytes start = repos->wildcard != WILDCARD_NONE
                                   ? repos->prefix
                                   : bytes_slice(repos->text, 0, repos->text.size - 1);

    if (part->only.size > 0) {
        return last.size == 0 && is_in_stage(txn, part->stage, part->only) ? part->only
                                                                           : BYTES_NONE;
    }
    last = bytes_compare(last, start) > 0 ? last : start;
    do {
        last = catalog_next_with_history(txn, last);
        last = bytes_starts_with(last, start) ? last : BYTES_NONE;
    } while (last.size > 0 && !is_in_stage(txn, part->stage, last));
    return last;
}

/* The history of the current repository, if that is in the part. */
static struct table_cursor intervals_of(const struct environment_walk *walk)
{
    const struct environment_part *part = &walk->part;
    struct bytes name = walk->repository;
    int order = bytes_compare(name, part->after_repository);

    if (name.size == 0 || order < 0 || !is_in_stage(walk->txn, part->stage, name)) {
        return table_cursor_none();
    }
    return tag_interval_cursor_after(walk->txn, name, order == 0 ? part->after_tag : BYTES_NONE);
}

struct environment_walk environment_walk(struct catalog_txn *txn,
                                         const struct environment_part *part)
{
    struct environment_walk walk = {.txn = txn, .part = *part};

    walk.repository = part->only.size == 0 && part->after_repository.size > 0
                          ? part->after_repository
                          : environment_next_repository(txn, part, BYTES_NONE);
    walk.intervals = intervals_of(&walk);
    return walk;
}

bool environment_walk_next(struct environment_walk *walk, struct environment_tag *out)
{
    while (walk->repository.size > 0) {
        while (tag_interval_next(&walk->intervals, &out->interval)) {
            if (!attachment_tag_is(out->interval.tag) &&
                environment_is_at(&out->interval, &walk->part.instant)) {
                out->repository = walk->repository;
                return true;
            }
        }
        table_cursor_close(&walk->intervals);
        walk->repository = environment_next_repository(walk->txn, &walk->part, walk->repository);
        walk->intervals = intervals_of(walk);
    }
    return false;
}

void environment_walk_close(struct environment_walk *walk)
{
    table_cursor_close(&walk->intervals);
}

bool environment_had_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                         const struct environment_instant *instant)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH (interval, txn, repository, tag) {
        if (environment_is_at(&interval, instant)) {
            return true;
        }
    }
    return false;
}

bool environment_lost_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                          const struct environment_instant *instant)
{
    const struct prune_mark mark = catalog_prune_mark(txn, HISTORY_TAGS, repository);
    struct tag_interval first;

    if (is_before_prune_mark(instant, &mark)) {
        INTERVAL_FOR_EACH (first, txn, repository, tag) {
            return environment_has_reached(instant, first.from_ms, first.from_index);
        }
    }
    return false;
}

bool image_has_tag(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (!attachment_tag_is(tag)) {
            return true;
        }
    }
    return false;
}

/* Attachments that came along with an image passed no gate. */
static bool is_promotion_of(const struct tag_interval *interval, const struct digest *digest)
{
    return !attachment_tag_is(interval->tag) && interval->from_promotion.size > 0 &&
           digest_equal(&interval->digest, digest);
}

bool stage_ever_had(struct catalog_txn *txn, const struct promotion_item *item)
{
    struct tag_interval interval;

    /* Usually the tag to restore had it, which spares a search of all tags for each item. */
    if (item->n_tags > 0) {
        INTERVAL_FOR_EACH_BACK (interval, txn, item->target, item->tags[0].name, SIZE_MAX) {
            if (is_promotion_of(&interval, &item->root)) {
                return true;
            }
        }
    }
    INTERVAL_FOR_EACH (interval, txn, item->target, BYTES_NONE) {
        if (is_promotion_of(&interval, &item->root)) {
            return true;
        }
    }
    return false;
}
