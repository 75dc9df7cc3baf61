/* The advice on who can approve agrees with what happens when people really approve. */

#include "base/json.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/views/view.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/robots.h"
#include "tests/lib/promotion_fixture.h"

#include <stdio.h>
#include <string.h>

#define COUNT(array)  (sizeof(array) / sizeof(array)[0])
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
    view_add_approvers(&txn, &promotion, fixture->time_ms, &evaluation, shows_members, gates);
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

static void test_approvers__are_those_whose_approval_counts(void **state)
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

    (void)state;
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

static void test_approvers__are_named_in_the_advice(void **state)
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

    (void)state;
    open_shop(&fixture);
    expect_advice(&fixture, cases, COUNT(cases));
    fixture_end(&fixture);
}

static void test_approvers__who_are_unknown_are_not_called_nobody(void **state)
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

    (void)state;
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
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_approvers__are_those_whose_approval_counts),
        cmocka_unit_test(test_approvers__are_named_in_the_advice),
        cmocka_unit_test(test_approvers__who_are_unknown_are_not_called_nobody),
    };

    return cmocka_run_group_tests_name("promotion/approvers", tests, NULL, NULL);
}
