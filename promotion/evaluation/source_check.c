#include "promotion/evaluation/source_check.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/objection.h"
#include "promotion/releases/presence.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/changes.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"

/* The image needs no tag there, so that promotions by digest work. */
static enum presence presence_in_only_source(struct catalog_txn *txn,
                                             const struct promotion_item *item)
{
    const struct withdrawal withdrawal = withdrawal_find(txn, item->source, &item->root);

    return withdrawal_is_in_force(&withdrawal) ? presence_of_withdrawal(&withdrawal)
                                               : PRESENCE_IN_STAGE;
}

/* The text names only the item's own repository, because readers of the promotion may lack
 * permission for the repositories of the other sources. */
static void check_item(struct catalog_txn *txn, const struct stage *stage,
                       const struct stage *source, const struct promotion_item *item,
                       size_t *reads_left, struct gate_outcome *out)
{
    enum presence presence = PRESENCE_NO_TAG;
    enum message_code absence = SAY_HAS_NO_NAME;
    struct buffer name;
    struct reason why;

    buffer_init(&name, NAME_MAX_SIZE);
    if (repository_pattern_map(&stage->repos, &source->repos, item->target, &name, &why) == OK) {
        presence = stage->n_also_from > 0
                       ? presence_find(txn, source, buffer_view(&name), &item->root, reads_left)
                       : presence_in_only_source(txn, item);
        if (presence == PRESENCE_IN_STAGE && catalog_level(txn) >= LEVEL_12 &&
            item_is_withdrawn_in(txn, source, buffer_view(&name), item)) {
            presence = PRESENCE_WITHDRAWN;
        }
        absence = presence_describe(presence);
    }
    if (presence != PRESENCE_IN_STAGE) {
        gate_refuse(out, GATE_PENDING, "STAGE_MISSING");
        out->awaited_repository = change_head(buffer_view(&name));
        gate_say(out, MESSAGE(SAY_ABSENT, GATE_IMAGE(item), &item->root,
                              MESSAGE(absence, source->name)));
        presence_advise(txn, presence, source, out->next, sizeof out->next);
    }
    buffer_release(&name);
}

bool source_check(struct catalog_txn *txn, const struct stage *stage,
                  const struct promotion *promotion, struct gate_outcome *out)
{
    const struct stage *source;
    char names[GATE_NEXT_SIZE] = "";
    size_t reads_left = PRESENCE_READS_MAX;

    if ((stage->n_also_from == 0 && replays_below(txn, LEVEL_9)) ||
        promotion_is(promotion, KIND_ROLLBACK) || promotion_is(promotion, KIND_SYNC)) {
        return false;
    }
    *out =
        (struct gate_outcome){.id = "sources", .type = "sources", .result = GATE_PASS, .code = ""};
    for (size_t k = 0; (source = stage_source_at(stage, k)) != NULL; k++) {
        gate_list_add(names, sizeof names, bytes_of_string(source->name));
        for (size_t i = 0; i < promotion->n_items && out->result == GATE_PASS; i++) {
            check_item(txn, stage, source, &promotion->items[i], &reads_left, out);
            gate_blame(out, promotion, i);
        }
    }
    if (out->result != GATE_PASS || stage->n_also_from == 0) {
        return out->result != GATE_PASS;
    }
    gate_say(out, MESSAGE(SAY_IN_ALL_SOURCES, names));
    return true;
}
