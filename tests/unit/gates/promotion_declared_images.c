/* Retention keeps the images that the charts of their stage declare. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/retention/protection.h"
#include "store/catalog/content/artifact_kind.h"
#include "tests/lib/promotion_fixture.h"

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

static void test_declared_images__stay_while_their_chart_is_in_the_stage(void **state)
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

    (void)state;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_declared_images__stay_while_their_chart_is_in_the_stage),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
