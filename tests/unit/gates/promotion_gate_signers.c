/* A document may not bring a gate into force that accepts nobody's evidence, or that of several
 * signers without naming them. */

#include "base/json.h"
#include "promotion/migrations/level_12_signers.h"
#include "promotion/pipelines/signer_faults.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/quoted_json.h"

#include <stdio.h>
#include <string.h>

#define CI      "'ci':{'pem':'a','builders':['https://x/1','https://ci/*/v2']}"
#define JOB     "'job':{'pem':'b','scanners':['grype']}"
#define GONE    "'gone':{'pem':'c','revoked':true,'verifiers':['*']}"
#define EYE     "'eye':{'scanner':'trivy'}"
#define THIRD   "'third':{'pem':'d'}"
#define GOOD    "{'id':'good','type':'soak','min':'1h'}"
#define SIGNED  "'type':'signature'"
#define SCANNED "'type':'vulnerabilities','max':{'high':0}"
#define UNNAMED "does not say which"

/* The text lasts until the next call. */
static const char *document_of(const char *keys, const char *gate, bool is_last)
{
    static char text[2000];

    snprintf(
        text, sizeof text,
        "{'keys':{%s},'stages':[{'name':'dev','repos':'dev/*','write':'open'},{'name':'prod',"
        "'repos':'prod/*','write':'promotion-only','from':'dev','gates':[%s{'id':'g',%s}%s]}]}",
        keys, is_last ? GOOD "," : "", gate, is_last ? "" : "," GOOD);
    return text;
}

/* refusal: NULL if it is accepted. */
static void expect(struct catalog_fixture *fixture, const char *document, const char *refusal)
{
    enum error error = query_pipeline(fixture, "shop", document);

    if (error != (refusal != NULL ? ERROR_INVALID : OK) ||
        (refusal != NULL && strstr(fixture->result.why.text, refusal) == NULL)) {
        fail_msg("%s: %s", document, error != OK ? fixture->result.why.text : "accepted");
    }
}

static const struct {
    const char *keys, *gate, *refusal;
} rows[] = {
    {CI, SIGNED},
    {CI "," JOB, SIGNED, "as in keys: ["},
    {CI "," JOB, SIGNED ",'keys':['ci','job']"},
    {CI "," JOB, SIGNED ",'min':2"},
    {CI "," JOB "," THIRD, SIGNED ",'min':2", UNNAMED},
    {CI "," GONE "," EYE, SIGNED},
    {CI "," JOB, "'type':'test-result'", "as in signers: ["},
    {CI "," JOB, "'type':'human-review'", UNNAMED},
    {CI "," JOB, "'type':'sbom'", UNNAMED},
    {CI "," JOB, "'type':'sbom','signed':false"},
    {CI "," JOB, "'type':'attestation','predicateType':'x'", UNNAMED},
    {CI "," JOB, "'type':'any','gates':[" GOOD ",{'id':'in'," SIGNED "}]", "gate in: it " UNNAMED},
    /* A grant already says who signs. */
    {CI "," JOB, "'type':'provenance'"},
    {CI "," JOB, SCANNED ",'scanners':['trivy']"},
    {CI "," EYE, SCANNED},
    {CI "," EYE "," JOB, SCANNED ",'min':2", UNNAMED},
    /* The gate would also take the reports of the key for OpenVEX. */
    {CI "," JOB, SCANNED ",'vex':['job']", UNNAMED},
    {CI "," JOB, SCANNED ",'vex':['job'],'signers':['ci']"},
    /* No evidence can satisfy these. */
    {EYE, SIGNED, "all scanners"},
    {CI "," GONE "," JOB, SIGNED ",'min':3", "only 2 of its signers"},
    {CI "," GONE, SIGNED ",'keys':['gone']", "revoked or expired"},
    {CI "," GONE, "'type':'vsa'", "revoked or expired"},
    {CI "," JOB, "'type':'provenance','min':2", "only 1"},
    {CI "," JOB, "'type':'provenance','signers':['job']", "has builders;"},
    {CI, "'type':'provenance','builderIds':['y','https://ci/a/v2']"},
    {CI, "'type':'provenance','builderIds':'https://x/*'"},
    {CI, "'type':'provenance','builderIds':['https://ci/a*2']"},
    {CI, "'type':'provenance','builderIds':['https://ci/*/v1','https://cd/*']", "that match"},
    {CI, "'type':'vsa'", "has verifiers"},
    {JOB, SCANNED ",'scanners':['trivy']", "has scanners that"},
    {JOB, "'type':'attestation','predicateType':'https://slsa.dev/provenance/v1'", "has builders"},
    {CI, "'type':'attestation','predicateType':'https://slsa.dev/verification_summary/v1'",
     "has verifiers"},
    {CI, "'type':'attestation','predicateType':'https://cyclonedx.org/bom'"},
    {CI,
     "'type':'attestation','predicateType':'https://cyclonedx.org/bom','conditions':[{'pointer':'/"
     "a','op':'exists'}]",
     "cannot read an SBOM"},
    {CI,
     "'type':'attestation','predicateType':'x','conditions':[{'pointer':'/"
     "a','op':'in','value':[1]},{'pointer':'/a','op':'in','value':[]}]",
     "condition 2"},
};

static void test_new_gate__names_signers_who_can_satisfy_it(void **)
{
    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        struct catalog_fixture fixture;

        shop_open(&fixture);
        expect(&fixture, document_of(rows[i / 2].keys, rows[i / 2].gate, i % 2 == 1),
               rows[i / 2].refusal);
        fixture_release(&fixture);
    }
}

static size_t count_for_doctor(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    json_t *list;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    list = shortfalls_find_outdated(&txn, fixture->time_ms);
    catalog_read_end(&txn);
    n = json_array_size(list);
    json_decref(list);
    return n;
}

static void upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
}

static void test_stored_gate__stays_and_doctor_names_it(void **)
{
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, LEVEL_11);
        expect(&fixture, document_of(rows[i].keys, rows[i].gate, false), NULL);
        upgrade(&fixture);
        expect(&fixture, document_of(rows[i].keys, rows[i].gate, false), NULL);
        expect(&fixture, document_of(rows[i].keys, rows[i].gate, true), NULL);
        assert_int_equal(count_for_doctor(&fixture), rows[i].refusal != NULL);
        fixture_release(&fixture);
    }
}

static void test_stored_gate__may_lose_signers_but_gains_none(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    expect(&fixture, document_of(CI "," JOB, SIGNED, false), NULL);
    upgrade(&fixture);
    expect(&fixture, document_of(CI "," JOB "," THIRD, SIGNED, false), UNNAMED);
    expect(&fixture, document_of(CI "," THIRD, SIGNED, false), UNNAMED);
    expect(&fixture, document_of(CI "," JOB, SIGNED ",'maxAge':'1h'", false), UNNAMED);
    expect(&fixture, document_of(CI "," JOB "," GONE "," EYE, SIGNED, false), NULL);
    expect(&fixture, document_of(CI, SIGNED, false), NULL);
    expect(&fixture, document_of(CI "," JOB, SIGNED, false), UNNAMED);
    expect(&fixture, document_of("'ci':{'pem':'a','revoked':true}", SIGNED, false), NULL);
    assert_int_equal(count_for_doctor(&fixture), 1);
    fixture_release(&fixture);
}

static void test_file__gets_only_a_warning_for_lapsed_signers(void **)
{
    json_t *revoked = quoted_json(document_of(GONE, SIGNED, false));
    json_t *ending = quoted_json(
        document_of("'ci':{'pem':'a','notAfter':'1970-01-01T00:00:01Z'}", SIGNED, false));
    json_t *unnamed = quoted_json(document_of(CI "," JOB, SIGNED, false));
    json_t *warnings = json_array();
    struct reason why;

    assert_int_equal(signer_faults_check_file(unnamed, &why), ERROR_INVALID);
    assert_int_equal(signer_faults_check_file(revoked, &why), OK);
    signer_faults_warn(unnamed, 1000, warnings);
    signer_faults_warn(ending, 999, warnings);
    assert_int_equal(json_array_size(warnings), 0);
    signer_faults_warn(ending, 1000, warnings);
    signer_faults_warn(revoked, 1000, warnings);
    assert_int_equal(json_array_size(warnings), 2);
    json_decref(warnings);
    json_decref(unnamed);
    json_decref(ending);
    json_decref(revoked);
}

static void test_upgrade__names_the_settings_whose_meaning_changes(void **)
{
    json_t *document = quoted_json(
        "{'identities':{'job':{'issuer':'i','subject':'https://git/a/b/**@refs/heads/main'},"
        "'said':{'issuer':'i','subject':'https://git/"
        "**@*','owner':'a','ref':'**','trigger':'push'},"
        "'gone':{'issuer':'i','subject':'https://git/**','revoked':true}},"
        "'stages':[{'name':'test','gates':[{'id':'a','type':'status','contexts':[{'name':'c'}]}]},"
        "{'name':'prod','gates':[{'id':'b','type':'any','gates':[{'id':'c','type':'status','"
        "contexts':[{'name':'c'}]},"
        "{'id':'d','type':'test-result'}]},{'id':'e','type':'signature'}]}]}");
    json_t *expected = quoted_json("{'identities.job.repository':'any','identities.job.ref':'any','"
                                   "identities.job.trigger':'any',"
                                   "'test.a.failed_platforms':'ignored','test.a.any_stage':'true','"
                                   "prod.c.failed_platforms':'ignored',"
                                   "'prod.c.any_stage':'true','prod.d.allow_warnings':'true','prod."
                                   "d.failures':'may-be-outweighed'}");
    json_t *before = json_object(), *after = json_object();

    level_12_signers_changes(NULL, &(struct pipeline){.document = document}, before, after);
    assert_true(json_equal(before, expected));
    assert_int_equal(json_object_size(after), json_object_size(before));
    json_decref(after);
    json_decref(before);
    json_decref(expected);
    json_decref(document);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_gate__names_signers_who_can_satisfy_it),
        cmocka_unit_test(test_stored_gate__stays_and_doctor_names_it),
        cmocka_unit_test(test_stored_gate__may_lose_signers_but_gains_none),
        cmocka_unit_test(test_file__gets_only_a_warning_for_lapsed_signers),
        cmocka_unit_test(test_upgrade__names_the_settings_whose_meaning_changes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
