/* The gates that judge manifests and tags: unusual indexes, their limits, the kinds of artifacts
 * that they apply to, and the rules of older feature levels. */

#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/scope.h"
#include "promotion/record/image_walk.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_fixture.h"
#include "tests/lib/gate_query.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define PUSH(...)       (void)query_push(fixture, (struct query_manifest){__VA_ARGS__})

#define AMD         "linux/amd64"
#define ARM         "linux/arm64"
#define ATTESTATION "unknown/unknown"
#define WASM        "application/vnd.wasm.config.v0+json"
#define IN_TOTO     "application/vnd.in-toto+json"
#define JOB         "{'issuer':'github'}"
#define TEAM        "{'team':'shop'}"
#define CHART       "dev/shop/chart"

/* --- one release ------------------------------------------------------------------------------ */

#define REQUIRE_TEAM "'type':'annotations','require':{'team':'*'}"
#define DENY_TEAM    "'type':'annotations','deny':{'team':'*'}"
#define ONLY_WASM    "'type':'shape','artifactTypes':['" WASM "']"
#define ONLY_AMD     "'type':'shape','platforms':{'require':['" AMD "'],'exact':true}"
#define TOP_LEVEL    "'type':'shape','topLevelOnly':true"
constexpr unsigned BEFORE_PARTS = IMAGE_PARTS_LEVEL - 1;

/* The manifests that the indexes of the table are made of. */
static void push_parts(struct catalog_fixture *fixture)
{
    PUSH("plain");
    PUSH("labelled", .annotations = TEAM);
    PUSH("attestation", .config_type = IN_TOTO);
    PUSH("wasm", .config_type = WASM);
    PUSH("by job", .job = JOB);
    PUSH("by another job", .job = "{'issuer':'gitlab'}");
}

static void test_gates__judge_unusual_artifacts(void **)
{
    static const struct {
        const char *name, *gate, *code;
        struct query_manifest release;
        unsigned level;
    } rows[] = {
        {"an index of attestations lacks a required annotation",
         REQUIRE_TEAM,
         "ANNOTATION_MISSING",
         {.entries = {{"attestation", ATTESTATION}}}},
        {"an index of attestations has it",
         REQUIRE_TEAM,
         "",
         {.annotations = TEAM, .entries = {{"attestation", ATTESTATION}}}},
        {"an attestation needs no annotation",
         REQUIRE_TEAM,
         "",
         {.entries = {{"labelled", AMD}, {"attestation", ATTESTATION}}}},
        {"an old cluster requires the annotation of the index",
         REQUIRE_TEAM,
         "ANNOTATION_MISSING",
         {.entries = {{"labelled", AMD}}},
         BEFORE_PARTS},
        {"an old cluster requires the annotation of an image",
         REQUIRE_TEAM,
         "ANNOTATION_MISSING",
         {.layers = "a"},
         BEFORE_PARTS},
        {"an old cluster denies no annotation of a platform",
         DENY_TEAM,
         "",
         {.entries = {{"labelled", AMD}}},
         BEFORE_PARTS},
        {"a newer cluster denies it",
         DENY_TEAM,
         "ANNOTATION_DENIED",
         {.entries = {{"labelled", AMD}}},
         IMAGE_PARTS_LEVEL},
        {"the first platform without the right origin is reported",
         "'type':'origin','issuer':'github'",
         "ORIGIN_MISSING",
         {.job = JOB, .entries = {{"plain", AMD}, {"by another job", ARM}}}},
        {"a wildcard needs the claim",
         "'type':'origin','issuer':'github','ref':'*'",
         "ORIGIN_DENIED",
         {.job = JOB}},
        {"a wildcard takes any value of it",
         "'type':'origin','issuer':'github','ref':'*'",
         "",
         {.job = "{'issuer':'github','ref':'main'}"}},
        {"an artifact has the listed type", ONLY_WASM, "", {.config_type = WASM}},
        {"a chart poses as the listed type",
         ONLY_WASM,
         "ARTIFACT_TYPE_DENIED",
         {.artifact_type = WASM, .config_type = ARTIFACT_CHART}},
        {"an image poses as the listed type",
         ONLY_WASM,
         "ARTIFACT_TYPE_DENIED",
         {.artifact_type = WASM}},
        {"an old cluster reads only the type of the index",
         ONLY_WASM,
         "",
         {.artifact_type = WASM, .entries = {{"plain", AMD}}},
         BEFORE_PARTS},
        {"a newer cluster reads those of its parts",
         ONLY_WASM,
         "ARTIFACT_TYPE_DENIED",
         {.artifact_type = WASM, .entries = {{"wasm"}, {"plain", AMD}}},
         IMAGE_PARTS_LEVEL},
        {"a blob in an index is no further platform",
         ONLY_AMD,
         "",
         {.entries = {{"cache", .is_blob = true}, {"plain", AMD}}}},
        {"a blob in an index is no required platform",
         ONLY_AMD,
         "PLATFORM_MISSING",
         {.entries = {{"cache", AMD, .is_blob = true}, {"plain", ARM}}}},
        {"an image without a platform is a further one",
         ONLY_AMD,
         "PLATFORM_DENIED",
         {.entries = {{"plain", AMD}, {"labelled"}}}},
        {"an index of attestations has no image for an SBOM",
         "'type':'sbom','perPlatform':true",
         "IMAGE_INCOMPLETE",
         {.entries = {{"attestation", ATTESTATION}}}},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct query_manifest release = rows[i].release;
        struct catalog_fixture fixture;

        release.name = "release";
        release.tag = "1.0";
        shop_open_at(&fixture, rows[i].level);
        query_guard(&fixture, rows[i].gate);
        push_parts(&fixture);
        (void)query_push(&fixture, release);
        query_expect_code(rows[i].name, query_web(&fixture), rows[i].code);
        fixture_release(&fixture);
    }
}

/* An index can name a manifest for many platforms, so a small plan may have more entries than a
 * gate visits. The manifest that the gate would refuse could then be among the rest. */
static void test_gates__refuse_an_index_that_they_cannot_read_to_its_end(void **state)
{
    static const char *const rows[][2] = {
        {DENY_TEAM, "IMAGE_INCOMPLETE"},
        {"'type':'origin','issuer':'github'", "IMAGE_INCOMPLETE"},
        {"'type':'size','maxImage':'1MB'", "IMAGE_INCOMPLETE"},
        {"'type':'shape','maxLayers':1", "IMAGE_INCOMPLETE"},
        {"'type':'signature'", "IMAGE_INCOMPLETE"},
        {"'type':'status','contexts':[{'name':'a','reporter':'eve'},{'name':'b','reporter':'eve'}]",
         "IMAGE_INCOMPLETE"},
        {"'type':'base-image','bases':['base/debian']", "BASE_UNKNOWN"},
    };
    struct catalog_fixture *fixture = *state;
    const struct digest largest = digest_of_text("10,000"), too_large = digest_of_text("10,001");

    PUSH("debian", "base/debian", "12");
    PUSH("image", .job = JOB);
    PUSH("4,999", .job = JOB, .entries = {{"image", AMD, 4997, .varies = true}});
    PUSH("5,000", .job = JOB, .entries = {{"image", AMD, 4998, .varies = true}});
    PUSH("10,000", .tag = "1.0", .job = JOB, .entries = {{"4,999"}, {"5,000"}});
    PUSH("10,001", .tag = "2.0", .job = JOB, .entries = {{"4,999"}, {"5,000"}, {"image", ARM}});
    query_guard(fixture, "'type':'signature'");
    (void)query_attach(fixture, 0, &largest, (struct found){.signer = "ci"});
    (void)query_attach(fixture, 0, &too_large, (struct found){.signer = "ci"});
    for (const char *const *check = (const char *[]){"a", "b", NULL}; *check != NULL; check++) {
        shop_report_check(fixture, "eve", &largest, *check, STATUS_SUCCESS);
        shop_report_check(fixture, "eve", &too_large, *check, STATUS_FAILURE);
    }
    for (size_t i = 0; i < COUNT(rows); i++) {
        query_guard(fixture, rows[i][0]);
        query_expect_code(rows[i][0], query_web(fixture), "");
        query_expect_code(rows[i][0], query_decide(fixture, (struct query){{QUERY_WEB ":2.0"}}),
                          rows[i][1]);
    }
}

/* --- shape ------------------------------------------------------------------------------------ */

static void test_shape__a_single_image_gets_other_advice_than_an_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct gate_outcome single, index;

    query_guard(fixture, ONLY_AMD);
    PUSH("image", .tag = "1.0");
    single = query_web(fixture);
    PUSH("index", .tag = "1.0", .entries = {{"image", ARM}});
    index = query_web(fixture);
    query_expect_code("an image", single, "PLATFORM_MISSING");
    query_expect_code("an index", index, "PLATFORM_MISSING");
    query_expect_named(index.text, AMD);
    assert_string_not_equal(single.next, index.next);
}

static void test_shape__an_image_without_a_tag_is_a_part_only_in_an_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    char image[DIGEST_TEXT_MAX + 32], text[DIGEST_TEXT_MAX];
    const struct digest digest = query_push(fixture, (struct query_manifest){"image"});

    digest_format(&digest, text);
    snprintf(image, sizeof image, QUERY_WEB "@%s", text);
    query_guard(fixture, TOP_LEVEL);
    query_expect_code("alone", query_decide(fixture, (struct query){{image}}), "");
    PUSH("index", .entries = {{"image", AMD}});
    query_expect_code("in an index", query_decide(fixture, (struct query){{image}}),
                      "NOT_TOP_LEVEL");
}

/* --- base-image ------------------------------------------------------------------------------- */

#define ON_DEBIAN "'type':'base-image','bases':['base/debian'],'maxAge':'1h'"

static void test_base_image__may_be_any_platform_of_the_base(void **state)
{
    static const char *const rows[][2] = {{"ax", ""}, {"bx", ""}, {"cx", "BASE_UNKNOWN"}};
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, ON_DEBIAN);
    PUSH("amd", "base/debian", .layers = "a");
    PUSH("arm", "base/debian", .layers = "b");
    PUSH("debian", "base/debian", "12", .entries = {{"amd", AMD}, {"arm", ARM}});
    for (size_t i = 0; i < COUNT(rows); i++) {
        PUSH(rows[i][0], .tag = "1.0", .layers = rows[i][0]);
        query_expect_code(rows[i][0], query_web(fixture), rows[i][1]);
    }
}

static void test_base_image__that_is_current_is_not_outdated_by_its_history(void **state)
{
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, ON_DEBIAN);
    PUSH("old", "base/debian", "12", .layers = "a");
    PUSH("new", "base/debian", "12", .layers = "b");
    fixture->time_ms += 2 * HOUR_MS;
    PUSH("on new", .tag = "1.0", .layers = "bx");
    query_expect_code("the current base", query_web(fixture), "");
    PUSH("on old", .tag = "1.0", .layers = "ax");
    query_expect_code("the replaced base", query_web(fixture), "BASE_OUTDATED");
    PUSH("on none", .layers = "x");
    PUSH("index", .tag = "1.0", .entries = {{"on old", AMD}, {"on none", ARM}});
    query_expect_code("the first bad platform is reported", query_web(fixture), "BASE_OUTDATED");
}

static void test_base_image__is_one_of_the_latest_thousand(void **state)
{
    struct catalog_fixture *fixture = *state;
    char tag[16];

    query_guard(fixture, ON_DEBIAN);
    PUSH("web", .tag = "1.0", .layers = "ax");
    PUSH("first", "base/debian", "0000", .layers = "a");
    for (unsigned i = 1; i < 1000; i++) {
        snprintf(tag, sizeof tag, "%04u", i);
        PUSH("later", "base/debian", tag, .layers = "");
    }
    query_expect_code("999 later images", query_web(fixture), "");
    PUSH("later", "base/debian", "1000", .layers = "");
    query_expect_code("1,000 later images", query_web(fixture), "BASE_UNKNOWN");
}

/* --- tags ------------------------------------------------------------------------------------- */

/* Each letter is a layer of one byte, so the newer image is 5 % larger than the large one. */
static void test_size__compares_with_the_image_of_each_tag(void **state)
{
    static const char *const rows[][2] = {
        {QUERY_WEB ":2.0", ""},
        {QUERY_WEB ":2.0+large", ""},
        {QUERY_WEB ":2.0+small", "IMAGE_GREW"},
        {QUERY_WEB ":2.0+small+large", "IMAGE_GREW"},
        {QUERY_WEB ":2.0+large+small", "IMAGE_GREW"},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, "'type':'size','maxGrowthVsCurrent':'10%'");
    PUSH("small", .tag = "small", .layers = "a");
    PUSH("large", .tag = "large", .layers = "abcdefghij");
    PUSH("newer", .tag = "2.0", .layers = "abcdefghijk");
    query_promote(fixture, (struct query){{QUERY_WEB ":small"}});
    query_promote(fixture, (struct query){{QUERY_WEB ":large"}});
    for (size_t i = 0; i < COUNT(rows); i++) {
        query_expect_code(rows[i][0], query_decide(fixture, (struct query){{rows[i][0]}}),
                          rows[i][1]);
    }
}

static void test_version__only_a_rollback_repeats_a_replaced_version(void **state)
{
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, "'type':'version'");
    PUSH("one", .tag = "1.0.0");
    PUSH("two", .tag = "2.0.0");
    query_promote(fixture, (struct query){{QUERY_WEB ":1.0.0+stable"}});
    query_promote(fixture, (struct query){{QUERY_WEB ":2.0.0+stable"}});
    query_expect_code("a promotion",
                      query_decide(fixture, (struct query){{QUERY_WEB ":1.0.0+stable"}}),
                      "VERSION_NOT_LATER");
    query_expect_code(
        "a rollback",
        query_decide(fixture, (struct query){{"prod/shop/web:1.0.0+stable"}, KIND_ROLLBACK}), "");
}

/* --- kinds of artifacts ----------------------------------------------------------------------- */

static const struct query image_and_chart[] = {{{QUERY_WEB ":1.0", CHART ":1.0"}},
                                               {{CHART ":1.0", QUERY_WEB ":1.0"}}};

static void test_applies_to__leaves_out_other_kinds_and_says_so(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct gate_outcome alone;

    PUSH("web", .tag = "1.0");
    PUSH("chart", CHART, "1.0", TEAM, .config_type = ARTIFACT_CHART);
    for (size_t i = 0; i < COUNT(image_and_chart); i++) {
        struct gate_outcome beside_chart;

        query_guard(fixture, DENY_TEAM ",'appliesTo':['image']");
        alone = query_web(fixture);
        beside_chart = query_decide(fixture, image_and_chart[i]);
        query_expect_code("for images", beside_chart, "");
        assert_string_not_equal(beside_chart.text, alone.text);
        query_guard(fixture, DENY_TEAM ",'appliesTo':['chart']");
        query_expect_code("for charts", query_decide(fixture, image_and_chart[i]),
                          "ANNOTATION_DENIED");
        query_guard(fixture, DENY_TEAM ",'appliesTo':['" WASM "']");
        query_expect("for neither", query_decide(fixture, image_and_chart[i]), GATE_PASS,
                     GATE_NOT_APPLICABLE);
    }
}

static void test_applies_to__lists_steps_only_for_its_kinds(void **state)
{
    struct catalog_fixture *fixture = *state;

    PUSH("web", .tag = "1.0");
    PUSH("chart", CHART, "1.0", .config_type = ARTIFACT_CHART);
    query_guard(fixture, "'type':'status','contexts':[{'name':'e2e','reporter':'eve'}],"
                         "'appliesTo':['image']");
    for (size_t i = 0; i < COUNT(image_and_chart); i++) {
        struct query_plan plan;
        json_t *steps;

        query_open(fixture, image_and_chart[i], &plan);
        steps = gate_steps(&plan.txn, plan.input.stage, plan.input.gate, plan.input.promotion,
                           plan.input.now_ms);
        query_close(&plan);
        assert_int_equal(json_array_size(steps), 1);
        query_expect_named(json_string_value(json_array_get(steps, 0)), QUERY_WEB);
        json_decref(steps);
    }
}

static void test_failure__is_the_only_one_unless_there_are_more_steps(void **state)
{
    static const struct {
        const char *gate;
        bool is_only;
    } rows[] = {
        {DENY_TEAM, true},
        {"'type':'annotations','require':{'owner':'*'}", false},
        {"'type':'any','gates':[{'id':'a'," DENY_TEAM "},{'id':'b'," DENY_TEAM "}]", true},
        {"'type':'status','contexts':[{'name':'e2e','reporter':'eve'}]", false},
    };
    struct catalog_fixture *fixture = *state;

    PUSH("web", .tag = "1.0", .annotations = "{'team':'a'}");
    PUSH("chart", CHART, "1.0", .config_type = ARTIFACT_CHART);
    for (size_t i = 0; i < COUNT(rows); i++) {
        query_guard(fixture, rows[i].gate);
        assert_int_equal(query_decide(fixture, image_and_chart[0]).is_only_failure,
                         rows[i].is_only);
    }
}

/* The index has an image with an SBOM, and a chart without one. */
static void test_applies_to__only_a_gate_for_images_skips_parts_of_an_index(void **state)
{
    static const char *const rows[][2] = {
        {"'type':'sbom','perPlatform':true,'appliesTo':['image']", ""},
        {"'type':'sbom','perPlatform':true,'appliesTo':['chart']", "SBOM_MISSING"},
        {"'type':'sbom','perPlatform':true,'appliesTo':['image','chart']", "SBOM_MISSING"},
        {"'type':'sbom','perPlatform':true", "SBOM_MISSING"},
    };
    struct catalog_fixture *fixture = *state;
    const struct digest image = query_push(fixture, (struct query_manifest){"image"});

    PUSH("chart", .config_type = ARTIFACT_CHART);
    PUSH("index", .tag = "1.0", .entries = {{"image", AMD}, {"chart"}});
    query_guard(fixture, rows[0][0]);
    (void)query_attach(fixture, 0, &image, (struct found){"ci", "https://spdx.dev/Document"});
    for (size_t i = 0; i < COUNT(rows); i++) {
        query_guard(fixture, rows[i][0]);
        query_expect_code(rows[i][0], query_web(fixture), rows[i][1]);
    }
}

/* --- checklist -------------------------------------------------------------------------------- */

static void test_checklist__takes_no_empty_answer(void **state)
{
    static const char *const rows[][2] = {
        {"{\"why\":\"a fix\"}", ""}, {"{\"why\":\"\"}", "ANSWER_DENIED"}, {"{}", "ANSWER_MISSING"}};
    struct catalog_fixture *fixture = *state;

    PUSH("web", .tag = "1.0");
    query_guard(fixture, "'type':'checklist','questions':[{'id':'why'}]");
    for (size_t i = 0; i < COUNT(rows); i++) {
        query_expect_code(rows[i][0], query_decide(fixture, (struct query){.answers = rows[i][0]}),
                          rows[i][1]);
    }
}

/* --- stored texts ----------------------------------------------------------------------------- */

/* The image has a report that only counts its vulnerabilities. */
static struct gate_outcome outcome_at(unsigned level, const char *gate)
{
    const struct found report = {"ci", "https://in-toto.io/attestation/vulns/v0.2",
                                 "{'scanner':'t','vulnerabilities':{'high':{'fixable':1}}}"};
    struct catalog_fixture fixture;
    struct gate_outcome outcome;
    struct digest image;

    shop_open_at(&fixture, level);
    query_guard(&fixture, gate);
    image = query_push(&fixture, (struct query_manifest){"web", .tag = "1.0"});
    (void)query_attach(&fixture, 0, &image, report);
    outcome = query_web(&fixture);
    fixture_release(&fixture);
    return outcome;
}

/* Commits store the texts, so a new one has to wait until all members write it. */
static void test_texts__change_only_with_their_level(void **)
{
    static const char *const rows[][2] = {
        {"'type':'drill','kinds':['pause'],'maxAge':'1d'", "DRILL_MISSING"},
        {"'type':'vulnerabilities','max':{'high':0}", "VULNERABILITY_THRESHOLD"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct gate_outcome before = outcome_at(LEVEL_3 - 1, rows[i][0]);
        const struct gate_outcome after = outcome_at(LEVEL_3, rows[i][0]);

        query_expect_code(rows[i][0], before, rows[i][1]);
        query_expect_code(rows[i][0], after, rows[i][1]);
        if (strcmp(before.text, after.text) == 0 && strcmp(before.next, after.next) == 0) {
            fail_msg("%s has the same texts at both levels", rows[i][0]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gates__judge_unusual_artifacts),
        SHOP_TEST(test_gates__refuse_an_index_that_they_cannot_read_to_its_end),
        SHOP_TEST(test_shape__a_single_image_gets_other_advice_than_an_index),
        SHOP_TEST(test_shape__an_image_without_a_tag_is_a_part_only_in_an_index),
        SHOP_TEST(test_base_image__may_be_any_platform_of_the_base),
        SHOP_TEST(test_base_image__that_is_current_is_not_outdated_by_its_history),
        SHOP_TEST(test_base_image__is_one_of_the_latest_thousand),
        SHOP_TEST(test_size__compares_with_the_image_of_each_tag),
        SHOP_TEST(test_version__only_a_rollback_repeats_a_replaced_version),
        SHOP_TEST(test_applies_to__leaves_out_other_kinds_and_says_so),
        SHOP_TEST(test_applies_to__lists_steps_only_for_its_kinds),
        SHOP_TEST(test_failure__is_the_only_one_unless_there_are_more_steps),
        SHOP_TEST(test_applies_to__only_a_gate_for_images_skips_parts_of_an_index),
        SHOP_TEST(test_checklist__takes_no_empty_answer),
        cmocka_unit_test(test_texts__change_only_with_their_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
