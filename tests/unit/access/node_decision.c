/* Who may do what: the decision, its explanation, and rules written down here once more agree about
 * random grants. And it is quick with very many of them. */

#include "node/access/decision.h"

#include "base/pack.h"
#include "node/access/access.h"
#include "node/access/explain.h"
#include "node/core/worker.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

#include <time.h>

constexpr unsigned USERS = 40;
constexpr unsigned GROUPS = 12;
constexpr unsigned GRANTS = 6;

static const char *const globs[] = {"**",      "*",          "dev/**", "dev/*", "dev/web",
                                    "prod/**", "prod/web/*", "web",    "*/web", "lib/**/x"};
static const char *const places[] = {"dev/web", "dev/a/b",   "prod/web/a", "prod/x", "web",
                                     "lib/x",   "lib/a/b/x", "other/web",  "a",      "dev"};
static const unsigned actions[] = {ACTION_PULL,    ACTION_PUSH,  ACTION_APPROVE, ACTION_ADMIN,
                                   ACTION_ADD,     ACTION_RETAG, ACTION_DELETE,  ACTION_ATTACH,
                                   ACTION_PROMOTE, ACTION_AUDIT};
#define TRIPLES (USERS * COUNT(actions) * COUNT(places)) /* All that there are. */

struct test_grant {
    size_t glob;
    unsigned grant;
};

/* The last one is "anonymous". */
struct subject {
    struct test_grant grants[GRANTS];
    size_t n;
    bool members[USERS + GROUPS];
};

static struct subject users[USERS], groups[GROUPS + 1];
static uint64_t seed = 20;

static size_t any(size_t n)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (size_t)(seed >> 33) % n;
}

/* --- the catalog ------------------------------------------------------------------------------ */

static void choose_grants(struct subject *subject, bool is_anonymous)
{
    subject->n = any(GRANTS + 1);
    for (size_t i = 0; i < subject->n; i++) {
        unsigned grant = actions[any(COUNT(actions))] | actions[any(COUNT(actions))];

        /* Administrators of everything would leave little to decide. */
        grant &= any(8) > 0 ? ~(unsigned)ACTION_ADMIN : ~0u;
        grant = is_anonymous || grant == 0 ? ACTION_PULL : grant;
        subject->grants[i] =
            (struct test_grant){any(COUNT(globs)), grant | (any(4) == 0 ? GRANT_DENIES : 0)};
    }
}

static void pack_grants(const struct subject *subject, struct buffer *out)
{
    buffer_init(out, GRANTS_SIZE_MAX);
    pack_array(out, subject->n);
    for (size_t i = 0; i < subject->n; i++) {
        pack_array(out, 2);
        pack_text(out, globs[subject->grants[i].glob]);
        pack_uint(out, subject->grants[i].grant);
    }
}

static void put_user(struct catalog_fixture *fixture, const char *name, struct bytes grants)
{
    const struct user_record user = {.name = text_of(name), .bindings = grants};

    assert_int_equal(fixture_put_user(fixture, &user), OK);
}

static void put_group(struct catalog_fixture *fixture, const char *name, struct bytes grants,
                      struct bytes members)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    const struct group_record group = {.name = text_of(name), .grants = grants, .members = members};

    command_group_put(&command, &id, text_of("admin"), &group);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Groups contain groups with a lower number. "group:" is before "user" in bytewise order. */
static void put_subjects(struct catalog_fixture *fixture)
{
    char name[32];
    struct buffer grants, members;

    for (unsigned i = 0; i < USERS; i++) {
        choose_grants(&users[i], false);
        pack_grants(&users[i], &grants);
        snprintf(name, sizeof name, "user%02u", i);
        put_user(fixture, name, buffer_view(&grants));
        buffer_release(&grants);
    }
    for (unsigned i = 0; i <= GROUPS; i++) {
        size_t n = 0;

        choose_grants(&groups[i], i == GROUPS);
        for (unsigned k = 0; i < GROUPS && k < USERS + GROUPS; k++) {
            groups[i].members[k] = k < USERS ? any(8) == 0 : k - USERS < i && any(GROUPS) == 0;
            n += groups[i].members[k];
        }
        buffer_init(&members, GROUP_MEMBERS_SIZE);
        pack_array(&members, n);
        for (unsigned k = 0; k < USERS + GROUPS; k++) {
            unsigned member = (k + USERS) % (USERS + GROUPS);

            if (groups[i].members[member]) {
                snprintf(name, sizeof name, member < USERS ? "user%02u" : "group:g%02u",
                         member < USERS ? member : member - USERS);
                pack_text(&members, name);
            }
        }
        pack_grants(&groups[i], &grants);
        snprintf(name, sizeof name, i < GROUPS ? "g%02u" : "anonymous", i);
        put_group(fixture, name, buffer_view(&grants), buffer_view(&members));
        buffer_release(&grants);
        buffer_release(&members);
    }
}

/* --- the rules, once more --------------------------------------------------------------------- */

static unsigned whole(unsigned grant)
{
    unsigned found = grant & ACTIONS_ALL;

    return (found & ACTION_ADMIN) != 0  ? ACTIONS_ALL
           : (found & ACTION_PUSH) != 0 ? found | ACTIONS_PUSH
                                        : found;
}

struct expected {
    unsigned allowed, denied;
    bool is_administrator;
};

static void add(struct expected *out, const struct subject *subject, const char *place)
{
    for (size_t i = 0; i < subject->n; i++) {
        const char *glob = globs[subject->grants[i].glob];
        unsigned grant = subject->grants[i].grant;

        if ((grant & GRANT_DENIES) == 0 && (grant & ACTION_ADMIN) != 0 && strcmp(glob, "**") == 0) {
            out->is_administrator = true;
        }
        if (repository_glob_match(text_of(glob), text_of(place))) {
            *((grant & GRANT_DENIES) != 0 ? &out->denied : &out->allowed) |= whole(grant);
        }
    }
}

static bool is_member(unsigned user, unsigned group)
{
    bool is = groups[group].members[user];

    for (unsigned k = 0; k < GROUPS && !is; k++) {
        is = groups[group].members[USERS + k] && is_member(user, k);
    }
    return is;
}

static bool expect(unsigned user, unsigned action, const char *place)
{
    struct expected all = {}, public = {};

    add(&all, &users[user], place);
    for (unsigned i = 0; i < GROUPS; i++) {
        if (is_member(user, i)) {
            add(&all, &groups[i], place);
        }
    }
    add(&public, &groups[GROUPS], place);
    all.allowed |= public.allowed & ~public.denied;
    all.denied = all.is_administrator ? 0 : all.denied;
    if (action == ACTION_PUSH) {
        return (all.allowed & ~all.denied & ACTIONS_PUSH) == ACTIONS_PUSH;
    }
    return action == ACTION_ADMIN ? (all.allowed & ACTION_ADMIN) != 0 && all.denied == 0
                                  : (all.allowed & ~all.denied & action) != 0;
}

static void test_decision__explanation_and_rules_agree(void **)
{
    struct worker worker = {.access = access_cache_open(OPEN_NOBODY)};
    unsigned n_allowed = 0;
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    put_subjects(&fixture);
    catalog_read(fixture.catalog, &txn);
    for (unsigned i = 0; i < TRIPLES; i++) {
        unsigned user = i % USERS, action = actions[i / USERS % COUNT(actions)];
        const char *place = places[i / USERS / COUNT(actions)];
        struct identity identity;
        struct access_view view;
        struct decision decision = {
            .view = &view, .action = action, .repository = text_of(place), .now_ms = 1000};
        char name[32];
        bool may, expected = expect(user, action, place);
        json_t *answer;

        snprintf(name, sizeof name, "user%02u", user);
        assert_int_equal(identity_from_actor(&identity, text_of(name)), OK);
        access_view_open(&view, &worker, &identity, &txn);
        may = access_view_may(&view, action, text_of(place));
        answer = decision_explain(&decision, "it");
        if (may != expected || json_is_true(json_object_get(answer, "allowed")) != may) {
            fail_msg("%s, action %u on %s: %d, expected %d, explained as %d: %s", name, action,
                     place, may, expected, json_is_true(json_object_get(answer, "allowed")),
                     json_string_value(json_object_get(answer, "because")));
        }
        json_decref(answer);
        n_allowed += may;
    }
    assert_in_range(n_allowed, TRIPLES / 10, TRIPLES / 10 * 9);
    catalog_read_end(&txn);
    fixture_release(&fixture);
    access_cache_close(worker.access);
}

/* --- very many -------------------------------------------------------------------------------- */

/* To store them is most of the work, and with a sanitizer a tenth is enough: a decision that reads
 * them all would still take longer than allowed. */
#ifdef __SANITIZE_ADDRESS__
constexpr unsigned MANY_USERS = 1000;
#else
constexpr unsigned MANY_USERS = 10000;
#endif
constexpr unsigned MANY_GROUPS = MANY_USERS / 10;
constexpr unsigned MANY_GRANTS = 100;
constexpr unsigned ROUNDS = 10 * MANY_USERS;
/* The aim is 10 us; sanitizers take their time. */
constexpr unsigned DECISION_US_MOST = 300;

static void pack_many(struct buffer *out, unsigned number)
{
    char glob[64];

    buffer_init(out, GRANTS_SIZE_MAX);
    pack_array(out, MANY_GRANTS);
    for (unsigned i = 0; i < MANY_GRANTS; i++) {
        snprintf(glob, sizeof glob, "team-%u/project-%u/**", number, i);
        pack_array(out, 2);
        pack_text(out, glob);
        pack_uint(out, ACTION_PULL | ACTION_PUSH);
    }
}

static void put_many(struct catalog_fixture *fixture)
{
    struct buffer grants, members;
    char name[32];

    for (unsigned i = 0; i < MANY_USERS; i++) {
        pack_many(&grants, i);
        snprintf(name, sizeof name, "user-%05u", i);
        put_user(fixture, name, buffer_view(&grants));
        buffer_release(&grants);
    }
    for (unsigned i = 0; i < MANY_GROUPS; i++) { /* Each user is in one. */
        pack_many(&grants, MANY_USERS + i);
        buffer_init(&members, GROUP_MEMBERS_SIZE);
        pack_array(&members, 10);
        for (unsigned k = 0; k < 10; k++) {
            snprintf(name, sizeof name, "user-%05u", i * 10 + k);
            pack_text(&members, name);
        }
        snprintf(name, sizeof name, "group-%04u", i);
        put_group(fixture, name, buffer_view(&grants), buffer_view(&members));
        buffer_release(&grants);
        buffer_release(&members);
    }
}

/* Return this thread's CPU time, so that other programs do not count. */
static uint64_t processor_us(void)
{
    struct timespec time;

    assert_int_equal(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time), 0);
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
}

static void test_decision__is_quick_with_very_many(void **)
{
    struct worker worker = {.access = access_cache_open(OPEN_NOBODY)};
    struct catalog_fixture fixture;
    uint64_t begun_us, spent_us;
    unsigned n_allowed = 0;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    put_many(&fixture);
    worker.catalog = fixture.catalog;
    begun_us = processor_us();
    for (unsigned i = 0; i < ROUNDS; i++) {
        struct identity identity;
        unsigned user = (unsigned)any(MANY_USERS);
        char name[32], place[64];

        snprintf(name, sizeof name, "user-%05u", user);
        snprintf(place, sizeof place, "team-%u/project-%u/app", user + i % 2,
                 (unsigned)any(MANY_GRANTS));
        assert_int_equal(identity_from_actor(&identity, text_of(name)), OK);
        n_allowed += access_may(&worker, &identity, ACTION_ADD, text_of(place));
    }
    spent_us = processor_us() - begun_us;
    print_message("a decision: %.2f us\n", (double)spent_us / ROUNDS);
    assert_int_equal(n_allowed, ROUNDS / 2);
    assert_in_range(spent_us / ROUNDS, 0, DECISION_US_MOST);
    fixture_release(&fixture);
    access_cache_close(worker.access);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_decision__explanation_and_rules_agree),
        cmocka_unit_test(test_decision__is_quick_with_very_many),
    };

    return cmocka_run_group_tests_name("node/decision", tests, NULL, NULL);
}
