#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/signed_results.h"

#include <stdio.h>

/* "test-result": signed test results (in-toto test-result v0.1) say PASSED, or WARNED unless
 * allowWarnings is false, and name no failed test. "human-review": people reviewed the image
 * elsewhere and signed their consent (in-toto human-review v0.1).
 *
 * The newest statement of each signer counts, and one "no" is enough to fail: a later failure
 * revokes an earlier success. */

struct result_settings {
    struct evidence_rule rule;
    bool allows_warnings;
};

static enum error parse_tests(const struct gate_document *document, struct gate *gate,
                              struct reason *why)
{
    struct result_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = evidence_rule_parse(document, "signers", &settings->rule, why);

    settings->allows_warnings = true;
    settings->rule.is_veto = true;
    return error != OK ? error
                       : document_bool(document->object, document->place, "allowWarnings",
                                       &settings->allows_warnings, why);
}

static enum error parse_review(const struct gate_document *document, struct gate *gate,
                               struct reason *why)
{
    struct result_settings *settings = gate->settings = memory_zero(sizeof *settings);

    settings->rule.is_veto = true;
    return evidence_rule_parse(document, "signers", &settings->rule, why);
}

static bool is_test(const struct evidence_case *, const struct evidence_fact *fact)
{
    return bytes_equal_string(fact->predicate_type, PREDICATE_TEST_RESULT);
}

static bool is_review(const struct evidence_case *, const struct evidence_fact *fact)
{
    return bytes_equal_string(fact->predicate_type, PREDICATE_HUMAN_REVIEW);
}

/* True if enough signers say yes, and none says no. Otherwise the outcome has the reason. */
static bool is_agreed(struct evidence_case *one, evidence_choice is_wanted, evidence_judge judge,
                      const char *what, const char *code)
{
    evidence_keep_newest(one, is_wanted, evidence_signer_of);
    evidence_cite(one);
    if (!evidence_none_withdrawn(one, judge)) {
        return false;
    }
    if (evidence_signers(one) < one->rule->min) {
        evidence_lacks(one, what, code);
        return false;
    }
    for (size_t i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS; i++) {
        judge(one, &one->findings.facts[i]);
    }
    return one->out->result == GATE_PASS;
}

static void judge_test(struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct result_settings *settings = one->input->gate->settings;
    json_t *details = fact_details(one, fact);
    const char *result = json_member_string(details, "result");
    const json_t *failed = json_object_get(details, "failedTests");
    bool is_good = result != NULL && json_array_size(failed) == 0 &&
                   (strcmp(result, "PASSED") == 0 ||
                    (settings->allows_warnings && strcmp(result, "WARNED") == 0));

    if (!is_good) {
        const char *test = json_string_value(json_array_get(failed, 0));

        evidence_fail(one, "TESTS_FAILED",
                      "put right what the tests found, or run them again and attach the result",
                      "the tests say %s%s%.*s", result != NULL ? result : "more than is kept",
                      test != NULL ? "; failed: " : "", gate_width(one->out, 150),
                      test != NULL ? test : "");
    }
    json_decref(details);
}

static void check_tests(struct evidence_case *one)
{
    if (is_agreed(one, is_test, judge_test, "a test result", "TEST_RESULT_MISSING")) {
        snprintf(one->out->text, sizeof one->out->text, "%s: tests passed, says %.*s", one->name,
                 BYTES_ARG(one->findings.facts[0].signer));
    }
}

static void judge_review(struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = fact_details(one, fact);
    const char *result = json_member_string(details, "result");

    if (result == NULL || strcmp(result, "pass") != 0) {
        evidence_fail(one, "REVIEW_REJECTED", "ask the reviewer what has to change",
                      "the review by %.*s says %.*s", BYTES_ARG(fact->signer),
                      gate_width(one->out, 60), result != NULL ? result : "nothing");
    }
    json_decref(details);
}

static void check_review(struct evidence_case *one)
{
    if (is_agreed(one, is_review, judge_review, "a review", "REVIEW_MISSING")) {
        snprintf(one->out->text, sizeof one->out->text, "%s was reviewed by %.*s", one->name,
                 BYTES_ARG(one->findings.facts[0].signer));
    }
}

static void decide_tests(const struct gate_input *input, struct gate_outcome *out)
{
    const struct result_settings *settings = input->gate->settings;

    evidence_decide(input, &settings->rule, check_tests, out);
}

static void decide_review(const struct gate_input *input, struct gate_outcome *out)
{
    const struct result_settings *settings = input->gate->settings;

    evidence_decide(input, &settings->rule, check_review, out);
}

static const char *const test_members[] = {"signers", "allowWarnings", EVIDENCE_MEMBERS, NULL};
static const char *const review_members[] = {"signers", EVIDENCE_MEMBERS, NULL};

const struct gate_kind gate_kind_test_result = {.name = "test-result",
                                                .members = test_members,
                                                .is_about_evidence = true,
                                                .parse = parse_tests,
                                                .decide = decide_tests};
const struct gate_kind gate_kind_human_review = {.name = "human-review",
                                                 .members = review_members,
                                                 .is_about_evidence = true,
                                                 .parse = parse_review,
                                                 .decide = decide_review};
