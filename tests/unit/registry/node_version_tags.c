/* Which tags are shown as versions, and which as channels. */

#include "node/api/version_tags.h"

#include "base/json.h"
#include "promotion/releases/releases.h"
#include "tests/lib/promotion_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define REPOSITORY      "apps/web"

/* Push an image under these tags, separated by spaces. wanted: "" for none. */
static void expect_version(struct catalog_fixture *fixture, const char *tags, const char *wanted)
{
    struct digest image = {};
    struct catalog_txn txn;
    char copy[100], *rest = copy;
    json_t *version;

    snprintf(copy, sizeof copy, "%s", tags);
    while (rest != NULL) {
        image = fixture_image(fixture, REPOSITORY, tags, strsep(&rest, " "));
    }
    catalog_read(fixture->catalog, &txn);
    version = image_version_json(&(struct tags_view){&txn, NULL, text_of(REPOSITORY)}, &image);
    catalog_read_end(&txn);
    assert_string_equal(json_is_null(version) ? "" : json_string_value(version), wanted);
    json_decref(version);
}

static void test_version__is_the_tag_that_says_most(void **state)
{
    expect_version(*state, "1 1.4 1.4.2 1.4.2-rc.1 latest sha-12ab", "1.4.2");
    expect_version(*state, "latest v2.0.0", "v2.0.0");
    expect_version(*state, "3 3.1 build-7", "3.1");
    expect_version(*state, "3 build-8", "build-8"); /* 3 has moved: it is a channel. */
    expect_version(*state, "latest stable", "");
}

static void expect_channels(struct catalog_fixture *fixture, const struct stage *stage,
                            const struct digest *only, const char *wanted)
{
    struct catalog_txn txn;
    const struct tags_view in = {&txn, NULL, text_of(REPOSITORY)};
    struct releases releases;
    json_t *channels, *channel;
    struct buffer text;
    size_t i;

    catalog_read(fixture->catalog, &txn);
    releases_open(&txn, stage, in.repository, &ENVIRONMENT_NOW, &releases);
    channels = only != NULL ? image_channels_json(&in, stage, only)
                            : repository_channels_json(&in, &releases);
    releases_close(&releases);
    catalog_read_end(&txn);
    buffer_init(&text, 1024);
    json_array_foreach(channels, i, channel)
    {
        buffer_print(&text, "%s=%s ", json_member_string(channel, "tag"),
                     json_member_string(channel, "version"));
    }
    assert_string_equal(buffer_string(&text), wanted);
    buffer_release(&text);
    json_decref(channels);
}

static void test_channels__are_declared_or_found_among_many_versions(void **state)
{
    struct catalog_fixture *fixture = *state;
    json_t *declared = json_pack("[s, s, s]", "v1", "stable", "unused");
    const struct stage stage = {.channels = declared};
    struct digest newest;
    char tag[32];

    for (int i = 0; i < 100; i++) {
        snprintf(tag, sizeof tag, "v1.%d.0", i);
        newest = fixture_image(fixture, REPOSITORY, tag, tag);
    }
    (void)fixture_image(fixture, REPOSITORY, "v1.3.0", "stable");
    (void)fixture_image(fixture, REPOSITORY, "v1.99.0", "weekly");
    (void)fixture_image(fixture, REPOSITORY, "v1.98.0", "v1");
    expect_channels(fixture, NULL, NULL, "stable=v1.3.0 weekly=v1.99.0 ");
    expect_channels(fixture, NULL, &newest, "weekly=v1.99.0 ");
    expect_channels(fixture, &stage, NULL, "v1=v1.98.0 stable=v1.3.0 ");
    json_decref(declared);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_version__is_the_tag_that_says_most),
        SHOP_TEST(test_channels__are_declared_or_found_among_many_versions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
