#include "promotion/gates/presence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/tags.h"

#include <stdio.h>

#define PROMOTION_READS 20u /* What loading a promotion counts as. */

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

bool presence_spend(size_t *reads_left, size_t n)
{
    *reads_left -= n < *reads_left ? n : *reads_left;
    return *reads_left > 0;
}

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
        promotion_release(&promotion);
    }
}

enum presence presence_find(struct catalog_txn *txn, const struct stage *stage,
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

const char *presence_describe(enum presence presence)
{
    static const char *const words[] = {
        [PRESENCE_IN_STAGE] = "is in stage",
        [PRESENCE_NO_TAG] = "has no tag in stage",
        [PRESENCE_ROLLED_BACK] = "was rolled back in stage",
        [PRESENCE_FORGOTTEN] = "was replaced too long ago to rule out a rollback in stage",
        [PRESENCE_UNREAD] = "was not checked, because there are too many records to read in stage"};

    return words[presence];
}

void presence_advise(enum presence presence, const struct stage *stage, char *out, size_t size)
{
    if (presence == PRESENCE_UNREAD) {
        snprintf(out, size,
                 "promote fewer images at once, or list the channels of stage %s in its tags "
                 "setting, so that only their history is read",
                 stage->name);
        return;
    }
    snprintf(out, size, "%s the image to stage %s%s; this promotion then continues automatically",
             stage->is_promotion_only ? "promote" : "push", stage->name,
             presence != PRESENCE_NO_TAG ? " again, with the tag that was moved away from it" : "");
}
