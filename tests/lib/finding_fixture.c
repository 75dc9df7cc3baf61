#include "tests/lib/finding_fixture.h"
#include "base/json.h"
#include "promotion/gates/gate_signers.h"
#include "promotion/policy/gate_documents.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/report_fixture.h"

static void name_all_signers(const json_t *pipeline, json_t *gate)
{
    const char *type = json_member_string(gate, "type"), *id;
    json_t *ids = json_array(), *signer;

    for (size_t i = 0; i < 2; i++) {
        json_object_foreach(json_object_get(pipeline, i == 0 ? "keys" : "identities"), id, signer)
        {
            if (json_object_get(signer, "scanner") == NULL ||
                strcmp(type, "vulnerabilities") == 0) {
                json_array_append_new(ids, json_string(id));
            }
        }
    }
    json_object_set_new(gate, strcmp(type, "signature") == 0 ? "keys" : "signers", ids);
}

enum error evidence_pipeline(struct catalog_fixture *fixture, const char *name,
                             const char *document)
{
    enum error error = shop_pipeline(fixture, name, document);
    json_t *pipeline;
    char *text;

    if (error == OK || strstr(fixture->result.why.text, "signers it trusts") == NULL) {
        return error;
    }
    pipeline = json_loads(document, 0, NULL);
    GATE_DOCUMENT_FOR_EACH (place, pipeline) {
        if (gate_signers_fault(pipeline, place.gate, 0).kind == GATE_FAULT_UNNAMED) {
            name_all_signers(pipeline, (json_t *)(uintptr_t)place.gate);
        }
    }
    text = json_dumps(pipeline, JSON_COMPACT);
    error = shop_pipeline(fixture, name, text);
    free(text);
    json_decref(pipeline);
    return error;
}

enum error evidence_guard(struct catalog_fixture *fixture, const char *keys, const char *gates)
{
    char document[8192];

    snprintf(document, sizeof document,
             "{%s,\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[%s]}]}",
             keys, gates);
    return evidence_pipeline(fixture, "shop", document);
}

void guard(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(evidence_guard(fixture, KEYS, gate), OK);
}

struct digest evidence_trust(struct catalog_fixture *fixture)
{
    struct pipeline *pipeline = NULL;
    struct catalog_txn txn;
    struct digest trust;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    trust = pipeline->trust_revision;
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return trust;
}

struct buffer evidence_command(struct catalog_fixture *fixture, const struct digest *subject,
                               const struct digest *evidence, const struct digest *trust,
                               const struct found *found)
{
    const char *given = found->details != NULL ? found->details : "";
    struct scan_blob report = {};
    char *details = found->is_as_given ? memory_string(given)
                                       : report_details(fixture, given, &report);
    struct evidence_fact fact = {.subject = *subject,
                                 .evidence = *evidence,
                                 .blob = *evidence,
                                 .format = EVIDENCE_DSSE,
                                 .signer_kind = SIGNER_KEY,
                                 .predicate_type = text_of(found->predicate_type),
                                 .verified_at_ms = fixture->time_ms,
                                 .valid_until_ms = found->valid_until_ms,
                                 .trust_revision = finding_trust_number(trust),
                                 .verifier_revision = EVIDENCE_VERIFIER_REVISION,
                                 .details = text_of(details)};
    struct evidence_refused refused = {*evidence,
                                       {found->code != NULL ? found->code : "SIGNATURE_UNTRUSTED"}};
    struct evidence_facts facts = {.facts = &fact,
                                   .n_facts = found->signer != NULL || found->is_unsigned,
                                   .refused = &refused,
                                   .n_refused = found->signer == NULL && !found->is_unsigned};
    const char *pipeline = found->pipeline != NULL ? found->pipeline : "shop";
    struct finding_record record = {text_of(pipeline), *trust, *subject, *evidence, &facts};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    snprintf(refused.refusal.why.text, sizeof refused.refusal.why.text, "%s",
             found->refusal != NULL ? found->refusal : "nobody knows the key");
    if (found->claims_type) {
        refused.claim.is_known = true;
        snprintf(refused.claim.type, sizeof refused.claim.type, "%s", found->predicate_type);
    }
    if (found->is_unsigned) {
        fact.format = EVIDENCE_UNSIGNED;
        fact.signer_kind = SIGNER_NONE;
    }
    if (found->signer != NULL) {
        fact.signer = text_of(found->signer);
        fact.key = digest_of_text(found->signer);
    }
    if (found->statement != NULL) {
        fact.statement = digest_of_text(found->statement);
    }
    record.reports = &report;
    record.n_reports = report.digest.algorithm != 0 && facts.n_facts > 0;
    if (found->is_unreachable) {
        report_hide(&report.digest);
    }
    command_evidence_record(&command, &id, text_of("caisson"), &record);
    free(details);
    return command;
}

enum error evidence_record(struct catalog_fixture *fixture, const struct digest *subject,
                           const struct digest *evidence, const struct digest *trust,
                           const struct found *found)
{
    struct buffer command = evidence_command(fixture, subject, evidence, trust, found);

    return fixture_apply(fixture, &command);
}

struct digest evidence_attach(struct catalog_fixture *fixture, const char *name,
                              const struct digest *subject, const struct found *found)
{
    struct digest trust = evidence_trust(fixture), evidence;

    assert_int_equal(shop_attach(fixture, "dev/shop/web", name, subject, &evidence), OK);
    assert_int_equal(evidence_record(fixture, subject, &evidence, &trust, found), OK);
    return evidence;
}

void attach(struct catalog_fixture *fixture, const char *name, const struct digest *image,
            const char *signer, const char *type, const char *details)
{
    const struct found found = {.signer = signer, .predicate_type = type, .details = details};

    evidence_attach(fixture, name, image, &found);
}

struct gate_outcome evidence_ask(struct catalog_fixture *fixture, const char *gate)
{
    struct promotion_request_item item = {.source = text_of("dev/shop/web"), .tag = text_of("1.0")};
    struct promotion_request request = {
        .pipeline = text_of("shop"), .to = text_of("prod"), .items = &item, .n_items = 1};
    struct gate_outcome out = {.type = ""};
    struct pipeline *pipeline = NULL;
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;
    size_t i;

    reports_read(fixture, &request);
    promotion_init(&promotion, 1);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, request.pipeline, &pipeline, NULL), OK);
    assert_int_equal(plan_make(&txn, pipeline, &request, &promotion, NULL), OK);
    evaluate_planned(&txn, pipeline, &promotion, fixture->time_ms, &evaluation);
    evaluation_to_words(&txn, &promotion, &evaluation);
    for (i = 0; i < evaluation.n_gates; i++) {
        if (strcmp(evaluation.gates[i].id, gate) == 0) {
            out = evaluation.gates[i];
        }
    }
    catalog_read_end(&txn);
    pipeline_release(pipeline);
    promotion_destroy(&promotion);
    assert_string_not_equal(out.type, "");
    return out;
}
