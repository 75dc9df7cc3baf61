#include "promotion/gates/gate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/release_list.h"
#include "promotion/wording/migrations/former_sentence.h"
#include "store/catalog/level.h"

#include <stdio.h>

/* Helpers for the outcomes of gates. */

static_assert(GATE_HOLD_SIZE == PROMOTION_ID_SIZE + 1, "holds have ids like promotions");

struct bytes gate_item_tag(const struct promotion_item *item)
{
    struct bytes best = BYTES_NONE;

    /* A version or a commit ID says more than a channel, and 1.4.2 more than 1.4. */
    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;

        if (best.size == 0 || bytes_starts_with(tag, best) ||
            (tag_first_digit(best) == best.size && tag_first_digit(tag) < tag.size)) {
            best = tag;
        }
    }
    return best;
}

void gate_list_add(char *list, size_t size, struct bytes name)
{
    size_t used = strlen(list);

    snprintf(list + used, size - used, "%s" BYTES_FMT, used > 0 ? ", " : "", BYTES_ARG(name));
}

void gate_prepare_to_store(struct catalog_txn *txn, const struct promotion *promotion,
                           struct gate_outcome *outcome)
{
    if (catalog_level(txn) < LEVEL_12) {
        former_sentences_write(txn, promotion->created_ms, outcome->text, outcome->next);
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

void gate_say(struct gate_outcome *out, struct message text)
{
    message_write(out->text, sizeof out->text, text);
}

void gate_say_more(struct gate_outcome *out, struct message text)
{
    message_append(out->text, sizeof out->text, text);
}

void gate_advise(struct gate_outcome *out, struct message next)
{
    message_write(out->next, sizeof out->next, next);
}

void gate_refuse(struct gate_outcome *out, enum gate_result result, const char *code)
{
    PRE(!gate_result_passes(result) && code[0] != '\0');
    out->result = result;
    out->code = code;
}

void gate_fail(struct gate_outcome *out, const char *code, struct message text, struct message next)
{
    gate_refuse(out, GATE_FAIL, code);
    gate_say(out, text);
    gate_advise(out, next);
}

void gate_wait(struct gate_outcome *out, const char *code, struct message text, struct message next)
{
    gate_fail(out, code, text, next);
    out->result = GATE_PENDING;
}

void gate_fail_incomplete(struct gate_outcome *out, const struct promotion_item *item)
{
    gate_fail(out, "IMAGE_INCOMPLETE", MESSAGE(SAY_IMAGE_INCOMPLETE, GATE_IMAGE(item)),
              MESSAGE(FIX_PUSH_AGAIN));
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
