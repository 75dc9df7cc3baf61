#include "promotion/evaluation/overtaken_check.h"

#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/succession.h"
#include "promotion/releases/objection.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

constexpr uint64_t OVERTAKEN_MS = (uint64_t)OVERTAKEN_DAYS * 24 * 3600 * 1000;
constexpr int CAUSE_SIZE = NAME_MAX_SIZE + TAG_MAX_SIZE + 128;

static bool is_overtaken(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion, const struct promotion_item *item,
                         char out[CAUSE_SIZE])
{
    char by[TAG_MAX_SIZE + 1];

    if (!item_is_overtaken(txn, stage, promotion, item, by)) {
        return false;
    }
    message_write(out, CAUSE_SIZE,
                  MESSAGE(strchr(by, ':') != NULL ? SAY_OVERTAKEN_BY_DIGEST : SAY_OVERTAKEN_BY_TAG,
                          item->target, by));
    return true;
}

/* Nobody waits for an automatic promotion, so it ends at once. */
static bool ends_automatic(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, struct gate_outcome *out)
{
    char cause[CAUSE_SIZE] = "";

    if (!promotion_is(promotion, KIND_AUTOMATIC) || promotion->created_ms == 0 ||
        catalog_level(txn) < LEVEL_12) {
        return false;
    }
    for (size_t i = promotion->n_items; i-- > 0;) {
        if (!is_overtaken(txn, stage, promotion, &promotion->items[i], cause)) {
            return false;
        }
    }
    *out = (struct gate_outcome){
        .id = "overtaken", .type = "overtaken", .result = GATE_FAIL, .code = "SUPERSEDED"};
    snprintf(out->text, sizeof out->text, "%s", cause);
    gate_advise(out, MESSAGE(FIX_CLOSED));
    return true;
}

/* Returns false if the item may still be wanted. Otherwise it writes a clause that says why not. */
static bool find_cause(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion, const struct promotion_item *item,
                       uint64_t now_ms, char out[CAUSE_SIZE])
{
    const struct withdrawal withdrawal = withdrawal_find(txn, item->source, &item->root);
    struct release later;

    if (withdrawal_is_in_force(&withdrawal) &&
        stamp_age(txn, withdrawal.time_ms, now_ms) >= OVERTAKEN_MS) {
        message_write(out, CAUSE_SIZE, MESSAGE(SAY_SOURCE_WITHDRAWN, item->source, &item->root));
        return true;
    }
    if (catalog_level(txn) >= LEVEL_12) {
        return is_overtaken(txn, stage, promotion, item, out);
    }
    if (!succession_find_overtaker(txn, stage, promotion, item, &later)) {
        return false;
    }
    message_write(out, CAUSE_SIZE,
                  later.version[0] != '\0'
                      ? MESSAGE(SAY_OVERTAKEN_BY_TAG, item->target, later.version)
                      : MESSAGE(SAY_OVERTAKEN_BY_DIGEST, item->target, &later.digest));
    return true;
}

bool overtaken_check_fails(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, uint64_t now_ms,
                           struct gate_outcome *out)
{
    char cause[CAUSE_SIZE] = "";

    if (ends_automatic(txn, stage, promotion, out)) {
        return true;
    }
    /* A promotion that is only planned has no time yet. */
    if (promotion->created_ms == 0 ||
        stamp_age(txn, promotion->created_ms, now_ms) < OVERTAKEN_MS ||
        !promotion_is_release(promotion) || replays_below(txn, LEVEL_9)) {
        return false;
    }
    for (size_t i = promotion->n_items; i-- > 0;) {
        if (!find_cause(txn, stage, promotion, &promotion->items[i], now_ms, cause)) {
            return false;
        }
    }
    *out = (struct gate_outcome){
        .id = "overtaken", .type = "overtaken", .result = GATE_FAIL, .code = "OVERTAKEN"};
    /* Only the text is kept when the promotion ends, so it has the remedy too. */
    gate_say(out, MESSAGE(SAY_WAITED_TOO_LONG, OVERTAKEN_DAYS, message_quote(cause)));
    gate_advise(out, MESSAGE(FIX_CLOSED));
    return true;
}
