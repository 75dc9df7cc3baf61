#include "promotion/evaluation/overtaken_check.h"

#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/succession.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>

constexpr uint64_t OVERTAKEN_MS = (uint64_t)OVERTAKEN_DAYS * 24 * 3600 * 1000;
constexpr int CAUSE_SIZE = NAME_MAX_SIZE + TAG_MAX_SIZE + 64;

/* Returns false if the item may still be wanted. Otherwise it writes a clause that says why not. */
static bool find_cause(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion, const struct promotion_item *item,
                       uint64_t now_ms, char out[CAUSE_SIZE])
{
    const struct withdrawal withdrawal = withdrawal_find(txn, item->source, &item->root);
    char digest[DIGEST_TEXT_MAX];
    struct release later;

    if (withdrawal_is_in_force(&withdrawal) &&
        stamp_age(txn, withdrawal.time_ms, now_ms) >= OVERTAKEN_MS) {
        digest_format(&item->root, digest);
        snprintf(out, CAUSE_SIZE, BYTES_FMT "@%.19s is withdrawn", BYTES_ARG(item->source), digest);
        return true;
    }
    if (!succession_find_overtaker(txn, stage, promotion, item, &later)) {
        return false;
    }
    digest_format(&later.digest, digest);
    snprintf(out, CAUSE_SIZE, "a later request has brought " BYTES_FMT "%s%.*s",
             BYTES_ARG(item->target), later.version[0] != '\0' ? ":" : "@",
             later.version[0] != '\0' ? (int)TAG_MAX_SIZE : 19,
             later.version[0] != '\0' ? later.version : digest);
    return true;
}

bool overtaken_check_fails(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, uint64_t now_ms,
                           struct gate_outcome *out)
{
    char cause[CAUSE_SIZE] = "";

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
    snprintf(out->text, sizeof out->text,
             "this promotion has waited for more than %u days, and %s: if it is still wanted, "
             "request it again",
             OVERTAKEN_DAYS, cause);
    snprintf(out->next, sizeof out->next, "this promotion is closed in a moment");
    return true;
}
