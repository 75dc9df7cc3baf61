#include "promotion/record/signed_results.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* TABLE_EVIDENCE: "k", subject, "t", statement, key, pipeline -> [pipeline, is a pass, fact].
 * From LEVEL_11 on, the key of a certificate's result ends with the identity, as it may have
 * several.
 */

struct table_cursor signed_result_cursor(struct catalog_txn *txn, const struct digest *subject)
{
    struct table_key prefix = subject_records_key(subject, "t");

    return table_cursor_under(txn, TABLE_EVIDENCE, table_key_view(&prefix));
}

bool signed_result_next(struct table_cursor *cursor, struct signed_result *out)
{
    struct unpacker in;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    unpack_start(&in, cursor->value);
    unpack_array_of(&in, 3);
    out->pipeline = unpack_string(&in, NAME_MAX_SIZE);
    out->is_pass = unpack_bool(&in);
    evidence_fact_unpack(&in, &out->fact);
    record_check(&in, TABLE_EVIDENCE);
    return true;
}

/* If the fact is a pass, write the few details that say so, and return true. */
static bool summarize_pass(const struct evidence_fact *fact, struct buffer *out)
{
    bool is_test = bytes_equal_string(fact->predicate_type, PREDICATE_TEST_RESULT);
    json_t *details = NULL;
    bool is_pass =
        json_parse(fact->details, EVIDENCE_DETAILS_MAX, &details, NULL) == OK &&
        bytes_equal_string(json_member_bytes(details, "result"), is_test ? "PASSED" : "pass") &&
        json_array_size(json_object_get(details, "failedTests")) == 0;

    if (is_pass) {
        json_t *summary = json_pack("{s:O, s:O*}", "result", json_object_get(details, "result"),
                                    "time", json_object_get(details, "time"));

        json_write(out, summary);
        json_decref(summary);
    }
    json_decref(details);
    return is_pass;
}

static const struct digest *statement_of(const struct evidence_fact *fact)
{
    return fact->statement.algorithm != 0 ? &fact->statement : &fact->blob;
}

bool evidence_fact_is_signed_result(const struct evidence_fact *fact)
{
    return fact->key.algorithm != 0 && statement_of(fact)->algorithm != 0 &&
           (bytes_equal_string(fact->predicate_type, PREDICATE_TEST_RESULT) ||
            bytes_equal_string(fact->predicate_type, PREDICATE_HUMAN_REVIEW));
}

void signed_result_note(struct catalog_txn *txn, struct bytes pipeline,
                        const struct evidence_fact *fact)
{
    struct table_key key = subject_records_key(&fact->subject, "t");
    struct evidence_fact kept = *fact;
    struct buffer summary, value;
    bool is_pass;

    if (replays_below(txn, LEVEL_9) || !evidence_fact_is_signed_result(fact)) {
        return;
    }
    table_key_add_digest(&key, statement_of(fact));
    table_key_add_digest(&key, &fact->key);
    table_key_add(&key, pipeline);
    if (fact->signer_kind == SIGNER_CERTIFICATE && !replays_below(txn, LEVEL_11)) {
        table_key_add(&key, fact->signer);
    }
    buffer_init(&summary, SIZE_MAX / 8);
    is_pass = summarize_pass(fact, &summary);
    kept.details = is_pass ? buffer_view(&summary) : fact->details;
    buffer_init(&value, SIZE_MAX / 8);
    pack_array(&value, 3);
    pack_string(&value, pipeline);
    pack_bool(&value, is_pass);
    evidence_fact_pack(&value, &kept);
    table_put(txn, TABLE_EVIDENCE, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    buffer_release(&summary);
}
