#include "base/json.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/lifecycle/evidence_sync.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/views/view.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

#include <stdio.h>

/* Late attachments follow a promotion that lacks evidence: dev, qa, test and prod. */

#define SIGNED "{'id':'g','type':'signature','keys':['ci']}"
#define PEOPLE "{'id':'people','type':'approvals','rules':[{'users':['alice']}]}"

struct scene {
    struct catalog_fixture fixture;
    struct promotion_watch *watch;
    struct digest image;
};

/* Promotion P of the image from test to prod waits at these gates. */
static void scene_open(struct scene *scene, unsigned level, const char *gates)
{
    struct catalog_fixture *fixture = &scene->fixture;
    char document[2048];

    snprintf(document, sizeof document,
             "{'keys':{'ci':{'pem':'x'}},'stages':["
             "{'name':'dev','repos':'dev/shop/*','write':'open'},"
             "{'name':'qa','repos':'qa/shop-*','write':'promotion-only','from':'dev'},"
             "{'name':'test','repos':'test/shop/*','write':'promotion-only','from':'qa'},"
             "{'name':'prod','repos':'prod/shop/*','write':'promotion-only','from':'test',"
             "'gates':[%s]}]}",
             gates);
    shop_open_at(fixture, level);
    assert_int_equal(query_pipeline(fixture, "shop", document), OK);
    scene->image = fixture_image(fixture, QUERY_WEB, "web", "1.0");
    query_promote(fixture, (struct query){{QUERY_WEB ":1.0"}, .to = "qa"});
    query_promote(fixture, (struct query){{"qa/shop-web:1.0"}, .to = "test"});
    assert_int_equal(shop_create(fixture, "P", "prod", "test/shop/web", "1.0").status, OK);
    scene->watch = promotion_watch_open(fixture->catalog);
}

static void scene_close(struct scene *scene)
{
    promotion_watch_close(scene->watch);
    fixture_end(&scene->fixture);
}

static struct digest attach_in_dev(struct scene *scene, const char *name)
{
    return evidence_attach(&scene->fixture, name, &scene->image, &(struct found){"ci", "", "{}"});
}

/* Does the leader find a sync to open? It looks long before its periodic evaluation. */
static bool is_found(struct scene *scene)
{
    char due[4][PROMOTION_ID_SIZE + 1], unverified[4][PROMOTION_ID_SIZE + 1];
    char lacking[4][PROMOTION_ID_SIZE + 1];
    struct watch_turn turn = {.evaluations_max = 4,
                              .due = due,
                              .due_max = 4,
                              .unverified = unverified,
                              .lacking = lacking,
                              .lacking_max = 4};
    size_t n = 0;

    for (int round = 0; round < 2; round++) {
        turn.now_ms = scene->fixture.time_ms += WATCH_WORK_MS;
        promotion_watch_turn(scene->watch, &turn);
        n += turn.n_lacking;
    }
    return n > 0;
}

static enum error propose(struct scene *scene, const char *name)
{
    char waiting[PROMOTION_ID_SIZE + 1], sync[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&scene->fixture);

    command_promotion_sync_evidence(&command, &id, text_of("caisson"), shop_id("P", waiting),
                                    shop_id(name, sync));
    return fixture_apply(&scene->fixture, &command);
}

static void expect_no_sync(struct scene *scene)
{
    assert_false(is_found(scene));
    assert_int_equal(propose(scene, "NONE"), ERROR_CONFLICT);
}

static void expect_sync(struct scene *scene, const char *name, const char *to)
{
    struct promotion sync;

    assert_true(is_found(scene));
    assert_int_equal(propose(scene, name), OK);
    sync = shop_load(&scene->fixture, name);
    assert_true(promotion_is(&sync, KIND_SYNC) && bytes_equal_string(sync.to, to));
    assert_true(bytes_equal_string(sync.requester, "ci"));
    promotion_destroy(&sync);
    expect_no_sync(scene);
}

static void expect_advice(struct scene *scene, const char *part)
{
    struct promotion promotion = shop_load(&scene->fixture, "P");
    struct evaluation evaluation;
    struct catalog_txn txn;
    const char *advice;
    json_t *gates;

    catalog_read(scene->fixture.catalog, &txn);
    evaluate_stored(&txn, &promotion, scene->fixture.time_ms, &evaluation);
    gates = view_gates(&evaluation);
    view_add_advice(&txn, &promotion, scene->fixture.time_ms, &evaluation, false, gates);
    catalog_read_end(&txn);
    advice = json_member_string(json_array_get(gates, evaluation.n_gates - 1), "advice");
    assert_non_null(advice);
    query_expect_named(advice, "do that in " QUERY_WEB);
    query_expect_named(advice, part);
    json_decref(gates);
    promotion_destroy(&promotion);
}

static void cancel(struct scene *scene, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&scene->fixture);

    command_promotion_cancel(&command, &id, text_of("ci"), shop_id(name, memory), text_of("no"));
    assert_int_equal(shop_result_of(&scene->fixture, &command).status, OK);
}

static void test_sync__brings_an_attachment_through_each_stage(void **)
{
    struct digest attachment;
    struct scene scene;

    scene_open(&scene, LEVEL_12, SIGNED);
    expect_no_sync(&scene);
    expect_advice(&scene, "automatically");
    attachment = attach_in_dev(&scene, "signature");
    assert_int_equal(propose(&scene, "P"), ERROR_EXISTS);
    expect_sync(&scene, "S1", "qa");
    expect_advice(&scene, "enter stage qa: see caisson why 01J");
    assert_int_equal(shop_commit(&scene.fixture, "S1").status, OK);
    expect_sync(&scene, "S2", "test");
    assert_int_equal(shop_commit(&scene.fixture, "S2").status, OK);
    assert_true(shop_has_manifest(&scene.fixture, "test/shop/web", &attachment));
    expect_no_sync(&scene);
    scene_close(&scene);
}

static void test_sync__that_was_cancelled_returns_only_with_other_attachments(void **)
{
    struct scene scene;

    scene_open(&scene, LEVEL_12, SIGNED);
    (void)attach_in_dev(&scene, "first");
    expect_sync(&scene, "S1", "qa");
    cancel(&scene, "S1");
    expect_no_sync(&scene);
    expect_advice(&scene, "--to qa --evidence");
    (void)attach_in_dev(&scene, "second");
    expect_sync(&scene, "S2", "qa");
    scene_close(&scene);
}

static void test_sync__is_only_for_missing_evidence(void **)
{
    struct scene scene;

    scene_open(&scene, LEVEL_12, PEOPLE ",{'id':'w','type':'signature','mode':'warn'}");
    (void)attach_in_dev(&scene, "signature");
    expect_no_sync(&scene);
    scene_close(&scene);

    scene_open(&scene, LEVEL_12, "{'id':'any','type':'any','gates':[" PEOPLE "," SIGNED "]}");
    (void)attach_in_dev(&scene, "signature");
    expect_sync(&scene, "S1", "qa");
    scene_close(&scene);
}

static void test_sync__is_not_opened_for_a_promotion_from_before_the_upgrade(void **)
{
    struct scene scene;

    scene_open(&scene, LEVEL_11, SIGNED);
    expect_advice(&scene, "then run: caisson promote " QUERY_WEB "@sha256:");
    (void)attach_in_dev(&scene, "signature");
    assert_false(is_found(&scene));
    shop_announce(&scene.fixture, 1, LEVEL_12);
    shop_announce(&scene.fixture, 2, LEVEL_12);
    expect_no_sync(&scene);
    expect_advice(&scene, "--to qa --evidence");
    scene_close(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sync__brings_an_attachment_through_each_stage),
        cmocka_unit_test(test_sync__that_was_cancelled_returns_only_with_other_attachments),
        cmocka_unit_test(test_sync__is_only_for_missing_evidence),
        cmocka_unit_test(test_sync__is_not_opened_for_a_promotion_from_before_the_upgrade),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
