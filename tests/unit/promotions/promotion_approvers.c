/* Who can approve: the advice and the warnings agree with what happens when people really approve.
 */

#include "base/json.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/views/shortfalls.h"
#include "promotion/views/view.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/robots.h"
#include "tests/lib/promotion_fixture.h"

#include <stdio.h>
#include <string.h>

#define GATE(members) "\"id\":\"review\",\"type\":\"approvals\"," members
#define RULE(users)   "{\"users\":[" users "]}"
#define RELEASE       "\"group:release\""
#define SRE           "\"group:sre\""

/* eve lacks the permission, ally is an account of alice, bot is a robot, and gone was deleted.
 * cindy is an account of ci, which pushes the images. */
static const char *const accounts[] = {"alice", "ally", "bob", "bot", "carol",
                                       "cindy", "dave", "eve", "gone"};

/* members: names in bytewise order, ending with NULL. mapping: NULL for a group without one. */
static void put_group(struct catalog_fixture *fixture, const char *name, const char *const *members,
                      const struct mapping *mapping)
{
    struct group_record group = {.name = text_of(name), .grants = BYTES_LITERAL("\x90")};
    struct buffer command = fixture_command(), packed;
    struct command_id id = fixture_id(fixture);
    size_t n = 0;

    while (members[n] != NULL) {
        n++;
    }
    buffer_init(&packed, 4096);
    pack_array(&packed, n);
    for (size_t i = 0; i < n; i++) {
        pack_text(&packed, members[i]);
    }
    group.members = buffer_view(&packed);
    command_group_map(&command, &id, text_of("admin"), &group, mapping, mapping != NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    buffer_release(&packed);
}

static void add_robot(struct catalog_fixture *fixture)
{
    static const uint8_t grants[] = {0x91, 0x92, 0xa2, '*', '*', ACTION_PULL | ACTION_APPROVE};
    static const uint8_t hash[32] = {1};
    struct user_record robot = {.name = text_of("bot"),
                                .bindings = bytes_of(grants, sizeof grants),
                                .person = text_of("dave"),
                                .revision = USER_NEW};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    user_set_no_password(&robot);
    command_robot_put(&command, &id, text_of("admin"), &robot, bytes_of(hash, sizeof hash),
                      text_of("k1"), 1000 * HOUR_MS);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void open_shop(struct catalog_fixture *fixture)
{
    shop_open(fixture);
    shop_account(fixture, "ally", "prod/**", ACTION_PULL | ACTION_APPROVE, "alice");
    shop_account(fixture, "cindy", "prod/**", ACTION_PULL | ACTION_APPROVE, "ci");
    shop_user(fixture, "gone", "prod/**", ACTION_PULL | ACTION_APPROVE);
    add_robot(fixture);
    put_group(fixture, "sre", (const char *[]){"ally", "bot", "eve", "gone", NULL}, NULL);
    put_group(fixture, "release", (const char *[]){"alice", "bob", "group:sre", NULL}, NULL);
    shop_remove_user(fixture, "gone");
}

/* Give prod this gate, and request the promotion of a new image, which is also named `name`. */
static void request(struct catalog_fixture *fixture, const char *gate, const char *requester,
                    const char *name)
{
    json_t *document = json_sprintf(
        "{\"groups\":{\"managers\":[\"alice\",\"carol\",\"gone\"]},\"stages\":["
        "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},{\"name\":\"prod\","
        "\"repos\":\"prod/shop/"
        "*\",\"write\":\"promotion-only\",\"from\":\"dev\",\"gates\":[{%s}]}]}",
        gate);

    assert_int_equal(shop_pipeline(fixture, "shop", json_string_value(document)), OK);
    json_decref(document);
    (void)fixture_image(fixture, "dev/shop/web", name, name);
    assert_int_equal(
        shop_create_as(fixture, requester, name, "prod", "dev/shop/web", name, "").status, OK);
}

/* The view of the gate. The caller owns it. */
static json_t *look(struct catalog_fixture *fixture, const char *name, bool shows_members)
{
    struct promotion promotion = shop_load(fixture, name);
    struct evaluation evaluation;
    struct catalog_txn txn;
    json_t *gates, *gate, *found = NULL;
    size_t i;

    catalog_read(fixture->catalog, &txn);
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    gates = view_gates_in_full(&txn, &promotion, fixture->time_ms, &evaluation);
    view_add_advice(&txn, &promotion, fixture->time_ms, &evaluation, shows_members, gates);
    catalog_read_end(&txn);
    json_array_foreach(gates, i, gate)
    {
        found = strcmp(json_member_string(gate, "id"), "review") == 0 ? json_incref(gate) : found;
    }
    json_decref(gates);
    promotion_destroy(&promotion);
    return found;
}

static bool is_named(const json_t *gate, const char *account)
{
    return json_list_has(json_object_get(gate, "people"), text_of(account));
}

/* Every account tries to approve, starting with the one at `first`. */
static void check_against_approving(struct catalog_fixture *fixture, const char *name, size_t first)
{
    json_t *start = look(fixture, name, true);

    for (size_t i = 0; i < COUNT(accounts); i++) {
        const char *account = accounts[(first + i) % COUNT(accounts)];
        json_t *before = look(fixture, name, true), *after, *hidden = look(fixture, name, false);
        bool is_accepted = shop_decide(fixture, account, name, true).status == OK;

        after = look(fixture, name, true);
        assert_int_equal(is_named(before, account),
                         is_accepted && json_integer_value(json_object_get(after, "have")) >
                                            json_integer_value(json_object_get(before, "have")));
        assert_ptr_equal(json_object_get(before, "lacks_people"),
                         json_object_get(start, "lacks_people"));
        assert_ptr_equal(json_object_get(hidden, "lacks_people"),
                         json_object_get(start, "lacks_people"));
        /* No pipeline of this test lists these users. */
        assert_false(is_named(hidden, "ally") || is_named(hidden, "dave"));
        json_decref(before);
        json_decref(after);
        json_decref(hidden);
    }
    assert_int_equal(shop_commit(fixture, name).status,
                     json_object_get(start, "lacks_people") != NULL ? ERROR_GATE : OK);
    json_decref(start);
}

static void test_approvers__are_those_whose_approval_counts(void **)
{
    static const char *const gates[] = {
        GATE("\"rules\":[{\"min\":1}]"),
        GATE("\"rules\":[{\"min\":4}]"),
        GATE("\"rules\":[{\"group\":\"managers\",\"min\":2}]"),
        GATE("\"rules\":[" RULE("\"alice\",\"eve\",\"bot\",\"gone\"") "]"),
        GATE("\"rules\":[" RULE("\"alice\"") "],\"requesterMayApprove\":true"),
        GATE("\"rules\":[" RULE(SRE) "]"),
        GATE("\"rules\":[" RULE("\"group:missing\"") "]"),
        GATE("\"rules\":[{\"users\":[" RELEASE "],\"min\":2}]"),
        GATE("\"rules\":[" RULE(SRE) ",{\"group\":\"managers\"}]"),
        GATE("\"rules\":[" RULE(SRE) "," RULE("\"alice\"") "],\"distinct\":true"),
        GATE("\"rules\":[" RULE(RELEASE) ",{\"group\":\"managers\"}],\"distinct\":true"),
    };
    static const char *const requesters[] = {"ci", "ally", "bob"};
    struct catalog_fixture fixture;
    char name[24];

    open_shop(&fixture);
    for (size_t i = 0; i < COUNT(gates) * COUNT(requesters) * 3; i++) {
        snprintf(name, sizeof name, "P%03zuX", i);
        request(&fixture, gates[i % COUNT(gates)], requesters[i / COUNT(gates) % COUNT(requesters)],
                name);
        check_against_approving(&fixture, name, i / COUNT(gates));
    }
    fixture_end(&fixture);
}

struct advice_case {
    const char *gate, *requester;
    bool shows_members;
    const char *start, *part; /* How the advice begins, and a text that it contains. */
};

static void expect_advice(struct catalog_fixture *fixture, const struct advice_case *cases,
                          size_t n)
{
    for (size_t i = 0; i < n; i++) {
        char name[24];
        const char *fix;
        json_t *gate;

        snprintf(name, sizeof name, "P%03zuX", i);
        request(fixture, cases[i].gate, cases[i].requester, name);
        gate = look(fixture, name, cases[i].shows_members);
        fix = json_member_string(gate, json_object_get(gate, "advice") != NULL ? "advice" : "fix");
        if (strstr(fix, cases[i].start) != fix || strstr(fix, cases[i].part) == NULL) {
            fail_msg("case %zu: %s", i, fix);
        }
        json_decref(gate);
    }
}

#define ONE(users)         GATE("\"rules\":[" RULE(users) "]")
#define APPROVAL_BY(users) "\"type\":\"approvals\",\"rules\":[" RULE(users) "]"
#define ANY_OF(first, second)                                                                      \
    "\"id\":\"review\",\"type\":\"any\",\"gates\":[{\"id\":\"a\"," first "},{\"id\":\"b\"," second \
    "}]"
#define ANY(first, second) ANY_OF(APPROVAL_BY(first), APPROVAL_BY(second))

static void test_approvers__are_named_in_the_advice(void **)
{
    static const struct advice_case cases[] = {
        {ONE(RELEASE), "ci", true, "ask alice, bob or ally to run: caisson approve ", "P000X"},
        {ONE(RELEASE), "alice", true, "ask bob to run", ""},
        {ONE(RELEASE), "alice", false, "ask a member of group release to run", ""},
        {GATE("\"rules\":[{\"min\":1}]"), "ci", false, "ask people who may approve there", ""},
        {GATE("\"rules\":[{\"min\":1}," RULE("\"bob\"") "]"), "ci", false, "ask bob and other", ""},
        {GATE("\"rules\":[{\"users\":[" RELEASE "],\"min\":2}]"), "ci", false,
         "ask members of group release to", ""},
        {GATE("\"rules\":[" RULE("\"bob\"") "," RULE("\"carol\"") "]"), "ci", false,
         "ask bob and carol to", ""},
        {ONE(SRE), "ally", false,
         "nobody can approve this promotion. If you cancel it and another user requests it, alice "
         "can",
         "caisson group update sre --add-member USER"},
        {ONE("\"dave\""), "bot", false, "nobody can approve", "requests it, dave can approve it"},
        {ONE("\"group:missing\""), "ci", false, "nobody can approve",
         "caisson group create missing --member USER"},
        {ONE("\"cindy\""), "bob", false, "nobody can approve",
         "an image that they or their robot pushed"},
        {ONE("\"eve\""), "ci", false, "nobody can approve this promotion. An approver needs",
         "in the pipeline"},
        {GATE("\"rules\":[{\"min\":5}]"), "bob", false, "too few people can approve", "stage prod"},
        {ANY("\"alice\"", "\"bob\""), "alice", false, "ask bob to run", ""},
        {ANY("\"alice\"", "\"eve\""), "alice", false, "nobody can approve", ""},
        {ANY_OF("\"type\":\"approvals\",\"rules\":[{\"group\":\"managers\",\"min\":2}]",
                APPROVAL_BY("\"bob\"")),
         "alice", false, "ask bob to run", ""},
        {ANY_OF(APPROVAL_BY("\"alice\""), "\"type\":\"soak\",\"min\":\"24h\""), "alice", false,
         "nobody can approve", "No approval is needed if gate b passes"},
    };
    struct catalog_fixture fixture;

    open_shop(&fixture);
    expect_advice(&fixture, cases, COUNT(cases));
    fixture_end(&fixture);
}

static void test_approvers__who_are_unknown_are_not_called_nobody(void **)
{
    static const struct advice_case cases[] = {
        {ONE("\"group:staff\""), "ci", true, "ask a member of group staff to run", ""},
        {ONE("\"group:outer\""), "ci", true, "ask a member of group outer to run", ""},
        {ONE("\"group:large\""), "ci", true, "ask a member of group large to run", ""},
        {ONE("\"newcomer\""), "ci", true, "ask newcomer to run", ""},
        {GATE("\"rules\":[{\"min\":9}]"), "ci", true, "ask people who may approve there", ""},
        {ONE(SRE), "ally", true, "nobody can approve", ""},
        {GATE("\"rules\":[" RULE("\"group:staff\"") "," RULE("\"eve\"") "]"), "ci", true,
         "too few people can approve", ""},
    };
    const struct identity_provider provider = {.name = text_of("corp"),
                                               .kind = PROVIDER_DIRECTORY,
                                               .settings = text_of("{}"),
                                               .secret = text_of("s")};
    const struct mapping mapping = {.provider = provider.name, .value = text_of("CN=Staff")};
    struct buffer command = fixture_command();
    struct catalog_fixture fixture;
    const char *members[101] = {NULL};
    char names[100][8];
    struct command_id id;
    json_t *gate;

    open_shop(&fixture);
    id = fixture_id(&fixture);
    command_provider_put(&command, &id, text_of("admin"), &provider);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    put_group(&fixture, "staff", (const char *[]){NULL}, &mapping);
    put_group(&fixture, "outer", (const char *[]){"group:staff", NULL}, NULL);
    for (size_t i = 0; i < COUNT(names); i++) { /* Only the last one may approve. */
        snprintf(names[i], sizeof names[i], "u%03zu", i);
        shop_user(&fixture, names[i], "prod/**",
                  i + 1 < COUNT(names) ? ACTION_PULL : ACTION_APPROVE);
        members[i] = names[i];
    }
    put_group(&fixture, "large", members, NULL);
    expect_advice(&fixture, cases, COUNT(cases));
    /* An account that does not exist yet is not named among those who can approve. */
    request(&fixture, GATE("\"rules\":[{\"users\":[\"newcomer\",\"bob\"]}]"), "ci", "N");
    gate = look(&fixture, "N", true);
    assert_true(is_named(gate, "bob"));
    assert_false(is_named(gate, "newcomer"));
    json_decref(gate);
    fixture_end(&fixture);
}

/* --- giving an approval ----------------------------------------------------------------------- */

#define SOAK              "\"type\":\"soak\",\"min\":\"24h\""
#define TWO_GATES(a, b)   "\"id\":\"a\"," a "},{\"id\":\"b\"," b
#define RULES(rules)      "\"type\":\"approvals\",\"rules\":[" rules "]"
#define ONLY(gate)        "\"id\":\"review\"," gate
#define ALICE             RULE("\"alice\"")
#define BOB               RULE("\"bob\"")
#define ALICE_OR_BOB      RULE("\"alice\",\"bob\"")
#define MANAGERS          "{\"group\":\"managers\"}"
#define DISTINCT(setting) ",\"distinct\":" setting

static int setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    open_shop(*state);
    return 0;
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, setup, shop_teardown)

/* Requests a promotion by ci, under a new name. The name is in static storage. */
static const char *request_anew(struct catalog_fixture *fixture, const char *gates)
{
    static char name[24];

    snprintf(name, sizeof name, "P%05uX", (unsigned)fixture->index);
    request(fixture, gates, "ci", name);
    return name;
}

static void test_approval__is_accepted_only_from_a_person_whom_a_gate_wants(void **state)
{
    static const struct {
        const char *name, *gates, *actor;
        bool is_approval;
        enum error status;
    } cases[] = {
        {"a robot", ONLY(RULES("{\"min\":1}")), "bot", true, ERROR_NOT_ELIGIBLE},
        {"a robot that rejects", ONLY(RULES("{\"min\":1}")), "bot", false, ERROR_NOT_ELIGIBLE},
        {"its person", ONLY(RULES("{\"min\":1}")), "dave", true, OK},
        {"no gate of approvals", ONLY(SOAK), "bob", true, ERROR_NOT_ELIGIBLE},
        {"a rejection needs no such gate", ONLY(SOAK), "bob", false, OK},
        {"the first gate", TWO_GATES(RULES(BOB), RULES(ALICE)), "bob", true, OK},
        {"the last gate", TWO_GATES(RULES(ALICE), RULES(BOB)), "bob", true, OK},
        {"the last part", ANY_OF(RULES(ALICE), RULES(BOB)), "bob", true, OK},
        {"neither gate", TWO_GATES(RULES(ALICE), RULES(BOB)), "carol", true, ERROR_NOT_ELIGIBLE},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        const char *name = request_anew(fixture, cases[i].gates);
        struct shop_result result =
            shop_decide(fixture, cases[i].actor, name, cases[i].is_approval);

        if (result.status != cases[i].status) {
            fail_msg("%s: %s", cases[i].name, result.text);
        }
    }
}

/* A promotion with its stage, in a transaction. */
struct reading {
    struct catalog_txn txn;
    struct promotion promotion;
    struct pipeline *pipeline;
    const struct stage *stage;
};

static void begin_reading(struct catalog_fixture *fixture, const char *name, struct reading *out)
{
    out->promotion = shop_load(fixture, name);
    catalog_read(fixture->catalog, &out->txn);
    assert_int_equal(policy_load(&out->txn, text_of("shop"), &out->pipeline, NULL), OK);
    out->stage = pipeline_stage(out->pipeline, text_of("prod"));
}

static void end_reading(struct reading *reading)
{
    pipeline_release(reading->pipeline);
    catalog_read_end(&reading->txn);
    promotion_destroy(&reading->promotion);
}

/* A withdrawal has only items that leave the stage. */
static void test_approval__needs_the_permission_for_what_leaves_a_stage(void **state)
{
    static const struct {
        const char *first, *last;
        bool may_approve;
    } cases[] = {{"prod/shop/api", "prod/shop/web", true},
                 {"other/api", "prod/shop/web", false},
                 {"prod/shop/api", "other/web", false}};
    struct catalog_fixture *fixture = *state;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct promotion_item items[] = {{.target = text_of(cases[i].first)},
                                         {.target = text_of(cases[i].last)}};

        for (size_t n_leaving = 1; n_leaving <= 2; n_leaving++) {
            struct promotion rollback = {
                .items = items, .n_items = 2 - n_leaving, .n_leaving = n_leaving};

            assert_int_equal(gates_may_approve(&txn, &rollback, text_of("alice"), UINT64_MAX),
                             cases[i].may_approve);
        }
    }
    catalog_read_end(&txn);
}

#define EXPIRING RULES(BOB) ",\"expire\":\"2h\""

static void test_approval__is_worth_renewing_after_half_of_its_life_at_any_gate(void **state)
{
    static const struct {
        const char *gates;
        bool expires;
    } cases[] = {
        {TWO_GATES(EXPIRING, SOAK), true},
        {TWO_GATES(SOAK, EXPIRING), true},
        {ANY_OF(EXPIRING, SOAK), true},
        {"\"id\":\"first\"," SOAK "},{" ANY_OF(SOAK, EXPIRING), true},
        {TWO_GATES(SOAK, RULES(BOB)), false},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        const char *name = request_anew(fixture, cases[i].gates);
        struct reading reading;

        assert_int_equal(shop_decide(fixture, "bob", name, true).status, OK);
        begin_reading(fixture, name, &reading);
        for (uint64_t age_ms = HOUR_MS - 1; age_ms <= HOUR_MS; age_ms++) {
            if (approvals_want_renewal(&reading.txn, reading.stage, &reading.promotion,
                                       &reading.promotion.approvals[0],
                                       fixture->time_ms + age_ms) !=
                (cases[i].expires && age_ms == HOUR_MS)) {
                fail_msg("%s after %u ms", cases[i].gates, (unsigned)age_ms);
            }
        }
        end_reading(&reading);
    }
}

/* The last approval of an earlier plan tells which change made the approvals void. */
static void test_approvals__that_are_void_are_explained_by_the_change_after_the_last(void **state)
{
    static const char gate[] = GATE("\"rules\":[{\"min\":3}]");
    struct catalog_fixture *fixture = *state;
    struct digest image = digest_of_text("A"), attached;

    request(fixture, gate, "ci", "A");
    assert_int_equal(shop_decide(fixture, "alice", "A", true).status, OK);
    (void)request_anew(fixture, GATE("\"rules\":[{\"min\":4}]"));
    assert_string_equal(shop_commit(fixture, "A").code, "POLICY_CHANGED");
    assert_non_null(strstr(shop_commit(fixture, "A").text, "admin")); /* Who changed it. */
    assert_int_equal(shop_decide(fixture, "bob", "A", true).status, OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "late", &image, &attached), OK);
    assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
    assert_string_equal(shop_commit(fixture, "A").code, "APPROVALS_MISSING");
    assert_null(strstr(shop_commit(fixture, "A").text, "admin"));
}

static void test_approvals__that_are_distinct_are_counted_once_in_the_record(void **state)
{
    struct catalog_fixture *fixture = *state;
    const char *name = request_anew(fixture, ONLY(RULES(ALICE_OR_BOB "," ALICE)) DISTINCT("true"));
    json_t *gate;

    assert_int_equal(shop_decide(fixture, "alice", name, true).status, OK);
    assert_int_equal(shop_decide(fixture, "bob", name, true).status, OK);
    gate = look(fixture, name, true);
    assert_non_null(strstr(json_member_string(gate, "detail"), "2 approvals"));
    json_decref(gate);
}

/* --- advice and warnings ---------------------------------------------------------------------- */

static void test_approvers__of_a_rule_that_is_met_are_not_asked(void **state)
{
    struct catalog_fixture *fixture = *state;
    const char *name = request_anew(fixture,
                                    ONLY(RULES(ALICE_OR_BOB "," RULE(RELEASE) "," RULE("\"dave\"")))
                                        DISTINCT("false"));
    json_t *gate;

    assert_int_equal(shop_decide(fixture, "alice", name, true).status, OK);
    gate = look(fixture, name, false);
    assert_int_equal(json_array_size(json_object_get(gate, "people")), 1);
    assert_true(is_named(gate, "dave"));
    json_decref(gate);
}

static void test_awaited__are_those_of_the_first_gate_of_approvals_in_an_any_gate(void **state)
{
    static const char *const gates[] = {ANY_OF(RULES(BOB), SOAK), ANY_OF(SOAK, RULES(BOB)),
                                        ANY_OF(RULES(BOB), RULES(ALICE))};
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(gates); i++) {
        json_t *names = json_array();
        struct reading reading;

        begin_reading(fixture, request_anew(fixture, gates[i]), &reading);
        approvals_name_awaited(&(struct gate_input){&reading.txn, reading.stage,
                                                    reading.stage->gates, &reading.promotion,
                                                    fixture->time_ms},
                               names);
        end_reading(&reading);
        assert_int_equal(json_array_size(names), 1);
        assert_true(json_list_has(names, text_of("bob")));
        json_decref(names);
    }
}

/* bob is in the cluster group "managers", but not in the pipeline's group of that name. */
static void test_groups__of_the_same_name_are_pointed_out_in_any_place(void **state)
{
    static const struct {
        const char *gates, *actor;
        bool is_confused;
    } cases[] = {
        {ONLY(RULES(MANAGERS "," ALICE)), "bob", true},
        {ONLY(RULES(ALICE "," MANAGERS)), "bob", true},
        {TWO_GATES(RULES(MANAGERS), SOAK), "bob", true},
        {TWO_GATES(SOAK, RULES(MANAGERS)), "bob", true},
        {ANY_OF(RULES(MANAGERS), SOAK), "bob", true},
        {ANY_OF(SOAK, RULES(MANAGERS)), "bob", true},
        {ANY_OF(SOAK, RULES(MANAGERS)) "},{\"id\":\"last\"," SOAK, "bob", true},
        {"\"id\":\"first\"," SOAK "},{" ANY_OF(SOAK, RULES(MANAGERS)), "bob", true},
        {ONLY(RULES(ALICE)), "alice", false},
        {ONLY(RULES(MANAGERS)), "dave", false},
        {ONLY(RULES(ALICE)), "bob", false},
    };
    struct catalog_fixture *fixture = *state;

    put_group(fixture, "managers", (const char *[]){"bob", NULL}, NULL);
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct reason why = {""};
        struct reading reading;

        begin_reading(fixture, request_anew(fixture, cases[i].gates), &reading);
        approvals_explain_exclusion(&reading.txn, reading.stage, text_of(cases[i].actor), &why);
        end_reading(&reading);
        if (cases[i].is_confused ? strstr(why.text, "group:managers") == NULL
                                 : why.text[0] != '\0') {
            fail_msg("%s for %s: %s", cases[i].gates, cases[i].actor, why.text);
        }
    }
}

static void test_shortfalls__name_a_gate_if_any_rule_lacks_people(void **state)
{
    static const struct {
        const char *gates;
        size_t n_shortfalls;
    } cases[] = {
        {ONLY(RULES(ALICE "," BOB)), 0},
        {ONLY(RULES(RULE("\"eve\"") "," BOB)), 1},
        {ONLY(RULES(BOB "," RULE("\"eve\""))), 1},
        {ONLY(RULES(ALICE "," BOB)) DISTINCT("true"), 0},
        /* The only member of sre who may approve is an account of alice. */
        {ONLY(RULES(ALICE "," RULE(SRE))) DISTINCT("false"), 0},
        {ONLY(RULES(ALICE "," RULE(SRE))), 1},
        {TWO_GATES(RULES(ALICE), RULES(RULE(SRE))), 2},
        {ONLY(RULES(ALICE "," RULE(SRE))) DISTINCT("true"), 1},
        {ONLY(RULES(ALICE_OR_BOB "," RULE(SRE))) DISTINCT("true"), 0},
        /* A rule that does not name its people may have enough of them. */
        {ONLY(RULES(ALICE ",{\"min\":2}")) DISTINCT("true"), 0},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct catalog_txn txn;
        json_t *shortfalls;
        size_t n;

        (void)request_anew(fixture, cases[i].gates);
        catalog_read(fixture->catalog, &txn);
        shortfalls = shortfalls_find(&txn);
        catalog_read_end(&txn);
        n = json_array_size(shortfalls);
        json_decref(shortfalls);
        if (n != cases[i].n_shortfalls) {
            fail_msg("%s: %zu shortfalls", cases[i].gates, n);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_approvers__are_those_whose_approval_counts),
        cmocka_unit_test(test_approvers__are_named_in_the_advice),
        cmocka_unit_test(test_approvers__who_are_unknown_are_not_called_nobody),
        SHOP_TEST(test_approval__is_accepted_only_from_a_person_whom_a_gate_wants),
        SHOP_TEST(test_approval__needs_the_permission_for_what_leaves_a_stage),
        SHOP_TEST(test_approval__is_worth_renewing_after_half_of_its_life_at_any_gate),
        SHOP_TEST(test_approvals__that_are_void_are_explained_by_the_change_after_the_last),
        SHOP_TEST(test_approvals__that_are_distinct_are_counted_once_in_the_record),
        SHOP_TEST(test_approvers__of_a_rule_that_is_met_are_not_asked),
        SHOP_TEST(test_awaited__are_those_of_the_first_gate_of_approvals_in_an_any_gate),
        SHOP_TEST(test_groups__of_the_same_name_are_pointed_out_in_any_place),
        SHOP_TEST(test_shortfalls__name_a_gate_if_any_rule_lacks_people),
    };

    return cmocka_run_group_tests_name("promotion/approvers", tests, NULL, NULL);
}
