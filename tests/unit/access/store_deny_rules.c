/* A rename lifts no deny rule, and is not refused for a rule that it does not lift. */

#include "base/pack.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

constexpr unsigned ROUNDS = 400;

static const char *const names[] = {"dev/pay", "dev/pay-api", "dev/web", "old/pay"};
static const char *const globs[] = {"dev/pay", "dev/pay*", "dev/**", "*/pay", "old/*", "dev/web"};
static const unsigned actions[] = {
    ACTION_PULL, ACTION_PUSH, ACTION_DELETE, ACTION_APPROVE, ACTION_PULL | ACTION_ADD,
    ACTION_ADMIN};

#define PICK(seed, list) ((list)[(unsigned)rand_r(seed) % (sizeof(list) / sizeof(list)[0])])

/* The caller releases the list. */
static struct buffer random_grants(unsigned *seed, bool may_deny)
{
    size_t n = (unsigned)rand_r(seed) % 4;
    struct buffer grants;

    buffer_init(&grants, 256);
    pack_array(&grants, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(&grants, 2);
        pack_text(&grants, PICK(seed, globs));
        pack_uint(&grants, PICK(seed, actions) | (may_deny && rand_r(seed) % 2 ? GRANT_DENIES : 0));
    }
    return grants;
}

static void set_random_rights(struct catalog_fixture *fixture, unsigned *seed, bool group_denies)
{
    struct buffer own = random_grants(seed, true), shared = random_grants(seed, group_denies);
    const struct user_record user = {.name = text_of("ann"), .bindings = buffer_view(&own)};
    const struct group_record group = {.name = text_of("team"),
                                       .grants = buffer_view(&shared),
                                       .members = BYTES_LITERAL("\x91\xa3"
                                                                "ann")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    assert_int_equal(fixture_put_user(fixture, &user), OK);
    command_group_put(&command, &id, text_of("admin"), &group);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    buffer_release(&own);
    buffer_release(&shared);
}

static bool would_gain(struct catalog_fixture *fixture, const char *from, const char *to)
{
    struct rights before, after;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    before = subject_rights(&txn, text_of("ann"), text_of(from));
    after = subject_rights(&txn, text_of("ann"), text_of(to));
    catalog_read_end(&txn);
    return (rights_refused(&before) & rights_settle(&after)) != 0;
}

static void test_rename__is_refused_if_somebody_would_gain(void **)
{
    struct catalog_fixture fixture;
    const char *from = names[0];
    unsigned seed = 84, n_refused = 0, n_renamed = 0;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    fixture_image(&fixture, from, "one", "1");
    for (unsigned round = 0; round < ROUNDS; round++) {
        const char *to = PICK(&seed, names);
        bool group_denies = round % 2 == 0, gains;
        struct buffer command;
        struct command_id id;
        enum error error;

        if (to == from) {
            continue;
        }
        set_random_rights(&fixture, &seed, group_denies);
        gains = would_gain(&fixture, from, to);
        command = fixture_command();
        id = fixture_id(&fixture);
        command_repository_rename(&command, &id, text_of("admin"), text_of(from), text_of(to), 0,
                                  NULL);
        error = fixture_apply(&fixture, &command);
        /* A group's rule also protects against members that it may get later. */
        if (gains || !group_denies || error == OK) {
            assert_int_equal(error, gains ? ERROR_DENIED : OK);
        }
        n_refused += gains;
        n_renamed += error == OK;
        from = error == OK ? to : from;
    }
    assert_true(n_refused > 5 && n_renamed > 100);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rename__is_refused_if_somebody_would_gain),
    };

    return cmocka_run_group_tests_name("store/deny_rules", tests, NULL, NULL);
}
