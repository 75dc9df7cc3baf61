#include "store/catalog/audit/trail.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

#include <stdio.h>
#include <string.h>

/* Which gates of its stage a rollback must pass. */

#define PEOPLE(id) "{'id':'" id "','type':'approvals','rules':[{'users':['alice']}]}"
#define SOAK       "{'id':'soak','type':'soak','min':'1h'}"
#define SMALL      "{'id':'size','type':'size','maxImage':'1B','mandatory':true}"
#define CHECKED    "{'id':'e2e','type':'status','contexts':[{'name':'e2e','reporter':'bob'}]}"
#define ANY(first, second) "{'id':'any','type':'any','gates':[" first "," second "]}"

/* more: further members of the stage prod. */
static void put_gates(struct catalog_fixture *fixture, const char *gates, const char *more)
{
    char document[2048];

    snprintf(document, sizeof document,
             "{'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},{'name':'prod',"
             "'repos':'prod/shop/*','write':'promotion-only','from':'dev','gates':[%s]%s}]}",
             gates, more);
    assert_int_equal(query_pipeline(fixture, "shop", document), OK);
}

/* Release two images as stable, and then give prod these gates. */
static void open_shop(struct catalog_fixture *fixture, unsigned level, const char *gates,
                      const char *more)
{
    shop_open_at(fixture, level);
    put_gates(fixture, "", "");
    (void)query_push(fixture, (struct query_manifest){"good", .tag = "1.0", .layers = "a"});
    (void)query_push(fixture, (struct query_manifest){"bad", .tag = "2.0", .layers = "b"});
    query_promote(fixture, (struct query){{QUERY_WEB ":1.0+stable"}});
    query_promote(fixture, (struct query){{QUERY_WEB ":2.0+stable"}});
    put_gates(fixture, gates, more);
}

static void request_rollback(struct catalog_fixture *fixture, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion_request_item item = {.source = text_of("prod/shop/web"),
                                          .root = digest_of_text("good"),
                                          .tags = {text_of("stable")},
                                          .n_tags = 1};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("prod"),
                                        .kind = KIND_ROLLBACK,
                                        .items = &item,
                                        .n_items = 1};
    struct digest hash = digest_of_text(name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &hash);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
}

static void upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
}

static void test_rollback__needs_only_approvals_unless_the_stage_lists_gates(void **)
{
    static const struct {
        const char *gates, *more, *before, *now;
    } rows[] = {
        {SOAK, "", "", ""},
        {SMALL, "", "IMAGE_TOO_LARGE", ""},
        {CHECKED, "", "STATUS_MISSING", ""},
        {PEOPLE("people"), "", "APPROVALS_MISSING", "APPROVALS_MISSING"},
        {SMALL "," PEOPLE("people"), "", "IMAGE_TOO_LARGE", "APPROVALS_MISSING"},
        {ANY(SMALL, CHECKED), "", "STATUS_MISSING", ""},
        {ANY(CHECKED, PEOPLE("people")), "", "STATUS_MISSING", "APPROVALS_MISSING"},
        {ANY(PEOPLE("people"), CHECKED), "", "APPROVALS_MISSING", "APPROVALS_MISSING"},
        {ANY(PEOPLE("people"), "{'id':'size','type':'size','maxImage':'1GB'}"), "", "", ""},
        {SMALL, ",'rollback':{'gates':['size']}", "IMAGE_TOO_LARGE", "IMAGE_TOO_LARGE"},
        {PEOPLE("people"), ",'rollback':{'gates':[]}", "", ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
            struct catalog_fixture fixture;
            struct shop_result result;

            open_shop(&fixture, level, rows[i].gates, rows[i].more);
            request_rollback(&fixture, "R");
            result = shop_commit(&fixture, "R");
            if (strcmp(result.code, level == LEVEL_11 ? rows[i].before : rows[i].now) != 0) {
                fail_msg("%s at level %u: \"%s\"", rows[i].gates, level, result.code);
            }
            if (level == LEVEL_12 && strcmp(result.code, "APPROVALS_MISSING") == 0) {
                assert_int_equal(shop_decide(&fixture, "alice", "R", true).status, OK);
                assert_int_equal(shop_commit(&fixture, "R").status, OK);
            }
            fixture_end(&fixture);
        }
    }
}

static void test_upgrade__commits_no_rollback_that_was_blocked(void **)
{
    struct catalog_fixture fixture;

    open_shop(&fixture, LEVEL_11, SMALL, "");
    request_rollback(&fixture, "R");
    upgrade(&fixture);
    /* Its new plan names the release that leaves. */
    assert_string_equal(shop_commit(&fixture, "R").code, "RELEASE_CHANGED");
    assert_string_equal(shop_commit(&fixture, "R").code, "IMAGE_TOO_LARGE");
    request_rollback(&fixture, "S");
    assert_int_equal(shop_commit(&fixture, "S").status, OK);
    assert_int_equal(shop_state(&fixture, "S"), PROMOTION_COMMITTED);
    fixture_end(&fixture);
}

static bool has_text(struct bytes all, const char *text)
{
    return memmem(all.data, all.size, text, strlen(text)) != NULL;
}

static void test_upgrade__audits_the_stages_whose_rollbacks_lose_gates(void **)
{
    static const struct {
        const char *gates, *more;
        size_t n_entries;
    } rows[] = {
        {SOAK "," SMALL "," PEOPLE("people"), "", 1},
        {SOAK "," PEOPLE("people"), "", 0},
        {SMALL, ",'rollback':{'gates':['size']}", 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct catalog_fixture fixture;
        struct audit_record record;
        struct catalog_txn txn;
        size_t n = 0, n_right = 0;

        open_shop(&fixture, LEVEL_11, rows[i].gates, rows[i].more);
        upgrade(&fixture);
        catalog_read(fixture.catalog, &txn);
        AUDIT_FOR_EACH_BACK (record, &txn, 0) {
            if (bytes_equal_string(record.kind, "default.changed") &&
                bytes_equal_string(record.object, "pipeline/shop") &&
                has_text(record.after, "rollback")) {
                n++;
                n_right +=
                    has_text(record.before, "\"prod.rollback.gates\":[\"size\",\"people\"]") &&
                    has_text(record.after, "\"prod.rollback.gates\":[\"people\"]");
            }
        }
        catalog_read_end(&txn);
        assert_int_equal(n, rows[i].n_entries);
        assert_int_equal(n_right, n);
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rollback__needs_only_approvals_unless_the_stage_lists_gates),
        cmocka_unit_test(test_upgrade__commits_no_rollback_that_was_blocked),
        cmocka_unit_test(test_upgrade__audits_the_stages_whose_rollbacks_lose_gates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
