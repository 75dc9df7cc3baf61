#include "promotion/gates/gate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/text/letters.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

/* Helpers for the outcomes of gates. */

static_assert(GATE_TEXT_SIZE <= PROMOTION_REFUSAL_MAX, "promotions store the texts of gates");
static_assert(GATE_HOLD_SIZE == PROMOTION_ID_SIZE + 1, "holds have ids like promotions");

constexpr int ABRIDGED_TEXT_MAX = 399;
constexpr int ABRIDGED_NEXT_MAX = 299;

bool gate_has_new_texts(struct catalog_txn *txn, const struct promotion *promotion)
{
    /* A promotion that is only planned has no time yet. */
    return !replays_below(txn, GATE_TEXTS_LEVEL) &&
           (promotion->created_ms == 0 ||
            promotion->created_ms >= catalog_level_since(txn, GATE_TEXTS_LEVEL));
}

const char *gate_words(struct catalog_txn *txn, const struct promotion *promotion, size_t n,
                       const char *one, const char *many)
{
    return n == 1 && gate_has_new_texts(txn, promotion) ? one : many;
}

bool gate_abridges(struct catalog_txn *txn)
{
    return replays_below(txn, LEVEL_7);
}

int gate_width(const struct gate_outcome *out, int before)
{
    return out->is_abridged ? before : GATE_TEXT_SIZE;
}

struct bytes gate_quote(const struct gate_outcome *out, struct bytes text, int before)
{
    return bytes_slice(text, 0, (size_t)gate_width(out, before));
}

size_t gate_room(const struct gate_outcome *out, size_t before, size_t size)
{
    PRE(before <= size);
    return out->is_abridged ? before : size;
}

void gate_finish(struct catalog_txn *txn, struct gate_outcome *out)
{
    if (gate_abridges(txn)) {
        out->text[ABRIDGED_TEXT_MAX] = out->next[ABRIDGED_NEXT_MAX] = '\0';
    } else {
        letters_mark_cut(out->text, sizeof out->text);
        letters_mark_cut(out->next, sizeof out->next);
    }
}

const char *gate_result_name(enum gate_result result)
{
    switch (result) {
    case GATE_PASS:
        return "pass";
    case GATE_WARN:
        return "warn";
    case GATE_OVERRIDDEN:
        return "overridden";
    case GATE_PENDING:
        return "pending";
    case GATE_FAIL:
        return "fail";
    }
    IMPOSSIBLE("no such gate result");
}

bool gate_result_passes(enum gate_result result)
{
    return result == GATE_PASS || result == GATE_WARN || result == GATE_OVERRIDDEN;
}

void gate_refuse(struct gate_outcome *out, enum gate_result result, const char *code)
{
    PRE(!gate_result_passes(result) && code[0] != '\0');
    out->result = result;
    out->code = code;
}

void gate_is_about(struct gate_outcome *out, const struct promotion *promotion,
                   const struct promotion_item *item)
{
    out->item_number = (size_t)(item - promotion->items) + 1;
    POST(out->item_number <= promotion_size(promotion));
}

void gate_blame(struct gate_outcome *out, const struct promotion *promotion, size_t index)
{
    if (out->result != GATE_PASS) {
        gate_is_about(out, promotion, &promotion->items[index]);
    }
}

void gate_cite(struct gate_outcome *out, const struct digest *evidence)
{
    size_t i;

    for (i = 0; i < out->n_evidence; i++) {
        if (digest_equal(&out->evidence[i], evidence)) {
            return;
        }
    }
    if (out->n_evidence < GATE_EVIDENCE_MAX) {
        out->evidence[out->n_evidence++] = *evidence;
    }
}
