/* What follows from the document of a gate alone: which settings are valid, which promotions the
 * gate applies to, and what the rest of the product needs to know about it. */

#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/policy/pipeline.h"
#include "promotion/views/shortfalls.h"
#include "promotion/wording/migrations/former_sentence.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

#include <stdlib.h>

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define PIPELINE "{'keys':{'ci':{'pem':'x'},'qa':{'pem':'y'},'registry':{'scanner':'trivy'}}}"

static json_t *parse_json(const char *text)
{
    char *quoted = quoted_text(text);
    json_t *json = json_loads(quoted, 0, NULL);

    free(quoted);
    if (json == NULL) {
        fail_msg("%s is not JSON", text);
    }
    return json;
}

struct parsed {
    enum error error;
    struct reason why;
    unsigned level; /* The feature level that the gate needs. */
};

/* Parses a gate with these members by the rules of a feature level. */
static struct parsed parse_at(unsigned level, const char *pipeline_text, const char *members)
{
    json_t *pipeline = parse_json(pipeline_text), *object;
    struct parsed out = {.why = {""}};
    struct gate gate;
    char text[8192];

    snprintf(text, sizeof text, "{'id':'g',%s}", members);
    object = parse_json(text);
    out.error = gate_parse(object, "stage prod", pipeline, level, &gate, &out.why);
    if (out.error == OK) {
        out.level = gate_level(&gate);
        gate_release(&gate);
    }
    json_decref(object);
    json_decref(pipeline);
    return out;
}

static struct parsed expect_parse(const char *members, enum error error)
{
    struct parsed parsed = parse_at(LEVEL_10, PIPELINE, members);

    if (parsed.error != error) {
        fail_msg("%s is %s: %s", members, parsed.error == OK ? "accepted" : "refused",
                 parsed.why.text);
    }
    return parsed;
}

/* --- valid and invalid settings --------------------------------------------------------------- */

#define HOOK(url)       "'type':'webhook','secret':'s','url':'" url "'"
#define FOR_KINDS(list) "'type':'size','maxImage':'1MB','appliesTo':[" list "]"
#define EXTERNAL(list)  "'type':'chart-images','external':[" list "]"
#define OPEN(period)    "'type':'window','allow':[{" period "}]"
#define SOAK_OR(members)                                                                           \
    "'type':'any','gates':[{'id':'a','type':'soak','min':'1h'},{'id':'b'," members "}]"
#define QUESTIONS(a, b, c)                                                                         \
    "'type':'checklist','questions':[{'id':'" a "'},{'id':'" b "'},{'id':'" c "'}]"

static void test_settings__that_cannot_work_are_refused(void **)
{
    static const struct {
        const char *invalid, *valid;
        const char *named; /* The refusal names this entry; NULL: there is none to name. */
    } rows[] = {
        {"'type':'age'", "'type':'age','minAge':'1h'"},
        {"'type':'age','minAge':'1h','maxAge':'1h'", "'type':'age','minAge':'59m','maxAge':'1h'"},
        {"'type':'annotations','deny':{'a':'*','':'*'}",
         "'type':'annotations','deny':{'a':'*','b':'*'}"},
        {SOAK_OR("'type':'any','gates':[{'id':'c','type':'version'},{'id':'d','type':'version'}]"),
         SOAK_OR("'type':'version'")},
        {SOAK_OR("'type':'version','mode':'warn'"), SOAK_OR("'type':'version','mode':'enforce'")},
        {SOAK_OR("'type':'version','appliesTo':['chart']"),
         SOAK_OR("'type':'version'") ",'appliesTo':['chart']"},
        {"'type':'origin','ref':'main'", "'type':'origin','ref':'main','issuer':'github'"},
        {"'type':'replicated','nodes':2,'verifiedWithin':'1d'",
         "'type':'replicated','nodes':2,'verifiedWithin':'1d','verify':'rehash'"},
        {"'type':'sbom','signed':false,'signers':['ci']",
         "'type':'sbom','signed':true,'signers':['ci']"},
        {"'type':'sbom','formats':['spdx','syft']", "'type':'sbom','formats':['spdx','cyclonedx']",
         "syft"},
        {"'type':'sbom','denyPackages':[{'purl':'pkg:npm/a@1'}]",
         "'type':'sbom','denyPackages':[{'purl':'pkg:npm/a'}]"},
        {"'type':'signature','keys':['ci','qa'],'min':3",
         "'type':'signature','keys':['ci','qa'],'min':2"},
        {"'type':'size','maxGrowthVsCurrent':'20'", "'type':'size','maxGrowthVsCurrent':'20%'"},
        {"'type':'size','maxGrowthVsCurrent':'100001%'",
         "'type':'size','maxGrowthVsCurrent':'100000%'"},
        {OPEN("'from':'09:00','to':'09:00'"), OPEN("'from':'09:00','to':'08:59'")},
        {OPEN("'from':'24:00','to':'09:00'"), OPEN("'from':'09:00','to':'24:00'")},
        {OPEN("'from':'09:60'"), OPEN("'from':'09:59'")},
        {OPEN("'from':'09:00','to':'24:01'"), OPEN("'from':'09:00','to':'00:01'")},
        {OPEN("'days':['mon']") ",'offset':'+14:01'", OPEN("'days':['mon']") ",'offset':'+14:00'"},
        {FOR_KINDS("'image','charts'"), FOR_KINDS("'image','chart'"), "charts"},
        {FOR_KINDS("'application/*'"), FOR_KINDS("'application/x'")},
        {"'type':'base-image','bases':['base/a','base/b:']",
         "'type':'base-image','bases':['base/a','base/b:1']", "base/b:"},
        {"'type':'base-image','bases':['base/a','Base/b']",
         "'type':'base-image','bases':['base/a','base/b']", "Base/b"},
        {EXTERNAL("'a.io/b','quay.io'"), EXTERNAL("'a.io/b','quay.io/b'"), "quay.io"},
        {EXTERNAL("'quay.io/'"), EXTERNAL("'quay.io/*'")},
        {EXTERNAL("'quay.io/a@b'"), EXTERNAL("'*.io/a'")},
        {QUESTIONS("a", "b", "a"), QUESTIONS("a", "b", "c")},
        {QUESTIONS("a", "b", "b"), QUESTIONS("a", "b", "c")},
        {"'type':'drill','kinds':['pause']", "'type':'drill','kinds':['pause'],'maxAge':'1d'"},
        {"'type':'replicated','sites':['a','b','c']", "'type':'replicated','sites':['a','b']"},
        {"'type':'signature','keys':['ci','stranger']", "'type':'signature','keys':['ci','qa']",
         "stranger"},
        {"'type':'signature','keys':['ci','registry']",
         "'type':'vulnerabilities','max':{'high':0},'signers':['ci','registry']", "registry"},
        {"'type':'vulnerabilities','max':{'high':0,'low':-1}",
         "'type':'vulnerabilities','max':{'high':0,'low':0}", "low"},
        {HOOK("https://gates.example/a b"), HOOK("https://gates.example/a!b")},
        {HOOK("https://gates.example/a\\r\\nb"), HOOK("http://gates.example/a%0Ab")},
        {HOOK("https://gates.example/\\u007f"), HOOK("https://gates.example/~")},
        {HOOK("https://gates.example/\\u00e4"), HOOK("https://gates.example/a")},
        {HOOK("https://me:secret@gates.example"), HOOK("https://gates.example/me@home")},
        {FOR_KINDS("'chart','application/vnd.oci.image.config.v1+json'"),
         FOR_KINDS("'chart','image'")},
        {FOR_KINDS("'application/vnd.docker.container.image.v1+json'"),
         FOR_KINDS("'application/vnd.docker.plugin.v1+json'")},
        {FOR_KINDS("'application/vnd.docker.distribution.manifest.v2+json'"),
         FOR_KINDS("'application/vnd.wasm.config.v0+json'")},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct parsed refused = expect_parse(rows[i].invalid, ERROR_INVALID);

        (void)expect_parse(rows[i].valid, OK);
        if (rows[i].named != NULL) {
            query_expect_named(refused.why.text, rows[i].named);
        }
    }
}

/* A list in the settings of a gate. Its entries may have a number between two texts. */
struct list {
    const char *members, *before, *after;
    unsigned min, max;
};

static void expect_length(const struct list *list, unsigned n, enum error error)
{
    struct buffer text = fixture_command();
    char *members;

    buffer_print(&text, "%s:[", list->members);
    for (unsigned i = 0; i < n; i++) {
        buffer_print(&text, "%s%s", i > 0 ? "," : "", list->before);
        if (list->after != NULL) {
            buffer_print(&text, "%u%s", i, list->after);
        }
    }
    buffer_print(&text, "]");
    members = bytes_to_string(buffer_view(&text));
    (void)expect_parse(members, error);
    free(members);
    buffer_release(&text);
}

static void test_lists__have_a_least_and_a_greatest_length(void **)
{
    static const struct list lists[] = {
        {"'type':'any','gates'", "{'type':'soak','min':'1h','id':'g", "'}", 2, GATE_PARTS_MAX},
        {"'type':'attestation','predicateType':'t','conditions'", "{'pointer':'/a','value':", "}",
         0, 16},
        {"'type':'base-image','bases'", "'base/", "'", 1, 16},
        {"'type':'checklist','questions'", "{'id':'q", "'}", 1, 32},
        {"'type':'drill','maxAge':'1d','kinds'", "'pause'", NULL, 1, 16},
        {"'type':'replicated','sites'", "'site", "'", 1, 2},
        {"'type':'sbom','denyPackages'", "{'purl':'pkg:npm/", "'}", 0, 64},
        {"'type':'window','deny':[{'days':['sun']}],'allow'", "{'days':['mon']}", NULL, 1, 16},
        {"'type':'window','allow':[{'days':['mon']}],'deny'", "{'days':['sun']}", NULL, 1, 16},
    };

    for (const struct list *list = lists; list < lists + COUNT(lists); list++) {
        if (list->min > 0) {
            expect_length(list, list->min - 1, ERROR_INVALID);
        }
        expect_length(list, list->min, OK);
        expect_length(list, list->max, OK);
        expect_length(list, list->max + 1, ERROR_INVALID);
    }
}

static void test_evidence_gates__need_a_pipeline_with_keys(void **)
{
    assert_int_equal(parse_at(LEVEL_10, "{}", "'type':'signature'").error, ERROR_INVALID);
    assert_int_equal(parse_at(LEVEL_10, PIPELINE, "'type':'signature'").error, OK);
}

static void test_drill__newer_kinds_need_their_level(void **)
{
    static const char old[] = "'type':'drill','maxAge':'1d','kinds':['handover','pause']";
    static const char new[] = "'type':'drill','maxAge':'1d','kinds':['zone','pause']";

    assert_int_equal(parse_at(LEVEL_7, PIPELINE, old).error, OK);
    assert_int_equal(parse_at(LEVEL_7, PIPELINE, new).error, ERROR_INVALID);
    assert_int_equal(parse_at(LEVEL_8, PIPELINE, old).level, 0);
    assert_int_equal(parse_at(LEVEL_8, PIPELINE, new).level, LEVEL_8);
}

static void test_types__need_no_higher_level_than_the_program_announces(void **)
{
#define X(name) assert_true(gate_kind_##name.level <= gate_kinds_level());
    GATE_KIND_LIST(X)
#undef X
}

/* --- what a stage's gates are about ----------------------------------------------------------- */

#define SIZE      "{'id':'size','type':'size','maxImage':'1MB'}"
#define SOAK      "{'id':'soak','type':'soak','min':'1h'}"
#define AGE       "{'id':'age','type':'age','minAge':'1h'}"
#define SCAN      "{'id':'scan','type':'vulnerabilities','max':{'high':0}}"
#define SIGNED    "{'id':'signed','type':'signature'}"
#define WINDOW    "{'id':'window','type':'window','deny':[{'days':['sun']}]}"
#define PEOPLE    "{'id':'people','type':'approvals','rules':[{'users':['alice']}]}"
#define NOBODY(n) "{'id':'nobody" #n "','type':'approvals','rules':[{'users':['ghost']}]}"
#define ANY(a, b) "{'id':'any','type':'any','gates':[" a "," b "]}"

static void put_gates(struct catalog_fixture *fixture, const char *gates)
{
    char *json = quoted_text(gates);

    assert_int_equal(evidence_guard(fixture, KEYS, json), OK);
    free(json);
}

static void test_stage__has_what_any_gate_or_part_has(void **state)
{
    static const struct {
        const char *gates;
        bool waits, scans, reads_evidence; /* The third is about the last gate. */
    } rows[] = {
        {SIZE "," WINDOW, false, false, false},
        {SIZE "," SOAK, true, false, false},
        {SIZE "," AGE, true, false, false},
        {SIZE "," SCAN, false, true, true},
        {WINDOW "," ANY(SIZE, PEOPLE), false, false, false},
        {WINDOW "," ANY(SIZE, AGE), true, false, false},
        {WINDOW "," ANY(SIZE, SCAN), false, true, true},
        {ANY(SIGNED, SIZE), false, false, true},
    };
    struct catalog_fixture *fixture = *state;

    (void)query_push(fixture, (struct query_manifest){"web", .tag = "1.0"});
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct stage *stage;
        struct query_plan plan;

        put_gates(fixture, rows[i].gates);
        query_open(fixture, (struct query){.kind = KIND_PROMOTE}, &plan);
        stage = plan.input.stage;
        if (stage_has_time_gate(stage) != rows[i].waits ||
            stage_has_scan_gate(stage) != rows[i].scans ||
            gate_is_about_evidence(&stage->gates[stage->n_gates - 1]) != rows[i].reads_evidence) {
            fail_msg("%s", rows[i].gates);
        }
        query_close(&plan);
    }
}

/* A withdrawal brings no content. A gate "any" would pass it by a part that is about content. */
static void test_withdrawal__meets_only_gates_that_are_not_about_content(void **state)
{
    static const struct {
        const char *gate, *id;
        bool applies;
    } rows[] = {
        {PEOPLE, "people", true},
        {WINDOW, "window", true},
        {SIZE, "size", false},
        {SIGNED, "signed", false},
        {ANY(PEOPLE, WINDOW), "any", true},
        {ANY(PEOPLE, SIZE), "any", false},
        {ANY(SIZE, PEOPLE), "any", false},
    };
    const struct promotion withdrawal = {.kind = text_of(promotion_kind_name(KIND_ROLLBACK)),
                                         .n_leaving = 1};
    struct catalog_fixture *fixture = *state;

    (void)query_push(fixture, (struct query_manifest){"web", .tag = "1.0"});
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct query_plan plan;
        char document[1024];

        /* By default, only approvals would apply. */
        snprintf(document, sizeof document,
                 "{'keys':{'ci':{'pem':'x'," ALL_GRANTS "}},"
                 "'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},"
                 "{'name':'prod','repos':'prod/shop/*','write':'promotion-only','from':'dev',"
                 "'gates':[%s],'rollback':{'gates':['%s']}}]}",
                 rows[i].gate, rows[i].id);
        assert_int_equal(query_pipeline(fixture, "shop", document), OK);
        query_open(fixture, (struct query){.kind = KIND_PROMOTE}, &plan);
        assert_true(
            gate_applies(plan.input.txn, plan.input.stage, plan.input.gate, plan.input.promotion));
        if (gate_applies(plan.input.txn, plan.input.stage, plan.input.gate, &withdrawal) !=
            rows[i].applies) {
            fail_msg("%s", rows[i].gate);
        }
        query_close(&plan);
    }
}

static void test_any__lacks_people_only_if_each_part_does(void **state)
{
    static const struct {
        const char *gate;
        size_t n_shortfalls;
    } rows[] = {
        {ANY(NOBODY(1), NOBODY(2)), 1},
        {ANY(NOBODY(1), PEOPLE), 0},
        {ANY(PEOPLE, NOBODY(1)), 0},
        {ANY(NOBODY(1), SOAK), 0},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_txn txn;
        json_t *shortfalls;

        put_gates(fixture, rows[i].gate);
        catalog_read(fixture->catalog, &txn);
        shortfalls = shortfalls_find(&txn);
        catalog_read_end(&txn);
        if (json_array_size(shortfalls) != rows[i].n_shortfalls) {
            fail_msg("%s has %zu shortfalls", rows[i].gate, json_array_size(shortfalls));
        }
        json_decref(shortfalls);
    }
}

/* --- outcomes --------------------------------------------------------------------------------- */

static void test_results__pass_unless_pending_or_failed(void **)
{
    assert_true(gate_result_passes(GATE_PASS));
    assert_true(gate_result_passes(GATE_WARN));
    assert_true(gate_result_passes(GATE_OVERRIDDEN));
    assert_false(gate_result_passes(GATE_PENDING));
    assert_false(gate_result_passes(GATE_FAIL));
}

static void test_outcome__cites_each_piece_once_up_to_its_limit(void **)
{
    struct gate_outcome outcome = {.n_evidence = 0};

    for (size_t n = 1; n <= GATE_EVIDENCE_MAX + 1; n++) {
        const struct digest piece = digest_of_text((char[]){(char)('a' + n), '\0'});

        gate_cite(&outcome, &piece);
        gate_cite(&outcome, &piece);
        assert_int_equal(outcome.n_evidence, n < GATE_EVIDENCE_MAX ? n : GATE_EVIDENCE_MAX);
        assert_int_equal(digest_equal(&outcome.evidence[outcome.n_evidence - 1], &piece),
                         n <= GATE_EVIDENCE_MAX);
    }
}

/* Commits store the texts, so all members must cut them at the same byte. */
static void test_outcome__is_cut_as_older_members_do_below_level_7(void **)
{
    for (unsigned level = LEVEL_6; level <= LEVEL_7; level++) {
        struct gate_outcome outcome = {.result = GATE_FAIL};
        struct catalog_fixture fixture;
        struct catalog_txn txn;

        memset(outcome.text, 'a', 500);
        memset(outcome.next, 'a', 500);
        shop_open_at(&fixture, level);
        catalog_read(fixture.catalog, &txn);
        former_sentences_write(&txn, 0, outcome.text, outcome.next);
        catalog_read_end(&txn);
        fixture_release(&fixture);
        assert_int_equal(strlen(outcome.text), level == LEVEL_7 ? 500 : 399);
        assert_int_equal(strlen(outcome.next), level == LEVEL_7 ? 500 : 299);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings__that_cannot_work_are_refused),
        cmocka_unit_test(test_lists__have_a_least_and_a_greatest_length),
        cmocka_unit_test(test_evidence_gates__need_a_pipeline_with_keys),
        cmocka_unit_test(test_drill__newer_kinds_need_their_level),
        cmocka_unit_test(test_types__need_no_higher_level_than_the_program_announces),
        SHOP_TEST(test_stage__has_what_any_gate_or_part_has),
        SHOP_TEST(test_withdrawal__meets_only_gates_that_are_not_about_content),
        SHOP_TEST(test_any__lacks_people_only_if_each_part_does),
        cmocka_unit_test(test_results__pass_unless_pending_or_failed),
        cmocka_unit_test(test_outcome__cites_each_piece_once_up_to_its_limit),
        cmocka_unit_test(test_outcome__is_cut_as_older_members_do_below_level_7),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
