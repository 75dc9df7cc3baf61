#include "promotion/holds/override.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/overriders.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "promotion/record/refusal.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>

/* promotion.override: [id, gates, reason, time to live, plan hash]. From LEVEL_8 on, a sixth
 * element, true, asks for an exemption from freezes. */

constexpr size_t GATES_TEXT_MAX = (size_t)GATES_MAX * (PIPELINE_NAME_MAX + 1);
#define FREEZE_PREFIX "freeze:"
constexpr size_t FREEZE_NAME_SIZE = sizeof FREEZE_PREFIX +
                                    PROMOTION_ID_SIZE; /* With a comma or a NUL. */

/* --- deciding --------------------------------------------------------------------------------- */

void override_decide(struct catalog_txn *txn, const struct stage *stage, const struct gate *gate,
                     const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out)
{
    char by[GATE_NEXT_SIZE] = "";
    struct overriders overriders;

    if (gate_result_passes(out->result)) {
        return;
    }
    overriders_find(txn, stage, gate, promotion, now_ms, &overriders);
    for (size_t i = 0; i < overriders.n; i++) {
        gate_list_add(by, sizeof by, overriders.accounts[i]);
    }
    if (overriders.prevail) {
        out->result = GATE_OVERRIDDEN;
        gate_say(out, MESSAGE(SAY_OVERRIDDEN, by, message_quote(out->text)));
    } else if (overriders.n > 0 && overriders.n >= stage->override.min) {
        gate_say(out, MESSAGE(SAY_OVERRIDE_BY_INSIDERS, message_quote(out->text), by));
    } else if (overriders.n > 0) {
        gate_say(out, MESSAGE(SAY_OVERRIDE_BEGUN, message_quote(out->text), overriders.n,
                              stage->override.min, by));
    }
}

bool override_exempts(struct catalog_txn *txn, const struct stage *stage,
                      const struct promotion *promotion, const struct override *override,
                      struct bytes freeze, uint64_t now_ms)
{
    char name[FREEZE_NAME_SIZE];

    snprintf(name, sizeof name, FREEZE_PREFIX BYTES_FMT, BYTES_ARG(freeze));
    return stage->overrides_freezes && override_names_gate(override->gates, name) &&
           override_counts(txn, stage, promotion, override, now_ms);
}

/* --- the command ------------------------------------------------------------------------------ */

/* What one command asks for. */
struct request {
    struct override override; /* Its list of gates may be empty if is_for_freezes is set. */
    uint64_t ttl_ms;
    bool is_for_freezes;
    struct hold freezes[EXEMPTION_FREEZES_MAX];
    size_t n_freezes;
};

static void pack_request(struct buffer *out, struct bytes promotion, struct bytes gates,
                         struct bytes reason, uint64_t ttl_ms, const struct digest *plan_hash)
{
    pack_string(out, promotion);
    pack_string(out, gates);
    pack_string(out, reason);
    pack_uint(out, ttl_ms);
    pack_digest(out, plan_hash);
}

void command_promotion_override(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes promotion, struct bytes gates, struct bytes reason,
                                uint64_t ttl_ms, const struct digest *plan_hash)
{
    command_begin(out, COMMAND_PROMOTION_OVERRIDE, id, actor);
    pack_array(out, 5);
    pack_request(out, promotion, gates, reason, ttl_ms, plan_hash);
}

void command_promotion_exempt(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, struct bytes gates, struct bytes reason,
                              uint64_t ttl_ms, const struct digest *plan_hash)
{
    command_begin(out, COMMAND_PROMOTION_OVERRIDE, id, actor);
    pack_array(out, 6);
    pack_request(out, promotion, gates, reason, ttl_ms, plan_hash);
    pack_bool(out, true);
}

static const struct gate *find_gate(const struct stage *stage, struct bytes id)
{
    size_t i;

    for (i = 0; i < stage->n_gates; i++) {
        if (bytes_equal_string(id, stage->gates[i].id)) {
            return &stage->gates[i];
        }
    }
    return NULL;
}

/* The audit trail keeps these sentences, and those of override_check():
 * docs/decisions/0009-levels.md.
 */
enum error override_check_gates(struct catalog_txn *txn, const struct stage *stage,
                                struct bytes gates, struct reason *why)
{
    struct bytes id;

    while (override_next_gate(&gates, &id)) {
        const struct gate *gate = find_gate(stage, id);

        if (gate == NULL && stage_is_forward_only(txn, stage) &&
            bytes_equal_string(id, HISTORY_CHECK)) {
            continue;
        }
        if (gate == NULL && stage->overrides_freezes && bytes_equal_string(id, "freeze")) {
            return fail(why, ERROR_NOT_ELIGIBLE,
                        "a freeze is not a gate: to exempt the promotion from it, use --freeze "
                        "(in the API, \"freeze\": true)");
        }
        if (gate == NULL) {
            return fail(why, ERROR_NOT_ELIGIBLE,
                        "stage %s has no gate \"%.*s\"; what is always checked (tags, copies, "
                        "freezes, quarantines) cannot be overridden",
                        stage->name, id.size > 64 ? 64 : (int)id.size, (const char *)id.data);
        }
        if (gate->is_mandatory) {
            return fail(why, ERROR_NOT_ELIGIBLE,
                        "gate %s of stage %s is mandatory: nobody overrides it", gate->id,
                        stage->name);
        }
    }
    return OK;
}

enum error override_check(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, struct bytes actor, struct reason *why)
{
    char people[160];

    if (stage->override.min == 0) {
        return fail(why, ERROR_NOT_ELIGIBLE,
                    "the pipeline lets nobody override gates of stage %s: see \"override\" in "
                    "its document",
                    stage->name);
    }
    people_describe(&stage->override, people, sizeof people);
    if (!approvers_include(txn, &stage->override, actor)) {
        return fail(why, ERROR_NOT_ELIGIBLE, "%.*s may not override gates of stage %s: %s may",
                    BYTES_ARG(actor), stage->name, people);
    }
    if (!gates_may_approve(txn, promotion, actor, UINT64_MAX)) {
        return fail(why, ERROR_NOT_ELIGIBLE,
                    "%.*s may not override gates of stage %s: it also takes the action approve on "
                    "every target repository",
                    BYTES_ARG(actor), stage->name);
    }
    return OK;
}

/* Fills in the request's freezes. */
static enum error find_freezes(const struct command_context *context, const struct stage *stage,
                               const struct promotion *promotion, struct request *request,
                               struct reason *why)
{
    if (!stage->overrides_freezes) {
        return fail(why, ERROR_NOT_ELIGIBLE,
                    "stage %s allows no exemptions from freezes: that requires \"freezes: true\" "
                    "in its override setting",
                    stage->name);
    }
    request->n_freezes = holds_find_freezes(context->txn, promotion, context->now_ms,
                                            request->freezes, EXEMPTION_FREEZES_MAX);
    if (request->n_freezes == 0) {
        return fail(why, ERROR_NOT_ELIGIBLE,
                    "no freeze stops this promotion, and an exemption cannot be given in advance");
    }
    if (request->n_freezes > EXEMPTION_FREEZES_MAX) {
        return fail(why, ERROR_NOT_ELIGIBLE,
                    "%zu freezes stop this promotion, but an exemption can cover at most %d: ask "
                    "an administrator to lift some of them",
                    request->n_freezes, EXEMPTION_FREEZES_MAX);
    }
    return OK;
}

static json_t *override_details(struct catalog_txn *txn, const struct override *override,
                                const char *text)
{
    char plan[DIGEST_TEXT_MAX];
    json_t *gates = json_stringn((const char *) override->gates.data, override->gates.size);
    json_t *reason = json_stringn((const char *) override->reason.data, override->reason.size);

    digest_format(&override->plan_hash, plan);
    return json_pack("{s:o, s:o, s:s, s:I, s:s}", "gates", gates != NULL ? gates : json_null(),
                     "reason", reason != NULL ? reason : json_null(), "plan_hash", plan, "until_ms",
                     (json_int_t)stamp_deadline(txn, override->time_ms, override->until_ms), "text",
                     text);
}

static bool is_exemption(const struct override *override)
{
    return bytes_starts_with(override->gates, BYTES_LITERAL(FREEZE_PREFIX));
}

static bool names_all_gates(struct bytes gates, struct bytes wanted)
{
    char name[PIPELINE_NAME_MAX + 1];
    struct bytes id;

    while (override_next_gate(&wanted, &id)) {
        snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(id));
        if (!override_names_gate(gates, name)) {
            return false;
        }
    }
    return true;
}

/* An override replaces one of the same account and plan if it names all of its gates. Otherwise
 * both count, each with its own reason and expiry time. An exemption always names all freezes, and
 * below LEVEL_9 an account has only one override. */
static bool replaces(struct catalog_txn *txn, const struct override *later,
                     const struct override *earlier)
{
    return bytes_equal(earlier->actor, later->actor) &&
           digest_equal(&earlier->plan_hash, &later->plan_hash) &&
           is_exemption(earlier) == is_exemption(later) &&
           (is_exemption(later) || replays_below(txn, LEVEL_9) ||
            names_all_gates(later->gates, earlier->gates));
}

/* False if there is no more room. */
static bool put_override(struct catalog_txn *txn, struct promotion *promotion,
                         const struct override *override)
{
    size_t i;

    for (i = 0; i < promotion->n_overrides; i++) {
        if (replaces(txn, override, &promotion->overrides[i])) {
            promotion->overrides[i] = *override;
            return true;
        }
    }
    if (i == OVERRIDES_MAX) {
        return false;
    }
    promotion->overrides = memory_resize_array(promotion->overrides, i + 1, sizeof *override);
    promotion->overrides[promotion->n_overrides++] = *override;
    return true;
}

static void save_request(const struct command_context *context, struct promotion *promotion,
                         const struct request *request, struct outcome *outcome)
{
    char names[EXEMPTION_FREEZES_MAX * FREEZE_NAME_SIZE] = "";
    struct override given[] = {request->override, request->override}; /* Gates, and freezes. */
    size_t first = request->override.gates.size > 0 ? 0 : 1, end = request->is_for_freezes ? 2 : 1;
    size_t used = 0;

    for (size_t i = 0; i < request->n_freezes; i++) {
        used += (size_t)snprintf(names + used, sizeof names - used, "%s" FREEZE_PREFIX BYTES_FMT,
                                 i > 0 ? "," : "", BYTES_ARG(request->freezes[i].id));
    }
    given[1].gates = bytes_of(names, used);
    for (size_t i = first; i < end; i++) {
        if (!put_override(context->txn, promotion, &given[i])) {
            (void)outcome_fail(
                outcome, ERROR_TOO_LARGE,
                "this promotion has reached the limit of %d overrides: request a new promotion",
                OVERRIDES_MAX);
            return;
        }
    }
    promotion->updated_ms = context->stamp_ms;
    promotion_save(context->txn, promotion);
    for (size_t i = first; i < end; i++) {
        audit_append(context, "override.given", promotion->pipeline, promotion->id,
                     override_details(context->txn, &given[i], ""));
    }
    apply_answer(outcome, promotion->id, OK, "", "", false);
}

static void give(const struct command_context *context, struct promotion *promotion,
                 struct request *request, struct outcome *outcome)
{
    struct override *override = &request->override;
    uint64_t ttl_ms = request->ttl_ms;
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct reason why = {""};
    enum error error = policy_load(context->txn, promotion->pipeline, &pipeline, &why);

    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
        return;
    }
    stage = pipeline_stage(pipeline, promotion->to);
    if (stage == NULL) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "stage %.*s is no longer in the pipeline: cancel the promotion",
                           BYTES_ARG(promotion->to));
        pipeline_release(pipeline);
        return;
    }
    override->until_ms = context->stamp_ms +
                         (ttl_ms == 0 || ttl_ms > stage->override_ms ? stage->override_ms : ttl_ms);
    error = override_check(context->txn, stage, promotion, context->actor, &why);
    if (error == OK) {
        error = override_check_gates(context->txn, stage, override->gates, &why);
    }
    if (error == OK && request->is_for_freezes) {
        error = find_freezes(context, stage, promotion, request, &why);
    }
    if (error == OK) {
        save_request(context, promotion, request, outcome);
    } else {
        override->gates = override->gates.size > 0 ? override->gates : BYTES_LITERAL("freeze");
        if (!refusal_is_recorded(context->txn, promotion, REFUSED_OVERRIDE, context->actor,
                                 why.text)) {
            audit_append(context, REFUSED_OVERRIDE, promotion->pipeline, promotion->id,
                         override_details(context->txn, override, why.text));
        }
        apply_answer(outcome, promotion->id, ERROR_NOT_ELIGIBLE, "NOT_ELIGIBLE", why.text, false);
    }
    pipeline_release(pipeline);
}

void apply_promotion_override(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome)
{
    struct request request = {.override = {.actor = context->actor, .time_ms = context->stamp_ms}};
    struct override *override = &request.override;
    struct promotion promotion;
    size_t n = unpack_array(body);
    struct bytes id = unpack_string(body, PROMOTION_ID_SIZE);

    override->gates = unpack_string(body, GATES_TEXT_MAX);
    override->reason = unpack_string(body, PROMOTION_TEXT_MAX);
    request.ttl_ms = unpack_uint(body);
    unpack_digest(body, &override->plan_hash);
    request.is_for_freezes = n == 6 && unpack_bool(body);
    if (unpack_end(body) != OK || override->reason.size == 0 ||
        (!request.is_for_freezes && (n != 5 || override->gates.size == 0))) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "an override requires a list of gates and a reason");
    } else if (request.is_for_freezes && replays_below(context->txn, LEVEL_8)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "an exemption from a freeze requires a newer version on all nodes: "
                           "upgrade them first");
    } else if (apply_load_plan(context, id, &override->plan_hash, &promotion, outcome)) {
        give(context, &promotion, &request, outcome);
        promotion_destroy(&promotion);
    }
}
