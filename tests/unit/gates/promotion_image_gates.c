#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/promotion_fixture.h"

/* Gates about where an image comes from: base-image, and the topLevelOnly of shape. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
constexpr int LAYERS_MAX = 8;
/* As of something that is attached to another image. */
#define ATTACHMENT "sha256-e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855.sbom"

/* A manifest with these layers ("a", "b", ..), under a tag unless that is NULL. */
static struct digest push(struct catalog_fixture *fixture, const char *repository, const char *name,
                          const char *layers, const char *tag)
{
    struct manifest_put put = fixture_put_of(repository, name);
    struct reference references[LAYERS_MAX];
    struct bytes tag_name = text_of(tag != NULL ? tag : "");
    size_t i;

    for (i = 0; layers[i] != '\0'; i++) {
        char content[2] = {layers[i], '\0'};

        assert_int_equal(fixture_blob(fixture, repository, content), OK);
        references[i] = (struct reference){
            .kind = REFERENCE_LAYER, .digest = digest_of_text(content), .size = 1};
    }
    put.references = references;
    put.n_references = i;
    put.tags = &tag_name;
    put.n_tags = tag != NULL;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static void guard(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(shop_gate(fixture, gate), OK);
}

/* The code of the refusal, "" when it was committed. */
static const char *attempt(struct catalog_fixture *fixture, const struct digest *digest)
{
    char memory[PROMOTION_ID_SIZE + 1], name[16];
    struct promotion_request_item item = {.source = text_of("dev/shop/web"), .root = *digest};
    struct promotion_request request = {
        .pipeline = text_of("shop"), .to = text_of("prod"), .items = &item, .n_items = 1};
    struct digest hash = digest_of_text("x");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    static struct shop_result result;

    snprintf(name, sizeof name, "%u", (unsigned)fixture->index);
    request.reason = text_of(name); /* So that it repeats no blocked request. */
    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &hash);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    result = shop_commit(fixture, name);
    return result.code;
}

static void test_base_image__is_proved_by_the_layers(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest good, other, bare, late;

    (void)push(fixture, "base/debian", "debian", "ab", "12");
    good = push(fixture, "dev/shop/web", "good", "abc", "1.0");
    other = push(fixture, "dev/shop/web", "other", "acb", "2.0");
    bare = push(fixture, "dev/shop/web", "bare", "a", "3.0");
    guard(fixture, "\"type\":\"base-image\",\"bases\":[\"base/debian:12\"],\"maxAge\":\"7d\"");
    assert_string_equal(attempt(fixture, &good), "");
    assert_string_equal(attempt(fixture, &other), "BASE_UNKNOWN");
    assert_string_equal(attempt(fixture, &bare), "BASE_UNKNOWN");
    /* A new base: for a while the old one will do. */
    (void)push(fixture, "base/debian", "debian again", "xy", "12");
    late = push(fixture, "dev/shop/web", "late", "abd", "4.0");
    fixture->time_ms += 6 * 24 * HOUR_MS;
    assert_string_equal(attempt(fixture, &late), "");
    fixture->time_ms += 2 * 24 * HOUR_MS;
    late = push(fixture, "dev/shop/web", "too late", "abe", "5.0");
    assert_string_equal(attempt(fixture, &late), "BASE_OUTDATED");
    guard(fixture, "\"type\":\"base-image\",\"bases\":[\"base/debian\",\"base/none\"]");
    assert_string_equal(attempt(fixture, &late), "");
    /* What is attached to a base is none. */
    (void)push(fixture, "base/debian", "attached", "c", ATTACHMENT);
    late = push(fixture, "dev/shop/web", "odd", "ca", "6.0");
    assert_string_equal(attempt(fixture, &late), "BASE_UNKNOWN");
}

static void push_index(struct catalog_fixture *fixture, const char *name,
                       const struct digest *child)
{
    struct manifest_put put = fixture_put_of("dev/shop/web", name);
    struct reference reference = {.kind = REFERENCE_MANIFEST, .digest = *child, .size = 5};

    put.media_type = text_of(INDEX_TYPE);
    put.references = &reference;
    put.n_references = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
}

static void test_base_image__attestations_need_no_base(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct reference children[2] = {
        {.kind = REFERENCE_MANIFEST, .size = 5, .platform = "linux/amd64"},
        {.kind = REFERENCE_MANIFEST, .size = 5, .platform = "unknown/unknown"}};

    (void)push(fixture, "base/debian", "debian", "ab", "12");
    children[0].digest = push(fixture, "dev/shop/web", "image", "abc", NULL);
    children[1].digest = push(fixture, "dev/shop/web", "attestation", "x", NULL);
    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 2;
    assert_int_equal(fixture_put(fixture, &put), OK);
    guard(fixture, "\"type\":\"base-image\",\"bases\":[\"base/debian:12\"]");
    assert_string_equal(attempt(fixture, &put.digest), "");
    assert_string_equal(attempt(fixture, &children[1].digest), "BASE_UNKNOWN");
}

/* A part of an index is one that was never anything else: who may push cannot turn another's image
 * into one by naming it. */
static void test_shape__an_index_of_a_stranger_blocks_nobody(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest part = push(fixture, "dev/shop/web", "part", "a", NULL);
    struct digest own = push(fixture, "dev/shop/web", "own", "b", "1.0");
    struct digest moved = push(fixture, "dev/shop/web", "moved", "c", "latest");
    struct digest attached = push(fixture, "dev/shop/web", "attached", "e", ATTACHMENT);

    (void)push(fixture, "dev/shop/web", "newer", "d", "latest");
    push_index(fixture, "index", &part);
    push_index(fixture, "other index", &attached);
    push_index(fixture, "trap", &own);
    push_index(fixture, "other trap", &moved);
    guard(fixture, "\"type\":\"shape\",\"topLevelOnly\":true");
    assert_string_equal(attempt(fixture, &part), "NOT_TOP_LEVEL");
    assert_string_equal(attempt(fixture, &attached), "NOT_TOP_LEVEL");
    (void)push(fixture, "dev/shop/web", "attached next", "f", ATTACHMENT);
    assert_string_equal(attempt(fixture, &attached), "NOT_TOP_LEVEL");
    assert_string_equal(attempt(fixture, &own), "");
    assert_string_equal(attempt(fixture, &moved), "");
}

/* Approve, attach something, commit: the code of the refusal, and whether it came along. */
static const char *attach_late(struct catalog_fixture *fixture, const char *name, const char *rule,
                               bool *is_there)
{
    struct digest image, late;
    static struct shop_result result;
    char document[1024];

    snprintf(document, sizeof document,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\"%s,\"gates\":[{\"id\":\"g\",\"type\":\"approvals\","
             "\"rules\":[{\"users\":[\"bob\"],\"min\":1}]}]}]}",
             rule);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
    image = fixture_image(fixture, "dev/shop/web", name, name);
    assert_int_equal(shop_create(fixture, name, "prod", "dev/shop/web", name).status, OK);
    assert_int_equal(shop_decide(fixture, "bob", name, true).status, OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", rule, &image, &late), OK);
    result = shop_commit(fixture, name);
    *is_there = shop_has_manifest(fixture, "prod/shop/web", &late);
    return result.code;
}

static void test_late_referrers__are_planned_again_or_included(void **state)
{
    struct catalog_fixture *fixture = *state;
    bool is_there;

    assert_string_equal(attach_late(fixture, "A", "", &is_there), "CLOSURE_CHANGED");
    assert_false(is_there);
    assert_string_equal(attach_late(fixture, "B", ",\"lateReferrers\":\"include\"", &is_there), "");
    assert_true(is_there);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_base_image__is_proved_by_the_layers),
        SHOP_TEST(test_base_image__attestations_need_no_base),
        SHOP_TEST(test_shape__an_index_of_a_stranger_blocks_nobody),
        SHOP_TEST(test_late_referrers__are_planned_again_or_included),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
