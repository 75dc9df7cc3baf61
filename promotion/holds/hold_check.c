#include "promotion/holds/hold_check.h"

#include "base/bytes.h"
#include "base/clock.h"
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

static bool is_blocking(const void *data, const struct hold *hold)
{
    const struct check *check = data;

    for (size_t at = 0; at < check->lifted.size; at += PROMOTION_ID_SIZE) {
        if (bytes_equal(bytes_slice(check->lifted, at, at + PROMOTION_ID_SIZE), hold->id)) {
            return false;
        }
    }
    return hold->kind != HOLD_FREEZE || !check->stage->overrides_freezes ||
           count_people(check, hold) < check->stage->override.min;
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

static void refuse(const struct check *check, const struct hold *hold, struct gate_outcome *out)
{
    static const char *const codes[] = {[HOLD_FREEZE] = "FROZEN",
                                        [HOLD_QUARANTINE] = "QUARANTINED",
                                        [HOLD_AUTOMATIC] = "AUTOMATIC_HELD"};
    static const char *const words[] = {[HOLD_FREEZE] = "frozen",
                                        [HOLD_QUARANTINE] = "a digest of it is quarantined",
                                        [HOLD_AUTOMATIC] = "automatic promotions wait, held"};
    char until[CLOCK_TEXT_MAX] = "";

    *out = (struct gate_outcome){.type = hold_kind_name(hold->kind), .result = GATE_FAIL};
    snprintf(out->id, sizeof out->id, "%s", out->type);
    snprintf(out->hold, sizeof out->hold, BYTES_FMT, BYTES_ARG(hold->id));
    out->code = codes[hold->kind];
    out->ready_ms = hold->until_ms;
    out->is_abridged = gate_abridges(check->txn);
    snprintf(out->text, sizeof out->text, "%s by %.*s: %.*s",
             hold->is_found_by_content ? "an image with the same config and layers is quarantined"
                                       : words[hold->kind],
             BYTES_ARG(hold->actor), BYTES_ARG(gate_quote(out, hold->reason, 200)));
    if (!gate_has_new_texts(check->txn, check->promotion)) {
        snprintf(out->next, sizeof out->next, "%s: caisson %s lift %.*s",
                 hold->until_ms != 0 ? "wait for its end, or somebody who may lifts it"
                                     : "somebody who may lifts it",
                 hold->kind == HOLD_QUARANTINE ? "quarantine" : "freeze", BYTES_ARG(hold->id));
        return;
    }
    if (hold->until_ms != 0) {
        clock_format(hold->until_ms, until);
    }
    snprintf(out->next, sizeof out->next, "%s%s%sask an administrator to run: caisson %s lift %.*s",
             hold->until_ms != 0 ? "wait until " : "", until, hold->until_ms != 0 ? ", or " : "",
             hold->kind == HOLD_QUARANTINE ? "quarantine" : "freeze", BYTES_ARG(hold->id));
}

/* Append "JOINT NAME (REASON)" to the text, with the share of one of n reasons. */
static void add_named(struct gate_outcome *out, const char *joint, struct bytes name,
                      struct bytes reason, size_t n)
{
    size_t used = strlen(out->text), size = REASONS_SIZE / n;
    char cut[REASONS_SIZE];

    snprintf(cut, size, BYTES_FMT, BYTES_ARG(reason));
    letters_mark_cut(cut, size);
    snprintf(out->text + used, sizeof out->text - used, "%s " BYTES_FMT " (%s)", joint,
             BYTES_ARG(name), cut);
}

/* An exemption would cover all freezes, so the people who give it have to see them all. */
static void offer_exemption(const struct check *check, const struct hold *first,
                            struct gate_outcome *out)
{
    struct hold freezes[EXEMPTION_FREEZES_MAX];
    size_t n = holds_find_freezes(check->txn, check->promotion, check->now_ms, freezes,
                                  EXEMPTION_FREEZES_MAX);
    size_t agreed = count_people(check, first), used;
    struct bytes id = check->promotion->id.size > 0 ? check->promotion->id : BYTES_LITERAL("ID");
    char people[160];

    if (n > EXEMPTION_FREEZES_MAX) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        if (!bytes_equal(freezes[i].id, first->id)) {
            add_named(out, "; also covered by freeze", freezes[i].id, freezes[i].reason, n);
            out->hold[0] = '\0';
        }
    }
    if (agreed > 0) {
        out->tally_at = strlen(out->text);
        snprintf(out->text + out->tally_at, sizeof out->text - out->tally_at,
                 "; %zu of %u required users agreed to an exemption", agreed,
                 check->stage->override.min);
    }
    people_describe(&check->stage->override, people, sizeof people);
    used = strlen(out->next);
    snprintf(out->next + used, sizeof out->next - used,
             "; to exempt only this promotion, %u users (%s) must run: caisson promotion "
             "override " BYTES_FMT " --freeze --reason TEXT",
             check->stage->override.min, people, BYTES_ARG(id));
}

/* For a promotion that no hold blocks. False if it needed no exemption for that. */
static bool pass_exempted(const struct check *check, struct gate_outcome *out)
{
    struct hold freezes[EXEMPTION_FREEZES_MAX];
    struct exemptions exemptions = {.n = 0};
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
        add_named(out, i == 0 ? "exempted from freeze" : " and freeze", freezes[i].id,
                  freezes[i].reason, n);
        add_exemptions(check, &freezes[i], &exemptions);
    }
    for (size_t i = 0; i < exemptions.n; i++) {
        add_named(out, i == 0 ? " by" : " and", exemptions.given[i]->actor,
                  exemptions.given[i]->reason, exemptions.n);
    }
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
    refuse(&check, &hold, out);
    if (is_exemptible) {
        offer_exemption(&check, &hold, out);
    }
    return true;
}
