#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evidence/evidence.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/presence.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_fixture.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/registry_scan_fixture.h"

/* The gate chart-images. promotion_gate_evidence.c has the charts whose list cannot be read. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define TYPE            "\"type\":\"chart-images\""
#define TITLE           "\"org.opencontainers.image.title\":\"shop\""
#define MISSING         "CHART_IMAGE_MISSING"
#define FOREIGN         "CHART_IMAGE_FOREIGN"

/* Pushes a chart and promotes it, together with dev/shop/web:with unless that is NULL. Returns the
 * code of the refusal, or "" after a commit. */
static const char *promote_chart(struct catalog_fixture *fixture, const char *annotations,
                                 const char *with)
{
    static struct shop_result result;
    char memory[PROMOTION_ID_SIZE + 1], name[16];
    struct promotion_request_item items[] = {
        {.source = text_of("dev/shop/chart")},
        {.source = text_of("dev/shop/web"), .tag = text_of(with != NULL ? with : "")}};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("prod"),
                                        .items = items,
                                        .n_items = with != NULL ? 2 : 1};
    struct buffer command = fixture_command();
    struct manifest_put put;
    struct command_id id;

    snprintf(name, sizeof name, "%u", (unsigned)fixture->index);
    put = fixture_put_of("dev/shop/chart", name);
    put.artifact_type = text_of(ARTIFACT_CHART);
    put.annotations = text_of(annotations);
    assert_int_equal(fixture_put(fixture, &put), OK);
    items[0].root = put.digest;
    id = fixture_id(fixture);
    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &put.digest);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    result = shop_commit(fixture, name);
    return result.code;
}

/* The chart declares one image: the reference, with the digest appended unless that is NULL. */
static const char *declare(struct catalog_fixture *fixture, const char *reference,
                           const struct digest *digest, const char *with)
{
    char annotations[512], text[DIGEST_TEXT_MAX] = "";

    if (digest != NULL) {
        digest_format(digest, text);
    }
    snprintf(annotations, sizeof annotations, "{\"helm.sh/images\":\"- image: %s%s%s\"}", reference,
             digest != NULL ? "@" : "", text);
    return promote_chart(fixture, annotations, with);
}

static void test_chart_images__references_map_to_the_target_stage(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest one = runnable_image(fixture, "dev/shop/web", "one", "1.0"), attached;
    struct digest two = runnable_image(fixture, "dev/shop/web", "two", "2.0");

    assert_int_equal(shop_attach(fixture, "dev/shop/web", "attached", &one, &attached), OK);
    assert_int_equal(shop_gate(fixture, TYPE ",\"registries\":[\"r.example:5000\"],"
                                             "\"appliesTo\":[\"chart\"]"),
                     OK);
    assert_string_equal(declare(fixture, "dev/shop/web:1.0", NULL, NULL), MISSING);
    assert_string_equal(declare(fixture, "dev/shop/web:1.0", NULL, "2.0"), MISSING);
    assert_string_equal(declare(fixture, "dev/shop/api:1.0", NULL, "1.0"), MISSING);
    assert_string_equal(declare(fixture, "dev/shop/web", &two, "1.0"), MISSING);
    assert_string_equal(declare(fixture, "dev/shop/web:1.0", NULL, "1.0"), "");
    assert_string_equal(declare(fixture, "r.example:5000/prod/shop/web:1.0", NULL, NULL), "");
    assert_string_equal(declare(fixture, "r.example/prod/shop/web:1.0", NULL, NULL), FOREIGN);
    assert_string_equal(declare(fixture, "prod/shop/web", NULL, NULL), MISSING);
    assert_string_equal(declare(fixture, "prod/shop/web:other", &one, NULL), "");
    assert_string_equal(declare(fixture, "prod/shop/web:1.0", &two, NULL), MISSING);
    assert_true(shop_has_manifest(fixture, "prod/shop/web", &attached));
    assert_string_equal(declare(fixture, "prod/shop/web", &attached, NULL), MISSING);
    assert_string_equal(declare(fixture, "prod/shop/web", &two, "2.0"), "");
}

static void test_chart_images__other_images_need_a_pattern(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_gate(fixture, TYPE ",\"registries\":[\"r.example\"],\"external\":"
                                             "[\"docker.io/library/redis\",\"r.example/**\"]"),
                     OK);
    assert_string_equal(declare(fixture, "redis:7", NULL, NULL), "");
    assert_string_equal(declare(fixture, "docker.io/redis", NULL, NULL), "");
    assert_string_equal(declare(fixture, "bitnami/redis", NULL, NULL), FOREIGN);
    assert_string_equal(declare(fixture, "r.example/hub/nginx", NULL, NULL), "");
    assert_string_equal(declare(fixture, "r.example/dev/shop/web:1", NULL, NULL), MISSING);
    assert_string_equal(promote_chart(fixture,
                                      "{\"artifacthub.io/images\":\"- image: redis\","
                                      "\"images\":\"- image: dev/shop/web\\n- image: nginx\"}",
                                      NULL),
                        FOREIGN);
}

static void test_chart_images__a_chart_without_images_needs_a_setting(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_gate(fixture, TYPE), OK);
    assert_string_equal(promote_chart(fixture, "{" TITLE "}", NULL), "CHART_IMAGES_UNDECLARED");
    assert_string_equal(promote_chart(fixture, "{" TITLE ",\"images\":\"[]\"}", NULL),
                        "CHART_IMAGES_UNDECLARED");
    assert_int_equal(shop_gate(fixture, TYPE ",\"allowEmpty\":true"), OK);
    assert_string_equal(promote_chart(fixture, "{" TITLE "}", NULL), "");
    assert_string_equal(promote_chart(fixture, "{" TITLE ",\"images\":\"web\"}", NULL),
                        "CHART_IMAGES_UNREADABLE");
}

static void test_chart_images__invalid_settings_are_refused(void **state)
{
    static const char *const gates[] = {
        TYPE ",\"registries\":[\"https://r.example\"]", TYPE ",\"registries\":[\"registry\"]",
        TYPE ",\"external\":[\"redis\"]", TYPE ",\"external\":[\"bitnami/*\"]",
        TYPE ",\"external\":[\"docker.io/library/redis:7\"]"};
    struct catalog_fixture older;

    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        assert_int_equal(shop_gate(*state, gates[i]), ERROR_INVALID);
    }
    shop_open_at(&older, LEVEL_7);
    assert_int_equal(shop_gate(&older, TYPE), ERROR_INVALID);
    fixture_release(&older);
}

/* beyond: the answer with too few reads. */
static void read_long_history(struct catalog_fixture *fixture, enum presence beyond)
{
    struct digest one = runnable_image(fixture, "dev/shop/web", "one", "1.0");
    static const struct stage without_rules = {.name = "dev"};
    size_t enough = 100, too_few = 10;
    struct catalog_txn txn;
    char tag[16];

    for (int i = 0; i < 20; i++) {
        snprintf(tag, sizeof tag, "2.%d", i);
        (void)runnable_image(fixture, "dev/shop/web", tag, tag);
    }
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(presence_find(&txn, &without_rules, text_of("dev/shop/web"), &one, &enough),
                     PRESENCE_IN_STAGE);
    assert_int_equal(presence_find(&txn, &without_rules, text_of("dev/shop/web"), &one, &too_few),
                     beyond);
    catalog_read_end(&txn);
}

static void test_chart_images__a_long_history_is_not_read_to_its_end(void **state)
{
    struct catalog_fixture older;

    read_long_history(*state, PRESENCE_IN_STAGE); /* Withdrawals have records of their own. */
    shop_open_at(&older, LEVEL_8);
    read_long_history(&older, PRESENCE_UNREAD);
    fixture_release(&older);
}

/* --- whole outcomes --------------------------------------------------------------------------- */

#define CHART        "dev/shop/chart"
#define FOR_CHARTS   "'type':'chart-images','external':['docker.io/library/*']"
#define LIST(images) "{" TITLE ",'images':'" images "'}"
#define PUSH(...)    query_push(fixture, (struct query_manifest){__VA_ARGS__})
#define UNREADABLE   "CHART_IMAGES_UNREADABLE"
#define INCOMPLETE   "CHART_IMAGES_INCOMPLETE"

static const struct query only_chart = {{CHART ":1.0"}};

/* Without an archive, it has no subcharts. */
static void push_chart(struct catalog_fixture *fixture, const char *name, const char *annotations)
{
    (void)PUSH(name, CHART, "1.0", annotations, .layers = "", .config_type = ARTIFACT_CHART);
}

static void test_chart_images__reports_a_failure_or_else_the_first_missing_image(void **state)
{
    static const struct {
        const char *annotations;
        enum gate_result result;
        const char *code, *named[2];
    } rows[] = {
        {LIST("- image: dev/shop/a\\n- image: dev/shop/b"),
         GATE_PENDING,
         MISSING,
         {"dev/shop/a", "2"}},
        {LIST("- image: other/a\\n- image: dev/shop/b"), GATE_FAIL, FOREIGN, {"other/a"}},
        {LIST("- image: dev/shop/b\\n- image: other/a"), GATE_FAIL, FOREIGN, {"other/a"}},
        {"{'helm.sh/images':'- image: a\\n- b'}", GATE_FAIL, UNREADABLE, {"helm.sh/images", "2"}},
        {LIST("- image: a\\n- image: b\\n- image: c"), GATE_PASS, "", {"3"}},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, FOR_CHARTS);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct gate_outcome outcome;

        push_chart(fixture, rows[i].annotations, rows[i].annotations);
        outcome = query_decide(fixture, only_chart);
        query_expect(rows[i].annotations, outcome, rows[i].result, rows[i].code);
        for (size_t k = 0; k < 2 && rows[i].named[k] != NULL; k++) {
            query_expect_named(outcome.text, rows[i].named[k]);
        }
    }
}

static void test_chart_images__a_promotion_without_a_chart_is_not_checked(void **state)
{
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, FOR_CHARTS);
    (void)PUSH("web", .tag = "1.0");
    query_expect("an image", query_web(fixture), GATE_PASS, "NOT_APPLICABLE");
}

static void test_chart_images__any_tag_of_the_same_promotion_counts(void **state)
{
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, FOR_CHARTS);
    (void)PUSH("web", .tag = "1.0");
    push_chart(fixture, "chart", LIST("- image: dev/shop/web:stable"));
    query_expect("another tag",
                 query_decide(fixture, (struct query){{CHART ":1.0", QUERY_WEB ":1.0+edge"}}),
                 GATE_PENDING, MISSING);
    query_expect_code(
        "the second tag",
        query_decide(fixture, (struct query){{CHART ":1.0", QUERY_WEB ":1.0+stable"}}), "");
}

/* Prod has the image 1.0, which the chart declares. */
static struct digest release_declared_image(struct catalog_fixture *fixture)
{
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, FOR_CHARTS);
    query_promote(fixture, (struct query){{QUERY_WEB ":1.0"}});
    push_chart(fixture, "chart", LIST("- image: dev/shop/web:1.0"));
    query_expect_code("the image is in prod", query_decide(fixture, only_chart), "");
    return image;
}

static void test_chart_images__waits_for_a_withdrawn_image_unless_it_returns(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = release_declared_image(fixture);
    struct gate_outcome outcome;

    query_withdraw(fixture, "prod", &image);
    outcome = query_decide(fixture, only_chart);
    query_expect("withdrawn", outcome, GATE_PENDING, MISSING);
    query_expect_named(outcome.text, "was withdrawn in stage");
    (void)PUSH("web", .tag = "1.1");
    query_expect_code("it returns with another tag",
                      query_decide(fixture, (struct query){{CHART ":1.0", QUERY_WEB ":1.1"}}), "");
}

static void test_chart_images__waits_until_the_quarantine_of_an_image_ends(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct hold hold = {.kind = HOLD_QUARANTINE, .digest = digest_of_text("another layer")};
    struct gate_outcome outcome;

    (void)release_declared_image(fixture);
    assert_int_equal(shop_put_hold(fixture, "H1", hold), OK);
    query_expect_code("another digest", query_decide(fixture, only_chart), "");
    hold.digest = digest_of_text("a");
    hold.until_ms = fixture->time_ms + HOUR_MS;
    assert_int_equal(shop_put_hold(fixture, "H2", hold), OK);
    outcome = query_decide(fixture, only_chart);
    query_expect("its layer", outcome, GATE_PENDING, MISSING);
    assert_int_equal(outcome.ready_ms, hold.until_ms);
    fixture->time_ms = hold.until_ms;
    query_expect_code("afterwards", query_decide(fixture, only_chart), "");
}

static void record_subcharts(struct catalog_fixture *fixture, const struct digest *chart,
                             const char *description)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char *json = quoted_text(description);

    command_subcharts_record(&command, &id, text_of("caisson"), text_of("shop"), chart,
                             text_of(json), EVIDENCE_VERIFIER_REVISION);
    free(json);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

#define SUBCHARTS(a, b) "{'subcharts':[" a "," b "]}"
#define DECLARES(image) "{'name':'db','annotations':{'images':'- image: " image "'}}"
#define SILENT          "{'name':'silent'}"
#define ALLOW_EMPTY     FOR_CHARTS ",'allowEmpty':true"

static void test_chart_images__subcharts_declare_their_images_too(void **state)
{
    static const struct {
        const char *name, *gate, *description;
        enum gate_result result;
        const char *code, *named;
    } rows[] = {
        {"none", FOR_CHARTS, "{'subcharts':[]}", GATE_PASS, "", "1"},
        {"not read yet", FOR_CHARTS, NULL, GATE_PENDING, "CHART_NOT_READ", CHART},
        {"a damaged archive", ALLOW_EMPTY, "{'error':'damaged'}", GATE_FAIL, INCOMPLETE, CHART},
        {"both are complete", FOR_CHARTS, SUBCHARTS(DECLARES("a"), DECLARES("b")), GATE_PASS, "",
         "3"},
        {"the first has a foreign image", FOR_CHARTS, SUBCHARTS(DECLARES("other/a"), DECLARES("b")),
         GATE_FAIL, FOREIGN, "other/a"},
        {"the last has a missing image", FOR_CHARTS,
         SUBCHARTS(DECLARES("a"), DECLARES("dev/shop/b")), GATE_PENDING, MISSING, "dev/shop/b"},
        {"the last declares none", FOR_CHARTS, SUBCHARTS(DECLARES("a"), SILENT), GATE_FAIL,
         INCOMPLETE, "silent"},
        {"they need not declare any", ALLOW_EMPTY, SUBCHARTS(SILENT, SILENT), GATE_PASS, "", "2"},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct digest chart =
            PUSH(rows[i].name, CHART, "1.0", LIST("- image: redis"), .config_type = ARTIFACT_CHART);
        struct gate_outcome outcome;

        query_guard(fixture, rows[i].gate);
        if (rows[i].description != NULL) {
            record_subcharts(fixture, &chart, rows[i].description);
        }
        outcome = query_decide(fixture, only_chart);
        query_expect(rows[i].name, outcome, rows[i].result, rows[i].code);
        query_expect_named(outcome.text, rows[i].named);
    }
}

static void push_chart_with_images(struct catalog_fixture *fixture, const char *name, size_t n)
{
    char annotations[1024] = "{'images':'";
    size_t used = strlen(annotations);

    for (size_t i = 0; i < n; i++) {
        used += (size_t)snprintf(annotations + used, sizeof annotations - used, "- image: a\\n");
    }
    snprintf(annotations + used, sizeof annotations - used, "'}");
    push_chart(fixture, name, annotations);
}

static void test_chart_images__reads_up_to_200_charts_and_10000_images(void **state)
{
    static const struct {
        const char *name, *code;
        struct query_entry charts[2];
    } rows[] = {
        {"both limits", "", {{"50 images", .repeats = 199, .varies = true}}},
        {"one image more",
         UNREADABLE,
         {{"50 images", .repeats = 198, .varies = true}, {"51 images"}}},
        {"one chart more", UNREADABLE, {{"1 image", .repeats = 200, .varies = true}}},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, FOR_CHARTS);
    push_chart_with_images(fixture, "1 image", 1);
    push_chart_with_images(fixture, "50 images", 50);
    push_chart_with_images(fixture, "51 images", 51);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)PUSH(rows[i].name, CHART, "1.0", .entries = {rows[i].charts[0], rows[i].charts[1]});
        query_expect_code(rows[i].name, query_decide(fixture, only_chart), rows[i].code);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_chart_images__references_map_to_the_target_stage),
        SHOP_TEST(test_chart_images__other_images_need_a_pattern),
        SHOP_TEST(test_chart_images__a_chart_without_images_needs_a_setting),
        SHOP_TEST(test_chart_images__invalid_settings_are_refused),
        SHOP_TEST(test_chart_images__a_long_history_is_not_read_to_its_end),
        SHOP_TEST(test_chart_images__reports_a_failure_or_else_the_first_missing_image),
        SHOP_TEST(test_chart_images__a_promotion_without_a_chart_is_not_checked),
        SHOP_TEST(test_chart_images__any_tag_of_the_same_promotion_counts),
        SHOP_TEST(test_chart_images__waits_for_a_withdrawn_image_unless_it_returns),
        SHOP_TEST(test_chart_images__waits_until_the_quarantine_of_an_image_ends),
        SHOP_TEST(test_chart_images__subcharts_declare_their_images_too),
        SHOP_TEST(test_chart_images__reads_up_to_200_charts_and_10000_images),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
