#ifndef TESTS_LIB_FINDING_FIXTURE_H
#define TESTS_LIB_FINDING_FIXTURE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/gates.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"
#include "tests/lib/promotion_fixture.h"

/* Gates that read evidence, tested with findings that need no signature: a pipeline from dev to
 * prod with the keys ci and scan, and made-up results of a verification. */

#define ALL_GRANTS "\"builders\":[\"*\"],\"verifiers\":[\"*\"]"
#define KEYS                                                                                       \
    "\"keys\":{\"ci\":{\"pem\":\"x\"," ALL_GRANTS "},\"scan\":{\"pem\":\"y\"," ALL_GRANTS "}}"

#define GATE(type, members) "{\"id\":\"g\",\"type\":\"" type "\"" members "}"

/* As shop_pipeline(), but a gate that must name its signers, and does not, gets all of them. */
enum error evidence_pipeline(struct catalog_fixture *fixture, const char *name,
                             const char *document);

/* Set the gates between dev and prod in that way; keys: KEYS, or others. */
enum error evidence_guard(struct catalog_fixture *fixture, const char *keys, const char *gates);

/* As evidence_guard() with KEYS; it must succeed. */
void guard(struct catalog_fixture *fixture, const char *gate);

/* The current trust revision of the pipeline "shop". */
struct digest evidence_trust(struct catalog_fixture *fixture);

/* The findings in one piece of evidence. */
struct found {
    const char *signer; /* "ci"; NULL: no trusted signer. */
    const char *predicate_type, *details;
    uint64_t valid_until_ms;
    const char *statement; /* The signed statement; NULL: none. */
    bool is_unsigned;      /* The fact has no signer. */
    const char *pipeline;  /* The one whose keys verified it; NULL: shop. */
    bool claims_type;      /* Without a trusted signer: the refusal has the predicate type. */
    const char *code;      /* The refusal's code; NULL: SIGNATURE_UNTRUSTED. */
    const char *refusal;   /* Its text; NULL: nobody knows the key. */
    bool is_as_given;      /* The details do not go through report_fixture.h. */
    bool is_unreachable;   /* No node can read its report, so there are no excerpts. */
};

/* The command that records what a verifier found in a piece of evidence. */
struct buffer evidence_command(struct catalog_fixture *fixture, const struct digest *subject,
                               const struct digest *evidence, const struct digest *trust,
                               const struct found *found);

/* Apply evidence_command(). */
enum error evidence_record(struct catalog_fixture *fixture, const struct digest *subject,
                           const struct digest *evidence, const struct digest *trust,
                           const struct found *found);

/* Attach evidence to dev/shop/web, and record its findings. */
struct digest evidence_attach(struct catalog_fixture *fixture, const char *name,
                              const struct digest *subject, const struct found *found);

/* The same for evidence signed with a key of the pipeline. */
void attach(struct catalog_fixture *fixture, const char *name, const struct digest *image,
            const char *signer, const char *type, const char *details);

/* The gate's result for dev/shop/web:1.0 now, after reports_read(). */
struct gate_outcome evidence_ask(struct catalog_fixture *fixture, const char *gate);

#define ASSERT_GATE(fixture, result_, code_)                                                       \
    do {                                                                                           \
        struct gate_outcome outcome_ = evidence_ask(fixture, "g");                                 \
        assert_string_equal(outcome_.code, code_);                                                 \
        assert_int_equal(outcome_.result, result_);                                                \
    } while (0)

#endif
