#include "promotion/record/apply.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/record/promotion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/machine/catalog.h"

/* Helpers for the apply functions of several commands: loading an open promotion, answering. */

void apply_by_store(const struct command_context *context, enum command_kind kind,
                    struct bytes body, struct outcome *outcome)
{
    struct unpacker in;

    unpack_start(&in, body);
    for (size_t i = 0; i < catalog_commands_n; i++) {
        if (catalog_commands[i].kind == kind) {
            catalog_commands[i].apply(context, &in, outcome);
        }
    }
}

void apply_answer(struct outcome *outcome, struct bytes id, enum error error, const char *code,
                  const char *text, bool is_repeat)
{
    pack_array(&outcome->body, 5);
    pack_string(&outcome->body, id);
    pack_uint(&outcome->body, error);
    pack_text(&outcome->body, code);
    pack_string(&outcome->body, bytes_slice(bytes_of_string(text), 0, PROMOTION_REFUSAL_MAX));
    pack_bool(&outcome->body, is_repeat);
}

bool apply_load_open(const struct command_context *context, struct bytes id, struct promotion *out,
                     struct outcome *outcome)
{
    if (promotion_load(context->txn, id, out) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no promotion with this id");
        return false;
    }
    if (out->state != PROMOTION_OPEN) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "promotion %.*s is already %s", BYTES_ARG(id),
                           promotion_state_name(out->state));
        promotion_destroy(out);
        return false;
    }
    return true;
}

bool apply_load_plan(const struct command_context *context, struct bytes id,
                     const struct digest *plan_hash, struct promotion *out, struct outcome *outcome)
{
    if (!apply_load_open(context, id, out, outcome)) {
        return false;
    }
    if (!digest_equal(plan_hash, &out->plan_hash)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the plan of promotion %.*s has changed since you reviewed it: review "
                           "it again, then decide",
                           BYTES_ARG(id));
        promotion_destroy(out);
        return false;
    }
    return true;
}

void apply_cancel(const struct command_context *context, struct promotion *promotion,
                  struct bytes reason)
{
    json_t *text = json_stringn((const char *)reason.data, reason.size);

    promotion->state = PROMOTION_CANCELLED;
    promotion->code = BYTES_LITERAL("CANCELLED");
    promotion->text = reason;
    promotion->updated_ms = context->stamp_ms;
    promotion_save(context->txn, promotion);
    audit_append(context, "promotion.cancelled", promotion->pipeline, promotion->id,
                 json_pack("{s:o}", "reason", text != NULL ? text : json_null()));
}
