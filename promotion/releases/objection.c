#include "promotion/releases/objection.h"

#include "promotion/policy/pipeline.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/entering.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/migrations/precedent.h"
#include "promotion/releases/migrations/stage_channel.h"
#include "promotion/releases/migrations/succession.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/migrations/releases_cursor.h"

#include <stdio.h>
#include <string.h>

static void find_rejection(struct catalog_txn *txn, const struct promotion_item *item,
                           uint64_t entered_ms, struct objection *out)
{
    struct promotion rejected;

    if (rejection_load(txn, item->target, &item->root, &rejected) != OK) {
        return;
    }
    if (rejected.updated_ms > entered_ms) {
        out->kind = OBJECTION_REJECTED;
        snprintf(out->promotion, sizeof out->promotion, BYTES_FMT, BYTES_ARG(rejected.id));
    }
    promotion_destroy(&rejected);
}

/* The ledger judges names. This is about the image, under whatever name it has now. */
static void judge_image(struct catalog_txn *txn, const struct promotion_item *item,
                        struct objection *out)
{
    const struct withdrawal withdrawal = withdrawal_find(txn, item->target, &item->root);

    if (!withdrawal_is_in_force(&withdrawal) ||
        (objection_goes_back(out) &&
         (out->has_new_name || !digest_equal(&out->earlier, &item->root)))) {
        return;
    }
    out->kind = OBJECTION_WITHDRAWN;
    out->is_renewed = out->has_new_name;
    out->earlier = item->root;
    memcpy(out->promotion, withdrawal.promotion, sizeof out->promotion);
}

void objection_find(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *promotion, const struct promotion_item *item,
                    struct objection *out)
{
    const struct promotion manual = {.kind = bytes_of_string(promotion_kind_name(KIND_PROMOTE))};
    const struct ledger_release *earlier;
    struct entering entering;
    struct ledger ledger;
    uint64_t entered_ms;
    bool is_migrated;

    if (catalog_level(txn) < LEVEL_12) {
        precedent_find(txn, stage, item, out);
        return;
    }
    ledger_open(txn, stage, item->target, 0, &ledger);
    /* Before the migration, the ledger lacks old and deleted tags. It cannot tell that a name is
     * new, but the history tells who had these very tags. */
    is_migrated = migration_has_passed(txn, LEDGER_MIGRATION_KEY, item->target);
    for (size_t i = 0; i < item->n_tags && !is_migrated; i++) {
        if (!identity_is_channel(&ledger, item->tags[i].name)) {
            (void)ledger_adopt_former(&ledger, item->tags[i].name);
        }
    }
    earlier = ledger_adopt_image(&ledger, &item->root);
    entered_ms = earlier != NULL ? earlier->joined_ms : 0;
    entering_run(&ledger, promotion != NULL ? promotion : &manual, item, &entering);
    *out = entering.objection;
    out->has_new_name = entering.is_new && entering.has_name && is_migrated;
    judge_image(txn, item, out);
    if (out->kind == OBJECTION_WITHDRAWN) {
        out->is_withdrawn_by_name = withdrawal_find(txn, item->target, &out->earlier).state ==
                                    WITHDRAWAL_BY_NAME;
    } else if (out->kind < OBJECTION_REJECTED) {
        find_rejection(txn, item, entered_ms, out);
    }
    entering_release(&entering);
    ledger_close(&ledger);
}

bool objection_goes_back(const struct objection *objection)
{
    return objection->kind >= OBJECTION_REBUILT && !objection->is_renewed;
}

int items_compare(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion_item *a, const struct promotion_item *b)
{
    struct ledger_release *first, *second;
    struct ledger ledger;
    int order;

    if (catalog_level(txn) < LEVEL_12) {
        return succession_compare(txn, stage, a, b);
    }
    ledger_open_stored(txn, stage, a->target, 0, &ledger);
    first = entering_read(&ledger, a, UINT64_MAX);
    second = entering_read(&ledger, b, UINT64_MAX);
    order = identity_compare(first, second);
    ledger_release_free(first);
    ledger_release_free(second);
    ledger_close(&ledger);
    return order;
}

bool item_follows(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion *waiting, const struct promotion_item *item,
                  const struct promotion *other, const struct promotion_item *other_item)
{
    int order = items_compare(txn, stage, item, other_item);

    return order != 0 ? order > 0
                      : other->created_ms != 0 &&
                            (waiting->created_ms == 0 || waiting->created_ms > other->created_ms);
}

bool item_is_overtaken(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion, const struct promotion_item *item,
                       char by[TAG_MAX_SIZE + 1])
{
    struct entering entering;
    struct ledger ledger;
    bool is_overtaken;

    ledger_open(txn, stage, item->target, 0, &ledger);
    entering_run(&ledger, promotion, item, &entering);
    is_overtaken = entering.overtaker != NULL;
    if (is_overtaken) {
        identity_describe(entering.overtaker, by);
    }
    entering_release(&entering);
    ledger_close(&ledger);
    return is_overtaken;
}

static bool took_main_at_level_11(struct catalog_txn *txn, const struct stage *stage,
                                  const struct promotion_item *item)
{
    struct releases target UNCLEARED;
    bool takes_it;

    releases_open(txn, stage, item->target, &ENVIRONMENT_NOW, &target);
    takes_it = stage_channel_moves_to(&target, item);
    releases_close(&target);
    return takes_it;
}

bool item_takes_main(struct catalog_txn *txn, const struct stage *stage,
                     const struct promotion_item *item)
{
    struct ledger_release *new;
    struct ledger ledger;
    bool takes_it;

    if (catalog_level(txn) < LEVEL_12) {
        return took_main_at_level_11(txn, stage, item);
    }
    ledger_open(txn, stage, item->target, 0, &ledger);
    new = entering_read(&ledger, item, ledger.now_ms);
    takes_it = item->n_tags > 0 && entering_suits_main(&ledger, new) &&
               entering_find_above(&ledger, ledger_main(&ledger), new) == NULL;
    ledger_release_free(new);
    ledger_close(&ledger);
    return takes_it;
}

bool item_is_withdrawn_in(struct catalog_txn *txn, const struct stage *stage,
                          struct bytes repository, const struct promotion_item *item)
{
    struct ledger_release *new;
    struct ledger ledger;
    bool is_withdrawn, is_by_label;

    if (!stage->is_promotion_only) {
        return false; /* A push readmits a release, which only the image's own record shows. */
    }
    ledger_open_stored(txn, stage, repository, 0, &ledger);
    new = entering_read(&ledger, item, UINT64_MAX);
    is_withdrawn = identity_find_withdrawn(&ledger, new, &is_by_label) != NULL && !is_by_label;
    ledger_release_free(new);
    ledger_close(&ledger);
    return is_withdrawn;
}
