#include "promotion/lifecycle/linked_decide.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/plans/linked.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"

/* promotion.decide-linked: [verb, comment, [[id, plan hash or nil], ...]]. Its result is a list of
 * strings, each of which is an encoded promotion_result. */

constexpr size_t PART_MAX = (size_t)2 *
                            PROMOTION_REFUSAL_MAX; /* The body or result for one promotion. */

void command_promotion_decide_linked(struct buffer *out, const struct command_id *id,
                                     struct bytes actor, const struct linked_decision *decision)
{
    command_begin(out, COMMAND_PROMOTION_DECIDE_LINKED, id, actor);
    pack_array(out, 3);
    pack_uint(out, decision->verb);
    pack_string(out, decision->comment);
    pack_array(out, decision->n);
    for (size_t i = 0; i < decision->n; i++) {
        pack_array(out, 2);
        pack_string(out, decision->ids[i]);
        pack_digest(out, &decision->plan_hashes[i]);
    }
}

static bool read_decision(struct unpacker *in, struct linked_decision *out)
{
    uint64_t verb;
    size_t n;

    unpack_array_of(in, 3);
    verb = unpack_uint(in);
    out->comment = unpack_string(in, PROMOTION_TEXT_MAX);
    n = unpack_array(in);
    for (out->n = 0; out->n < n && out->n < LINKED_MAX; out->n++) {
        unpack_array_of(in, 2);
        out->ids[out->n] = unpack_string(in, PROMOTION_ID_SIZE);
        unpack_digest(in, &out->plan_hashes[out->n]);
    }
    if (unpack_end(in) != OK || n == 0 || n > LINKED_MAX || verb > LINKED_CANCEL) {
        return false;
    }
    out->verb = (enum linked_verb)verb;
    return true;
}

static bool are_linked(const struct command_context *context,
                       const struct linked_decision *decision, struct outcome *outcome)
{
    struct promotion first;
    bool is_valid = true;

    /* The first promotion of a repeated decision may have ended. Its own command judges that. */
    if ((replays_below(context->txn, LEVEL_10) ||
         promotion_load(context->txn, decision->ids[0], &first) != OK) &&
        !apply_load_open(context, decision->ids[0], &first, outcome)) {
        return false;
    }
    for (size_t i = 1; i < decision->n && is_valid; i++) {
        is_valid = linked_has(first.linked, decision->ids[i]);
        for (size_t k = 0; k < i && is_valid; k++) {
            is_valid = !bytes_equal(decision->ids[i], decision->ids[k]);
        }
    }
    promotion_destroy(&first);
    if (!is_valid) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "linked must list only promotions that are linked to this one, and "
                           "each of them only once");
    }
    return is_valid;
}

/* Apply the command for a single promotion. Those commands write nothing before they fail, so a
 * failure leaves nothing to undo. The caller releases out->body. */
static void decide_one(const struct command_context *context,
                       const struct linked_decision *decision, size_t index, struct outcome *out)
{
    bool is_cancel = decision->verb == LINKED_CANCEL;
    struct unpacker in;
    struct buffer body;

    *out = (struct outcome){.error = OK};
    buffer_init(&out->body, PART_MAX);
    buffer_init(&body, PART_MAX);
    pack_array(&body, is_cancel ? 2 : 4);
    pack_string(&body, decision->ids[index]);
    if (is_cancel) {
        pack_string(&body, decision->comment);
    } else {
        pack_bool(&body, decision->verb == LINKED_APPROVE);
        pack_string(&body, decision->comment);
        pack_digest(&body, &decision->plan_hashes[index]);
    }
    unpack_start(&in, buffer_view(&body));
    (is_cancel ? apply_promotion_cancel : apply_promotion_decide)(context, &in, out);
    buffer_release(&body);
}

void apply_promotion_decide_linked(const struct command_context *context, struct unpacker *body,
                                   struct outcome *outcome)
{
    struct linked_decision decision;
    struct promotion_result first;
    struct outcome one;

    if (!read_decision(body, &decision)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "promotion.decide-linked: malformed command");
        return;
    }
    if (!are_linked(context, &decision, outcome)) {
        return;
    }
    decide_one(context, &decision, 0, &one);
    if (one.error != OK) {
        (void)outcome_fail(outcome, one.error, "%s", one.why.text);
        buffer_release(&one.body);
        return;
    }
    if (promotion_result_read(buffer_view(&one.body), &first) != OK || first.status != OK) {
        decision.n = 1; /* The command succeeds, so that the audit trail keeps the refusal. */
    }
    pack_array(&outcome->body, decision.n);
    pack_string(&outcome->body, buffer_view(&one.body));
    buffer_release(&one.body);
    for (size_t i = 1; i < decision.n; i++) {
        decide_one(context, &decision, i, &one);
        if (one.error != OK) {
            apply_answer(&one, decision.ids[i], one.error, "", one.why.text, false);
        }
        pack_string(&outcome->body, buffer_view(&one.body));
        buffer_release(&one.body);
    }
}

enum error linked_results_read(struct bytes body, struct promotion_result *out, size_t *n)
{
    struct unpacker in;
    enum error error;

    unpack_start(&in, body);
    *n = unpack_array(&in);
    error = *n > 0 && *n <= LINKED_MAX ? OK : ERROR_INVALID;
    for (size_t i = 0; i < *n && error == OK; i++) {
        error = promotion_result_read(unpack_string(&in, PART_MAX), &out[i]);
    }
    return error == OK && unpack_end(&in) == OK ? OK : ERROR_INVALID;
}
