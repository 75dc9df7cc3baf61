#ifndef PROMOTION_RECORD_SIGNED_RESULTS_H
#define PROMOTION_RECORD_SIGNED_RESULTS_H

#include "base/bytes.h"
#include "promotion/evidence/evidence.h"
#include "store/catalog/table.h"

/* The signed test results and reviews that a pipeline has verified, with its present keys or with
 * those that it had when they were pushed. A finding ends when the keys change, but these records
 * last as long as their subject, so that a failure outlives its key. They never make a gate pass: a
 * pass is kept only because it replaces its signer's earlier failure. Nothing is kept below
 * LEVEL_9. */

#define PREDICATE_TEST_RESULT  "https://in-toto.io/attestation/test-result/v0.1"
#define PREDICATE_HUMAN_REVIEW "https://in-toto.io/attestation/human-review/v0.1"

struct signed_result {
    struct bytes pipeline; /* The one whose keys verified it. */
    bool is_pass;          /* Every gate would accept it. */
    struct evidence_fact fact;
};

/* The results about a subject, in all pipelines. Borrowed from the transaction. */
#define SIGNED_RESULT_FOR_EACH(result, txn, subject)                                               \
    RECORD_FOR_EACH (result, signed_result_cursor(txn, subject), signed_result_next)
struct table_cursor signed_result_cursor(struct catalog_txn *txn, const struct digest *subject);
bool signed_result_next(struct table_cursor *cursor, struct signed_result *out);

/* True if the fact is a signed test result or review. */
bool evidence_fact_is_signed_result(const struct evidence_fact *fact);
/* In apply: keep the fact if it is one. */
void signed_result_note(struct catalog_txn *txn, struct bytes pipeline,
                        const struct evidence_fact *fact);

#endif
