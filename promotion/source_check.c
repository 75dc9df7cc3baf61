#include "promotion/source_check.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"

#include <stdio.h>

/* The last events of an image in a repository. A time of 0 means that there was no such event. */
struct image_history {
    struct catalog_txn *txn;
    struct bytes repository;
    const struct digest *digest;
    uint64_t tagged_ms;      /* A tag was set to it. */
    uint64_t rolled_back_ms; /* A rollback moved a tag away from it. */
    uint64_t unknown_ms;     /* A promotion did that, and its record has been deleted. */
};

static void raise_time(uint64_t *time_ms, uint64_t to_ms)
{
    *time_ms = to_ms > *time_ms ? to_ms : *time_ms;
}

/* An empty tag stands for all tags. */
static void read_tag_history(struct image_history *history, struct bytes tag)
{
    struct tag_interval interval;
    struct promotion promotion;

    INTERVAL_FOR_EACH (interval, history->txn, history->repository, tag) {
        if (!digest_equal(&interval.digest, history->digest) || attachment_tag_is(interval.tag)) {
            continue;
        }
        raise_time(&history->tagged_ms, interval.from_ms);
        if (interval.to_promotion.size == 0) {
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

/* Returns the reason why the image is not in the stage, as words that the stage's name follows.
 * Returns NULL if the image is in the stage. */
static const char *find_absence(struct image_history *history, const struct stage *stage)
{
    struct tag_record record;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, history->txn, history->repository, history->digest) {
        if (!attachment_tag_is(tag) &&
            catalog_tag(history->txn, history->repository, tag, &record) == OK &&
            digest_equal(&record.digest, history->digest)) {
            raise_time(&history->tagged_ms, record.time_ms);
        }
    }
    if (history->tagged_ms == 0) {
        return "has no tag in stage";
    }
    /* A stage may have thousands of versions. If it lists its channels, only these can move. */
    if (stage->version == NULL && stage->channels == NULL) {
        read_tag_history(history, BYTES_NONE);
    }
    for (size_t i = 0; i < json_array_size(stage->channels); i++) {
        read_tag_history(history,
                         bytes_of_string(json_string_value(json_array_get(stage->channels, i))));
    }
    if (history->rolled_back_ms > history->tagged_ms) {
        return "was rolled back in stage";
    }
    return history->unknown_ms > history->tagged_ms
               ? "was replaced so long ago that a rollback cannot be ruled out in stage"
               : NULL;
}

/* The text names only the item's own repository, because readers of the promotion may lack
 * permission for the repositories of the other sources. */
static void check_item(struct catalog_txn *txn, const struct stage *stage,
                       const struct stage *source, const struct promotion_item *item,
                       struct gate_outcome *out)
{
    struct image_history history = {.txn = txn, .digest = &item->root};
    const char *absence = "has no valid repository name in stage";
    char digest[DIGEST_TEXT_MAX];
    struct buffer name;
    struct reason why;

    buffer_init(&name, NAME_MAX_SIZE);
    if (repository_pattern_map(&stage->repos, &source->repos, item->target, &name, &why) == OK) {
        history.repository = buffer_view(&name);
        absence = find_absence(&history, source);
    }
    if (absence != NULL) {
        digest_format(&item->root, digest);
        gate_refuse(out, GATE_PENDING, "STAGE_MISSING");
        out->awaited_repository = change_head(buffer_view(&name));
        snprintf(out->text, sizeof out->text, "%.*s@%.19s %s %s", BYTES_ARG(item->source), digest,
                 absence, source->name);
        snprintf(out->next, sizeof out->next,
                 "%s the image to stage %s%s; this promotion then continues automatically",
                 source->is_promotion_only ? "promote" : "push", source->name,
                 history.tagged_ms > 0 ? " again, with the tag that was moved away from it" : "");
    }
    buffer_release(&name);
}

bool source_check(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion *promotion, struct gate_outcome *out)
{
    const struct stage *source;
    size_t used;

    if (stage->n_also_from == 0 || promotion_is(promotion, KIND_ROLLBACK) ||
        promotion_is(promotion, KIND_SYNC)) {
        return false;
    }
    *out =
        (struct gate_outcome){.id = "sources", .type = "sources", .result = GATE_PASS, .code = ""};
    for (size_t k = 0; (source = stage_source_at(stage, k)) != NULL; k++) {
        for (size_t i = 0; i < promotion->n_items && out->result == GATE_PASS; i++) {
            check_item(txn, stage, source, &promotion->items[i], out);
        }
    }
    if (out->result != GATE_PASS) {
        return true;
    }
    used = (size_t)snprintf(out->text, sizeof out->text, "every image is in the stages %s",
                            stage->from->name);
    for (size_t k = 0; k < stage->n_also_from && used < sizeof out->text; k++) {
        used += (size_t)snprintf(out->text + used, sizeof out->text - used, ", %s",
                                 stage->also_from[k]->name);
    }
    return true;
}
