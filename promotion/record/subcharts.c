#include "promotion/record/subcharts.h"

#include "base/error.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/image_walk.h"
#include "store/catalog/content/artifact_kind.h"

struct digest subcharts_trust(void)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("subcharts"), &digest);
    return digest;
}

bool subcharts_is_chart(const struct image_manifest *manifest)
{
    return !manifest->is_index &&
           (artifact_is_taken_as(manifest->record, BYTES_LITERAL("chart")) ||
            (artifact_has_unknown_config(manifest->record) && !image_is_attestation(manifest)));
}

bool subcharts_find(struct catalog_txn *txn, const struct image_manifest *chart, uint64_t now_ms,
                    struct bytes *out)
{
    const struct finding_place place = {*chart->digest, subcharts_trust(), *chart->digest};
    struct evidence_fact fact;
    struct evidence_finding finding;
    struct unpacker in;

    if (chart->layers == 0) {
        *out = BYTES_LITERAL("{\"subcharts\":[]}");
        return true;
    }
    if (finding_find(txn, &place, now_ms, &finding) != OK) {
        return false;
    }
    unpack_start(&in, finding.facts);
    unpack_array_of(&in, 1);
    evidence_fact_unpack(&in, &fact);
    *out = fact.details;
    return unpack_end(&in) == OK;
}
