/* People in gates and votes: how often they count, whose place they have, and what an upgrade
 * keeps.
 */

#include "base/json.h"
#include "promotion/automatic/automatic_watch.h"
#include "promotion/holds/override.h"
#include "promotion/policy/policy_change.h"
#include "promotion/record/statuses.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

#include <stdio.h>
#include <string.h>

#define A                     "{'users':['alice']}"
#define B                     "{'users':['bob']}"
#define C                     "{'users':['carol']}"
#define AB                    "{'users':['alice','bob']}"
#define AC                    "{'users':['alice','carol']}"
#define AB_BOTH               "{'users':['alice','bob'],'min':2}"
#define TEAM                  "{'users':['group:team']}"
#define WITH(id, rules, more) "{'id':'" id "','type':'approvals','rules':[" rules "]" more "}"
#define PEOPLE(id, rules)     WITH(id, rules, "")
#define ANY(id, a, b)         "{'id':'" id "','type':'any','gates':[" a "," b "]}"
#define SHARED                ",'distinct':false"
#define PASSES                "{'id':'size','type':'size','maxImage':'1GiB'}"
#define WAITS                 "{'id':'soak','type':'soak','min':'24h'}"
#define CHECKED "{'id':'e2e','type':'status','contexts':[{'name':'e2e','reporter':'bob'}]}"
#define MISSING "APPROVALS_MISSING"

/* more: further members of the pipeline, each followed by a comma. */
static enum error put(struct catalog_fixture *fixture, const char *more, const char *gates)
{
    char document[8192];

    snprintf(document, sizeof document,
             "{%s'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},{'name':'prod',"
             "'repos':'prod/shop/*','write':'promotion-only','from':'dev','gates':[%s],"
             "'override':{'users':['carol','dave'],'min':2}}]}",
             more, gates);
    for (char *quote = document; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    return shop_pipeline(fixture, "shop", document);
}

static void request(struct catalog_fixture *fixture, const char *name)
{
    (void)query_push(fixture, (struct query_manifest){name, .tag = name, .layers = "a"});
    assert_int_equal(shop_create(fixture, name, "prod", "dev/shop/web", name).status, OK);
}

static void open_with(struct catalog_fixture *fixture, unsigned level, const char *gates)
{
    shop_open_at(fixture, level);
    assert_int_equal(put(fixture, "", gates), OK);
    request(fixture, "P");
}

/* initials: of alice, bob, carol and dave. Returns the code with which the commit is refused. */
static const char *approve(struct catalog_fixture *fixture, const char *name, const char *initials)
{
    static const char *const users[] = {"alice", "bob", "carol", "dave"};
    static struct shop_result result;

    for (const char *initial = initials; *initial != '\0'; initial++) {
        (void)shop_decide(fixture, users[*initial - 'a'], name, true);
    }
    result = shop_commit(fixture, name);
    assert_int_equal(result.status == OK, result.code[0] == '\0');
    return result.code;
}

static void upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
}

static void put_team(struct catalog_fixture *fixture, const char *first, const char *second)
{
    struct group_record group = {.name = text_of("team"), .grants = BYTES_LITERAL("\x90")};
    struct buffer command = fixture_command(), members = fixture_command();
    struct command_id id = fixture_id(fixture);

    pack_array(&members, second != NULL ? 2 : 1);
    pack_text(&members, first);
    if (second != NULL) {
        pack_text(&members, second);
    }
    group.members = buffer_view(&members);
    command_group_put(&command, &id, text_of("admin"), &group);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    buffer_release(&members);
}

/* What `caisson doctor` names, each followed by a semicolon. */
static const char *findings(struct catalog_fixture *fixture)
{
    static char text[512];
    struct catalog_txn txn;
    json_t *list;
    size_t used = 0;

    catalog_read(fixture->catalog, &txn);
    list = shortfalls_find_outdated(&txn, fixture->time_ms);
    catalog_read_end(&txn);
    text[0] = '\0';
    for (size_t i = 0; i < json_array_size(list); i++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s;",
                                 json_member_string(json_array_get(list, i), "what"));
    }
    json_decref(list);
    return text;
}

static bool is_audited(struct catalog_fixture *fixture, const char *kind, const char *text)
{
    struct audit_record record;
    struct catalog_txn txn;
    bool is_found = false;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        struct bytes json = record.after.size > 0 ? record.after : record.details;

        is_found |= bytes_equal_string(record.kind, kind) &&
                    memmem(json.data, json.size, text, strlen(text)) != NULL;
    }
    catalog_read_end(&txn);
    return is_found;
}

static void override(struct catalog_fixture *fixture, const char *actor, const char *gate,
                     enum error status)
{
    struct promotion promotion = shop_load(fixture, "P");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_override(&command, &id, text_of(actor), promotion.id, text_of(gate),
                               text_of("incident"), 0, &promotion.plan_hash);
    assert_int_equal(shop_result_of(fixture, &command).status, status);
    promotion_destroy(&promotion);
}

/* --- once in a stage -------------------------------------------------------------------------- */

static void test_person__counts_once_in_a_stage(void **)
{
    static const struct {
        const char *gates, *approvers;
        bool passed_before, passes;
    } rows[] = {
        {PEOPLE("x", AB "," AC), "a", true, false},
        {PEOPLE("x", AB "," AC), "ab", true, true},
        {PEOPLE("x", AB) "," PEOPLE("y", AC), "a", true, false},
        {PEOPLE("x", AB) "," PEOPLE("y", A), "ab", true, true},
        {PEOPLE("x", A) "," PEOPLE("y", AB), "ba", true, true},
        {WITH("x", AB, ",'distinct':true") "," WITH("y", AC, ",'distinct':true"), "a", true, false},
        {WITH("x", AB "," AC, SHARED), "a", true, true},
        {WITH("x", AB, SHARED) "," PEOPLE("y", AC), "a", true, true},
        {PEOPLE("x", AB) "," WITH("y", AC, SHARED), "a", true, true},
        /* Gates that block nothing take nobody. */
        {WITH("x", A, ",'mode':'warn'") "," PEOPLE("y", A), "a", true, true},
        {PEOPLE("x", AB) "," WITH("y", AC, ",'appliesTo':['chart']"), "a", true, true},
        {PEOPLE("x", AB) "," WITH("y", AC, ",'appliesTo':['image']"), "a", true, false},
        {ANY("x", PEOPLE("p", AB), PASSES) "," PEOPLE("y", AC), "a", true, true},
        {ANY("x", PEOPLE("p", AB), WAITS) "," PEOPLE("y", AC), "a", true, false},
        {PEOPLE("y", AC) "," ANY("x", PEOPLE("p", AB), WAITS), "a", true, false},
        {ANY("x", PEOPLE("p", A), PEOPLE("q", AB)), "a", true, true},
        {ANY("x", PEOPLE("p", A), PEOPLE("q", B)) "," PEOPLE("y", AC), "ab", true, true},
        {ANY("x", PEOPLE("p", A), PEOPLE("q", B)) "," ANY("y", PEOPLE("p", A), PEOPLE("q", B)),
         "ab", true, true},
        /* Neither gate may assume that the other one will get carol. */
        {ANY("x", PEOPLE("p", AB_BOTH), PEOPLE("q", C)) "," ANY("y", PEOPLE("p", AB_BOTH),
                                                                PEOPLE("q", C)),
         "ab", true, false},
        {ANY("x", PEOPLE("p", AB_BOTH), PEOPLE("q", C)) "," ANY("y", PEOPLE("p", AB_BOTH),
                                                                PEOPLE("q", C)),
         "abc", true, true},
        {PEOPLE("x", AB) "," PEOPLE("y", C), "ab", false, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
            bool passes = level == LEVEL_11 ? rows[i].passed_before : rows[i].passes;
            struct catalog_fixture fixture;

            open_with(&fixture, level, rows[i].gates);
            if ((approve(&fixture, "P", rows[i].approvers)[0] == '\0') != passes) {
                fail_msg("row %zu at level %u", i, level);
            }
            fixture_end(&fixture);
        }
    }
}

static void test_gate__says_that_another_needs_the_same_person(void **)
{
    struct catalog_fixture fixture;

    open_with(&fixture, LEVEL_12, PEOPLE("x", AB) "," PEOPLE("y", AC));
    assert_string_equal(shop_commit(&fixture, "P").text,
                        "0 of 1 approvals from alice, bob; the requester ci cannot approve");
    assert_string_equal(approve(&fixture, "P", "a"), MISSING);
    assert_string_equal(shop_commit(&fixture, "P").text,
                        "0 of 1 approvals from alice, bob. Each person counts only once in stage "
                        "prod, and another gate needs the same people");
    fixture_end(&fixture);
}

static void test_gate__that_is_overridden_takes_nobody(void **)
{
    for (const char *const *gate = (const char *[]){"x", "y", NULL}; *gate != NULL; gate++) {
        struct catalog_fixture fixture;

        open_with(&fixture, LEVEL_12, PEOPLE("x", AB) "," PEOPLE("y", AC));
        override(&fixture, "carol", *gate, OK);
        assert_string_equal(approve(&fixture, "P", "a"), MISSING);
        override(&fixture, "dave", *gate, OK);
        assert_string_equal(approve(&fixture, "P", ""), "");
        fixture_end(&fixture);
    }
}

static void test_document__that_can_never_pass_is_refused(void **)
{
#define EITHER(id) ANY(id, PEOPLE("p", TEAM), PEOPLE("q", TEAM))
#define SIX                                                                                        \
    EITHER("a") "," EITHER("b") "," EITHER("c") "," EITHER("d") "," EITHER("e") "," EITHER("f")
    static const struct {
        const char *more, *gates;
        enum error error;
    } rows[] = {
        {"", PEOPLE("x", A "," A), ERROR_INVALID},
        {"", PEOPLE("x", AB_BOTH) "," PEOPLE("y", B), ERROR_INVALID},
        {"", ANY("x", PEOPLE("p", A "," A), WAITS), ERROR_INVALID},
        {"", PEOPLE("x", A "," TEAM), OK},
        {"", ANY("x", PEOPLE("p", A), PEOPLE("q", A)), OK},
        {"", WITH("x", A, ",'appliesTo':['image']") "," WITH("y", A, ",'appliesTo':['chart']"), OK},
        {"", SIX, OK},
        {"", SIX "," EITHER("g"), ERROR_INVALID},
        {"'changes':" A ",", "", ERROR_INVALID},
        {"'changes':" TEAM ",", "", OK},
        {"'changes':{'users':['alice'],'min':1},", "", OK},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
            struct catalog_fixture fixture;

            shop_open_at(&fixture, level);
            if (put(&fixture, rows[i].more, rows[i].gates) !=
                (level == LEVEL_11 ? OK : rows[i].error)) {
                fail_msg("row %zu at level %u", i, level);
            }
            upgrade(&fixture);
            if (level == LEVEL_11 && put(&fixture, rows[i].more, rows[i].gates) != OK) {
                fail_msg("row %zu cannot be applied again", i);
            }
            fixture_end(&fixture);
        }
    }
}

/* --- the starter of a job --------------------------------------------------------------------- */

/* field: "person" or "starter_id". */
static void request_by_job_of(struct catalog_fixture *fixture, const char *field,
                              const char *starter, const char *to)
{
    struct promotion_request_item item = {.source = text_of("dev/shop/web"), .tag = text_of("P")};
    struct promotion_request wanted = {
        .pipeline = text_of("shop"), .to = text_of(to), .items = &item, .n_items = 1};
    struct buffer command = fixture_command(), origin = fixture_command();
    struct digest hash =
        query_push(fixture, (struct query_manifest){"P", .tag = "P", .layers = "a"});
    json_t *job = json_pack("{s:s, s:s}", "issuer", "github", field, starter);
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_create(&command, &id, text_of("ci"), shop_id("P", memory), &wanted,
                             text_of(""), &hash);
    origin_pack(&origin, job, text_of("ci"));
    command_add_origin(&command, buffer_view(&origin));
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    buffer_release(&origin);
    json_decref(job);
}

static void test_starter__of_the_requesting_job_is_a_requester(void **)
{
    static const struct {
        unsigned level;
        const char *gate, *approvers, *code;
    } rows[] = {
        {LEVEL_12, PEOPLE("x", AB), "a", MISSING},
        {LEVEL_12, PEOPLE("x", AB), "b", ""},
        {LEVEL_12, WITH("x", AB, ",'requesterMayApprove':true"), "a", ""},
        {LEVEL_11, PEOPLE("x", AB), "a", ""},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, rows[i].level);
        assert_int_equal(put(&fixture, "", rows[i].gate), OK);
        request_by_job_of(&fixture, "person", "alice", "prod");
        assert_string_equal(approve(&fixture, "P", rows[i].approvers), rows[i].code);
        fixture_end(&fixture);
    }
}

static void test_starter__stays_a_requester_in_the_next_automatic_stage(void **)
{
    struct buffer command = fixture_command();
    struct catalog_fixture fixture;
    struct automatic_watch *watch;
    struct shop_result opened;

    shop_open(&fixture);
    assert_int_equal(
        query_pipeline(
            &fixture, "shop",
            "{'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},"
            "{'name':'test','repos':'test/shop/*','write':'promotion-only','from':'dev'},"
            "{'name':'prod','repos':'prod/shop/*','write':'promotion-only','from':'test',"
            "'auto':'newest','gates':[" PEOPLE("x", AB) "]}]}"),
        OK);
    watch = automatic_watch_open(fixture.catalog);
    request_by_job_of(&fixture, "person", "alice", "test");
    assert_int_equal(shop_commit(&fixture, "P").status, OK);
    assert_true(automatic_watch_next(watch, fixture.time_ms, &command));
    opened = shop_result_of(&fixture, &command);
    assert_string_equal(approve(&fixture, opened.ids, "a"), MISSING);
    assert_string_equal(approve(&fixture, opened.ids, "b"), "");
    automatic_watch_close(watch);
    fixture_end(&fixture);
}

static void link_to_github(struct catalog_fixture *fixture, const char *user,
                           const char *starter_id)
{
    struct identity_provider github = {
        .name = text_of("github"), .kind = PROVIDER_ISSUER, .settings = text_of("{}")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_provider_put(&command, &id, text_of("admin"), &github);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_external_link(&command, &id, text_of("admin"), text_of(user), github.name,
                          text_of(starter_id));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_starter__counts_when_linked_after_the_push_or_the_request(void **)
{
    for (int is_builder = 0; is_builder < 2; is_builder++) {
        struct catalog_fixture fixture;

        shop_open(&fixture);
        assert_int_equal(put(&fixture, "", PEOPLE("x", AB)), OK);
        if (is_builder) {
            (void)query_push(
                &fixture, (struct query_manifest){"P", .layers = "a",
                                                  .job = "{'issuer':'github','starter_id':'77'}"});
        }
        request_by_job_of(&fixture, "starter_id", is_builder ? "1" : "77", "prod");
        assert_int_equal(shop_decide(&fixture, "alice", "P", true).status, OK);
        link_to_github(&fixture, "alice", "77");
        assert_string_equal(approve(&fixture, "P", "a"), MISSING);
        assert_string_equal(approve(&fixture, "P", "b"), "");
        fixture_end(&fixture);
    }
}

/* --- the owner of an account ------------------------------------------------------------------ */

static void test_owner__stays_the_builder_and_requester_of_that_time(void **)
{
    static const struct {
        unsigned level;
        const char *gate, *code;
    } rows[] = {
        {LEVEL_12, WITH("x", AB, ",'requesterMayApprove':true"), MISSING},
        {LEVEL_12, WITH("x", AB, ",'builderMayApprove':true"), MISSING},
        {LEVEL_12, WITH("x", AB, ",'builderMayApprove':true,'requesterMayApprove':true"), ""},
        {LEVEL_11, PEOPLE("x", AB), ""},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, rows[i].level);
        assert_int_equal(put(&fixture, "", rows[i].gate), OK);
        shop_account(&fixture, "ci", "**", ACTION_PULL | ACTION_PUSH, "alice");
        request(&fixture, "P");
        shop_account(&fixture, "ci", "**", ACTION_PULL | ACTION_PUSH, "carol");
        assert_string_equal(approve(&fixture, "P", "a"), rows[i].code);
        fixture_end(&fixture);
    }
}

static void test_owner__alone_is_no_job_for_the_origin_gate(void **)
{
    struct catalog_fixture fixture;

    shop_open(&fixture);
    assert_int_equal(put(&fixture, "", "{'id':'x','type':'origin','issuer':'*'}"), OK);
    shop_account(&fixture, "ci", "**", ACTION_PULL | ACTION_PUSH, "alice");
    request(&fixture, "P");
    assert_string_equal(approve(&fixture, "P", ""), "ORIGIN_MISSING");
    fixture_end(&fixture);
}

/* --- copies of an image ----------------------------------------------------------------------- */

static void push_as_alice(struct catalog_fixture *fixture, const char *repository)
{
    (void)query_push(
        fixture, (struct query_manifest){"P", repository, "P", .pusher = "alice", .layers = "a"});
}

static void test_builder__stays_one_when_another_user_copies_the_image(void **)
{
    static const struct {
        unsigned level;
        const char *before, *after; /* Where alice pushes the image before and after ci. */
        const char *code;
    } rows[] = {
        {LEVEL_12, "dev/shop/draft", NULL, MISSING},
        {LEVEL_12, "elsewhere/draft", NULL, ""},
        {LEVEL_12, NULL, "dev/shop/draft", ""},
        {LEVEL_11, "dev/shop/draft", NULL, ""},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, rows[i].level);
        assert_int_equal(put(&fixture, "", PEOPLE("x", AB)), OK);
        if (rows[i].before != NULL) {
            push_as_alice(&fixture, rows[i].before);
        }
        request(&fixture, "P");
        if (rows[i].after != NULL) {
            push_as_alice(&fixture, rows[i].after);
        }
        assert_string_equal(approve(&fixture, "P", "a"), rows[i].code);
        if (rows[i].code[0] != '\0') {
            assert_string_equal(approve(&fixture, "P", "b"), "");
        }
        fixture_end(&fixture);
    }
}

/* --- votes ------------------------------------------------------------------------------------ */

static struct policy_result last_result(struct catalog_fixture *fixture)
{
    struct policy_result result;

    assert_int_equal(policy_result_read(fixture->result.body, &result), OK);
    return result;
}

static enum error vote(struct catalog_fixture *fixture, const char *actor, struct digest revision)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_decide(&command, &id, text_of(actor), text_of("shop"), &revision, true);
    return fixture_apply(fixture, &command);
}

/* Proposes another gate, and returns the number of votes that it needs. */
static uint64_t quorum(struct catalog_fixture *fixture, const char *changes, const char *gate)
{
    assert_int_equal(put(fixture, changes, gate), OK);
    return last_result(fixture).wanted;
}

static void test_vote__needs_two_people_from_level_12_on(void **)
{
    struct catalog_fixture fixture;
    struct digest revision;

    shop_open_at(&fixture, LEVEL_11);
    assert_int_equal(put(&fixture, "'changes':" AB ",", WAITS), OK);
    assert_int_equal(quorum(&fixture, "", ""), 1);
    revision = last_result(&fixture).revision;
    upgrade(&fixture);
    assert_true(is_audited(&fixture, "default.changed", "changes.min"));
    assert_int_equal(vote(&fixture, "alice", revision), OK);
    assert_int_equal(last_result(&fixture).wanted, 2);
    assert_int_equal(vote(&fixture, "bob", revision), OK);
    assert_int_equal(last_result(&fixture).wanted, 0);
    fixture_end(&fixture);
}

static void test_vote__of_one_person_keeps_its_meaning_until_it_changes(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    put_team(&fixture, "alice", NULL);
    assert_int_equal(put(&fixture, "'changes':" TEAM ",", ""), OK);
    upgrade(&fixture);
    assert_false(is_audited(&fixture, "default.changed", "changes.min"));
    assert_int_equal(quorum(&fixture, "'changes':" TEAM ",", WAITS), 1);
    assert_int_equal(vote(&fixture, "alice", last_result(&fixture).revision), OK);
    assert_string_equal(findings(&fixture), "the vote on changes;");

    assert_int_equal(quorum(&fixture, "", WAITS), 1);
    assert_int_equal(vote(&fixture, "alice", last_result(&fixture).revision), OK);
    assert_int_equal(put(&fixture, "'changes':" TEAM ",", ""), OK);
    assert_string_equal(findings(&fixture), "");
    assert_int_equal(quorum(&fixture, "", ""), 2);
    fixture_end(&fixture);
}

/* --- the upgrade ------------------------------------------------------------------------------ */

static void test_upgrade__keeps_only_the_gates_that_lack_people(void **)
{
    static const struct {
        const char *gates, *kept;
    } rows[] = {
        {PEOPLE("x", A "," A), "the gate x of stage prod;"},
        {PEOPLE("x", A "," TEAM), "the gate x of stage prod;"},
        {PEOPLE("x", A) "," PEOPLE("y", TEAM), "the gate y of stage prod;"},
        {PEOPLE("x", A "," A) "," PEOPLE("y", A), "the gate x of stage prod;"},
        {ANY("x", PEOPLE("p", A "," TEAM), WAITS), "the gate p of stage prod;"},
        {PEOPLE("x", AB "," TEAM), ""},
        {PEOPLE("x", AB) "," PEOPLE("y", TEAM), ""},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;

        open_with(&fixture, LEVEL_11, rows[i].gates);
        put_team(&fixture, "alice", NULL);
        upgrade(&fixture);
        assert_string_equal(findings(&fixture), rows[i].kept);
        assert_int_equal(is_audited(&fixture, "default.changed", "prod.x.distinct"),
                         rows[i].kept[0] == '\0');
        assert_string_equal(approve(&fixture, "P", "a"), rows[i].kept[0] != '\0' ? "" : MISSING);
        fixture_end(&fixture);
    }
}

static void test_upgrade__is_not_undone_by_removing_people(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    put_team(&fixture, "alice", "bob");
    assert_int_equal(put(&fixture, "'changes':" TEAM ",", PEOPLE("x", A "," TEAM)), OK);
    request(&fixture, "P");
    upgrade(&fixture);
    shop_remove_user(&fixture, "bob");
    assert_string_equal(approve(&fixture, "P", "a"), MISSING);
    assert_int_equal(quorum(&fixture, "", ""), 2);
    fixture_end(&fixture);
}

#define APPLY(fixture, encode, ...)                                                                \
    do {                                                                                           \
        struct buffer command = fixture_command();                                                 \
        struct command_id id = fixture_id(fixture);                                                \
                                                                                                   \
        encode(&command, &id, text_of("admin"), __VA_ARGS__);                                      \
        assert_int_equal(fixture_apply(fixture, &command), OK);                                    \
    } while (0)

static void put_provider(struct catalog_fixture *fixture, enum provider_kind kind,
                         const char *settings)
{
    const struct identity_provider provider = {.name = text_of("corp"),
                                               .kind = kind,
                                               .settings = text_of(settings),
                                               .secret = text_of("s")};

    APPLY(fixture, command_provider_put, &provider);
}

/* Nobody knows how many more members a directory has, so those count who have logged in. */
static void test_upgrade__counts_the_known_members_of_a_directory(void **)
{
    static const char *const members[] = {"uma", "vic"};
    const struct group_record team = {
        .name = text_of("team"), .grants = BYTES_LITERAL("\x90"), .members = BYTES_LITERAL("\x90")};
    struct mapping mapping = {.provider = text_of("corp"), .value = text_of("CN=Team")};

    mapping_id(mapping.provider, mapping.value, mapping.id);
    for (size_t n = 1; n <= COUNT(members); n++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, LEVEL_11);
        put_provider(&fixture, PROVIDER_DIRECTORY, "{}");
        APPLY(&fixture, command_group_map, &team, &mapping, 1);
        for (size_t i = 0; i < n; i++) {
            const struct external_identity person = {text_of(members[i]), mapping.provider,
                                                     text_of(members[i]),
                                                     bytes_of(mapping.id, sizeof mapping.id)};

            APPLY(&fixture, command_external_put, &person);
        }
        assert_int_equal(put(&fixture, "'changes':" TEAM ",", WAITS), OK);
        upgrade(&fixture);
        assert_int_equal(quorum(&fixture, "", ""), n);
        fixture_end(&fixture);
    }
}

static void test_upgrade__audits_the_trust_rules_of_a_preset(void **)
{
    const struct trust_rule rule = {text_of("web-ci"), text_of("corp"),
                                    text_of("{\"project_id\":\"20\"}"), .life_ms = HOUR_MS};
    const struct user_record user = {.bindings = BYTES_LITERAL("\x90")};
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    put_provider(&fixture, PROVIDER_ISSUER, "{\"preset\":\"gitlab\"}");
    APPLY(&fixture, command_trust_put, &rule, &user);
    upgrade(&fixture);
    assert_true(is_audited(&fixture, "default.changed", "user_id"));
    assert_true(is_audited(&fixture, "default.changed", "pipeline_source"));
    fixture_end(&fixture);
}

static void test_kept_gate__ends_with_a_new_minimum_in_any_rule(void **)
{
    static const char *const rows[][2] = {
        {PEOPLE("x", AB_BOTH "," A), PEOPLE("x", AB "," A)},
        {PEOPLE("x", A "," AB_BOTH), PEOPLE("x", A "," AB)},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct catalog_fixture fixture;

        open_with(&fixture, LEVEL_11, rows[i][0]);
        upgrade(&fixture);
        assert_string_equal(findings(&fixture), "the gate x of stage prod;");
        assert_int_equal(put(&fixture, "", rows[i][1]), OK);
        request(&fixture, "Q");
        assert_string_equal(approve(&fixture, "Q", "a"), MISSING);
        fixture_end(&fixture);
    }
}

static void test_kept_gate__survives_other_changes_but_not_its_own(void **)
{
    struct catalog_fixture fixture;

    open_with(&fixture, LEVEL_11, PEOPLE("x", A "," A));
    upgrade(&fixture);
    assert_int_equal(put(&fixture, "", PASSES "," PEOPLE("x", A "," A)), OK);
    request(&fixture, "Q");
    assert_string_equal(approve(&fixture, "Q", "a"), "");
    assert_int_equal(put(&fixture, "", PEOPLE("x", A "," A "," A)), ERROR_INVALID);
    assert_int_equal(put(&fixture, "", PEOPLE("x", A "," AB)), OK);
    assert_int_equal(put(&fixture, "", PEOPLE("x", A "," A)), ERROR_INVALID);
    fixture_end(&fixture);
}

/* --- places ----------------------------------------------------------------------------------- */

static void add_approver(struct catalog_fixture *fixture, const char *name)
{
    shop_user(fixture, name, "prod/**", ACTION_PULL | ACTION_APPROVE);
}

static void replace_account(struct catalog_fixture *fixture, const char *name)
{
    shop_remove_user(fixture, name);
    add_approver(fixture, name);
}

static void test_place__of_an_approver_is_not_inherited(void **)
{
    static const char groups[] = "'groups':{'leads':['bob']},";
    static const char *const gates[] = {PEOPLE("x", B), PEOPLE("x", "{'group':'leads'}"),
                                        ANY("x", PEOPLE("p", B), WAITS)};

    for (size_t i = 0; i < 2 * COUNT(gates); i++) {
        const char *gate = gates[i / 2], *more = i / 2 == 1 ? groups : "";
        struct catalog_fixture fixture;

        shop_open_at(&fixture, i % 2 == 0 ? LEVEL_11 : LEVEL_12);
        assert_int_equal(put(&fixture, "", ""), OK);
        assert_int_equal(put(&fixture, more, gate), OK);
        upgrade(&fixture);
        request(&fixture, "P");
        replace_account(&fixture, "bob");
        assert_string_equal(findings(&fixture), "the account bob;");
        assert_int_equal(shop_decide(&fixture, "bob", "P", true).status, ERROR_NOT_ELIGIBLE);
        assert_int_equal(shop_reinstate(&fixture, "bob"), OK);
        assert_true(is_audited(&fixture, "user.reinstated", "bob"));
        assert_string_equal(approve(&fixture, "P", "b"), "");
        fixture_end(&fixture);
    }
}

static void test_place__is_inherited_below_level_12(void **)
{
    struct catalog_fixture fixture;

    open_with(&fixture, LEVEL_11, PEOPLE("x", B));
    replace_account(&fixture, "bob");
    assert_string_equal(approve(&fixture, "P", "b"), "");
    fixture_end(&fixture);
}

static void test_place__is_given_by_a_document_that_newly_lists_the_name(void **)
{
    struct catalog_fixture fixture;

    open_with(&fixture, LEVEL_12, PEOPLE("x", AB));
    shop_remove_user(&fixture, "bob");
    assert_int_equal(shop_reinstate(&fixture, "bob"), ERROR_NOT_FOUND);
    add_approver(&fixture, "bob");
    assert_int_equal(put(&fixture, "", PASSES "," PEOPLE("x", AB)), OK);
    request(&fixture, "Q");
    assert_string_equal(approve(&fixture, "Q", "b"), MISSING);

    assert_int_equal(put(&fixture, "", PEOPLE("x", A)), OK);
    shop_remove_user(&fixture, "bob");
    assert_int_equal(put(&fixture, "", PEOPLE("x", AB)), OK);
    add_approver(&fixture, "bob"); /* Only after the document. */
    request(&fixture, "R");
    assert_string_equal(approve(&fixture, "R", "b"), "");
    fixture_end(&fixture);
}

static void report_success(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest image = digest_of_text("P");

    command_status_put_in(&command, &id, text_of("bob"), text_of("dev/shop/web"), &image,
                          text_of("e2e"), STATUS_SUCCESS, text_of(""), text_of(""), 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_place__of_a_reporter_an_overrider_or_a_voter_is_not_inherited(void **)
{
    struct catalog_fixture fixture;
    struct digest revision;

    shop_open(&fixture);
    assert_int_equal(put(&fixture, "'changes':" AC ",", CHECKED), OK);
    request(&fixture, "P");
    replace_account(&fixture, "alice");
    replace_account(&fixture, "bob");
    replace_account(&fixture, "dave");
    override(&fixture, "dave", "e2e", ERROR_NOT_ELIGIBLE);
    report_success(&fixture);
    assert_string_equal(approve(&fixture, "P", ""), "STATUS_MISSING");
    assert_int_equal(shop_reinstate(&fixture, "bob"), OK);
    assert_string_equal(approve(&fixture, "P", ""), "");

    assert_int_equal(quorum(&fixture, "", ""), 2);
    revision = last_result(&fixture).revision;
    assert_int_equal(vote(&fixture, "alice", revision), ERROR_NOT_ELIGIBLE);
    assert_non_null(strstr(fixture.result.why.text, "caisson user reinstate alice"));
    assert_int_equal(shop_reinstate(&fixture, "alice"), OK);
    assert_int_equal(vote(&fixture, "alice", revision), OK);
    fixture_end(&fixture);
}

/* --- checklists ------------------------------------------------------------------------------- */

static void test_checklist__takes_no_blank_answer(void **)
{
    for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
        struct promotion_request_item item = {.source = text_of("dev/shop/web"),
                                              .tag = text_of("P")};
        struct promotion_request wanted = {.pipeline = text_of("shop"),
                                           .to = text_of("prod"),
                                           .answers = text_of("{\"ticket\":\" \"}"),
                                           .items = &item,
                                           .n_items = 1};
        struct buffer command = fixture_command();
        struct digest hash = digest_of_text("Q");
        char memory[PROMOTION_ID_SIZE + 1];
        struct catalog_fixture fixture;
        struct command_id id;

        open_with(&fixture, level, "{'id':'x','type':'checklist','questions':[{'id':'ticket'}]}");
        id = fixture_id(&fixture);
        command_promotion_create(&command, &id, text_of("ci"), shop_id("Q", memory), &wanted,
                                 text_of(""), &hash);
        assert_int_equal(shop_result_of(&fixture, &command).status, OK);
        assert_string_equal(approve(&fixture, "Q", ""), level == LEVEL_11 ? "" : "ANSWER_DENIED");
        fixture_end(&fixture);
    }
}

static void test_annotations__take_no_empty_value_from_level_12_on(void **)
{
    for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, level);
        assert_int_equal(
            put(&fixture, "", "{'id':'x','type':'annotations','require':{'team':'*'}}"), OK);
        (void)query_push(&fixture,
                         (struct query_manifest){"P", .tag = "P", .annotations = "{'team':''}"});
        assert_int_equal(shop_create(&fixture, "P", "prod", "dev/shop/web", "P").status, OK);
        assert_string_equal(approve(&fixture, "P", ""),
                            level == LEVEL_11 ? "" : "ANNOTATION_MISSING");
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_person__counts_once_in_a_stage),
        cmocka_unit_test(test_gate__says_that_another_needs_the_same_person),
        cmocka_unit_test(test_gate__that_is_overridden_takes_nobody),
        cmocka_unit_test(test_document__that_can_never_pass_is_refused),
        cmocka_unit_test(test_starter__of_the_requesting_job_is_a_requester),
        cmocka_unit_test(test_starter__stays_a_requester_in_the_next_automatic_stage),
        cmocka_unit_test(test_starter__counts_when_linked_after_the_push_or_the_request),
        cmocka_unit_test(test_owner__stays_the_builder_and_requester_of_that_time),
        cmocka_unit_test(test_owner__alone_is_no_job_for_the_origin_gate),
        cmocka_unit_test(test_builder__stays_one_when_another_user_copies_the_image),
        cmocka_unit_test(test_vote__needs_two_people_from_level_12_on),
        cmocka_unit_test(test_vote__of_one_person_keeps_its_meaning_until_it_changes),
        cmocka_unit_test(test_upgrade__keeps_only_the_gates_that_lack_people),
        cmocka_unit_test(test_upgrade__is_not_undone_by_removing_people),
        cmocka_unit_test(test_upgrade__counts_the_known_members_of_a_directory),
        cmocka_unit_test(test_upgrade__audits_the_trust_rules_of_a_preset),
        cmocka_unit_test(test_kept_gate__ends_with_a_new_minimum_in_any_rule),
        cmocka_unit_test(test_kept_gate__survives_other_changes_but_not_its_own),
        cmocka_unit_test(test_place__of_an_approver_is_not_inherited),
        cmocka_unit_test(test_place__is_inherited_below_level_12),
        cmocka_unit_test(test_place__is_given_by_a_document_that_newly_lists_the_name),
        cmocka_unit_test(test_place__of_a_reporter_an_overrider_or_a_voter_is_not_inherited),
        cmocka_unit_test(test_checklist__takes_no_blank_answer),
        cmocka_unit_test(test_annotations__take_no_empty_value_from_level_12_on),
    };

    return cmocka_run_group_tests_name("promotion/people", tests, NULL, NULL);
}
