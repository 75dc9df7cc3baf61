#include "promotion/record/layer_forms.h"

#include "base/error.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/finding_records.h"

struct digest layer_forms_trust(void)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("layer-forms"), &digest);
    return digest;
}

struct bytes layer_form_details(bool is_text)
{
    return is_text ? BYTES_LITERAL("{\"form\":\"text\"}") : BYTES_LITERAL("{\"form\":\"archive\"}");
}

enum layer_form layer_form_find(struct catalog_txn *txn, const struct digest *layer, uint64_t size)
{
    const struct finding_place place = {*layer, layer_forms_trust(), *layer};
    struct evidence_finding finding;
    struct evidence_fact fact;
    struct unpacker in;

    if (size == 0 || size > EVIDENCE_BLOB_MAX) {
        return size == 0 ? LAYER_TEXT : LAYER_ARCHIVE;
    }
    /* Content never changes, so the finding counts for as long as it is stored. */
    if (finding_find(txn, &place, 0, &finding) != OK) {
        return LAYER_UNREAD;
    }
    unpack_start(&in, finding.facts);
    unpack_array_of(&in, 1);
    evidence_fact_unpack(&in, &fact);
    return unpack_end(&in) == OK && bytes_equal(fact.details, layer_form_details(true))
               ? LAYER_TEXT
               : LAYER_ARCHIVE;
}
