#include "promotion/gates/stale_root.h"

#include "base/digest.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/refusal.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/findings.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

/* True if all evidence that counts came after the refused attachment. Otherwise, the results of a
 * CA that was removed on purpose would block the image for good. */
static bool is_superseded(const struct evidence_case *one, const struct finding_refusal *refusal)
{
    struct catalog_txn *txn = one->input->txn;
    struct blob_record manifest;

    if (catalog_blob(txn, &refusal->evidence, &manifest) != OK) {
        return false;
    }
    for (size_t i = 0; i < one->findings.n_facts; i++) {
        if (evidence_pushed_time(one, &one->findings.facts[i]) <=
            stamp_time(txn, manifest.created_ms)) {
            return false;
        }
    }
    return one->findings.n_facts > 0;
}

static bool is_signature(const struct finding_refusal *refusal)
{
    const struct evidence_fact claimed = {.predicate_type = refusal->type};

    return refusal->has_type &&
           evidence_fact_matches(&claimed, &(struct evidence_filter){.predicate_type = ""});
}

/* NULL: there is none. */
static const struct finding_refusal *find_unknown(const struct evidence_case *one)
{
    for (size_t i = 0; i < one->findings.n_refusals; i++) {
        const struct finding_refusal *refusal = &one->findings.refusals[i];

        if (refusal_is_of_stale_root(refusal->text) && !is_signature(refusal) &&
            !is_superseded(one, refusal)) {
            return refusal;
        }
    }
    return NULL;
}

void stale_root_check(struct evidence_case *one)
{
    const struct finding_refusal *unknown;
    bool is_named = one->is_lacking && refusal_is_of_stale_root(one->cause.refusal);

    if (one->findings.n_refusals == 0 || replays_below(one->input->txn, LEVEL_11)) {
        return;
    }
    if (is_named) {
        gate_advise(one->out, MESSAGE(FIX_ROOT_OUTDATED));
    }
    /* No statement can take a signature back. */
    unknown = one->rule->wants_signatures ? NULL : find_unknown(one);
    if (unknown == NULL) {
        return;
    }
    if (!is_named && (one->is_lacking || one->is_unfit || gate_result_passes(one->out->result))) {
        evidence_fail(one, "TRUSTED_ROOT_OUTDATED",
                      MESSAGE(SAY_ROOT_OUTDATED, &unknown->evidence, unknown->text),
                      MESSAGE(FIX_ROOT_OUTDATED));
    }
    /* It counts against the image, so that the rest of an index cannot answer in its place. */
    one->is_lacking = one->is_bare = one->is_unfit = false;
}
