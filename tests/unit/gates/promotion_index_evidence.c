#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/gates/gates.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/finding_fixture.h"

/* Evidence about an index: attached to it, to the images in it, or put into it by BuildKit. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define SPDX            "https://spdx.dev/Document"
#define PACKAGES(license)                                                                          \
    "{\"format\":\"spdx\",\"packages\":[\"a@1\"],\"licenses\":{\"" license "\":\"a\"}}"

/* An index "1.0" of two images and of what BuildKit says about the first. */
struct images {
    struct digest index, amd, arm, kit;
};

/* annotations: of the descriptor of BuildKit's; the first %s is the digest that it is about. */
static struct images push(struct catalog_fixture *fixture, const char *annotations)
{
    struct images images = {.amd = fixture_image(fixture, "dev/shop/web", "amd", "amd"),
                            .arm = fixture_image(fixture, "dev/shop/web", "arm", "arm"),
                            .kit = fixture_image(fixture, "dev/shop/web", "kit", "kit")};
    struct reference children[] = {{REFERENCE_MANIFEST, images.amd, 5, false, "linux/amd64"},
                                   {REFERENCE_MANIFEST, images.arm, 5, false, "linux/arm64"},
                                   {REFERENCE_MANIFEST, images.kit, 5, false, "unknown/unknown"}};
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct bytes tag = text_of("1.0");
    char digest[DIGEST_TEXT_MAX], text[400];

    digest_format(&images.amd, digest);
    snprintf(text, sizeof text, "{%s\"vnd.docker.reference.digest\":\"%s\",%s}", annotations,
             digest, "\"vnd.docker.reference.type\":\"attestation-manifest\"");
    children[2].note = reference_note(text_of(text));
    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 3;
    put.tags = &tag;
    put.n_tags = 1;
    images.index = put.digest;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return images;
}

/* What was found in BuildKit's attestation about an image: an SBOM, or nothing. */
static void look_at_kit(struct catalog_fixture *fixture, const struct images *images,
                        const struct digest *image, bool is_about_it)
{
    struct found found = {.predicate_type = is_about_it ? SPDX : "https://other",
                          .details = PACKAGES("AGPL-3.0-only"),
                          .is_unsigned = is_about_it,
                          .claims_type = true};
    struct digest trust = evidence_trust(fixture);

    assert_int_equal(evidence_record(fixture, image, &images->kit, &trust, &found), OK);
}

static void test_buildkit__an_sbom_in_the_index_is_seen(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct images images;

    guard(fixture, GATE("sbom", ""));
    images = push(fixture, "");
    assert_string_equal(evidence_ask(fixture, "g").code, "EVIDENCE_UNVERIFIED");
    look_at_kit(fixture, &images, &images.amd, true);
    look_at_kit(fixture, &images, &images.arm, false);
    ASSERT_GATE(fixture, GATE_FAIL, "SBOM_MISSING");
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "it is not signed"));
    guard(fixture, GATE("sbom", ",\"signed\":false"));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "linux/arm64"));
    ASSERT_GATE(fixture, GATE_FAIL, "SBOM_MISSING");
    attach(fixture, "arm sbom", &images.arm, "ci", SPDX, PACKAGES("MIT"));
    ASSERT_GATE(fixture, GATE_PASS, "");
    guard(fixture, GATE("sbom", ",\"signed\":false,\"denyLicenses\":[\"AGPL-3.0-only\"]"));
    ASSERT_GATE(fixture, GATE_FAIL, "LICENSE_DENIED");
}

/* Docker's official images have annotations of their own there. */
static void test_buildkit__an_sbom_with_other_annotations_is_seen(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct images images;

    guard(fixture, GATE("sbom", ",\"signed\":false"));
    images = push(fixture, "\"com.docker.official-images.bashbrew.arch\":\"amd64\",");
    look_at_kit(fixture, &images, &images.amd, true);
    assert_string_equal(evidence_ask(fixture, "g").code, "EVIDENCE_UNVERIFIED");
}

static void test_index__evidence_about_all_images_is_about_it(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct images images;

    guard(fixture, GATE("attestation", ",\"predicateType\":\"x\""));
    images = push(fixture, "");
    look_at_kit(fixture, &images, &images.amd, true);
    look_at_kit(fixture, &images, &images.arm, true);
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
    attach(fixture, "one", &images.amd, "ci", "x", "{\"predicate\":{}}");
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "linux/arm64"));
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
    attach(fixture, "two", &images.arm, "ci", "x", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    guard(fixture, GATE("signature", ""));
    attach(fixture, "three", &images.amd, "ci", "", "{}");
    attach(fixture, "four", &images.arm, "ci", "", "{}");
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "attached to an image of the index"));
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    guard(fixture, GATE("sbom", ",\"perPlatform\":true"));
    assert_null(strstr(evidence_ask(fixture, "g").text, "attached to the index"));
    attach(fixture, "five", &images.index, "ci", SPDX, PACKAGES("MIT"));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "attached to the index"));
    ASSERT_GATE(fixture, GATE_FAIL, "SBOM_MISSING");
}

static void test_index__what_one_image_has_is_denied(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct images images;

    guard(fixture, GATE("sbom", ",\"perPlatform\":false,\"denyLicenses\":[\"AGPL-3.0-only\"]"));
    images = push(fixture, "");
    look_at_kit(fixture, &images, &images.amd, true);
    look_at_kit(fixture, &images, &images.arm, false);
    attach(fixture, "whole", &images.index, "ci", SPDX, PACKAGES("MIT"));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "one", &images.arm, "ci", SPDX, PACKAGES("AGPL-3.0-only"));
    ASSERT_GATE(fixture, GATE_FAIL, "LICENSE_DENIED");
}

static void test_patterns__in_types_and_annotations(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;

    guard(fixture, GATE("attestation", ",\"predicateType\":\"https://x/*\""));
    image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    attach(fixture, "one", &image, "ci", "https://y/v1", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
    attach(fixture, "two", &image, "ci", "https://x/v1", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    guard(fixture, GATE("signature", ",\"annotations\":{\"team\":\"re*\"}"));
    attach(fixture, "three", &image, "ci", "", "{\"annotations\":{\"team\":\"blue\"}}");
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    attach(fixture, "four", &image, "ci", "", "{\"annotations\":{\"team\":\"red\"}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_sbom__in_another_form_is_named(void **state)
{
    struct found found = {.predicate_type = "text/spdx", .details = "{}", .is_unsigned = true};
    struct catalog_fixture *fixture = *state;
    struct digest image;

    guard(fixture, GATE("sbom", ",\"signed\":false,\"formats\":[\"cyclonedx\"]"));
    image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    evidence_attach(fixture, "one", &image, &found);
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "an SBOM is missing; "));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "neither SPDX 2 nor CycloneDX"));
    image = fixture_image(fixture, "dev/shop/web", "other", "1.0");
    attach(fixture, "two", &image, "ci", SPDX, PACKAGES("MIT"));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "none of the formats"));
    ASSERT_GATE(fixture, GATE_FAIL, "SBOM_MISSING");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_buildkit__an_sbom_in_the_index_is_seen),
        SHOP_TEST(test_buildkit__an_sbom_with_other_annotations_is_seen),
        SHOP_TEST(test_index__evidence_about_all_images_is_about_it),
        SHOP_TEST(test_index__what_one_image_has_is_denied),
        SHOP_TEST(test_patterns__in_types_and_annotations),
        SHOP_TEST(test_sbom__in_another_form_is_named),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
