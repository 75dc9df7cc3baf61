#include "promotion/evaluation/link.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/text/letters.h"
#include "promotion/holds/hold_check.h"
#include "promotion/holds/holds.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/recording.h"
#include "store/catalog/command.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#define DELETED_TAGS "-deleted" /* In place of a tag, which cannot begin with a dash. */

static enum error check_holds(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion *promotion, uint64_t now_ms,
                              struct reason *why)
{
    char digest[DIGEST_TEXT_MAX], reason[200];
    struct hold hold;

    if (!hold_find_blocking(txn, stage, promotion, now_ms, BYTES_NONE, &hold)) {
        return OK;
    }
    letters_copy(reason, sizeof reason, (const char *)hold.reason.data, hold.reason.size);
    if (hold.kind != HOLD_QUARANTINE) {
        return fail(why, ERROR_GATE,
                    "stage " BYTES_FMT " is frozen (%s): wait for the end, or run caisson freeze "
                    "lift " BYTES_FMT,
                    BYTES_ARG(promotion->to), reason, BYTES_ARG(hold.id));
    }
    digest_format(&hold.digest, digest);
    return fail(why, ERROR_GATE,
                "%s is quarantined (%s): leave out the images that contain it, or run caisson "
                "quarantine lift " BYTES_FMT,
                digest, reason, BYTES_ARG(hold.id));
}

enum error stage_admit(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion, uint64_t now_ms, struct reason *why)
{
    struct read_only read_only;
    const char *code;
    enum error error;

    if (replays_below(txn, LEVEL_7)) {
        return OK;
    }
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (catalog_is_read_only(txn, promotion->items[i].target, &read_only)) {
            return read_only_refuse(promotion->items[i].target, &read_only, why);
        }
    }
    error = check_holds(txn, stage, promotion, now_ms, why);
    return error != OK ? error : stage_tags_check(txn, stage, promotion, &code, why);
}

/* Keep the previous image of the tag for rollbacks. */
static void keep_revision(const struct command_context *context, const struct promotion_item *item,
                          struct bytes tag, uint64_t keep)
{
    struct tag_record old;
    struct digest digest;

    if (catalog_tag(context->txn, item->target, tag, &old) == OK &&
        !digest_equal(&old.digest, &item->root)) {
        digest = old.digest;
        catalog_keep_revision(context, item->target, tag, &digest, keep);
    }
}

/* The tags of an import enter together, but keep their order. */
static struct tag_date date_in_source(struct catalog_txn *txn, struct bytes source,
                                      struct bytes tag)
{
    struct tag_record record;

    return catalog_tag(txn, source, tag, &record) == OK
               ? catalog_tag_date(txn, source, tag, &record)
               : TAG_DATE_NONE;
}

static void link_item(const struct command_context *context, const struct promotion_item *item,
                      uint64_t keep, bool is_import)
{
    size_t i;

    for (i = 0; i < item->closure.n; i++) {
        const struct closure_entry *entry = &item->closure.entries[i];

        if ((entry->roles & CLOSURE_MANIFEST) != 0) {
            catalog_force_manifest(context->txn, item->target, &entry->digest, context,
                                   item->source);
        }
        if ((entry->roles & (CLOSURE_CONFIG | CLOSURE_LAYER)) != 0) {
            catalog_force_link(context->txn, item->target, &entry->digest, context->stamp_ms);
        }
    }
    for (i = 0; i < item->closure.n_tags; i++) {
        const struct closure_tag *tag = &item->closure.tags[i];
        struct bytes name = bytes_of_string(tag->name);

        /* After an import, a tag names what it names in the other registry. */
        if (is_import || attachment_decide(context->txn, item->source, item->target, name,
                                           &tag->digest) == ATTACHMENT_SET) {
            catalog_force_tag(context->txn, item->target, name, &tag->digest, context);
        }
    }
    for (i = 0; i < item->n_tags; i++) {
        struct bytes name = item->tags[i].name;

        keep_revision(context, item, name, keep);
        tag_set_dated(context, item->target, name, &item->root,
                      is_import ? date_in_source(context->txn, item->source, name) : TAG_DATE_NONE);
    }
    tag_expiries_lift(context->txn, item->source, &item->root);
}

/* The images are kept for rollbacks like the earlier images of one tag. */
static void delete_tags(const struct command_context *context, const struct promotion_item *item,
                        uint64_t keep)
{
    if (item->n_tags > 0) {
        catalog_keep_revision(context, item->target, BYTES_LITERAL(DELETED_TAGS), &item->root,
                              keep);
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        CHECK(tag_clear(context, item->target, item->tags[i].name) == OK);
    }
}

/* first: the first item with that target. */
static void change_repository(const struct command_context *context, const struct stage *stage,
                              const struct promotion *promotion, size_t first)
{
    struct bytes repository = promotion->items[first].target;
    struct release_recording recording;

    release_recording_begin(context, stage, promotion, repository, &recording);
    for (size_t i = first; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!bytes_equal(item->target, repository)) {
            continue;
        }
        if (i < promotion->n_items) {
            link_item(context, item, stage->keep_revisions, promotion_is(promotion, KIND_IMPORT));
        } else {
            delete_tags(context, item, stage->keep_revisions);
        }
    }
    release_recording_end(&recording);
    if (catalog_level(context->txn) >= LEVEL_12 && !promotion_is(promotion, KIND_IMPORT) &&
        !promotion_is(promotion, KIND_SYNC)) {
        repository_note_promotion(context->txn, repository, context->stamp_ms);
    }
    if (promotion->rollback.is_retirement) {
        catalog_forget_revisions(context->txn, repository);
    }
}

enum error stage_enter(const struct command_context *context, const struct stage *stage,
                       const struct promotion *promotion, struct reason *why)
{
    struct command_context acting = *context;
    enum error error = stage_admit(context->txn, stage, promotion, context->now_ms, why);

    acting.promotion = promotion->id;
    error = error != OK ? error : plan_check_read(promotion, why);
    for (size_t i = 0; i < promotion_size(promotion) && error == OK; i++) {
        if (promotion_begins_target(promotion, i)) {
            change_repository(&acting, stage, promotion, i);
        }
    }
    return error;
}
