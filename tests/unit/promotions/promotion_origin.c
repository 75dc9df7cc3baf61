#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/record/promotion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/promotion_fixture.h"

/* Where images come from: what jobs leave on what they push, the gate that asks for it, and who may
 * approve such an image. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define JOB(ref)                                                                                   \
    "{\"issuer\":\"github\",\"repository\":\"org/web\",\"repository_id\":\"456\",\"run\":\"7\","   \
    "\"commit\":\"c0ffee\",\"ref\":\"" ref "\",\"person\":\"bob\"}"
#define MAIN "refs/heads/main"
#define GATE                                                                                       \
    "\"type\":\"origin\",\"issuer\":\"github\",\"repository_id\":\"456\",\"ref\":\"refs/heads/"    \
    "main\""

/* As the command of a job. */
static void add_origin(struct buffer *command, const char *job)
{
    struct buffer origin;
    json_t *claims = NULL;

    buffer_init(&origin, ORIGIN_SIZE_MAX);
    assert_int_equal(json_parse(text_of(job), 10000, &claims, NULL), OK);
    origin_pack(&origin, claims, text_of("web-ci"));
    command_add_origin(command, buffer_view(&origin));
    buffer_release(&origin);
    json_decref(claims);
}

/* An image with one layer, or an index of one image. job: NULL: a person pushes it. */
static struct digest push(struct catalog_fixture *fixture, const char *name,
                          const struct digest *child, const char *job)
{
    struct manifest_put put = fixture_put_of("dev/shop/web", name);
    struct reference reference = {
        .kind = REFERENCE_LAYER, .digest = digest_of_text("l"), .size = 1};
    struct bytes tag = text_of(name);
    struct buffer command = fixture_command();
    struct command_id id;

    assert_int_equal(fixture_blob(fixture, "dev/shop/web", "l"), OK);
    if (child != NULL) {
        reference = (struct reference){
            .kind = REFERENCE_MANIFEST, .digest = *child, .size = 1, .platform = "linux/arm64"};
    }
    put.references = &reference;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    id = fixture_id(fixture);
    command_manifest_put(&command, &id, text_of(job != NULL ? "web-ci" : "eve"), &put);
    if (job != NULL) {
        add_origin(&command, job);
    }
    assert_int_equal(fixture_apply(fixture, &command), OK);
    return put.digest;
}

static struct shop_result attempt(struct catalog_fixture *fixture, const char *tag)
{
    char name[16];

    snprintf(name, sizeof name, "%u", (unsigned)fixture->index);
    assert_int_equal(shop_create_anew(fixture, name, "prod", "dev/shop/web", tag).status, OK);
    return shop_commit(fixture, name);
}

/* As JSON, "null" for none. */
static void origin_of(struct catalog_fixture *fixture, const char *repository,
                      const struct digest *digest, char text[1024])
{
    struct manifest_record record;
    struct catalog_txn txn;
    json_t *origin;
    char *json;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_manifest(&txn, text_of(repository), digest, &record), OK);
    origin = origin_json(record.origin);
    catalog_read_end(&txn);
    json = json_dumps(origin, JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);
    snprintf(text, 1024, "%s", json);
    free(json);
    json_decref(origin);
}

static void test_origin__without_any_field_takes_no_bytes(void **)
{
    struct buffer packed;

    buffer_init(&packed, ORIGIN_SIZE_MAX);
    origin_write(&packed, &(struct image_origin){});
    assert_int_equal(buffer_view(&packed).size, 0);
    buffer_release(&packed);
}

static void test_origin__is_refused_if_it_announces_another_number_of_fields(void **)
{
    for (size_t n = 0; n <= ORIGIN_FIELDS_MAX + 1; n++) {
        struct image_origin origin;
        struct buffer packed;

        buffer_init(&packed, ORIGIN_SIZE_MAX);
        pack_array(&packed, n);
        for (size_t i = 0; i < ORIGIN_PARTS; i++) {
            pack_text(&packed, "a");
        }
        assert_int_equal(origin_read(buffer_view(&packed), &origin) == OK, n == ORIGIN_PARTS);
        buffer_release(&packed);
    }
}

static void test_gate__asks_for_the_job(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;

    (void)push(fixture, "1", NULL, JOB(MAIN));
    (void)push(fixture, "2", NULL, JOB("refs/heads/mainly"));
    (void)push(fixture, "3", NULL, NULL);
    (void)push(fixture, "4", NULL, "{\"issuer\":\"github\",\"repository_id\":\"456\"}");
    assert_int_equal(shop_gate(fixture, GATE), OK);
    assert_string_equal(attempt(fixture, "1").code, "");
    result = attempt(fixture, "2");
    assert_string_equal(result.code, "ORIGIN_DENIED");
    assert_non_null(strstr(result.text, "ref of the job is refs/heads/mainly"));
    result = attempt(fixture, "3");
    assert_string_equal(result.code, "ORIGIN_MISSING");
    assert_non_null(strstr(result.text, "pushed by eve"));
    result = attempt(fixture, "4");
    assert_string_equal(result.code, "ORIGIN_DENIED");
    assert_non_null(strstr(result.text, "not known"));
    assert_int_equal(shop_gate(fixture, "\"type\":\"origin\",\"issuer\":\"gitlab\""), OK);
    assert_string_equal(attempt(fixture, "2").code, "ORIGIN_DENIED");
}

static void test_gate__asks_each_part_of_an_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest good = push(fixture, "good", NULL, JOB(MAIN));
    struct digest strange = push(fixture, "strange", NULL, NULL);
    struct shop_result result;

    (void)push(fixture, "1", &good, JOB(MAIN));
    (void)push(fixture, "2", &strange, JOB(MAIN));
    assert_int_equal(shop_gate(fixture, GATE), OK);
    assert_string_equal(attempt(fixture, "1").code, "");
    result = attempt(fixture, "2");
    assert_string_equal(result.code, "ORIGIN_MISSING");
    assert_non_null(strstr(result.text, "linux/arm64"));
}

static void test_gate__needs_an_issuer_and_the_level(void **state)
{
    struct catalog_fixture *fixture = *state, old = {};

    assert_int_equal(shop_gate(fixture, "\"type\":\"origin\",\"repository\":\"org/web\""),
                     ERROR_INVALID);
    shop_open_at(&old, LEVEL_3);
    assert_int_not_equal(shop_gate(&old, GATE), OK);
    fixture_release(&old);
}

static void test_origin__is_of_the_first_push_and_follows_promotions(void **state)
{
    struct catalog_fixture *fixture = *state;
    char first[1024], text[1024];
    struct digest image = push(fixture, "1", NULL, JOB(MAIN)), other;

    origin_of(fixture, "dev/shop/web", &image, first);
    assert_string_equal(first, "{\"commit\":\"c0ffee\",\"issuer\":\"github\",\"person\":\"bob\","
                               "\"ref\":\"refs/heads/main\",\"repository\":\"org/web\","
                               "\"repository_id\":\"456\",\"rule\":\"web-ci\",\"run\":\"7\"}");
    (void)push(fixture, "1", NULL, JOB("refs/heads/other"));
    origin_of(fixture, "dev/shop/web", &image, text);
    assert_string_equal(text, first);
    assert_int_equal(shop_gate(fixture, GATE), OK);
    assert_string_equal(attempt(fixture, "1").code, "");
    origin_of(fixture, "prod/shop/web", &image, text);
    assert_string_equal(text, first);
    other = push(fixture, "2", NULL, NULL);
    (void)push(fixture, "2", NULL, JOB(MAIN));
    origin_of(fixture, "dev/shop/web", &other, text);
    assert_string_equal(text, "null");
}

static void test_approvals__not_by_who_started_the_job(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;

    (void)push(fixture, "1", NULL, JOB(MAIN));
    assert_int_equal(shop_gate(fixture, "\"type\":\"approvals\",\"rules\":[{\"min\":1}]"), OK);
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1").status, OK);
    result = shop_decide(fixture, "bob", "A", true);
    assert_int_equal(result.status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "alice", "A", true).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "");
}

static void test_audit__names_the_job(void **state)
{
    struct catalog_fixture *fixture = *state;
    json_t *newest = NULL;
    struct audit_record record;
    struct catalog_txn txn;
    struct buffer command = fixture_command();
    struct command_id id;

    (void)push(fixture, "1", NULL, NULL);
    id = fixture_id(fixture);
    command_tag_delete(&command, &id, text_of("web-ci"), text_of("dev/shop/web"), text_of("1"),
                       NULL);
    add_origin(&command, JOB(MAIN));
    command_add_address(&command); /* It is there already. */
    assert_int_equal(fixture_apply(fixture, &command), OK);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH_BACK (record, &txn, 0) {
        newest = origin_json(record.origin);
        break;
    }
    catalog_read_end(&txn);
    assert_string_equal(json_string_value(json_object_get(newest, "run")), "7");
    json_decref(newest);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_origin__without_any_field_takes_no_bytes),
        cmocka_unit_test(test_origin__is_refused_if_it_announces_another_number_of_fields),
        SHOP_TEST(test_gate__asks_for_the_job),
        SHOP_TEST(test_gate__asks_each_part_of_an_index),
        SHOP_TEST(test_gate__needs_an_issuer_and_the_level),
        SHOP_TEST(test_origin__is_of_the_first_push_and_follows_promotions),
        SHOP_TEST(test_approvals__not_by_who_started_the_job),
        SHOP_TEST(test_audit__names_the_job),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
