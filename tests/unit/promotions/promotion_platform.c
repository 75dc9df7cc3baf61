/* Platforms in their spellings. The cases are those of containerd's normalisation. */

#include "base/text/platform.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

/* Each row is one platform. */
static const char *const spellings[][6] = {
    {"linux/amd64", "linux/amd64/v1", "linux/x86_64", "linux/x86-64/v1", "Linux/AMD64"},
    {"linux/amd64/v2", "linux/x86_64/V2"},
    {"linux/arm64", "linux/arm64/v8", "linux/arm64/8", "linux/arm64/v8.0", "linux/aarch64"},
    {"linux/arm64/v8.2"},
    {"linux/arm64/v9", "linux/arm64/9", "linux/arm64/9.0", "linux/aarch64/v9.0"},
    {"linux/arm", "linux/arm/v7", "linux/arm/7", "linux/armhf"},
    {"linux/arm/v6", "linux/arm/6", "linux/armel"},
    {"linux/arm/v5", "linux/arm/5"},
    {"linux/arm/v8", "linux/arm/8"},
    {"linux/386", "linux/i386", "linux/i386/any"},
    {"darwin/arm64", "macOS/arm64/v8"},
    {"windows/amd64"},
    {"linux/s390x"},
    {"linux"},
    {""},
};

static void test_platform__equals_its_spellings_and_nothing_else(void **)
{
    const size_t n = sizeof spellings / sizeof spellings[0];

    for (size_t row = 0; row < n * n; row++) {
        for (const char *const *a = spellings[row / n]; *a != NULL; a++) {
            for (const char *const *b = spellings[row % n]; *b != NULL; b++) {
                if (platform_same(text_of(*a), text_of(*b)) != (row / n == row % n)) {
                    fail_msg("\"%s\" and \"%s\"", *a, *b);
                }
            }
        }
    }
}

static bool includes(const char *wanted, const char *platform)
{
    return platform_includes(platform_read(text_of(wanted)), platform_read(text_of(platform)));
}

static void test_platform__without_a_variant_includes_all(void **)
{
    assert_true(includes("linux/arm", "linux/arm/v6"));
    assert_true(includes("linux/x86_64", "linux/amd64/v3"));
    assert_true(includes("linux/arm64/v8", "linux/arm64"));
    assert_true(includes("linux/arm/v7", "linux/arm"));
    assert_false(includes("linux/arm64/v8", "linux/arm64/v9"));
    assert_false(includes("linux/armhf", "linux/arm/v6"));
    assert_false(includes("linux/arm", "linux/arm64"));
}

/* The code of a shape gate with exactly these platforms, for an index of arm64/v8 and arm. */
static void assert_shape(unsigned level, const char *required, const char *code)
{
    const struct reference children[] = {
        {REFERENCE_MANIFEST, digest_of_text("a"), 1, false, "linux/arm64/v8"},
        {REFERENCE_MANIFEST, digest_of_text("b"), 1, false, "linux/arm"}};
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct bytes tag = text_of("1.0");
    struct catalog_fixture fixture;
    struct shop_result result;
    char gate[256];

    shop_open_at(&fixture, level);
    (void)fixture_image(&fixture, "dev/shop/web", "a", NULL);
    (void)fixture_image(&fixture, "dev/shop/web", "b", NULL);
    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 2;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    snprintf(gate, sizeof gate,
             "\"type\":\"shape\",\"platforms\":{\"require\":[%s],\"exact\":true}", required);
    assert_int_equal(shop_gate(&fixture, gate), OK);
    assert_int_equal(shop_create(&fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    result = shop_commit(&fixture, "A");
    assert_string_equal(result.code, code);
    fixture_release(&fixture);
}

static void test_platform__in_a_shape_gate(void **)
{
    assert_shape(SHOP_LEVEL_OWN, "\"linux/arm64\",\"linux/arm/v7\"", "");
    assert_shape(SHOP_LEVEL_OWN, "\"linux/arm64\",\"linux/aarch64\",\"linux/arm\"", "");
    assert_shape(SHOP_LEVEL_OWN, "\"linux/arm64\",\"linux/arm/v6\"", "PLATFORM_MISSING");
    assert_shape(SHOP_LEVEL_OWN, "\"linux/arm64\"", "PLATFORM_DENIED");
    assert_shape(LEVEL_7 - 1, "\"linux/arm64\",\"linux/arm\"", "PLATFORM_MISSING");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_platform__equals_its_spellings_and_nothing_else),
        cmocka_unit_test(test_platform__without_a_variant_includes_all),
        cmocka_unit_test(test_platform__in_a_shape_gate),
    };

    return cmocka_run_group_tests_name("promotion/platform", tests, NULL, NULL);
}
