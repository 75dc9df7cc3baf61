/* The corpus of hostile evidence, which is also where the fuzz target begins: each file is refused
 * for the reason that stands here, or, where there is none, believed. */

#include "base/bytes.h"
#include "base/memory.h"
#include "promotion/evidence/evidence.h"
#include "tests/lib/evidence_corpus.h"

#include <dirent.h>

#define CORPUS "tests/fuzz/corpus/promotion_evidence"

static const struct {
    const char *file, *code;
} inputs[] = {
    {"certificates-none", "CERTIFICATE_INVALID"},
    {"certificates-of-zeros", "CERTIFICATE_INVALID"},
    {"certificates-six", "CERTIFICATE_INVALID"},
    {"certificates-that-are-a-key", "CERTIFICATE_INVALID"},
    {"document-spdx", NULL},
    {"document-twice", "PAYLOAD_INVALID"},
    {"layer-jws-of-empty-parts", "PAYLOAD_INVALID"},
    {"layer-bundle-of-empty-parts", "PAYLOAD_INVALID"},
    {"timestamp-of-nothing", "TIMESTAMP_INVALID"},
    {"fact", NULL},
    {"layer-bundle", "SIGNATURE_UNTRUSTED"},
    {"layer-bundle-message", "SIGNATURE_UNTRUSTED"},
    {"layer-bundle-of-both", "PAYLOAD_INVALID"},
    {"layer-bundle-of-version-9", "FORMAT_UNSUPPORTED"},
    {"layer-cose", "SIGNATURE_UNTRUSTED"},
    {"layer-cose-of-a-float", "PAYLOAD_INVALID"},
    {"layer-cose-of-many-headers", "PAYLOAD_INVALID"},
    {"layer-cose-of-endless-text", "PAYLOAD_INVALID"},
    {"layer-envelope", "SIGNATURE_UNTRUSTED"},
    {"layer-envelope-of-no-signatures", "PAYLOAD_INVALID"},
    {"layer-jws", "SIGNATURE_UNTRUSTED"},
    {"layer-jws-of-six-certificates", "PAYLOAD_INVALID"},
    {"layer-jws-padded", "PAYLOAD_INVALID"},
    {"layer-simple-signing", "SIGNATURE_UNTRUSTED"},
    {"manifest", "SIGNATURE_UNTRUSTED"},
    {"manifest-huge-layer", "EVIDENCE_TOO_LARGE"},
    {"notation-by-expired-certificate", "CERTIFICATE_EXPIRED"},
    {"notation-by-revoked-certificate", "CERTIFICATE_REVOKED"},
    {"notation-deep", "PAYLOAD_INVALID"},
    {"notation-good", NULL},
    {"notation-headers-alg-twice", "PAYLOAD_INVALID"},
    {"notation-headers-good", NULL},
    {"notation-headers-of-a-shared-secret", "SIGNATURE_INVALID"},
    {"notation-headers-of-another-scheme", "FORMAT_UNSUPPORTED"},
    {"notation-headers-of-no-algorithm", "SIGNATURE_INVALID"},
    {"notation-headers-that-ended", "SIGNATURE_EXPIRED"},
    {"notation-headers-unknown-and-critical", "FORMAT_UNSUPPORTED"},
    {"notation-other-media-type", "SUBJECT_MISMATCH"},
    {"notation-other-subject", "SUBJECT_MISMATCH"},
    {"notation-size-as-text", "SUBJECT_MISMATCH"},
    {"notation-size-minus-one", "SUBJECT_MISMATCH"},
    {"signed-and-more", "PAYLOAD_INVALID"},
    {"signed-by-certificate", NULL},
    {"signed-by-certificate-of-a-stranger", "CERTIFICATE_UNTRUSTED"},
    {"signed-by-expired-certificate", "CERTIFICATE_EXPIRED"},
    {"signed-by-expired-key", "KEY_EXPIRED"},
    {"signed-by-revoked-certificate", "CERTIFICATE_REVOKED"},
    {"signed-by-revoked-key", "KEY_REVOKED"},
    {"signed-by-stranger", "SIGNATURE_UNTRUSTED"},
    {"signed-digest-twice", "PAYLOAD_INVALID"},
    {"signed-digest-with-nul", "PAYLOAD_INVALID"},
    {"signed-other-subject", "SUBJECT_MISMATCH"},
    {"signed-other-type", "PAYLOAD_INVALID"},
    {"signed-simple-signing", NULL},
    {"signed-upper-case-digest", "PAYLOAD_INVALID"},
    {"signed-upper-case-digest-key", "PAYLOAD_INVALID"},
    {"statement-any", NULL},
    {"statement-by-certificate-of-a-stranger", "CERTIFICATE_UNTRUSTED"},
    {"statement-by-expired-certificate", "CERTIFICATE_EXPIRED"},
    {"statement-by-expired-key", "KEY_EXPIRED"},
    {"statement-by-revoked-certificate", "CERTIFICATE_REVOKED"},
    {"statement-by-revoked-key", "KEY_REVOKED"},
    {"statement-by-stranger", "SIGNATURE_UNTRUSTED"},
    {"statement-deep", "PAYLOAD_INVALID"},
    {"statement-of-1001-subjects", "STATEMENT_INVALID"},
    {"statement-of-a-builder-not-granted", "BUILDER_UNTRUSTED"},
    {"statement-of-a-list-of-types", "STATEMENT_INVALID"},
    {"statement-of-a-summary-not-granted", "VERIFIER_UNTRUSTED"},
    {"statement-of-version-2", "STATEMENT_INVALID"},
    {"statement-other-subject", "SUBJECT_MISMATCH"},
    {"statement-predicate-of-another-shape", "PREDICATE_INVALID"},
    {"statement-provenance-v0.2", "BUILDER_UNTRUSTED"},
    {"statement-provenance-v1", "BUILDER_UNTRUSTED"},
    {"statement-review", NULL},
    {"statement-subject-by-md5", "SUBJECT_MISMATCH"},
    {"statement-summary", "VERIFIER_UNTRUSTED"},
    {"statement-tests", NULL},
    {"statement-twice", "PAYLOAD_INVALID"},
    {"statement-without-a-type", "STATEMENT_INVALID"},
    {"statement-without-subjects", "STATEMENT_INVALID"},
    {"timestamp-of-zeros", "TIMESTAMP_INVALID"},
    {"timestamp-refused", "TIMESTAMP_INVALID"},
};

constexpr size_t INPUTS_N = sizeof inputs / sizeof inputs[0];

static struct bytes read_input(const char *file, uint8_t *out, size_t size)
{
    char path[300];
    FILE *in;
    size_t n;

    snprintf(path, sizeof path, CORPUS "/%s", file);
    in = fopen(path, "rb");
    if (in == NULL) {
        fail_msg("%s is not there; run this from the root of the tree", path);
    }
    n = fread(out, 1, size, in);
    fclose(in);
    assert_in_range(n, 2, size - 1);
    return bytes_of(out, n);
}

static void test_hostile__each_input_has_its_answer(void **)
{
    static uint8_t space[65536];
    struct evidence_fixture fixture;
    size_t n_wrong = 0;

    for (size_t i = 0; i < INPUTS_N; i++) {
        const struct evidence_facts *facts = &fixture.facts;
        const char *code = NULL;

        evidence_setup(&fixture);
        corpus_run(&fixture, read_input(inputs[i].file, space, sizeof space));
        code = facts->n_refused > 0 ? facts->refused[0].refusal.code : NULL;
        if ((code == NULL) != (inputs[i].code == NULL) ||
            (code != NULL && strcmp(code, inputs[i].code) != 0)) {
            n_wrong++;
            print_error("%s: %s, %s\n", inputs[i].file, code == NULL ? "no refusal" : code,
                        code == NULL ? "" : facts->refused[0].refusal.why.text);
        }
        evidence_teardown(&fixture);
    }
    assert_int_equal(n_wrong, 0);
}

/* Too large for a corpus: a statement that is signed, and over the limit. */
static void test_hostile__a_huge_statement_is_refused(void **)
{
    struct evidence_fixture fixture;
    size_t size = EVIDENCE_PAYLOAD_MAX + 3;
    uint8_t *input = memory_alloc(size);

    memset(input, ' ', size);
    input[0] = CORPUS_STATEMENT;
    evidence_setup(&fixture);
    corpus_run(&fixture, bytes_of(input, size));
    assert_int_equal(fixture.facts.n_facts, 0);
    assert_string_equal(fixture.facts.refused[0].refusal.code, "EVIDENCE_TOO_LARGE");
    evidence_teardown(&fixture);
    free(input);
}

static void test_hostile__every_file_is_listed(void **)
{
    DIR *directory = opendir(CORPUS);
    const struct dirent *entry;
    size_t n = 0;

    assert_non_null(directory);
    while ((entry = readdir(directory)) != NULL) {
        n += entry->d_name[0] != '.';
    }
    closedir(directory);
    assert_int_equal(n, INPUTS_N);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hostile__each_input_has_its_answer),
        cmocka_unit_test(test_hostile__a_huge_statement_is_refused),
        cmocka_unit_test(test_hostile__every_file_is_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
