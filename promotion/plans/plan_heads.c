#include "promotion/plans/plan_heads.h"

#include "base/memory.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/entering.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/release_list.h"
#include "promotion/releases/release_name.h"
#include "promotion/releases/rollback_plan.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"

#include <stdlib.h>

/* --- the request ------------------------------------------------------------------------------ */

enum naming { NAMING_NONE, NAMING_OTHER, NAMING_EXACT /* A version or a commit ID. */ };

static enum naming naming_of(struct ledger *ledger, const struct promotion_item *item)
{
    struct ledger_release *new = entering_read(ledger, item, 0);
    enum naming naming = identity_has_kind(new, NAME_DIGEST)  ? NAMING_NONE
                         : identity_has_kind(new, NAME_OTHER) ? NAMING_OTHER
                                                              : NAMING_EXACT;

    ledger_release_free(new);
    return naming;
}

/* `promote IMAGE:1.0 --tag stable` keeps the version, if the stage takes that tag. */
static void note_reference(struct ledger *ledger, struct promotion *promotion,
                           struct promotion_item *item, struct bytes tag)
{
    struct reason why;
    const char *code;

    if (item_tag(item, tag) != NULL || identity_is_channel(ledger, tag)) {
        return;
    }
    if (release_name_read(tag).kind == NAME_VERSION && promotion_is(promotion, KIND_PROMOTE) &&
        naming_of(ledger, item) != NAMING_EXACT &&
        stage_tag_check(ledger->txn, ledger->stage, item, tag, &code, &why) != ERROR_INVALID &&
        item_add_tag(item, &(struct promotion_tag){tag, item_tag_now(ledger->txn, item, tag)})) {
        return;
    }
    item_add_note(promotion, item, NOTE_NAME, tag);
}

/* The source's names are read now, so that a later push cannot rename an approved release. */
static void note_source_names(struct ledger *ledger, struct promotion *promotion,
                              struct promotion_item *item)
{
    enum naming naming = naming_of(ledger, item);
    struct buffer tags;

    if (naming == NAMING_EXACT) {
        return;
    }
    buffer_init(&tags, WORDS_SIZE_MAX);
    identity_find_source_tags(ledger, item, naming == NAMING_NONE, &tags);
    WORD_FOR_EACH (tag, buffer_view(&tags)) {
        item_add_note(promotion, item, NOTE_NAME, tag);
    }
    buffer_release(&tags);
}

static bool is_requested(struct catalog_txn *txn, const struct promotion_request_item *requested,
                         const struct promotion_item *item)
{
    struct tag_record record;

    return requested->tag.size > 0 && bytes_equal(requested->source, item->source) &&
           catalog_tag(txn, item->source, requested->tag, &record) == OK &&
           digest_equal(&record.digest, &item->root);
}

void plan_heads_note(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion_request *request, struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items && promotion_is_release(promotion); i++) {
        struct promotion_item *item = &promotion->items[i];
        struct ledger ledger;

        ledger_open_stored(txn, stage, item->target, 0, &ledger);
        for (size_t k = 0; k < request->n_items; k++) {
            if (is_requested(txn, &request->items[k], item)) {
                note_reference(&ledger, promotion, item, request->items[k].tag);
            }
        }
        note_source_names(&ledger, promotion, item);
        ledger_close(&ledger);
    }
}

/* --- promotions ------------------------------------------------------------------------------- */

/* What was requested before a rollback probably has the same defect. */
static bool was_rolled_back_since(struct catalog_txn *txn, const struct promotion *promotion,
                                  const struct promotion_item *item, struct bytes tag)
{
    struct tag_interval now;
    struct promotion mover;
    bool is_so;

    if (catalog_tag_interval(txn, item->target, tag, &now) != OK ||
        promotion_load(txn, now.from_promotion, &mover) != OK) {
        return false;
    }
    is_so = promotion_is(&mover, KIND_ROLLBACK) && mover.rollback.hold != ROLLBACK_HOLDS_NONE &&
            mover.created_ms > promotion->created_ms;
    promotion_destroy(&mover);
    return is_so;
}

/* Has another promotion done all that this one was waiting for? */
static bool is_delivered(struct catalog_txn *txn, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (size_t k = 0; k < item->n_tags; k++) {
            const struct digest now = item_tag_now(txn, item, item->tags[k].name);

            if (!digest_equal(&now, &item->root)) {
                return false;
            }
        }
    }
    return true;
}

/* The check "history" decides whether the release may still have a tag that has moved. A tag that
 * keeps its expectation supersedes the promotion instead. */
static void follow_moves(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion, struct promotion_item *item)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        struct promotion_tag *tag = &item->tags[i];
        const struct digest now = item_tag_now(txn, item, tag->name);

        if (!digest_equal(&now, &tag->expect) &&
            (stage_keeps_order(txn, stage) || promotion_is(promotion, KIND_AUTOMATIC)) &&
            !words_have(item->notes, NOTE_PINNED, tag->name) &&
            !was_rolled_back_since(txn, promotion, item, tag->name)) {
            tag->expect = now;
        }
    }
}

/* Nobody is there to leave out "latest" when an automatic promotion brings a hotfix. A plan from
 * before the level has no notes, and the stage's channel was usually added to it. */
static void note_wishes(struct ledger *ledger, struct promotion *promotion,
                        struct promotion_item *item)
{
    bool is_automatic = promotion_is(promotion, KIND_AUTOMATIC) &&
                        stage_is_forward_only(ledger->txn, ledger->stage);
    struct ledger_release *new = entering_read(ledger, item, 0);

    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;
        bool is_main = bytes_equal(tag, ledger_main_name(ledger));

        if (words_have(item->notes, NOTE_ADDED, tag) || identity_has_tag(new, tag)) {
            continue;
        }
        if ((is_main && (promotion_is(promotion, KIND_AUTOMATIC) ||
                         (promotion->created_ms != 0 &&
                          promotion->created_ms < catalog_level_since(ledger->txn, LEVEL_12) &&
                          item->n_tags > 1))) ||
            (is_automatic && (identity_is_channel(ledger, tag) ||
                              tag_has_moved(ledger->txn, item->target, tag, &item->root)))) {
            item_add_note(promotion, item, NOTE_WISH, tag);
        }
    }
    ledger_release_free(new);
}

/* Gives the item the tag if its image is the channel's head, and takes it away otherwise. */
static enum error follow_head(struct ledger *ledger, struct promotion_item *item,
                              struct bytes channel, bool is_head, struct reason *why)
{
    const struct promotion_tag *tag = item_tag(item, channel);
    const struct digest now = item_tag_now(ledger->txn, item, channel);

    if (tag != NULL && !is_head && digest_equal(&tag->expect, &now)) {
        item_remove_tag(item, (size_t)(tag - item->tags));
    } else if (tag == NULL && is_head &&
               !item_add_tag(item, &(struct promotion_tag){channel, now})) {
        return fail(why, ERROR_INVALID,
                    BYTES_FMT ": at most %d tags are allowed besides the channel " BYTES_FMT,
                    BYTES_ARG(item->source), PROMOTION_TAGS_MAX - 1, BYTES_ARG(channel));
    }
    return OK;
}

/* Another item of the set may have gone on top afterwards. */
static bool is_head(struct ledger *ledger, const struct promotion_item *item,
                    const struct entering *entering, struct bytes channel)
{
    const struct ledger_release *head = ledger_head(ledger, ledger_channel(ledger, channel));

    return words_have(buffer_view(&entering->heads), 0, channel) &&
           digest_equal(&head->digest, &item->root);
}

static enum error follow_item(struct ledger *ledger, struct promotion *promotion,
                              struct promotion_item *item, const struct entering *entering,
                              struct reason *why)
{
    struct bytes main_name = ledger_main_name(ledger);
    enum error error = OK;

    WORD_FOR_EACH (note, item->notes) {
        struct bytes channel = word_unmarked(note);

        if (note.data[0] == NOTE_WISH && error == OK) {
            error =
                follow_head(ledger, item, channel, is_head(ledger, item, entering, channel), why);
        } else if (note.data[0] == NOTE_ADDED && error == OK) {
            error = follow_head(
                ledger, item, channel,
                bytes_equal(channel, main_name) && is_head(ledger, item, entering, channel), why);
        }
    }
    if (error == OK && ledger->stage->channel != NULL && item_tag(item, main_name) == NULL &&
        is_head(ledger, item, entering, main_name)) {
        main_name = promotion_keep(promotion, main_name);
        item_add_note(promotion, item, NOTE_ADDED, main_name);
        error = follow_head(ledger, item, main_name, true, why);
    }
    return error;
}

/* The rest of an automatic promotion goes on without an image that a later one has replaced. If
 * there is no rest, the check "overtaken" closes it. */
static void drop_overtaken(struct promotion *promotion, const bool *is_overtaken)
{
    size_t n = 0;

    for (size_t i = 0; i < promotion->n_items; i++) {
        n += !is_overtaken[i];
    }
    if (n == 0 || !promotion_is(promotion, KIND_AUTOMATIC)) {
        return;
    }
    for (size_t i = promotion->n_items; i-- > 0;) {
        if (is_overtaken[i]) {
            promotion_remove_item(promotion, i);
        }
    }
}

static enum error follow_repository(struct ledger *ledger, struct promotion *promotion,
                                    bool *is_overtaken, struct reason *why)
{
    struct entering *results = memory_alloc_array(promotion->n_items, sizeof *results);
    enum error error = OK;

    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, ledger->repository)) {
            note_wishes(ledger, promotion, &promotion->items[i]);
        }
    }
    entering_run_all(ledger, promotion, results);
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct promotion_item *item = &promotion->items[i];

        if (bytes_equal(item->target, ledger->repository)) {
            error = error != OK ? error : follow_item(ledger, promotion, item, &results[i], why);
            is_overtaken[i] = results[i].overtaker != NULL;
            entering_release(&results[i]);
        }
    }
    free(results);
    return error;
}

static enum error follow_promotion(struct catalog_txn *txn, const struct stage *stage,
                                   struct promotion *promotion, struct reason *why)
{
    bool is_overtaken[PROMOTION_ITEMS_MAX] = {};
    bool follows_moves = promotion->created_ms != 0 && !is_delivered(txn, promotion);
    enum error error = OK;

    for (size_t i = 0; i < promotion->n_items && follows_moves; i++) {
        follow_moves(txn, stage, promotion, &promotion->items[i]);
    }
    for (size_t i = 0; i < promotion->n_items && error == OK; i++) {
        struct ledger ledger;

        if (promotion_begins_target(promotion, i)) {
            ledger_open(txn, stage, promotion->items[i].target, 0, &ledger);
            error = follow_repository(&ledger, promotion, is_overtaken, why);
            ledger_close(&ledger);
        }
    }
    drop_overtaken(promotion, is_overtaken);
    return error;
}

/* --- both kinds ------------------------------------------------------------------------------- */

enum error plan_heads_follow(struct catalog_txn *txn, const struct stage *stage,
                             struct promotion *promotion, struct reason *why)
{
    const struct digest before = items_fingerprint(promotion);
    enum error error = OK;
    struct digest after;

    if (promotion_is(promotion, KIND_ROLLBACK)) {
        error = rollback_plan_follow(txn, stage, promotion, why);
    } else if (promotion_is_release(promotion)) {
        error = follow_promotion(txn, stage, promotion, why);
    }
    after = items_fingerprint(promotion);
    promotion->has_new_items |= !digest_equal(&before, &after);
    return error;
}
