#include "promotion/holds/hold_check.h"

#include "base/bytes.h"
#include "base/text/letters.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/holds/holds.h"
#include "promotion/holds/override.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

#include <stdio.h>
#include <string.h>

/* Bytes that the reasons of the freezes share in one text, and again those of the people. */
constexpr unsigned REASONS_SIZE = 720;

struct check {
    struct catalog_txn *txn;
    const struct stage *stage;
    const struct promotion *promotion;
    uint64_t now_ms;
    struct bytes lifted;
};

/* --- exemptions ------------------------------------------------------------------------------- */

/* The valid exemptions from any of some freezes, one for each person. */
struct exemptions {
    struct bytes people[OVERRIDES_MAX];
    const struct override *given[OVERRIDES_MAX];
    size_t n;
};

static void add_exemptions(const struct check *check, const struct hold *freeze,
                           struct exemptions *out)
{
    for (size_t i = 0; i < check->promotion->n_overrides; i++) {
        const struct override *override = &check->promotion->overrides[i];
        size_t before = out->n;

        if (override_exempts(check->txn, check->stage, check->promotion, override, freeze->id,
                             check->now_ms)) {
            out->n = people_add(check->txn, override->actor, out->people, before);
        }
        if (out->n > before) {
            out->given[before] = override;
        }
    }
}

static size_t count_people(const struct check *check, const struct hold *freeze)
{
    struct exemptions exemptions = {.n = 0};

    add_exemptions(check, freeze, &exemptions);
    return exemptions.n;
}

static bool is_no_freeze(const void *, const struct hold *hold)
{
    return hold->kind != HOLD_FREEZE;
}

bool hold_is_among(const struct hold *hold, struct bytes ids)
{
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        if (bytes_equal(bytes_slice(ids, at, at + PROMOTION_ID_SIZE), hold->id)) {
            return true;
        }
    }
    return false;
}

static bool is_blocking(const void *data, const struct hold *hold)
{
    const struct check *check = data;

    return !hold_is_among(hold, check->lifted) &&
           (hold->kind != HOLD_FREEZE || !check->stage->overrides_freezes ||
            count_people(check, hold) < check->stage->override.min);
}

bool hold_find_blocking(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion *promotion, uint64_t now_ms, struct bytes lifted,
                        struct hold *out)
{
    const struct check check = {txn, stage, promotion, now_ms, lifted};

    return hold_find_among(txn, promotion, now_ms, is_blocking, &check, out);
}

/* --- outcomes --------------------------------------------------------------------------------- */

bool hold_is_outcome(const struct gate_outcome *outcome)
{
    return strcmp(outcome->type, hold_kind_name(HOLD_FREEZE)) == 0 ||
           strcmp(outcome->type, hold_kind_name(HOLD_QUARANTINE)) == 0 ||
           strcmp(outcome->type, hold_kind_name(HOLD_AUTOMATIC)) == 0;
}

static void refuse(const struct hold *hold, struct gate_outcome *out)
{
    static const char *const codes[] = {[HOLD_FREEZE] = "FROZEN",
                                        [HOLD_QUARANTINE] = "QUARANTINED",
                                        [HOLD_AUTOMATIC] = "AUTOMATIC_HELD"};
    static const enum message_code texts[] = {[HOLD_FREEZE] = SAY_FROZEN,
                                              [HOLD_QUARANTINE] = SAY_QUARANTINED,
                                              [HOLD_AUTOMATIC] = SAY_PAUSED};

    *out = (struct gate_outcome){.type = hold_kind_name(hold->kind), .ready_ms = hold->until_ms};
    snprintf(out->id, sizeof out->id, "%s", out->type);
    snprintf(out->hold, sizeof out->hold, BYTES_FMT, BYTES_ARG(hold->id));
    gate_fail(out, codes[hold->kind],
              MESSAGE(hold->is_found_by_content ? SAY_TWIN_QUARANTINED : texts[hold->kind],
                      hold->actor, hold->reason),
              MESSAGE(hold->until_ms != 0 ? FIX_WAIT_OR_LIFT : FIX_LIFT, hold->id,
                      hold->kind == HOLD_QUARANTINE ? "quarantine" : "freeze", hold->until_ms));
}

/* Appends a clause with a name, and with the share of one of n reasons. */
static void add_named(char written[GATE_TEXT_SIZE], enum message_code code, struct bytes name,
                      struct bytes reason, size_t n)
{
    size_t size = REASONS_SIZE / n;
    char cut[REASONS_SIZE];

    snprintf(cut, size, BYTES_FMT, BYTES_ARG(reason));
    letters_mark_cut(cut, size);
    message_append(written, GATE_TEXT_SIZE, MESSAGE(code, name, cut));
}

/* An exemption would cover all freezes, so the people who give it have to see them all. */
static void offer_exemption(const struct check *check, const struct hold *first,
                            struct gate_outcome *out)
{
    struct hold freezes[EXEMPTION_FREEZES_MAX];
    size_t n = holds_find_freezes(check->txn, check->promotion, check->now_ms, freezes,
                                  EXEMPTION_FREEZES_MAX);
    size_t agreed = count_people(check, first);
    struct bytes id = check->promotion->id.size > 0 ? check->promotion->id : BYTES_LITERAL("ID");
    char people[GATE_NEXT_SIZE] = "";

    if (n > EXEMPTION_FREEZES_MAX) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        if (!bytes_equal(freezes[i].id, first->id)) {
            add_named(out->text, SAY_ALSO_FROZEN, freezes[i].id, freezes[i].reason, n);
            out->hold[0] = '\0';
        }
    }
    if (agreed > 0) {
        out->tally_at = strlen(out->text);
        gate_say_more(out, MESSAGE(SAY_EXEMPTION_BEGUN, agreed, check->stage->override.min));
    }
    people_name(&check->stage->override, people, sizeof people);
    message_append(out->next, sizeof out->next,
                   MESSAGE(FIX_EXEMPT, check->stage->override.min, message_quote(people), id));
}

/* For a promotion that no hold blocks. False if it needed no exemption for that. */
static bool pass_exempted(const struct check *check, struct gate_outcome *out)
{
    struct hold freezes[EXEMPTION_FREEZES_MAX];
    struct exemptions exemptions = {.n = 0};
    char people[GATE_TEXT_SIZE] = "";
    size_t n = holds_find_freezes(check->txn, check->promotion, check->now_ms, freezes,
                                  EXEMPTION_FREEZES_MAX);

    if (n == 0) {
        return false;
    }
    n = n < EXEMPTION_FREEZES_MAX ? n : EXEMPTION_FREEZES_MAX;
    *out = (struct gate_outcome){
        .type = hold_kind_name(HOLD_FREEZE), .result = GATE_OVERRIDDEN, .code = "FROZEN"};
    snprintf(out->id, sizeof out->id, "%s", out->type);
    for (size_t i = 0; i < n; i++) {
        add_named(out->text, SAY_WITH_REASON, freezes[i].id, freezes[i].reason, n);
        add_exemptions(check, &freezes[i], &exemptions);
    }
    for (size_t i = 0; i < exemptions.n; i++) {
        add_named(people, SAY_WITH_REASON, exemptions.given[i]->actor, exemptions.given[i]->reason,
                  exemptions.n);
    }
    gate_say(out, MESSAGE(SAY_EXEMPTED, message_quote(out->text),
                          exemptions.n > 0 ? MESSAGE(SAY_ALL_OF, message_quote(people))
                                           : MESSAGE(SAY_NOTHING)));
    return true;
}

bool hold_check(struct catalog_txn *txn, const struct stage *stage,
                const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out)
{
    const struct check check = {txn, stage, promotion, now_ms, BYTES_NONE};
    struct hold hold;
    bool is_exemptible;

    if (!hold_find_among(txn, promotion, now_ms, is_blocking, &check, &hold)) {
        return stage->overrides_freezes && pass_exempted(&check, out);
    }
    /* If an exemption would not help, the outcome is about the hold behind the freeze. */
    is_exemptible = hold.kind == HOLD_FREEZE && stage->overrides_freezes &&
                    !hold_find_among(txn, promotion, now_ms, is_no_freeze, NULL, &hold);
    refuse(&hold, out);
    if (is_exemptible) {
        offer_exemption(&check, &hold, out);
    }
    return true;
}
