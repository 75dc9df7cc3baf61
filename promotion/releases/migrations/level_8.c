#include "promotion/releases/migrations/level_8.h"

#include "base/digest.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"

/* --- sources and chart-images ----------------------------------------------------------------- */

constexpr unsigned PROMOTION_READS = 20; /* What loading a promotion counts as. */

/* The last events of an image in a repository. A time of 0 means that there was no such event. */
struct image_history {
    struct catalog_txn *txn;
    struct bytes repository;
    const struct digest *digest;
    size_t reads_left;
    uint64_t tagged_ms;      /* A tag was set to it. */
    uint64_t rolled_back_ms; /* A rollback moved a tag away from it. */
    uint64_t unknown_ms;     /* A promotion did that, and its record has been deleted. */
};

static void raise_time(uint64_t *time_ms, uint64_t to_ms)
{
    *time_ms = to_ms > *time_ms ? to_ms : *time_ms;
}

static void read_current_tags(struct image_history *history)
{
    struct tag_record record;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, history->txn, history->repository, history->digest) {
        if (!presence_spend(&history->reads_left, 1)) {
            break;
        }
        if (!attachment_tag_is(tag) &&
            catalog_tag(history->txn, history->repository, tag, &record) == OK &&
            digest_equal(&record.digest, history->digest)) {
            raise_time(&history->tagged_ms, record.time_ms);
        }
    }
}

/* An empty tag stands for all tags. What ended before the image last got a tag changes nothing. */
static void read_tag_history(struct image_history *history, struct bytes tag)
{
    struct tag_interval interval;
    struct promotion promotion;

    INTERVAL_FOR_EACH_BACK (interval, history->txn, history->repository, tag, SIZE_MAX) {
        bool is_older = interval.to_ms != 0 && interval.to_ms < history->tagged_ms;

        if (!presence_spend(&history->reads_left, 1) || (is_older && tag.size > 0)) {
            break;
        }
        if (is_older || !digest_equal(&interval.digest, history->digest) ||
            attachment_tag_is(interval.tag)) {
            continue;
        }
        raise_time(&history->tagged_ms, interval.from_ms);
        if (interval.to_promotion.size == 0 ||
            !presence_spend(&history->reads_left, PROMOTION_READS)) {
            continue;
        }
        if (promotion_load(history->txn, interval.to_promotion, &promotion) != OK) {
            raise_time(&history->unknown_ms, interval.to_ms);
            continue;
        }
        if (promotion_is(&promotion, KIND_ROLLBACK)) {
            raise_time(&history->rolled_back_ms, interval.to_ms);
        }
        promotion_destroy(&promotion);
    }
}

enum presence level_8_presence(struct catalog_txn *txn, const struct stage *stage,
                               struct bytes repository, const struct digest *digest,
                               size_t *reads_left)
{
    struct image_history history = {txn, repository, digest, *reads_left};

    read_current_tags(&history);
    /* A stage may have thousands of versions. If it lists its channels, only these can move. */
    if (history.tagged_ms > 0 && stage->version == NULL && stage->channels == NULL) {
        read_tag_history(&history, BYTES_NONE);
    }
    for (size_t i = 0; history.tagged_ms > 0 && i < json_array_size(stage->channels); i++) {
        read_tag_history(&history,
                         bytes_of_string(json_string_value(json_array_get(stage->channels, i))));
    }
    *reads_left = history.reads_left;
    if (history.reads_left == 0) {
        return PRESENCE_UNREAD;
    }
    if (history.tagged_ms == 0) {
        return PRESENCE_NO_TAG;
    }
    if (history.rolled_back_ms > history.tagged_ms) {
        return PRESENCE_ROLLED_BACK;
    }
    return history.unknown_ms > history.tagged_ms ? PRESENCE_FORGOTTEN : PRESENCE_IN_STAGE;
}

/* --- retention -------------------------------------------------------------------------------- */

constexpr unsigned SEARCHED_MAX = 10000; /* Tags to search for the last promotions. */

uint64_t level_8_revisions_since(struct catalog_txn *txn, const struct stage *stage,
                                 struct bytes repository)
{
    static const struct newest_place start = {0, {NULL, 0}};
    uint64_t left = stage->keep_revisions, last_ms = 0;
    struct tag_interval interval;
    struct newest_place place;
    size_t n_seen = 0;

    if (!stage->is_promotion_only || left == 0) {
        return UINT64_MAX;
    }
    if (catalog_order_is_due(txn)) {
        return 0;
    }
    NEWEST_TAG_FOR_EACH (place, txn, repository, &start) {
        /* Tags with the same time came with one promotion: no two commands have the same time. Only
         * those of an import have dates, and it precedes all promotions. */
        if (place.since_ms != last_ms && !attachment_tag_is(place.name) &&
            catalog_tag_interval(txn, repository, place.name, &interval) == OK &&
            interval.from_promotion.size > 0 && interval.from_ms != last_ms) {
            last_ms = interval.from_ms;
            left--;
        }
        if (left == 0 || ++n_seen == SEARCHED_MAX) {
            break;
        }
    }
    return left == 0 ? last_ms : 0;
}

const char *level_8_channel_of(struct catalog_txn *txn, const struct stage *stage,
                               struct bytes repository, const struct digest *digest)
{
    struct tag_record tag;

    for (size_t i = 0; i < json_array_size(stage->channels); i++) {
        const char *channel = json_string_value(json_array_get(stage->channels, i));

        if (catalog_tag(txn, repository, bytes_of_string(channel), &tag) == OK &&
            digest_equal(&tag.digest, digest) && !replays_below(txn, LEVEL_7)) {
            return channel;
        }
    }
    return NULL;
}
