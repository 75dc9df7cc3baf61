/* The gate "replicated" with sites. */

#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/site_fixture.h"

#define WEB "dev/shop/web"
constexpr int STANDBY = 9;

static enum error put_gate(struct catalog_fixture *fixture, const char *members)
{
    char pipeline[512];

    snprintf(pipeline, sizeof pipeline,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[{\"id\":\"g\",\"type\":\"replicated\",%s}]}]}",
             members);
    return shop_pipeline(fixture, "shop", pipeline);
}

/* The code of a promotion of a new image, of whose three digests the standby member has so many. */
static const char *gate_says(struct catalog_fixture *fixture, const char *members, size_t n_there)
{
    static struct shop_result result;
    struct digest digest, lacking[3];
    struct blob_record blob;
    struct catalog_txn txn;
    char name[16];
    size_t n = 0;
    uint64_t since_ms = fixture->time_ms;

    snprintf(name, sizeof name, "%u", (unsigned)fixture->index);
    assert_int_equal(put_gate(fixture, members), OK);
    (void)fixture_image(fixture, WEB, name, name);
    catalog_read(fixture->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &(struct digest){}) {
        if (blob.created_ms > since_ms && n < 3) {
            lacking[n++] = digest;
        }
    }
    catalog_read_end(&txn);
    assert_int_equal(n, 3);
    for (size_t i = 0; i < n_there && i < n; i++) {
        site_hold(fixture, STANDBY, &lacking[i], true);
    }
    assert_int_equal(shop_create(fixture, name, "prod", WEB, name).status, OK);
    result = shop_commit(fixture, name);
    return result.code;
}

static void test_site_gate__needs_every_file_at_the_site(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_string_equal(gate_says(fixture, "\"sites\":[\"dr\"]", 0), "SITE_BEHIND");
    assert_int_equal(site_create(fixture, "dr", 0), OK);
    assert_string_equal(gate_says(fixture, "\"sites\":\"all\"", 0), "");
    site_join(fixture, STANDBY, (struct label_change){.site = "dr"});
    assert_string_equal(gate_says(fixture, "\"sites\":\"all\"", 2), "SITE_BEHIND");
    assert_string_equal(gate_says(fixture, "\"sites\":\"all\"", 3), "");
    assert_string_equal(gate_says(fixture, "\"sites\":[\"dr\"],\"nodes\":2", 3), "SITE_BEHIND");
    assert_string_equal(gate_says(fixture, "\"sites\":[\"dr\"],\"verify\":\"rehash\"", 3),
                        "REPLICAS_UNPROVEN");
    /* Two copies in the active site and one in the standby site are not three. */
    assert_string_equal(gate_says(fixture, "\"nodes\":3", 3), "REPLICAS_MISSING");
    assert_int_equal(put_gate(fixture, "\"sites\":[]"), ERROR_INVALID);
    assert_int_equal(put_gate(fixture, "\"sites\":[\"all\"]"), ERROR_INVALID);
    assert_int_equal(put_gate(fixture, "\"sites\":[7]"), ERROR_INVALID);
}

static void store_prod_as(struct catalog_fixture *fixture, enum content_store store)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_settings_put(&command, &id, text_of("admin"), text_of("prod/shop/web"),
                         &(struct replication_setting){3, 2, store});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void add_bucket_and_standby_site(struct catalog_fixture *fixture)
{
    const struct bucket_record bucket = {text_of("images"), text_of("a"), text_of("http://[::1]:9"),
                                         text_of("eu"), .keep_deleted_ms = 24 * HOUR_MS};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_bucket_put(&command, &id, text_of("admin"), &bucket, false);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(site_create(fixture, "dr", 0), OK);
    site_join(fixture, STANDBY, (struct label_change){.site = "dr"});
}

static void test_site_gate__fails_for_a_target_that_is_only_in_the_bucket(void **state)
{
    struct catalog_fixture *fixture = *state;

    add_bucket_and_standby_site(fixture);
    store_prod_as(fixture, STORE_BUCKET);
    assert_string_equal(gate_says(fixture, "\"sites\":[\"dr\"]", 3), "SITE_KEEPS_NO_COPY");
    assert_string_equal(gate_says(fixture, "\"sites\":[\"main\"]", 3), "");
    store_prod_as(fixture, STORE_BOTH);
    assert_string_equal(gate_says(fixture, "\"sites\":[\"dr\"]", 3), "");
}

static void copy_to_standby(struct catalog_fixture *fixture, const char *manifest)
{
    const char *const contents[] = {manifest, "config", "a"};

    for (size_t i = 0; i < sizeof contents / sizeof contents[0]; i++) {
        const struct digest digest = digest_of_text(contents[i]);

        site_hold(fixture, STANDBY, &digest, true);
    }
}

static void test_site_gate__checks_the_store_of_each_target_at_each_site(void **state)
{
    static const char *const gates[] = {"'type':'replicated','sites':['main','dr']",
                                        "'type':'replicated','sites':['dr','main']"};
    static const struct query releases[] = {{{"dev/shop/api:1.0", WEB ":1.0"}},
                                            {{WEB ":1.0", "dev/shop/api:1.0"}}};
    struct catalog_fixture *fixture = *state;

    add_bucket_and_standby_site(fixture);
    (void)query_push(fixture, (struct query_manifest){"image", WEB, "1.0"});
    (void)query_push(fixture, (struct query_manifest){"image", "dev/shop/api", "1.0"});
    copy_to_standby(fixture, "image");
    for (size_t i = 0; i < 4; i++) {
        struct gate_outcome outcome;

        query_guard(fixture, gates[i / 2]);
        store_prod_as(fixture, STORE_BOTH);
        query_expect_code(gates[i / 2], query_decide(fixture, releases[i % 2]), "");
        store_prod_as(fixture, STORE_BUCKET);
        outcome = query_decide(fixture, releases[i % 2]);
        query_expect_code(gates[i / 2], outcome, "SITE_KEEPS_NO_COPY");
        query_expect_named(outcome.text, "prod/shop/web");
    }
}

static void test_site_gate__a_rollback_waits_for_each_site_that_has_nodes(void **state)
{
    static const char *const gates[] = {"'type':'replicated','sites':['main','dr']",
                                        "'type':'replicated','sites':['gone','dr']"};
    const struct query rollback = {{"prod/shop/web:1.0+stable"}, KIND_ROLLBACK};
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, "'type':'replicated','nodes':2");
    (void)query_push(fixture, (struct query_manifest){"good", WEB, "1.0"});
    (void)query_push(fixture, (struct query_manifest){"bad", WEB, "2.0"});
    query_promote(fixture, (struct query){{WEB ":1.0+stable"}});
    query_promote(fixture, (struct query){{WEB ":2.0+stable"}});
    add_bucket_and_standby_site(fixture);
    for (size_t i = 0; i < 2; i++) {
        query_guard(fixture, gates[i]);
        query_expect(gates[i], query_decide(fixture, rollback), GATE_PENDING, "SITE_BEHIND");
    }
    copy_to_standby(fixture, "good");
    query_expect_code("with copies", query_decide(fixture, rollback), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_site_gate__needs_every_file_at_the_site, shop_setup,
                                        shop_teardown),
        cmocka_unit_test_setup_teardown(
            test_site_gate__fails_for_a_target_that_is_only_in_the_bucket, shop_setup,
            shop_teardown),
        cmocka_unit_test_setup_teardown(
            test_site_gate__checks_the_store_of_each_target_at_each_site, shop_setup,
            shop_teardown),
        cmocka_unit_test_setup_teardown(
            test_site_gate__a_rollback_waits_for_each_site_that_has_nodes, shop_setup,
            shop_teardown),
    };

    return cmocka_run_group_tests_name("promotion/site_gate", tests, NULL, NULL);
}
