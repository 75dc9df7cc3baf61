/* Fuzz target: what a transparency log hands out. Input: a checkpoint, the body of an entry, an
 * inclusion proof, or a list of entries. No input is signed by the log, whose key is new. */

#include "base/assert.h"
#include "base/json.h"
#include "promotion/evidence/log.h"
#include "promotion/evidence/log_body.h"
#include "promotion/evidence/log_proof.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/timestamp.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct trust_key log = {.id = "log", .validity = {0, UINT64_MAX}};
    static const struct verification_material material;
    const struct trust trust = {.logs = &log, .n_logs = 1};
    const struct bytes input = bytes_of(data, size), abc = BYTES_LITERAL("abc");
    struct signature_claim claim = {.message = abc, .signature = abc, .verification = &material};
    struct checkpoint checkpoint;
    struct proven proven = {};
    struct refusal refusal;
    json_t *document = NULL;

    if (log.key.key == NULL) {
        CHECK(public_key_open(EVP_EC_gen("P-256"), NULL, &log.key, NULL) == OK);
        log.entry = json_pack("{s:{s:s}}", "logId", "keyId", "YWJjZA==");
    }
    if (checkpoint_read(input, &checkpoint)) {
        CHECK(checkpoint.note.size + 1 + checkpoint.signatures.size == size);
        CHECK(!checkpoint_is_signed(&checkpoint, BYTES_LITERAL("abcd"), &log.key));
    }
    (void)log_body_is_about(input, &claim, abc);
    if (json_parse(input, 128 * 1024, &document, NULL) == OK) {
        (void)log_proof_includes(document, abc, &checkpoint.head);
        claim.entries = document;
        if (log_verify(&trust, &claim, BYTES_NONE, 1800000000000ULL, &proven, &refusal) == OK) {
            CHECK(proven.n_entries == 0 && proven.n_times == 0);
        }
    }
    json_decref(document);
    return 0;
}
