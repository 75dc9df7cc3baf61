/* Warnings about gates that no evidence can satisfy. */

#include "node/api/lint_evidence.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define SIGNERS                                                                                    \
    "'keys':{'ci':{'pem':'a','builders':['https://x/1','https://ci/*/v2']},'twin':{'pem':'a'},"    \
    "'gone':{'pem':'b','revoked':true,'verifiers':['*']},'eye':{'scanner':'trivy'},"               \
    "'old':{'pem':'c','notAfter':'1970-01-01T00:00:01Z'}},"                                        \
    "'identities':{'job':{'notAfter':'1970-01-01T00:00:02Z','scanners':['grype']}}"
#define GOOD "{'id':'good','type':'signature'}"

static void test_lint__names_gates_that_no_evidence_satisfies(void **)
{
    static const struct {
        const char *gate, *warning; /* NULL: none. */
    } rows[] = {
        {"'type':'signature','min':2"},
        {"'type':'signature','min':3", "only 2 of its signers"},
        {"'type':'signature','keys':['ci','twin'],'min':2", "only 1 of its signers"},
        {"'type':'signature','keys':['gone','old']", "revoked or expired"},
        {"'type':'test-result','signers':['old']", "revoked or expired"},
        {"'type':'human-review','signers':['gone']", "revoked or expired"},
        {"'type':'sbom','min':3", "only 2"},
        {"'type':'sbom','min':3,'signed':false"},
        {"'type':'provenance'"},
        {"'type':'provenance','min':2", "only 1"},
        {"'type':'provenance','signers':['job']", "has builders;"},
        {"'type':'provenance','builderIds':['y','https://ci/a/v2']"},
        {"'type':'provenance','builderIds':'https://x/*'"},
        {"'type':'provenance','builderIds':['https://ci/a*2']"},
        {"'type':'provenance','builderIds':['https://ci/*/v1','https://cd/*']", "that match"},
        {"'type':'vsa'", "has verifiers"},
        {"'type':'vulnerabilities','min':3"},
        {"'type':'vulnerabilities','signers':['job'],'scanners':['trivy']", "has scanners that"},
        {"'type':'attestation','predicateType':'https://slsa.dev/provenance/v1','signers':['job']",
         "has builders"},
        {"'type':'attestation','predicateType':'https://slsa.dev/verification_summary/v1'",
         "has verifiers"},
        {"'type':'attestation','predicateType':'https://cyclonedx.org/bom'"},
        {"'type':'attestation','predicateType':'https://cyclonedx.org/bom','conditions':[{}]",
         "cannot read an SBOM"},
        {"'type':'attestation','conditions':[{'op':'in','value':[1]},{'op':'in','value':[]}]",
         "condition 2"},
        {"'type':'any','gates':[" GOOD ",{'type':'vsa'}]", "gate g: no evidence"},
        {"'type':'soak'"},
    };
    char text[1000];

    for (size_t i = 0; i < 2 * sizeof rows / sizeof rows[0]; i++) {
        const char *wanted = rows[i / 2].warning, *said;
        json_t *document, *warnings = json_array();

        snprintf(text, sizeof text,
                 "{" SIGNERS ",'stages':[{'name':'prod','gates':[%s{'id':'g',%s}%s]}]}",
                 i % 2 == 0 ? "" : GOOD ",", rows[i / 2].gate, i % 2 == 0 ? "," GOOD : "");
        document = quoted_json(text);
        lint_evidence(document, 1000, warnings);
        said = json_string_value(json_array_get(warnings, 0));
        if (json_array_size(warnings) != (wanted != NULL) ||
            (wanted != NULL && (said == NULL || strstr(said, wanted) == NULL))) {
            fail_msg("%s: %s", rows[i / 2].gate, said != NULL ? said : "no warning");
        }
        json_decref(document);
        json_decref(warnings);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lint__names_gates_that_no_evidence_satisfies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
