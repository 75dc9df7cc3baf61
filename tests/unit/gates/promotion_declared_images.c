/* Retention keeps the images that the charts of their stage declare. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/retention/protection.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/release_story.h"

#include <stdio.h>

#define WEB   "dev/shop/web"
#define CHART "dev/shop/chart"
#define PIPELINE                                                                                   \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"tags\":{\"keepRevisions\":1}}]}"

static void promote(struct catalog_fixture *fixture, const char *repository, const char *tag)
{
    char name[16];

    snprintf(name, sizeof name, "%uA", (unsigned)fixture->index);
    assert_int_equal(shop_create(fixture, name, "prod", repository, tag).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
}

static void push_chart(struct catalog_fixture *fixture, const char *image)
{
    struct manifest_put put = fixture_put_of(CHART, "chart");
    struct bytes tag = text_of("0.1.0");
    char annotations[256];

    snprintf(annotations, sizeof annotations, "{\"images\":\"- image: %s\"}", image);
    put.artifact_type = text_of(ARTIFACT_CHART);
    put.annotations = text_of(annotations);
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
}

static bool is_kept(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct protection protection;
    enum keep_reason reason;
    struct catalog_txn txn;
    struct reason why;

    catalog_read(fixture->catalog, &txn);
    protection_open(&txn, text_of("prod/shop/web"), fixture->time_ms, &protection);
    reason = protection_find(&protection, text_of("1.0.0"), digest, &why);
    protection_close(&protection);
    catalog_read_end(&txn);
    return reason != KEEP_REASON_NONE;
}

static void test_declared_images__stay_while_their_chart_is_in_the_stage(void **)
{
    static const struct {
        const char *image; /* The digest of 1.0.0 is appended if it ends in "@". */
        bool is_promoted, is_kept;
        unsigned level;
    } rows[] = {
        {"prod/shop/web:1.0.0", true, true},
        {"registry.example/dev/shop/web:1.0.0", true, true},
        {"prod/shop/web:other@", true, true},
        {"prod/shop/web:1.0.0", false, false},
        {"prod/shop/web:1.0.1", true, false},
        {"prod/shop/web-api:1.0.0", true, false},
        {"prod/shop/web:1.0.0", true, false, LEVEL_8},
    };
    static const char *const versions[] = {"1.0.0", "1.0.1", "1.0.2", "1.0.3"};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char image[200], text[DIGEST_TEXT_MAX];
        struct catalog_fixture fixture;
        struct digest first;

        shop_open_at(&fixture, rows[i].level);
        assert_int_equal(shop_pipeline(&fixture, "shop", PIPELINE), OK);
        for (size_t k = 0; k < sizeof versions / sizeof versions[0]; k++) {
            (void)fixture_image(&fixture, WEB, versions[k], versions[k]);
            promote(&fixture, WEB, versions[k]);
        }
        assert_int_equal(shop_tag(&fixture, WEB, "1.0.0", &first), OK);
        digest_format(&first, text);
        snprintf(image, sizeof image, "%s%s", rows[i].image,
                 strchr(rows[i].image, '@') != NULL ? text : "");
        push_chart(&fixture, image);
        if (rows[i].is_promoted) {
            promote(&fixture, CHART, "0.1.0");
        }
        if (is_kept(&fixture, &first) != rows[i].is_kept) {
            fail_msg("row %zu", i);
        }
        fixture_release(&fixture);
    }
}

/* --- the limits of the search ----------------------------------------------------------------- */

/* In these stories, only a chart can keep the image "a" of web. */
#define REPLACED  "=open, ^a/1.0.0, ^c/1.0.1, ^b/1.1.0"
#define KEEPS_ONE ",\"tags\":{\"keepRevisions\":1}"

/* A chart that declares the image, and has this many bytes of other annotations. */
static void put_large_chart(struct story *story, const char *image, int padding)
{
    struct manifest_put put = fixture_put_of("test/shop/chart", "chart");
    struct buffer annotations = fixture_command();

    buffer_print(&annotations, "{\"images\":\"- image: %s\"%*s}", image, padding, "");
    put.artifact_type = text_of(ARTIFACT_CHART);
    put.annotations = buffer_view(&annotations);
    assert_int_equal(fixture_put(&story->fixture, &put), OK);
    buffer_release(&annotations);
}

static enum keep_reason reason_once_closed(struct story *story)
{
    struct protection protection;
    enum keep_reason reason;
    struct catalog_txn txn;

    story_play(story, "=close");
    catalog_read(story->fixture.catalog, &txn);
    protection_open(&txn, release_repository("test"), story->fixture.time_ms, &protection);
    reason = protection_find(&protection, text_of("1.0.0"), story->digests, NULL);
    protection_close(&protection);
    catalog_read_end(&txn);
    return reason;
}

static void test_declared_images__are_all_images_if_the_charts_are_too_large(void **)
{
    static const struct {
        const char *name, *image;
        int padding;
        const char *tags;
        enum keep_reason reason;
    } rows[] = {
        {"the fourth tag is a chart", "test/shop/web:1.0.0", 0, "^chart:x/a{3}, ^chart:chart/b{1}",
         KEEP_REASON_STAGE},
        {"the fifth tag is a chart", "test/shop/web:1.0.0", 0, "^chart:x/a{4}, ^chart:chart/b{1}",
         KEEP_REASON_NONE},
        {"charts within the limit", "test/shop/web:1.1.0", 256000, "^chart:chart/b{49}",
         KEEP_REASON_NONE},
        {"charts beyond the limit", "test/shop/web:1.1.0", 256000, "^chart:chart/b{50}",
         KEEP_REASON_HOLD},
        {"charts of another service", "test/shop/api:1.1.0", 256000, "^chart:chart/b{50}",
         KEEP_REASON_NONE},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct story *story = story_tell(KEEPS_ONE, REPLACED);

        put_large_chart(story, rows[i].image, rows[i].padding);
        story_play(story, rows[i].tags);
        if (reason_once_closed(story) != rows[i].reason) {
            fail_msg("%s", rows[i].name);
        }
        story_end(story);
    }
}

#define SIZE_GATE  "{\"id\":\"size\",\"type\":\"size\",\"maxImage\":\"1MB\"}"
#define SOAK_GATE  "{\"id\":\"soak\",\"type\":\"soak\",\"min\":\"1h\"}"
#define CHART_GATE "{\"id\":\"chart\",\"type\":\"chart-images\"}"
#define ANY(gates) "{\"id\":\"any\",\"type\":\"any\",\"gates\":[" gates "]}"
#define GATES(all) KEEPS_ONE ",\"gates\":[" all "]"

/* Each of these repositories counts as 6: itself, and the tags up to the fifth. */
static void fill_stage(struct catalog_fixture *fixture, unsigned n)
{
    const struct bytes tags[] = {text_of("a"), text_of("b"), text_of("c"), text_of("d"),
                                 text_of("e")};
    char repository[32];

    for (unsigned i = 1; i <= n; i++) {
        struct manifest_put put;

        snprintf(repository, sizeof repository, "test/shop/s%u", i);
        put = fixture_put_of(repository, "image");
        put.tags = tags;
        put.n_tags = sizeof tags / sizeof tags[0];
        fixture->is_followed = i < n;
        assert_int_equal(fixture_put(fixture, &put), OK);
    }
}

static void test_declared_images__are_all_images_of_a_large_stage_with_a_chart_gate(void **)
{
    static const struct {
        const char *name, *gates;
        enum keep_reason reason;
    } rows[] = {
        {"other gates", GATES(SIZE_GATE "," SOAK_GATE), KEEP_REASON_NONE},
        {"the first gate", GATES(CHART_GATE "," SIZE_GATE), KEEP_REASON_HOLD},
        {"the last gate", GATES(SIZE_GATE "," CHART_GATE), KEEP_REASON_HOLD},
        {"a part of the last gate", GATES(SIZE_GATE "," ANY(SOAK_GATE "," CHART_GATE)),
         KEEP_REASON_HOLD},
    };
    struct story *story = story_tell(KEEPS_ONE, REPLACED);

    fill_stage(&story->fixture, 50000 / 6 + 1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        story->settings = rows[i].gates;
        if (reason_once_closed(story) != rows[i].reason) {
            fail_msg("%s", rows[i].name);
        }
    }
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_declared_images__stay_while_their_chart_is_in_the_stage),
        cmocka_unit_test(test_declared_images__are_all_images_if_the_charts_are_too_large),
        cmocka_unit_test(test_declared_images__are_all_images_of_a_large_stage_with_a_chart_gate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
