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
#include "store/catalog/level.h"

/* "test-result": signed test results (in-toto test-result v0.1) say PASSED, or WARNED if
 * allowWarnings is true, and name no failed test. "human-review": people reviewed the image
 * elsewhere and signed their consent (in-toto human-review v0.1).
 *
 * The newest statement of each signer counts, and one "no" is enough to fail: a later failure
 * revokes an earlier success. */

struct result_settings {
    struct evidence_rule rule;
    bool allows_warnings, states_warnings;
};

static enum error parse_tests(const struct gate_document *document, struct gate *gate,
                              struct reason *why)
{
    struct result_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = evidence_rule_parse(document, "signers", &settings->rule, why);

    settings->states_warnings = json_object_get(document->object, "allowWarnings") != NULL;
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
                      enum message_code what, const char *code)
{
    bool has_enough;

    evidence_keep_newest(one, is_wanted, evidence_signer_of);
    evidence_cite(one);
    if (!evidence_none_withdrawn(one, judge)) {
        return false;
    }
    has_enough = evidence_signers(one) >= one->rule->min;
    /* A lack of results would not block an index that has its own, but a failure does. */
    for (size_t i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS &&
                       (has_enough || one->rule->is_failure != NULL);
         i++) {
        judge(one, &one->findings.facts[i]);
    }
    if (!has_enough && one->out->result == GATE_PASS) {
        evidence_lacks(one, MESSAGE(what), code);
        return false;
    }
    return one->out->result == GATE_PASS;
}

static bool is_failed_test(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct result_settings *settings = one->input->gate->settings;
    bool allows_warnings = settings->states_warnings ? settings->allows_warnings
                                                     : catalog_level(one->input->txn) < LEVEL_12;
    json_t *details = fact_details(one, fact);
    const char *result = json_member_string(details, "result");
    bool is_good =
        result != NULL && json_array_size(json_object_get(details, "failedTests")) == 0 &&
        (strcmp(result, "PASSED") == 0 || (allows_warnings && strcmp(result, "WARNED") == 0));

    json_decref(details);
    return !is_good;
}

static void judge_test(struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = fact_details(one, fact);
    const char *result = json_member_string(details, "result");
    const json_t *failed = json_object_get(details, "failedTests");

    if (is_failed_test(one, fact)) {
        const char *test = json_string_value(json_array_get(failed, 0));

        evidence_fail(one, "TESTS_FAILED",
                      result != NULL ? MESSAGE(SAY_TEST_RESULT, result)
                                     : MESSAGE(SAY_TEST_RESULT_TOO_LARGE),
                      MESSAGE(FIX_TESTS));
        if (test != NULL) {
            gate_say_more(one->out, MESSAGE(SAY_FAILED_TEST, test));
        }
    }
    json_decref(details);
}

static void check_tests(struct evidence_case *one)
{
    if (is_agreed(one, is_test, judge_test, SAY_A_TEST_RESULT, "TEST_RESULT_MISSING")) {
        gate_say(one->out,
                 MESSAGE(SAY_TESTS_PASSED, EVIDENCE_NAME(one), one->findings.facts[0].signer));
    }
}

static bool is_rejection(const struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = fact_details(one, fact);
    const char *result = json_member_string(details, "result");
    bool is_good = result != NULL && strcmp(result, "pass") == 0;

    json_decref(details);
    return !is_good;
}

static void judge_review(struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = fact_details(one, fact);
    const char *result = json_member_string(details, "result");

    if (is_rejection(one, fact)) {
        evidence_fail(
            one, "REVIEW_REJECTED",
            MESSAGE(result != NULL ? SAY_REVIEW_RESULT : SAY_REVIEW_EMPTY, fact->signer, result),
            MESSAGE(FIX_REVIEW));
    }
    json_decref(details);
}

static void check_review(struct evidence_case *one)
{
    if (is_agreed(one, is_review, judge_review, SAY_A_REVIEW, "REVIEW_MISSING")) {
        gate_say(one->out,
                 MESSAGE(SAY_REVIEWED, EVIDENCE_NAME(one), one->findings.facts[0].signer));
    }
}

static void decide_tests(const struct gate_input *input, struct gate_outcome *out)
{
    const struct result_settings *settings = input->gate->settings;

    evidence_decide_verdicts(input, &settings->rule, is_failed_test, check_tests, out);
}

static void decide_review(const struct gate_input *input, struct gate_outcome *out)
{
    const struct result_settings *settings = input->gate->settings;

    evidence_decide_verdicts(input, &settings->rule, is_rejection, check_review, out);
}

static const char *const test_members[] = {"signers", "allowWarnings", EVIDENCE_MEMBERS, NULL};
static const char *const review_members[] = {"signers", EVIDENCE_MEMBERS, NULL};

const struct gate_kind gate_kind_test_result = {.name = "test-result",
                                                .members = test_members,
                                                .is_about_evidence = true,
                                                .judges_each_image = true,
                                                .parse = parse_tests,
                                                .decide = decide_tests};
const struct gate_kind gate_kind_human_review = {.name = "human-review",
                                                 .members = review_members,
                                                 .is_about_evidence = true,
                                                 .judges_each_image = true,
                                                 .parse = parse_review,
                                                 .decide = decide_review};
