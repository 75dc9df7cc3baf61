#include "promotion/evaluation/evidence_record.h"
#include "promotion/evidence/attached_layer.h"
#include "promotion/evidence/evidence.h"
#include "promotion/record/layer_forms.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/database_guard.h"
#include "store/catalog/scans/scanners.h"
#include "tests/lib/promotion_fixture.h"

/* Ways around the gates of a stage: attachments, the names below it, and a scanner's database. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define WEB             "dev/shop/web"

/* --- attachments ------------------------------------------------------------------------------ */

static void test_layer__is_a_text_only_if_nothing_can_unpack_it(void **)
{
    static const char *const texts[] = {"{\"critical\":{}}\n", "SPDXVersion: SPDX-2.3\r\n\tx",
                                        "\xef\xbb\xbf<bom/>"};
    static const char *const archives[] = {"\x1f\x8b\x08", "BZh91AY&SY",
                                           "\xfd"
                                           "7zXZ\x01",
                                           "\x28\xb5\x2f\xfd", "P*M\x18"};
    uint8_t block[513];
    unsigned sum = 0;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_true(attached_layer_is_text(text_of(texts[i])));
    }
    for (size_t i = 0; i < sizeof archives / sizeof archives[0]; i++) {
        assert_false(attached_layer_is_text(text_of(archives[i])));
    }
    /* A JSON string that is also a tar header. */
    memset(block, ' ', sizeof block);
    block[0] = block[511] = '"';
    assert_true(attached_layer_is_text(bytes_of(block, 512)));
    for (size_t i = 0; i < 512; i++) {
        sum += block[i];
    }
    block[148 + snprintf((char *)block + 148, 8, " %06o", sum)] = ' ';
    assert_false(attached_layer_is_text(bytes_of(block, 512)));
    block[149] = '1';
    assert_true(attached_layer_is_text(bytes_of(block, 512)));
    block[512] = '\f';
    assert_true(attached_layer_is_text(bytes_of(block, 513)));
    block[512] = '\0';
    assert_false(attached_layer_is_text(bytes_of(block, 513)));
    block[511] = '\x01';
    assert_false(attached_layer_is_text(bytes_of(block, 512)));
}

/* Attach a manifest with the layers "one" and "two", whose types are those of no image. config_type
 * NULL: it has the config of an image. */
static struct digest attach_two(struct catalog_fixture *fixture, const struct digest *subject,
                                const char *media_type, const char *config_type)
{
    struct reference parts[] = {
        {REFERENCE_LAYER, digest_of_text("one"), 3},
        {REFERENCE_LAYER, digest_of_text("two"), 3},
        {REFERENCE_CONFIG, digest_of_text("{}"), 2, .is_runnable = config_type == NULL}};
    struct manifest_put put = fixture_put_of(WEB, "attachment");

    assert_int_equal(fixture_blob(fixture, WEB, "one"), OK);
    assert_int_equal(fixture_blob(fixture, WEB, "two"), OK);
    assert_int_equal(fixture_blob(fixture, WEB, "{}"), OK);
    parts[2].note = config_type != NULL ? artifact_type_note(text_of(config_type)) : 0;
    put.media_type = text_of(media_type);
    put.artifact_type = text_of("application/x.signature");
    put.subject = *subject;
    put.references = parts;
    put.n_references = 3;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static void record_form(struct catalog_fixture *fixture, const char *content, bool is_text)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest layer = digest_of_text(content);

    command_layer_form_record(&command, &id, text_of("caisson"), text_of("shop"), &layer, is_text);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_attachment__with_an_image_config_moves_only_if_all_layers_are_texts(void **)
{
    static const char *const layers[] = {"one", "two"};

    for (size_t archive = 0; archive < 3; archive++) {
        struct catalog_fixture fixture;
        struct digest image, attachment;

        shop_open(&fixture);
        image = fixture_image(&fixture, WEB, "web", "1.0");
        attachment = attach_two(&fixture, &image, IMAGE_TYPE, NULL);
        assert_int_equal(shop_create(&fixture, "A", "test", WEB, "1.0").error, OK);
        for (size_t i = 0; i < 2; i++) {
            assert_string_equal(shop_commit(&fixture, "A").code,
                                archive < i ? "PLAN_IMPOSSIBLE" : "ATTACHMENT_UNREAD");
            record_form(&fixture, layers[i], i != archive);
        }
        assert_string_equal(shop_commit(&fixture, "A").code, archive < 2 ? "PLAN_IMPOSSIBLE" : "");
        assert_int_equal(shop_has_manifest(&fixture, "test/shop/web", &attachment), archive == 2);
        fixture_release(&fixture);
    }
}

static void test_layer__that_is_empty_or_too_large_waits_for_no_reading(void **state)
{
    static const struct {
        uint64_t size;
        enum layer_form form;
    } rows[] = {{0, LAYER_TEXT},
                {1, LAYER_UNREAD},
                {EVIDENCE_BLOB_MAX, LAYER_UNREAD},
                {EVIDENCE_BLOB_MAX + 1, LAYER_ARCHIVE}};
    struct catalog_fixture *fixture = *state;
    const struct digest layer = digest_of_text("one");

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_txn txn;
        enum layer_form form;

        catalog_read(fixture->catalog, &txn);
        form = layer_form_find(&txn, &layer, rows[i].size);
        catalog_read_end(&txn);
        assert_int_equal(form, rows[i].form);
    }
}

static void test_attachment__is_judged_by_what_takes_its_config(void **)
{
    static const struct {
        unsigned level;
        const char *media_type, *config_type;
        enum error request;
        const char *code;
    } rows[] = {
        {LEVEL_12, IMAGE_TYPE, "application/vnd.oci.empty.v1+json", OK, ""},
        {LEVEL_12, "application/vnd.docker.distribution.manifest.v2+json", "a/b", OK,
         "ATTACHMENT_UNREAD"},
        {LEVEL_12, IMAGE_TYPE, ARTIFACT_CHART, ERROR_INVALID},
        {LEVEL_12, IMAGE_TYPE, "application/vnd.wasm.config.v0+json", ERROR_INVALID},
        {LEVEL_12, IMAGE_TYPE, "application/vnd.cncf.flux.config.v1+json", ERROR_INVALID},
        {LEVEL_12, IMAGE_TYPE, ARTIFACT_DEPLOYABLE, ERROR_INVALID},
        {LEVEL_11, IMAGE_TYPE, ARTIFACT_DEPLOYABLE, OK, ""},
        {LEVEL_11, IMAGE_TYPE, ARTIFACT_CHART, OK, ""},
        {LEVEL_11, IMAGE_TYPE, NULL, OK, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_fixture fixture;
        struct digest image;

        shop_open_at(&fixture, rows[i].level);
        image = fixture_image(&fixture, WEB, "web", "1.0");
        (void)attach_two(&fixture, &image, rows[i].media_type, rows[i].config_type);
        assert_int_equal(shop_create(&fixture, "A", "test", WEB, "1.0").error, rows[i].request);
        if (rows[i].request == OK) {
            assert_string_equal(shop_commit(&fixture, "A").code, rows[i].code);
        }
        fixture_release(&fixture);
    }
}

static void test_refusal__names_four_attachments_and_counts_the_rest(void **)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f"};
    struct reference config = {REFERENCE_CONFIG, digest_of_text("{}"), 2,
                               .note = artifact_type_note(text_of(ARTIFACT_CHART))};
    char digests[6][DIGEST_TEXT_MAX];
    struct catalog_fixture fixture;
    struct digest image;

    shop_open(&fixture);
    image = fixture_image(&fixture, WEB, "web", "1.0");
    assert_int_equal(fixture_blob(&fixture, WEB, "{}"), OK);
    for (size_t n = 1; n <= 6; n++) {
        struct manifest_put put = fixture_put_of(WEB, names[n - 1]);
        const char *text = fixture.result.why.text;
        size_t n_named = 0;

        put.artifact_type = text_of(ARTIFACT_CHART);
        put.subject = image;
        put.references = &config;
        put.n_references = 1;
        assert_int_equal(fixture_put(&fixture, &put), OK);
        digest_format(&put.digest, digests[n - 1]);
        assert_int_equal(shop_create(&fixture, "A", "test", WEB, "1.0").error, ERROR_INVALID);
        for (size_t i = 0; i < n; i++) {
            n_named += strstr(text, digests[i]) != NULL;
        }
        assert_int_equal(n_named, n < 4 ? n : 4);
        assert_int_equal(strstr(text, "; the same goes for sha256:") != NULL, n > 1);
        assert_int_equal(strstr(text, " and 2 more") != NULL, n == 6);
    }
    fixture_release(&fixture);
}

/* --- names ------------------------------------------------------------------------------------ */

static enum error rename_to(struct catalog_fixture *fixture, const char *from, const char *to)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_repository_rename(&command, &id, text_of("admin"), text_of(from), text_of(to), HOUR_MS,
                              NULL);
    return fixture_apply(fixture, &command);
}

static void upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
}

static void test_names__below_a_gated_stage_get_no_content(void **state)
{
    static const char *const free_names[] = {"dev/shop/web/debug", "prod/shop",
                                             "prod/shopping/web/debug", "prod/shop/tools/debug"};
    struct catalog_fixture *fixture = *state;
    struct manifest_put put = fixture_put_of("test/shop/web/a/b", "empty");

    assert_int_equal(
        shop_pipeline(
            fixture, "tools",
            "{\"stages\":[{\"name\":\"dev\",\"repos\":\"prod/shop/tools/*\",\"write\":\"open\"},"
            "{\"name\":\"live\",\"repos\":\"live/"
            "*\",\"write\":\"promotion-only\",\"from\":\"dev\"}]}"),
        OK);
    assert_int_equal(fixture_blob(fixture, "prod/shop/web/debug", "a"), ERROR_DENIED);
    assert_int_equal(fixture_blob(fixture, "prod/shop/tools/debug/more", "a"), ERROR_DENIED);
    assert_int_equal(fixture_put(fixture, &put), ERROR_DENIED);
    for (size_t i = 0; i < sizeof free_names / sizeof free_names[0]; i++) {
        assert_int_equal(fixture_blob(fixture, free_names[i], "a"), OK);
    }
    assert_int_equal(rename_to(fixture, "prod/shop", "prod/shop/web/debug"), ERROR_DENIED);
}

static bool count_name(void *data, struct bytes, const struct stage_rule *)
{
    ++*(size_t *)data;
    return true;
}

static void test_names__that_exist_can_be_cleared_away_but_leave_no_alias(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct digest image;
    struct alias alias;
    size_t n = 0;

    shop_open_at(&fixture, LEVEL_11);
    image = fixture_image(&fixture, "prod/shop/web/debug", "debug", NULL);
    (void)fixture_image(&fixture, "prod/shop/web/moved", "moved", "1");
    (void)fixture_image(&fixture, "test/shop/web/stays", "stays", "1");
    upgrade(&fixture);
    assert_int_equal(fixture_blob(&fixture, "prod/shop/web/debug", "more"), ERROR_DENIED);
    assert_int_equal(fixture_delete_manifest(&fixture, "prod/shop/web/debug", &image), OK);
    assert_int_equal(rename_to(&fixture, "prod/shop/web/moved", "apps/moved"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_alias(&txn, text_of("prod/shop/web/moved"), &alias), ERROR_NOT_FOUND);
    reserved_names_in_use(&txn, count_name, &n);
    catalog_read_end(&txn);
    assert_int_equal(n, 2); /* The first still has its layers. */
    fixture_release(&fixture);
}

/* --- databases -------------------------------------------------------------------------------- */

static void add_scanner(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_scanner_put(&command, &id, text_of("admin"),
                        &(struct scanner_record){.name = text_of("trivy"),
                                                 .tool = SCANNER_TRIVY,
                                                 .key = text_of("key"),
                                                 .repositories = text_of("\x91\xa2**"),
                                                 .database = text_of("scan/db:2"),
                                                 .java_database = text_of("scan/java:1"),
                                                 .database_max_age_ms = HOUR_MS});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static unsigned actions_of(struct catalog_fixture *fixture, const char *user,
                           const char *repository)
{
    struct catalog_txn txn;
    struct rights rights;

    catalog_read(fixture->catalog, &txn);
    rights = subject_rights(&txn, text_of(user), text_of(repository));
    database_guard(&txn, text_of(user), text_of(repository), &rights);
    catalog_read_end(&txn);
    return rights_settle(&rights) & (ACTION_PULL | ACTION_PUSH | ACTIONS_UPLOAD | ACTION_DELETE);
}

static void test_database__is_written_only_by_administrators_and_exact_grants(void **)
{
    constexpr unsigned all = ACTION_PULL | ACTION_PUSH | ACTIONS_UPLOAD | ACTION_DELETE;
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    add_scanner(&fixture);
    shop_user(&fixture, "developer", "**", ACTION_PULL | ACTION_PUSH);
    shop_user(&fixture, "lead", "scan/**", ACTION_ADMIN);
    shop_user(&fixture, "nightly", "scan/db", ACTION_PULL | ACTION_PUSH);
    shop_user(&fixture, "root", "**", ACTION_ADMIN);
    assert_int_equal(actions_of(&fixture, "developer", "scan/db"), all);
    upgrade(&fixture);
    assert_int_equal(actions_of(&fixture, "developer", "scan/db"), ACTION_PULL);
    assert_int_equal(actions_of(&fixture, "developer", "scan/java"), ACTION_PULL);
    assert_int_equal(actions_of(&fixture, "developer", "scan/other"), all);
    assert_int_equal(actions_of(&fixture, "lead", "scan/db"), ACTION_PULL);
    assert_int_equal(actions_of(&fixture, "nightly", "scan/db"), all);
    assert_int_equal(actions_of(&fixture, "root", "scan/db"), all);
    (void)fixture_image(&fixture, "scan/java", "index", "1");
    assert_int_equal(rename_to(&fixture, "scan/java", "apps/java"), OK);
    assert_int_equal(actions_of(&fixture, "developer", "apps/java"), ACTION_PULL);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_layer__is_a_text_only_if_nothing_can_unpack_it),
        cmocka_unit_test(test_attachment__with_an_image_config_moves_only_if_all_layers_are_texts),
        SHOP_TEST(test_layer__that_is_empty_or_too_large_waits_for_no_reading),
        cmocka_unit_test(test_attachment__is_judged_by_what_takes_its_config),
        cmocka_unit_test(test_refusal__names_four_attachments_and_counts_the_rest),
        SHOP_TEST(test_names__below_a_gated_stage_get_no_content),
        cmocka_unit_test(test_names__that_exist_can_be_cleared_away_but_leave_no_alias),
        cmocka_unit_test(test_database__is_written_only_by_administrators_and_exact_grants),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
