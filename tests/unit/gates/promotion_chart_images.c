#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/presence.h"
#include "store/catalog/content/artifact_kind.h"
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_chart_images__references_map_to_the_target_stage),
        SHOP_TEST(test_chart_images__other_images_need_a_pattern),
        SHOP_TEST(test_chart_images__a_chart_without_images_needs_a_setting),
        SHOP_TEST(test_chart_images__invalid_settings_are_refused),
        SHOP_TEST(test_chart_images__a_long_history_is_not_read_to_its_end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
