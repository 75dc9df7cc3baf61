#include "promotion/gates/cause.h"

#include "base/assert.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/findings.h"
#include "store/catalog/replay.h"

#include <string.h>

static void note(struct evidence_case *one, struct cause cause)
{
    if (cause.rank > one->cause.rank && !replays_below(one->input->txn, LEVEL_11)) {
        one->cause = cause;
    }
}

void cause_note(struct evidence_case *one, enum cause_rank rank, const struct digest *evidence,
                enum message_code why)
{
    note(one, (struct cause){rank, *evidence, why});
}

static bool is_of_kind(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct evidence_filter signatures = {.predicate_type = ""};

    return one->rule->wants_signatures ? evidence_fact_matches(fact, &signatures)
                                       : one->is_wanted(one, fact);
}

/* GitHub's actions/attest-build-provenance signs provenance, but not the image itself. */
static void note_other_gate(struct evidence_case *one, const struct digest *evidence,
                            struct bytes type)
{
    if (one->rule->wants_signatures &&
        bytes_starts_with(type, BYTES_LITERAL("https://slsa.dev/provenance/"))) {
        cause_note(one, CAUSE_OTHER_GATE, evidence, SAY_IS_PROVENANCE);
    }
}

static void note_refusal(struct evidence_case *one, const struct finding_refusal *refusal)
{
    /* Gates judge a fact without details by its type alone. */
    const struct evidence_fact claimed = {.predicate_type = refusal->type,
                                          .details = BYTES_LITERAL("{\"truncated\":true}")};
    enum cause_rank rank = CAUSE_UNREADABLE;

    if (refusal->has_type) {
        rank = is_of_kind(one, &claimed) ? CAUSE_REJECTED : CAUSE_UNRELATED;
    }
    note(one, (struct cause){rank, refusal->evidence, SAY_NOTHING, refusal->text});
    note_other_gate(one, &refusal->evidence, refusal->type);
}

static void note_unfit(struct evidence_case *one, const struct evidence_fact *fact)
{
    if (!one->is_wanted(one, fact)) {
        cause_note(one, CAUSE_UNFIT, &fact->evidence, SAY_UNFIT);
    } else if (!evidence_is_recent(one, fact, one->rule->max_age_ms)) {
        json_t *details = fact_summary(one, fact);

        cause_note(one, CAUSE_UNFIT, &fact->evidence,
                   evidence_is_undated(one, details) ? SAY_TIME_UNREADABLE
                                                     : SAY_OLDER_THAN_MAX_AGE);
        json_decref(details);
    }
}

void cause_find(struct evidence_case *one)
{
    const struct findings *findings = &one->findings;
    const struct evidence_filter listed = {
        .signers = one->rule->is_any_signer ? NULL : one->rule->signers};
    const struct evidence_fact *of_other = NULL;
    bool has_listed = false;

    for (size_t i = 0; i < findings->n_refusals; i++) {
        note_refusal(one, &findings->refusals[i]);
    }
    for (size_t i = 0; i < findings->n_facts; i++) {
        const struct evidence_fact *fact = &findings->facts[i];

        if (fact->signer_kind == SIGNER_NONE && !one->rule->takes_unsigned) {
            continue;
        }
        if (!is_of_kind(one, fact)) {
            note_other_gate(one, &fact->evidence, fact->predicate_type);
        } else if (evidence_fact_matches(fact, &listed)) {
            has_listed = true;
            note_unfit(one, fact);
        } else {
            of_other = fact;
        }
    }
    /* One signature may count for several identities, of which the gate lists only some. */
    if (of_other != NULL && !has_listed) {
        cause_note(one, CAUSE_UNFIT, &of_other->evidence, SAY_SIGNER_UNLISTED);
    }
}

void cause_describe(struct evidence_case *one)
{
    struct cause cause = one->cause;

    PRE(cause.rank != CAUSE_NONE);
    /* With onMissing, any rejection is the reason why the gate fails. */
    if (cause.why != SAY_NOTHING && one->is_bare && one->findings.n_refusals > 0 &&
        one->rule->on_missing != EVIDENCE_MISSING_FAILS) {
        const struct finding_refusal *first = &one->findings.refusals[0];

        cause = (struct cause){CAUSE_UNRELATED, first->evidence, SAY_NOTHING, first->text};
    }
    gate_say_more(one->out, cause.why == SAY_NOTHING
                                ? MESSAGE(SAY_REFUSED, &cause.evidence, cause.refusal)
                                : MESSAGE(SAY_IGNORED, &cause.evidence, MESSAGE(cause.why)));
}

void cause_add_rejection(struct evidence_case *one)
{
    if (one->out->result == GATE_FAIL && !one->out->is_by_scanner && !one->is_cause_named &&
        one->findings.n_facts == 0 && one->cause.rank == CAUSE_REJECTED) {
        cause_describe(one);
    }
}
