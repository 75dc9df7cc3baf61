/* What common tools write, from the signed statement to the outcome of a gate. */

#include "promotion/evidence/payload.h"
#include "promotion/evidence/trust_verify.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/replay.h"
#include "tests/lib/evidence_fixture.h"
#include "tests/lib/gate_query.h"

#define SLSA      "https://slsa.dev/provenance/v1"
#define CYCLONEDX "https://cyclonedx.org/bom"
#define VULNS     "https://cosign.sigstore.dev/attestation/vuln/v1"
#define OPENVEX   "https://openvex.dev/ns"

struct said {
    const char *type, *predicate; /* With ' in place of ". */
};

static void add_envelope(struct evidence_fixture *signing, EVP_PKEY *const *keys, size_t n,
                         struct said said)
{
    char *predicate = quoted_text(said.predicate);
    char *statement = statement_for(signing->subject_text + 7, said.type, predicate);

    fixture_layer(signing, DSSE, make_envelope(statement, keys, n));
    free(statement);
    free(predicate);
}

/* Record the verified facts as one attachment of the image. */
static void record(struct catalog_fixture *fixture, struct evidence_facts *facts)
{
    struct digest image = query_push(fixture, (struct query_manifest){"web", .tag = "1.0"});
    struct finding_record record = {text_of("shop"), evidence_trust(fixture), image, {}, facts};
    struct buffer command;
    struct command_id id;

    assert_int_equal(shop_attach(fixture, QUERY_WEB, "all", &image, &record.evidence), OK);
    for (size_t i = 0; i < facts->n_facts; i++) {
        record.verifier_revision = facts->facts[i].verifier_revision;
        facts->facts[i].subject = image;
        facts->facts[i].evidence = record.evidence;
        facts->facts[i].trust_revision = finding_trust_number(&record.trust);
    }
    command = fixture_command();
    id = fixture_id(fixture);
    command_evidence_record(&command, &id, text_of("caisson"), &record);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* said ends with a NULL type. It is signed by ci, and with two signers also by scan. */
static struct gate_outcome decide(unsigned level, const char *gate, size_t n_signers,
                                  const struct said *said)
{
    EVP_PKEY *keys[] = {EVP_EC_gen("P-256"), EVP_EC_gen("P-256")};
    struct catalog_fixture catalog;
    struct evidence_fixture signing;
    struct gate_outcome outcome;
    json_t *grants = quoted_json("{'builders':['*'],'verifiers':['*']}");

    evidence_setup(&signing);
    json_object_update(fixture_trust(&signing, "ci", keys[0]), grants);
    json_object_update(fixture_trust(&signing, "scan", keys[1]), grants);
    for (; said->type != NULL; said++) {
        add_envelope(&signing, keys, n_signers, *said);
    }
    assert_int_equal(trust_open(signing.document, 7, &signing.opened, NULL), OK);
    if (level < LEVEL_12) { /* A node verifies by the rules of its cluster. */
        signing.opened->verifier_revision = EVIDENCE_LEVEL_12_VERIFIER - 1;
    }
    assert_int_equal(fixture_verify(&signing), OK);
    trust_free(signing.opened);
    shop_open_at(&catalog, level);
    query_guard(&catalog, gate);
    record(&catalog, &signing.facts);
    outcome = query_web(&catalog);
    fixture_release(&catalog);
    evidence_teardown(&signing);
    json_decref(grants);
    EVP_PKEY_free(keys[0]);
    EVP_PKEY_free(keys[1]);
    return outcome;
}

/* --- SBOMs ------------------------------------------------------------------------------------ */

/* An SBOM with one package, this component first or last, and many files. The caller frees it. */
static char *sbom_with(const char *component, bool is_first, size_t n_files, const char *file)
{
    struct buffer text;
    size_t size;

    buffer_init(&text, EVIDENCE_PAYLOAD_MAX);
    buffer_print(&text, "{'bomFormat':'CycloneDX','components':[%s,",
                 is_first ? component : "{'name':'a'}");
    for (size_t i = 0; i < n_files; i++) {
        buffer_print(&text, "{'type':'file','name':'/usr/share/doc/file-%06zu'%s},", i, file);
    }
    buffer_print(&text, "%s]}%c", is_first ? "{'name':'a'}" : component, 0);
    return (char *)buffer_take(&text, &size);
}

#define DENIES(purl) "'type':'sbom','denyLicenses':['AGPL-*'],'denyPackages':[{'purl':'" purl "'}]"
#define AGPL         "'licenses':[{'license':{'id':'AGPL-3.0-only'}}]"
#define EVIL_FILE    "{'type':'file','name':'/bin/evil'}"
#define MANY_VALUES                                                                                \
    ",'x':[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0," \
    "0,0]"

static void test_sbom__files_take_no_room_and_hide_nothing(void **)
{
    static const struct {
        const char *gate, *component, *code;
        size_t n_files, n_signers;
        const char *file;
        unsigned level;
    } rows[] = {
        {DENIES("pkg:npm/evil"), "{'name':'b'}", "", 10000, 1, "", LEVEL_11},
        {DENIES("pkg:npm/evil"), "{'name':'b'}", "SBOM_TOO_LARGE", 10000, 1, "", LEVEL_10},
        {DENIES("pkg:npm/evil"), "{'name':'b'," AGPL "}", "LICENSE_DENIED", 10000, 1, "", LEVEL_11},
        {DENIES("pkg:npm/evil"), "{'type':'file','name':'b'," AGPL "}", "LICENSE_DENIED", 10000, 1,
         "", LEVEL_11},
        {DENIES("pkg:npm/evil"), "{'type':'file','purl':'pkg:npm/evil@1'}", "PACKAGE_DENIED", 10000,
         1, "", LEVEL_11},
        {DENIES("pkg:npm/evil"), "{'type':'file','name':'pkg:npm/evil'}", "PACKAGE_DENIED", 10000,
         1, "", LEVEL_11},
        {DENIES("pkg:npm/evil"),
         "{'type':'file','name':'b','components':[{'purl':'pkg:npm/evil'}]}", "PACKAGE_DENIED",
         10000, 1, "", LEVEL_11},
        {DENIES("evil"), "{'type':'file','name':'evil','version':'1'}", "PACKAGE_DENIED", 10000, 1,
         "", LEVEL_11},
        {DENIES("evil"), "{'name':'evil'}", "PACKAGE_DENIED", 10000, 1, "", LEVEL_11},
        {DENIES("*evil"), EVIL_FILE, "PACKAGE_DENIED", 100, 1, "", LEVEL_11},
        {DENIES("*evil"), "{'name':'b'}", "", 100, 1, "", LEVEL_11},
        {DENIES("*evil"), EVIL_FILE, "SBOM_TOO_LARGE", 10000, 1, "", LEVEL_11},
        /* The files are removed before the text is parsed. */
        {DENIES("*evil"), EVIL_FILE, "SBOM_TOO_LARGE", 21000, 1, MANY_VALUES, LEVEL_11},
        {DENIES("pkg:npm/evil"), EVIL_FILE, "", 21000, 1, MANY_VALUES, LEVEL_11},
        /* The record has room for only one of the two facts. */
        {DENIES("pkg:npm/evil") ",'signers':['ci']", "{'name':'b'}", "", 8000, 2, "", LEVEL_11},
        {DENIES("pkg:npm/evil"), "{'name':'b'}", "", 7000, 2, ",'version':'1'", LEVEL_11},
        {DENIES("pkg:npm/evil"), "{'name':'b'}", "SBOM_TOO_LARGE", 7000, 2, ",'version':'1'",
         LEVEL_10},
    };

    for (size_t i = 0; i < 2 * sizeof rows / sizeof rows[0]; i++) {
        size_t k = i / 2;
        char *sbom = sbom_with(rows[k].component, i % 2 == 0, rows[k].n_files, rows[k].file);

        query_expect_code(rows[k].component,
                          decide(rows[k].level, rows[k].gate, rows[k].n_signers,
                                 (struct said[]){{CYCLONEDX, sbom}, {NULL}}),
                          rows[k].code);
        free(sbom);
    }
}

static void test_sbom__with_too_many_files_names_the_entry_that_could_match_one(void **)
{
    static const char *const gates[] = {DENIES("*evil'},{'purl':'pkg:npm/a"),
                                        DENIES("pkg:npm/a'},{'purl':'*evil")};
    char *sbom = sbom_with("{'name':'b'}", true, 10000, "");

    for (size_t i = 0; i < COUNT(gates); i++) {
        struct gate_outcome outcome =
            decide(LEVEL_12, gates[i], 1, (struct said[]){{CYCLONEDX, sbom}, {NULL}});

        query_expect_code(gates[i], outcome, "SBOM_TOO_LARGE");
        query_expect_named(outcome.text, "names for *evil");
    }
    free(sbom);
}

static void test_sbom__that_is_too_large_is_not_replaced_by_another(void **)
{
    char *large = sbom_with("{'name':'b'}", true, 10000, ",'version':'1'");
    const char *small = "{'bomFormat':'CycloneDX','components':[{'name':'a'}]}";

    for (size_t i = 0; i < 2; i++) {
        const struct said said[] = {
            {CYCLONEDX, i == 0 ? large : small}, {CYCLONEDX, i == 0 ? small : large}, {NULL}};

        query_expect_code("two", decide(LEVEL_11, DENIES("pkg:a"), 1, said), "SBOM_TOO_LARGE");
    }
    free(large);
}

/* --- conditions ------------------------------------------------------------------------------- */

#define PROVENANCE "'runDetails':{'builder':{'id':'b'}}"

static void test_conditions__read_whole_predicates_only(void **)
{
    static const struct {
        const char *type, *members;
        int padding;
        const char *code;
    } rows[] = {
        {SLSA, PROVENANCE, 40000, ""},
        {SLSA, PROVENANCE ",'bad':1", 0, "ATTESTATION_DENIED"},
        {SLSA, PROVENANCE, 50000, "ATTESTATION_DENIED"},
        {"https://slsa.dev/provenance/v0.2", "'builder':{'id':'b'}", 0, ""},
        {EVIDENCE_VSA, "'verifier':{'id':'v'},'verificationResult':'PASSED','verifiedLevels':[]", 0,
         ""},
        {EVIDENCE_VSA, "'verifier':{'id':'v'},'verificationResult':'FAILED'", 0,
         "ATTESTATION_MISSING"},
        {PREDICATE_TEST_RESULT, "'result':'PASSED'", 0, ""},
        {PREDICATE_TEST_RESULT, "'result':'PASSED'", 5000, "ATTESTATION_DENIED"},
        {PREDICATE_HUMAN_REVIEW, "'result':'pass'", 0, ""},
        {VULNS, "'scanner':{'result':[]}", 0, ""},
        {CYCLONEDX, "'bomFormat':'CycloneDX','components':[{'name':'a'}]", 0, "ATTESTATION_DENIED"},
    };
    static char predicate[60000];
    char gate[300];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(predicate, sizeof predicate, "{%s,'x':'%*s'}", rows[i].members, rows[i].padding,
                 "");
        snprintf(gate, sizeof gate,
                 "'type':'attestation','predicateType':'%s',"
                 "'conditions':[{'pointer':'/bad','op':'exists','value':false}]",
                 rows[i].type);
        query_expect_code(
            rows[i].members,
            decide(LEVEL_11, gate, 1, (struct said[]){{rows[i].type, predicate}, {NULL}}),
            rows[i].code);
    }
}

static void test_conditions__never_take_the_room_of_summaries(void **)
{
    static const char *const gates[] = {
        "'type':'provenance','builderIds':['b1']",
        ("'type':'attestation','predicateType':'" SLSA "',"
         "'conditions':[{'pointer':'/runDetails/builder/id','op':'==','value':'b4'}]")};
    static char predicates[11][48000];
    struct said said[12] = {{NULL}};

    for (size_t i = 0; i < 11; i++) {
        snprintf(predicates[i], sizeof predicates[i],
                 "{'runDetails':{'builder':{'id':'b%zu'}},'x':'%*s'}", i, i == 0 ? 0 : 47000, "");
        said[i] = (struct said){SLSA, predicates[i]};
    }
    for (size_t i = 0; i < 2; i++) {
        query_expect_code(gates[i], decide(LEVEL_11, gates[i], 1, said), "");
    }
    /* The parameters are part of the summary, so they would be stored twice. */
    snprintf(predicates[1], sizeof predicates[1],
             "{" PROVENANCE ",'buildDefinition':{'externalParameters':{'x':'%40000s'}}}", "");
    said[2].type = NULL;
    query_expect_code("long", decide(LEVEL_11, "'type':'provenance'", 1, said + 1), "");
}

/* --- OpenVEX ---------------------------------------------------------------------------------- */

#define SCANNED "'type':'vulnerabilities','max':{'critical':0},'vex':['ci']"
#define FOUND                                                                                      \
    "'Vulnerabilities':[{'VulnerabilityID':'CVE-1','PkgName':'x/"                                  \
    "net','InstalledVersion':'v1','Severity':'CRITICAL'}]"
#define ROOT(name) "{'Relationship':'root','Identifier':{'PURL':'pkg:golang/" name "'}}"
#define PROGRAM(name)                                                                              \
    "{'Packages':[" ROOT(name) ",{'Identifier':{'PURL':'pkg:golang/x/net'}}]," FOUND "}"
#define TRIVY(targets) "{'Results':[" targets "]}"
#define GRYPE(name)                                                                                \
    "{'matches':[{'vulnerability':{'id':'CVE-1','severity':'Critical'},'artifact':{'name':'x/"     \
    "net','version':'v1','metadata':{'mainModule':'" name "'}}}]}"
#define SAYS(status, product, part)                                                                \
    "{'vulnerability':'CVE-1','status':'" status "','products':[{'@id':'pkg:" product              \
    "','subcomponents':[{'@id':'pkg:golang/" part "'}]}]}"
#define FIXED(module) SAYS("fixed", "golang/" module, "x/net")

static void test_vex__a_subcomponent_is_exempt_only_in_its_module(void **)
{
    static const struct {
        const char *name, *report, *statements;
        bool passes;
    } rows[] = {
        {"its module", TRIVY(PROGRAM("a/shop@v2")), FIXED("a/shop"), true},
        {"its version", TRIVY(PROGRAM("a/shop@v2")), FIXED("a/shop@v2"), true},
        {"by Grype", GRYPE("a/shop"), FIXED("a/shop"), true},
        {"another module by Grype", GRYPE("a/blog"), FIXED("a/shop")},
        {"an unknown version", GRYPE("a/shop"), FIXED("a/shop@v2")},
        {"another version", TRIVY(PROGRAM("a/shop@v2")), FIXED("a/shop@v3")},
        {"another module", TRIVY(PROGRAM("a/blog")), FIXED("a/shop")},
        {"another type", TRIVY(PROGRAM("a/shop")), SAYS("fixed", "npm/a/shop", "x/net")},
        {"another part", TRIVY(PROGRAM("a/shop")), SAYS("fixed", "golang/a/shop", "x/text")},
        {"no module", TRIVY("{" FOUND "}"), FIXED("a/shop")},
        {"two roots", TRIVY("{'Packages':[" ROOT("a/blog") "," ROOT("a/shop") "]," FOUND "}"),
         FIXED("a/shop")},
        {"another first", TRIVY(PROGRAM("a/blog") "," PROGRAM("a/shop")), FIXED("a/shop")},
        {"another last", TRIVY(PROGRAM("a/shop") "," PROGRAM("a/blog")), FIXED("a/shop")},
        {"an unknown one first", TRIVY("{" FOUND "}," PROGRAM("a/shop")), FIXED("a/shop")},
        {"an unknown one last", TRIVY(PROGRAM("a/shop") ",{" FOUND "}"), FIXED("a/shop")},
        {"both", TRIVY(PROGRAM("a/shop") "," PROGRAM("a/blog")),
         FIXED("a/blog") "," FIXED("a/shop"), true},
        {"affected", TRIVY(PROGRAM("a/shop")),
         "{'vulnerability':'CVE-1','status':'fixed'}," SAYS("affected", "golang/a/shop", "x/net")},
        {"an invalid document", TRIVY(PROGRAM("a/shop")), FIXED("a/shop") ",{'status':'fixed'}"},
    };
    char vex[1000];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct said said[] = {{VULNS, rows[i].report}, {OPENVEX, vex}, {NULL}};

        snprintf(vex, sizeof vex, "{'timestamp':'2026-01-01T00:00:00Z','statements':[%s]}",
                 rows[i].statements);
        query_expect_code(rows[i].name, decide(LEVEL_11, SCANNED, 1, said),
                          rows[i].passes ? "" : "VULNERABILITY_THRESHOLD");
        query_expect_code(rows[i].name, decide(LEVEL_10, SCANNED, 1, said),
                          "VULNERABILITY_THRESHOLD");
    }
}

static void test_vex__csaf_is_named(void **)
{
    static const struct said documents[] = {
        {"https://docs.oasis-open.org/csaf/csaf/v2.0", "{}"},
        {"https://example.com/vex", "{'document':{'csaf_version':'2.0'}}"}};

    for (size_t i = 0; i < 2; i++) {
        const struct said said[] = {{VULNS, GRYPE("a")}, documents[i], {NULL}};

        query_expect_named(decide(LEVEL_11, SCANNED, 1, said).next, "CSAF document of ci");
        assert_null(strstr(decide(LEVEL_10, SCANNED, 1, said).next, "CSAF"));
    }
}

/* --- other cases ------------------------------------------------------------------------------ */

static void test_refusal__of_the_wanted_type_is_named(void **)
{
    static const struct said wanted = {SLSA, "{}"}, other = {PREDICATE_TEST_RESULT, "{}"};

    for (size_t i = 0; i < 2; i++) {
        const struct said said[] = {i == 0 ? wanted : other, i == 0 ? other : wanted, {NULL}};

        query_expect_named(decide(LEVEL_11, "'type':'provenance'", 1, said).text, "builder's id");
    }
}

static void test_refusal__keeps_only_a_short_and_plain_type(void **)
{
    static const char *const others[] = {"", "a\\/b", "a\n", "a\xff"};
    char type[EVIDENCE_CLAIM_MAX + 1];
    struct evidence_claim claim;

    memset(type, 'a', sizeof type);
    for (size_t size = EVIDENCE_CLAIM_MAX; size <= sizeof type; size++) {
        payload_set_claim(bytes_of(type, size), &claim);
        assert_int_equal(claim.is_known, size == EVIDENCE_CLAIM_MAX);
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        payload_set_claim(text_of(others[i]), &claim);
        assert_false(claim.is_known);
    }
}

static void test_sbom__that_is_unsigned_needs_no_key(void **)
{
    static const struct {
        unsigned level;
        const char *gate;
        enum error error;
    } rows[] = {{LEVEL_11, "\"type\":\"sbom\",\"signed\":false", OK},
                {LEVEL_10, "\"type\":\"sbom\",\"signed\":false", ERROR_INVALID},
                {LEVEL_11, "\"type\":\"sbom\"", ERROR_INVALID}};
    struct catalog_fixture catalog;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        shop_open_at(&catalog, rows[i].level);
        assert_int_equal(shop_gate(&catalog, rows[i].gate), rows[i].error);
        fixture_release(&catalog);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sbom__files_take_no_room_and_hide_nothing),
        cmocka_unit_test(test_sbom__with_too_many_files_names_the_entry_that_could_match_one),
        cmocka_unit_test(test_sbom__that_is_too_large_is_not_replaced_by_another),
        cmocka_unit_test(test_conditions__read_whole_predicates_only),
        cmocka_unit_test(test_conditions__never_take_the_room_of_summaries),
        cmocka_unit_test(test_vex__a_subcomponent_is_exempt_only_in_its_module),
        cmocka_unit_test(test_vex__csaf_is_named),
        cmocka_unit_test(test_refusal__of_the_wanted_type_is_named),
        cmocka_unit_test(test_refusal__keeps_only_a_short_and_plain_type),
        cmocka_unit_test(test_sbom__that_is_unsigned_needs_no_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
