/* Every way to delete an image, and how long the image can then be restored with all its parts. */

#include "store/catalog/content/collection.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/removal.h"
#include "tests/lib/retention_fixture.h"

#define LAYER "layer of platform"
#define APPLY(fixture, write, ...)                                                                 \
    do {                                                                                           \
        struct buffer command = fixture_command();                                                 \
        struct command_id id = fixture_id(fixture);                                                \
                                                                                                   \
        write(&command, &id, text_of("admin"), __VA_ARGS__);                                       \
        assert_int_equal(fixture_apply(fixture, &command), OK);                                    \
    } while (0)

/* An index with the tag 1.0, its platform, a referrer, and a signature by tag. */
struct scene {
    struct catalog_fixture fixture;
    struct digest index, platform, referrer, signature;
    char signature_tag[DIGEST_TEXT_MAX + 4];
};

static struct digest put_index(struct catalog_fixture *fixture, const char *name, const char *tag)
{
    struct reference child = {REFERENCE_MANIFEST, digest_of_text("platform"), strlen("platform")};
    struct manifest_put put = fixture_put_of(WEB, name);
    struct bytes tag_name = text_of(tag);

    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.tags = &tag_name;
    put.n_references = put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static void scene_open(struct scene *scene, unsigned level)
{
    struct catalog_fixture *fixture = &scene->fixture;
    struct manifest_put referrer = fixture_put_of(WEB, "referrer");
    char text[DIGEST_TEXT_MAX];

    shop_open_at(fixture, level);
    APPLY(fixture, command_untagged_lifetime_put, text_of(""), HOUR_MS);
    scene->platform = fixture_image(fixture, WEB, "platform", NULL);
    scene->index = referrer.subject = put_index(fixture, "index", "1.0");
    assert_int_equal(fixture_put(fixture, &referrer), OK);
    scene->referrer = referrer.digest;
    digest_format(&scene->index, text);
    snprintf(scene->signature_tag, sizeof scene->signature_tag, "sha256-%s.sig", text + 7);
    scene->signature = fixture_image(fixture, WEB, "signature", scene->signature_tag);
}

/* The leader collects once an hour. */
static void pass_hours(struct catalog_fixture *fixture, unsigned hours)
{
    for (unsigned i = 0; i < hours; i++) {
        fixture->time_ms += HOUR_MS;
        (void)expire_all(fixture);
        APPLY(fixture, command_collect, UINT64_MAX, COLLECT_MAX);
    }
}

static bool is_stored(struct catalog_fixture *fixture, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_blob(&txn, &digest, &blob);
    catalog_read_end(&txn);
    return error == OK;
}

/* --- the ways to delete ----------------------------------------------------------------------- */

static void untag(struct scene *scene)
{
    APPLY(&scene->fixture, command_tag_delete, text_of(WEB), text_of("1.0"), NULL);
}

static void move_tag(struct scene *scene)
{
    (void)fixture_image(&scene->fixture, WEB, "newer", "1.0");
}

static void delete_index(struct scene *scene)
{
    assert_int_equal(fixture_delete_manifest(&scene->fixture, WEB, &scene->index), OK);
}

static void delete_each_part(struct scene *scene)
{
    delete_index(scene);
    assert_int_equal(fixture_delete_manifest(&scene->fixture, WEB, &scene->platform), OK);
    assert_int_equal(fixture_unlink(&scene->fixture, WEB, LAYER), OK);
}

static void delete_repository(struct scene *scene)
{
    while (shop_has_manifest(&scene->fixture, WEB, &scene->platform) ||
           shop_has_manifest(&scene->fixture, WEB, &scene->signature) ||
           shop_has_manifest(&scene->fixture, WEB, &scene->referrer)) {
        APPLY(&scene->fixture, command_repository_delete, text_of(WEB), &(struct digest){});
    }
}

static void let_expire(struct scene *scene)
{
    assert_int_equal(expire_tag(&scene->fixture, WEB, "1.0", NULL, 1), OK);
    scene->fixture.time_ms += 1000;
    assert_int_equal(retention_end(&scene->fixture, "1.0"), 1);
}

static void (*const ways[])(struct scene *scene) = {
    untag, move_tag, delete_index, delete_each_part, delete_repository, let_expire};
constexpr size_t WAYS_N = sizeof ways / sizeof ways[0];

static void test_undo__restores_the_whole_image_just_before_seven_days(void **)
{
    for (size_t i = 0; i < WAYS_N; i++) {
        struct digest signature;
        struct scene scene;
        struct catalog_fixture *fixture = &scene.fixture;

        scene_open(&scene, LEVEL_12);
        ways[i](&scene);
        pass_hours(fixture, 7 * 24 - 1);
        assert_int_equal(undelete(fixture, WEB, "back", &scene.index), OK);
        if (ways[i] == delete_repository) { /* A user has deleted the attachments, too. */
            assert_int_equal(undelete(fixture, WEB, "", &scene.referrer), OK);
            assert_int_equal(undelete(fixture, WEB, "", &scene.signature), OK);
        }
        pass_hours(fixture, 15 * 24);
        assert_true(shop_has_manifest(fixture, WEB, &scene.platform));
        assert_true(shop_has_manifest(fixture, WEB, &scene.referrer));
        assert_int_equal(fixture_tag(fixture, WEB, scene.signature_tag, &signature), OK);
        assert_true(is_stored(fixture, LAYER) && is_stored(fixture, "layer of signature"));
        fixture_end(fixture);
    }
}

static void test_undo__ends_after_seven_days(void **)
{
    for (size_t i = 0; i < WAYS_N; i++) {
        struct scene scene;

        scene_open(&scene, LEVEL_12);
        ways[i](&scene);
        pass_hours(&scene.fixture, 7 * 24 + 8);
        assert_false(is_stored(&scene.fixture, LAYER) || is_stored(&scene.fixture, "index"));
        assert_int_equal(undelete(&scene.fixture, WEB, "back", &scene.index),
                         ERROR_MANIFEST_UNKNOWN);
        fixture_end(&scene.fixture);
    }
}

static void test_undo__ends_with_a_release(void **)
{
    for (size_t i = 0; i < WAYS_N; i++) {
        struct scene scene;

        scene_open(&scene, LEVEL_12);
        ways[i](&scene);
        for (unsigned round = 0; round < 4; round++) {
            APPLY(&scene.fixture, command_collection_release, UINT64_MAX);
            pass_hours(&scene.fixture, 1);
        }
        assert_false(is_stored(&scene.fixture, LAYER) || is_stored(&scene.fixture, "referrer"));
        fixture_end(&scene.fixture);
    }
}

static void test_undo__does_not_exist_below_level_12(void **)
{
    struct scene scene;

    scene_open(&scene, LEVEL_11);
    delete_repository(&scene);
    pass_hours(&scene.fixture, 2);
    assert_false(is_stored(&scene.fixture, LAYER));
    fixture_end(&scene.fixture);
}

/* The other index had a day of its undo period left, and takes the shared platform with it. */
static void test_undo__outlasts_an_earlier_one_with_the_same_platform(void **)
{
    struct scene scene;
    struct digest other;

    scene_open(&scene, LEVEL_12);
    other = put_index(&scene.fixture, "other index", "2.0");
    let_expire(&scene);
    pass_hours(&scene.fixture, 6 * 24);
    assert_int_equal(fixture_delete_manifest(&scene.fixture, WEB, &other), OK);
    pass_hours(&scene.fixture, 6 * 24);
    assert_false(shop_has_manifest(&scene.fixture, WEB, &scene.platform));
    assert_int_equal(undelete(&scene.fixture, WEB, "2.0", &other), OK);
    fixture_end(&scene.fixture);
}

static void test_undo__is_not_shortened_by_an_abandoned_push_of_the_layer(void **)
{
    struct scene scene;

    scene_open(&scene, LEVEL_12);
    delete_repository(&scene);
    assert_int_equal(fixture_blob(&scene.fixture, "dev/other", LAYER), OK);
    pass_hours(&scene.fixture, 6 * 24);
    assert_int_equal(undelete(&scene.fixture, WEB, "1.0", &scene.index), OK);
    fixture_end(&scene.fixture);
}

static uint64_t undo_of_rule(struct catalog_fixture *fixture)
{
    struct retention_rule rule;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_retention_rule(&txn, text_of("builds"), &rule), OK);
    catalog_read_end(&txn);
    return rule.undo_ms;
}

static void test_undo__of_a_rule_follows_the_default_unless_it_is_stated_again(void **)
{
    const struct retention_rule rule = {.newest = 1, .undo_ms = UNDO_PERIOD_11_MS};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_11);
    put_rule(&fixture, "builds", "dev/**", "*", rule);
    assert_int_equal(undo_of_rule(&fixture), UNDO_PERIOD_11_MS);
    fixture_set_level(&fixture, LEVEL_12);
    assert_int_equal(undo_of_rule(&fixture), UNDO_PERIOD_MS);
    put_rule(&fixture, "builds", "dev/**", "*", rule);
    assert_int_equal(undo_of_rule(&fixture), UNDO_PERIOD_11_MS);
    fixture_end(&fixture);
}

static void test_undo__uses_no_quota(void **)
{
    struct catalog_txn txn;
    struct usage usage;
    struct scene scene;

    scene_open(&scene, LEVEL_12);
    delete_repository(&scene);
    catalog_read(scene.fixture.catalog, &txn);
    catalog_usage(&txn, text_of(WEB), &usage);
    catalog_read_end(&txn);
    assert_int_equal(usage.bytes, 0);
    fixture_end(&scene.fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_undo__restores_the_whole_image_just_before_seven_days),
        cmocka_unit_test(test_undo__ends_after_seven_days),
        cmocka_unit_test(test_undo__ends_with_a_release),
        cmocka_unit_test(test_undo__does_not_exist_below_level_12),
        cmocka_unit_test(test_undo__outlasts_an_earlier_one_with_the_same_platform),
        cmocka_unit_test(test_undo__is_not_shortened_by_an_abandoned_push_of_the_layer),
        cmocka_unit_test(test_undo__uses_no_quota),
        cmocka_unit_test(test_undo__of_a_rule_follows_the_default_unless_it_is_stated_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
