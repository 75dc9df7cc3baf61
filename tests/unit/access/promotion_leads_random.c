/* The leads of three teams send random changes, singly and in bundles, and a voter decides about
 * some of their proposals. Each step is compared with the state before it. A failure names its seed
 * and its step. */

#include "base/json.h"
#include "promotion/changes/vote.h"
#include "promotion/policy/policy.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/name.h"
#include "store/catalog/retention/retention_rules.h"
#include "tests/lib/seeds.h"
#include "tests/lib/team_fixture.h"

constexpr unsigned SEEDS = SEEDS_OF(6);
constexpr unsigned STEPS = 400;

struct team {
    const char *name, *lead, *owner;
};

static const struct team teams[] = {
    {"ant", "ann", "*/ant/**"}, {"bee", "ben", "*/bee/**"}, {"cat", "cem", "*/cat/**"}};

struct world {
    struct catalog_fixture fixture;
    uint64_t random;
    const struct team *team; /* It takes the step. */
    struct buffer lines;
};

static unsigned roll(struct world *world, unsigned n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(world->random >> 33) % n;
}

#define PICK(world, ...)                                                                           \
    ((const char *[]){                                                                             \
        __VA_ARGS__})[roll(world, sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *))]

/* --- random changes --------------------------------------------------------------------------- */

/* Mostly the lead's own team, so that many changes succeed. */
static const char *pick_team(struct world *world)
{
    return roll(world, 5) > 0 ? world->team->name : teams[roll(world, 3)].name;
}

/* Writes one of the choices after a space, with a team's name in place of '#'. */
static void write_word(struct world *world, const char *choice)
{
    const char *team = pick_team(world);

    buffer_append_byte(&world->lines, ' ');
    for (; *choice != '\0'; choice++) {
        buffer_append(&world->lines, *choice == '#' ? text_of(team) : bytes_of(choice, 1));
    }
}

#define WORD(world, ...) write_word(world, PICK(world, __VA_ARGS__))

static void write_grants(struct world *world)
{
    if (roll(world, 4) > 0) {
        WORD(world, "-", "pull:*/#/**", "push:dev/#/**+audit:*/#/**", "promote:dev/#/*");
    } else {
        WORD(world, "admin:*/#/**", "approve:prod/#/**", "!pull:*/#/**", "pull:**/#/**", "audit:**",
             "pull:dev/#/a+push:base/**", "admin:**", "push:*/#*/**");
    }
}

/* Only the cluster's groups are members: a lead who adds another team's group lends to that team.
 */
static void write_line(struct world *world)
{
    const char *verb = PICK(world, "group", "group", "robot", "regrant", "rotate", "webhook",
                            "retention", "exception", "pipeline", "delete", "own", "user");

    buffer_append_string(&world->lines, verb);
    if (strcmp(verb, "pipeline") == 0) {
        WORD(world, "#");
        WORD(world, "group:#-voters", "group:#-voters", "sam", "-");
        WORD(world, "-", "'supersede':'fail'", "'receipts':'log/#/prod'", "'receipts':'base/log'");
        return;
    }
    if (strcmp(verb, "delete") == 0 || strcmp(verb, "own") == 0) {
        WORD(world, "group", "robot", "webhook", "retention", "exception", "user");
    }
    WORD(world, "#-a", "#-a", "#-a", "#-b", "#-b", "#-voters", "#-leads", "shared", "staff");
    if (strcmp(verb, "group") == 0) {
        write_grants(world);
        WORD(world, "-", "sam", "ann+ben+cem+sam", "dave+sam", "#-a+sam", "group:staff+sam");
    } else if (strcmp(verb, "robot") == 0 || strcmp(verb, "regrant") == 0 ||
               strcmp(verb, "user") == 0) {
        write_grants(world);
    } else if (strcmp(verb, "webhook") == 0) {
        WORD(world, "*/#/**", "dev/#/a", "dev/#/a+base/**", "-");
        WORD(world, "-", "-", "-", "secret", "url");
    } else if (strcmp(verb, "retention") == 0) {
        WORD(world, "*/#/**", "dev/#/**", "prod/#/*", "dev/**");
        WORD(world, "-", "-", "prod", "all");
    } else if (strcmp(verb, "exception") == 0) {
        WORD(world, "prod/#/*", "prod/#/*", "prod/**", "*/#/**");
    }
    if (strcmp(verb, "own") == 0 || roll(world, 6) == 0) {
        WORD(world, "@*/#/**", "@*/#/**", "@", "@**");
    }
}

/* --- what a team must not change -------------------------------------------------------------- */

static json_t *json_of_record(struct bytes value)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, value, &digest);
    return json_of_digest(&digest);
}

static void note(json_t *facts, const char *what, struct bytes name, json_t *value)
{
    json_t *key = json_sprintf("%s " BYTES_FMT, what, BYTES_ARG(name));

    json_object_set_new(facts, json_string_value(key), value);
    json_decref(key);
}

static bool is_own(struct catalog_txn *txn, const struct team *team, enum owned_kind kind,
                   struct bytes name)
{
    return bytes_equal_string(catalog_owner(txn, kind, name), team->owner);
}

/* The team's own members are left out, because they leave all groups when they are deleted. */
static json_t *group_facts(struct catalog_txn *txn, const struct team *team,
                           const struct table_cursor *row)
{
    struct group_record group;
    struct bytes member, name;
    json_t *facts;

    group_unpack(row->key, row->value, &group);
    facts = json_pack("[o]", json_of_record(group.grants));
    NAME_FOR_EACH (member, group.members) {
        enum owned_kind kind = owned_subject(member, &name);

        if (!is_own(txn, team, kind, name)) {
            json_array_append_new(facts, json_of_text(member));
        }
    }
    return facts;
}

static void note_settings(struct catalog_txn *txn, const struct team *team, json_t *facts)
{
    static const enum table tables[] = {TABLE_USERS,           TABLE_ROBOTS,     TABLE_GROUPS,
                                        TABLE_RETENTION_RULES, TABLE_EXCEPTIONS, TABLE_WEBHOOKS};
    struct waiting_change pending;
    struct policy_record policy;

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        enum owned_kind kind = i == 0 ? OWNED_ROBOT : owned_kind_of_table(tables[i]);

        TABLE_FOR_EACH (row, txn, tables[i]) {
            if (!is_own(txn, team, kind, row.key)) {
                note(facts, table_name(tables[i]), row.key,
                     json_pack("[o, o]", json_of_text(catalog_owner(txn, kind, row.key)),
                               kind == OWNED_GROUP ? group_facts(txn, team, &row)
                                                   : json_of_record(row.value)));
            }
        }
    }
    POLICY_FOR_EACH (policy, txn) {
        note(facts, "owner of", policy.name,
             json_of_text(catalog_owner(txn, OWNED_PIPELINE, policy.name)));
        if (!is_own(txn, team, OWNED_PIPELINE, policy.name)) {
            note(facts, "pipeline", policy.name, json_of_digest(&policy.revision));
        }
    }
    PENDING_CHANGE_FOR_EACH (pending, txn, BYTES_NONE, 0) {
        if (!bytes_equal_string(pending.change.owner, team->owner)) {
            note(facts, "waiting", pending.change.subject,
                 json_of_digest(&pending.change.revision));
        }
    }
}

/* What cannot change without the voter. */
static void note_voted(struct catalog_txn *txn, json_t *facts)
{
    struct retention_rule rule;
    struct policy_record policy;
    struct bytes stage;

    POLICY_FOR_EACH (policy, txn) {
        note(facts, "pipeline", policy.name, json_of_digest(&policy.revision));
    }
    RETENTION_RULE_FOR_EACH (rule, txn) {
        NAME_FOR_EACH (stage, rule.stages) {
            note(facts, "rule for prod", rule.name, json_of_record(rule.repositories));
        }
    }
}

/* Each right is a key. The team may hand out any within its owner, except admin and approve. */
static void note_rights(struct catalog_txn *txn, const struct team *team, json_t *facts)
{
    static const char *const repositories[] = {
        "",           "base/a",    "dev/ant/a",  "prod/ant/a", "dev/bee/a",
        "prod/bee/a", "dev/cat/a", "prod/cat/a", "dev/antx/a", "a/b/ant/a"};
    struct user_record user;

    USER_FOR_EACH (user, txn) {
        for (size_t i = 0; i < sizeof repositories / sizeof repositories[0]; i++) {
            struct bytes repository = text_of(repositories[i]);
            struct rights rights = subject_rights(txn, user.name, repository);
            unsigned actions = rights_settle(&rights);
            char what[64];

            if (repository_glob_match(text_of(team->owner), repository)) {
                actions &= ACTION_ADMIN | ACTION_APPROVE;
            }
            for (; actions != 0; actions &= actions - 1) {
                snprintf(what, sizeof what, "action %u on '%s' for", actions & -actions,
                         repositories[i]);
                note(facts, what, user.name, json_true());
            }
        }
    }
}

struct facts {
    json_t *fixed;   /* They stay as they are. */
    json_t *granted; /* They may go, but none is added. */
};

static struct facts facts_of(struct world *world, bool is_vote)
{
    struct facts facts = {json_object(), json_object()};
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
    note_settings(&txn, world->team, facts.fixed);
    note_rights(&txn, world->team, facts.granted);
    if (!is_vote) {
        note_voted(&txn, facts.fixed);
        TABLE_FOR_EACH (row, &txn, TABLE_EXCEPTIONS) {
            note(facts.granted, "exception", row.key, json_true());
        }
    }
    catalog_read_end(&txn);
    return facts;
}

/* The first key of some that others lacks or has with another value, or NULL. */
static const char *find_new(json_t *some, const json_t *others)
{
    const char *key;
    json_t *value;

    json_object_foreach(some, key, value)
    {
        if (!json_equal(value, json_object_get(others, key))) {
            return key;
        }
    }
    return NULL;
}

/* --- playing ---------------------------------------------------------------------------------- */

static void world_open(struct world *world, unsigned seed)
{
    struct catalog_fixture *fixture = &world->fixture;

    *world = (struct world){.random = seed, .lines = fixture_command()};
    shop_open(fixture);
    shop_user(fixture, "root", "**", ACTION_ADMIN);
    team_prepare(fixture, "user sam;group staff pull:base/** dave;robot shared push:**;"
                          "webhook shared - secret;retention shared **");
    for (size_t i = 0; i < 3; i++) {
        const char *name = teams[i].name, *lead = teams[i].lead, *owner = teams[i].owner;

        team_prepare(fixture, "user %s;group %s-leads admin:%s %s;group %s-voters - sam @%s", lead,
                     name, owner, lead, name, owner);
        team_prepare(fixture, "pipeline %s group:%s-voters @%s", name, name, owner);
    }
}

/* Returns true if the step succeeded. */
static bool take_step(struct world *world, unsigned seed)
{
    const struct team *team = world->team = &teams[roll(world, 3)];
    bool is_vote = roll(world, 10) == 0;
    struct facts before = facts_of(world, is_vote), after;
    const char *fault;
    enum error error;

    buffer_clear(&world->lines);
    for (unsigned n = roll(world, 3) > 0 ? 1 : 2 + roll(world, 2); n > 0 && !is_vote; n--) {
        write_line(world);
        buffer_append_string(&world->lines, n > 1 ? ";" : "");
    }
    error = is_vote ? team_vote(&world->fixture, "sam", team->name, roll(world, 4) > 0)
                    : team_apply(&world->fixture, team->lead, buffer_string(&world->lines));
    after = facts_of(world, is_vote);
    fault = find_new(before.fixed, after.fixed);
    fault = fault != NULL ? fault : find_new(after.fixed, before.fixed);
    fault = fault != NULL ? fault : find_new(after.granted, before.granted);
    if (fault != NULL) {
        fail_msg("seed %u: %s changed \"%s\" by: %s", seed, team->lead, fault,
                 is_vote ? "a vote" : buffer_string(&world->lines));
    }
    json_decref(before.fixed);
    json_decref(before.granted);
    json_decref(after.fixed);
    json_decref(after.granted);
    return error == OK;
}

static void test_leads_random__change_only_their_own_team(void **)
{
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        unsigned n_done = 0;
        struct world world;

        world_open(&world, seed);
        for (unsigned i = 0; i < STEPS; i++) {
            n_done += take_step(&world, seed);
        }
        assert_in_range(n_done, STEPS / 10, STEPS / 2);
        buffer_release(&world.lines);
        fixture_end(&world.fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leads_random__change_only_their_own_team),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
