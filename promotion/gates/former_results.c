#include "promotion/gates/former_results.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

/* Images that are already in a stage are judged without a real promotion. */
static struct bytes pipeline_of(const struct evidence_case *one)
{
    const struct promotion *promotion = one->input->promotion;
    struct write_rule rule;

    if (promotion != NULL && promotion->pipeline.size > 0) {
        return promotion->pipeline;
    }
    catalog_write_rule(one->input->txn, one->findings.repository, &rule);
    return rule.pipeline;
}

bool former_result_counts(const struct evidence_case *one, const struct signed_result *result)
{
    struct catalog_txn *txn = one->input->txn;
    struct policy_record record;

    return bytes_equal(result->pipeline, pipeline_of(one)) ||
           (policy_find(txn, result->pipeline, &record) != OK &&
            findings_count_evidence(txn, &one->findings, one->subject, &result->fact.evidence));
}

bool former_result_is_doubtful(const struct evidence_case *one, const struct signed_result *result)
{
    return result->is_pass && result->fact.signer_kind == SIGNER_CERTIFICATE &&
           result->fact.verifier_revision < EVIDENCE_LEVEL_12_VERIFIER &&
           catalog_level(one->input->txn) >= LEVEL_12;
}

bool former_result_is_verified(const struct evidence_case *one, const struct evidence_fact *fact,
                               struct evidence_finding *out)
{
    const struct gate_input *input = one->input;
    struct finding_place place = {*one->subject, input->stage->trust, fact->evidence};
    /* A certificate may still match another identity than the one under which it has failed. */
    bool has_other_names = fact->signer_kind == SIGNER_CERTIFICATE &&
                           !replays_below(input->txn, LEVEL_11);
    struct evidence_fact now;
    struct unpacker in;

    if (finding_find(input->txn, &place, input->now_ms, out) != OK) {
        return false;
    }
    unpack_start(&in, out->facts);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &now);
        if (digest_equal(&now.blob, &fact->blob) && digest_equal(&now.key, &fact->key) &&
            (!has_other_names || bytes_equal(now.signer, fact->signer)) &&
            evidence_fact_holds(&now, one->subject, finding_trust_number(&place.trust),
                                input->now_ms)) {
            return true;
        }
    }
    return false;
}

static bool has_signer(struct bytes document, const char *id)
{
    json_t *parsed = NULL;
    /* The search saves parsing most of the documents that lack it. */
    bool has = memmem(document.data, document.size, id, strlen(id)) != NULL &&
               json_parse(document, PIPELINE_SIZE_MAX, &parsed, NULL) == OK &&
               trust_has_signer(parsed, id) && !trust_has_revoked(parsed, id);

    json_decref(parsed);
    return has;
}

uint64_t former_signer_removed_ms(const struct evidence_case *one, const struct evidence_fact *fact)
{
    struct catalog_txn *txn = one->input->txn;
    struct bytes pipeline = pipeline_of(one);
    struct policy_record record;
    enum error error = policy_find(txn, pipeline, &record);
    uint64_t removed_ms = 0;
    char id[256];

    snprintf(id, sizeof id, BYTES_FMT, BYTES_ARG(fact->signer));
    while (error == OK && !has_signer(record.document, id)) {
        removed_ms = stamp_time(txn, record.time_ms);
        error = policy_find_number(txn, pipeline, record.number - 1, &record);
    }
    return removed_ms;
}
