/* virtual.put, virtual.delete, virtual.owner, and who answers for a name of a virtual repository:
 * once somebody does, nobody else takes it without an administrator. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/command.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/seeds.h"
#include "tests/lib/virtual_fixture.h"

#define PLAIN_SETTINGS "{\"upstream\": \"http://127.0.0.1:5000\"}"

static void begin(struct catalog_fixture *fixture, const char *members)
{
    remote_fixture_init(fixture);
    assert_int_equal(put_remote(fixture, "quay", PLAIN_SETTINGS), OK);
    assert_int_equal(put_virtual(fixture, "all", members, NULL, NULL), OK);
}

static enum error delete_virtual(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_virtual_delete(&command, &id, text_of("ann"), text_of(name));
    return fixture_apply(fixture, &command);
}

static enum error delete_remote(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_delete(&command, &id, text_of("ann"), text_of(name));
    return fixture_apply(fixture, &command);
}

static void evict(struct catalog_fixture *fixture, const char *repository,
                  const struct digest *digest)
{
    struct eviction image = {
        .name_size = strlen(repository), .digest = *digest, .pulled_ms = UINT64_MAX};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    memcpy(image.name, repository, image.name_size);
    command_remote_evict(&command, &id, text_of("node/1"), &image, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* --- settings --------------------------------------------------------------------------------- */

static void test_virtual__says_what_it_was_given(void **)
{
    struct catalog_fixture fixture;
    struct virtual_record record;
    struct catalog_txn txn;
    struct bytes name;

    begin(&fixture, "apps,hub");
    assert_int_equal(put_virtual(&fixture, "all", "apps,base,hub", "acme/**", "apps"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_true(virtual_of_repository(&txn, text_of("all/acme/web"), &record, &name));
    assert_true(bytes_equal_string(name, "acme/web"));
    assert_int_equal(record.n_members, 3);
    assert_true(bytes_equal_string(record.members[2].name, "hub"));
    assert_true(bytes_equal_string(record.push, "apps"));
    assert_int_equal(virtual_find_member(&record, text_of("base")), 1);
    assert_int_equal(virtual_find_member(&record, text_of("all")), 3);
    assert_false(virtual_of_repository(&txn, text_of("all"), &record, &name));
    assert_false(virtual_of_repository(&txn, text_of("apps/acme/web"), &record, &name));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_virtual__settings_that_cannot_be(void **)
{
    static const struct {
        const char *name, *members, *claim, *push;
        enum error expected;
    } cases[] = {
        {"v2", "apps", NULL, NULL, ERROR_INVALID},
        {"All", "apps", NULL, NULL, ERROR_INVALID},
        {"a/b", "apps", NULL, NULL, ERROR_INVALID},
        {"", "apps", NULL, NULL, ERROR_INVALID},
        {"new", "", NULL, NULL, ERROR_INVALID},
        {"new", "apps,apps", NULL, NULL, ERROR_INVALID},
        {"new", "apps/acme", NULL, NULL, ERROR_INVALID},
        {"new", "apps,new", NULL, NULL, ERROR_INVALID},
        {"new", "apps,all", NULL, NULL, ERROR_INVALID},
        {"new", "apps", "Acme", NULL, ERROR_INVALID},
        {"new", "apps", "/acme", NULL, ERROR_INVALID},
        {"new", "apps", "", NULL, ERROR_INVALID},
        {"new", "apps", NULL, "base", ERROR_INVALID},
        {"new", "apps,hub", NULL, "hub", ERROR_INVALID},
        {"hub", "apps", NULL, NULL, ERROR_CONFLICT},
        {"apps", "base", NULL, NULL, ERROR_CONFLICT},
        {"dev", "apps", NULL, NULL, ERROR_CONFLICT},
        {"new", "apps,dev,hub", "acme/**", "dev", OK},
    };
    struct catalog_fixture fixture;

    begin(&fixture, "apps,hub");
    assert_int_equal(fixture_blob(&fixture, "dev/web", "pushed"), OK);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(
            put_virtual(&fixture, cases[i].name, cases[i].members, cases[i].claim, cases[i].push),
            cases[i].expected);
    }
    fixture_end(&fixture);
}

static void test_virtual__nothing_is_stored_under_its_name(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, "apps,hub");
    assert_int_equal(fixture_blob(&fixture, "all/web", "pushed"), ERROR_DENIED);
    assert_int_equal(put_remote(&fixture, "all", PLAIN_SETTINGS), ERROR_CONFLICT);
    assert_int_equal(delete_remote(&fixture, "hub"), ERROR_CONFLICT);
    assert_non_null(strstr(fixture.result.why.text, "virtual repository all"));
    assert_int_equal(delete_virtual(&fixture, "all"), OK);
    assert_int_equal(delete_virtual(&fixture, "all"), ERROR_NOT_FOUND);
    assert_int_equal(delete_remote(&fixture, "hub"), OK);
    assert_int_equal(fixture_blob(&fixture, "all/web", "pushed"), OK);
    fixture_end(&fixture);
}

static void test_virtual__a_long_removal_goes_on(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    char name[32];

    begin(&fixture, "apps,hub");
    for (unsigned i = 0; i <= VIRTUAL_DELETE_MAX; i++) {
        snprintf(name, sizeof name, "a/%u", i);
        assert_int_equal(settle_name(&fixture, name, "apps", true), OK);
    }
    assert_int_equal(delete_virtual(&fixture, "all"), OK);
    assert_true(virtual_delete_has_more(&fixture.result));
    assert_int_equal(put_virtual(&fixture, "all", "apps", NULL, NULL), ERROR_BUSY);
    assert_int_equal(delete_virtual(&fixture, "all"), OK);
    assert_false(virtual_delete_has_more(&fixture.result));
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_OWNERS) + table_count(&txn, TABLE_VIRTUALS), 0);
    catalog_read_end(&txn);
    assert_int_equal(put_virtual(&fixture, "all", "apps", NULL, NULL), OK);
    fixture_end(&fixture);
}

/* --- owners ----------------------------------------------------------------------------------- */

static void test_owner__the_first_member_that_has_it(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, "apps,base");
    assert_string_equal(owner_of(&fixture, "web"), "");
    assert_int_equal(fixture_blob(&fixture, "base/web", "1"), OK);
    assert_string_equal(owner_of(&fixture, "web"), "base");
    assert_int_equal(fixture_blob(&fixture, "apps/shop", "1"), OK);
    assert_int_equal(fixture_blob(&fixture, "base/shop", "1"), OK);
    assert_string_equal(owner_of(&fixture, "shop"), "apps");
    fixture_end(&fixture);
}

/* Who may push to apps/ cannot replace what everybody gets from the outside, nor from base/. */
static void test_owner__a_push_takes_no_name_over(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, "apps,base,hub");
    (void)cache_one(&fixture, "hub/library/nginx", "nginx", "1");
    assert_string_equal(owner_of(&fixture, "library/nginx"), "hub");
    assert_string_equal(owner_of(&fixture, "nginx"), "hub");
    assert_int_equal(fixture_blob(&fixture, "apps/library/nginx", "evil"), ERROR_NAME_TAKEN);
    assert_non_null(strstr(fixture.result.why.text, "all/library/nginx is taken"));
    assert_non_null(strstr(fixture.result.why.text, "--claims apps='library/nginx'"));
    assert_int_equal(fixture_blob(&fixture, "apps/nginx", "evil"), ERROR_NAME_TAKEN);
    assert_int_equal(fixture_blob(&fixture, "other/library/nginx", "fine"), OK);
    assert_int_equal(settle_name(&fixture, "web", "base", true), OK);
    assert_int_equal(fixture_blob(&fixture, "base/web", "1"), OK);
    assert_int_equal(fixture_blob(&fixture, "apps/web", "evil"), ERROR_NAME_TAKEN);
    assert_int_equal(put_virtual(&fixture, "all", "apps,base,hub", "web", NULL), OK);
    assert_int_equal(fixture_blob(&fixture, "apps/web", "given"), OK);
    assert_string_equal(owner_of(&fixture, "web"), "apps");
    fixture_end(&fixture);
}

/* The other way round: an image that somebody publishes outside replaces none of ours. */
static void test_owner__the_outside_takes_no_name_over(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, "hub,apps");
    assert_int_equal(settle_name(&fixture, "acme/web", "apps", true), OK);
    assert_int_equal(fixture_blob(&fixture, "apps/acme/web", "ours"), OK);
    (void)cache_one(&fixture, "hub/acme/web", "theirs", "9.9");
    assert_string_equal(owner_of(&fixture, "acme/web"), "apps");
    assert_int_equal(fixture_unlink(&fixture, "apps/acme/web", "ours"), OK);
    assert_string_equal(owner_of(&fixture, "acme/web"), "apps"); /* A deletion changes nothing. */
    fixture_end(&fixture);
}

static void test_owner__stays_when_its_repository_goes(void **)
{
    struct catalog_fixture fixture;
    struct digest nginx;

    remote_fixture_init(&fixture);
    /* All of it is older than the virtual, so that nothing was decided. */
    nginx = cache_one(&fixture, "hub/library/nginx", "nginx", "1");
    assert_int_equal(fixture_blob(&fixture, "apps/web", "1"), OK);
    assert_int_equal(fixture_blob(&fixture, "base/web", "1"), OK);
    assert_int_equal(put_virtual(&fixture, "all", "apps,base,hub", NULL, NULL), OK);
    assert_string_equal(owner_of(&fixture, "web"), "apps");
    assert_int_equal(fixture_unlink(&fixture, "apps/web", "1"), OK);
    assert_string_equal(owner_of(&fixture, "web"), "apps");
    evict(&fixture, "hub/library/nginx", &nginx);
    assert_string_equal(owner_of(&fixture, "library/nginx"), "hub");
    assert_string_equal(owner_of(&fixture, "nginx"), "hub");
    assert_int_equal(fixture_blob(&fixture, "apps/library/nginx", "evil"), ERROR_NAME_TAKEN);
    fixture_end(&fixture);
}

static void test_owner__is_unsure_without_the_remotes_word(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, "apps,hub");
    assert_int_equal(fixture_blob(&fixture, "apps/new", "1"), OK);
    assert_string_equal(owner_of(&fixture, "new"), "apps?");
    assert_int_equal(settle_name(&fixture, "new", "apps", false), OK);
    assert_string_equal(owner_of(&fixture, "new"), "apps?");
    assert_int_equal(settle_name(&fixture, "new", "apps", true), OK);
    assert_string_equal(owner_of(&fixture, "new"), "apps");
    assert_int_equal(settle_name(&fixture, "new", "hub", true), OK); /* Too late. */
    assert_string_equal(owner_of(&fixture, "new"), "apps");
    assert_int_equal(fixture_blob(&fixture, "apps/theirs", "1"), OK);
    assert_int_equal(settle_name(&fixture, "theirs", "hub", true), OK);
    assert_string_equal(owner_of(&fixture, "theirs"), "hub");
    assert_int_equal(fixture_blob(&fixture, "apps/theirs", "2"), OK); /* By its own name. */
    assert_int_equal(settle_name(&fixture, "new", "nobody", true), ERROR_CONFLICT);
    assert_int_equal(settle_name(&fixture, "Bad", "apps", true), ERROR_INVALID);
    fixture_end(&fixture);
}

/* What the second remote has cached by its own name says nothing about the first. */
static void test_owner__a_second_remote_waits_for_the_first(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture, "hub,quay");
    (void)cache_one(&fixture, "quay/a/b", "second", "1");
    assert_string_equal(owner_of(&fixture, "a/b"), "");
    assert_int_equal(settle_name(&fixture, "a/b", "quay", true), OK);
    (void)cache_one(&fixture, "hub/a/b", "first", "1");
    assert_string_equal(owner_of(&fixture, "a/b"), "quay");
    fixture_end(&fixture);
}

static void test_question__before_the_first_push(void **)
{
    struct catalog_fixture fixture;
    struct owner_lookup question;
    struct catalog_txn txn;

    begin(&fixture, "apps,hub");
    assert_int_equal(
        put_remote(&fixture, "hub",
                   "{\"upstream\": \"https://registry.test\", \"deny\": [\"acme/**\"]}"),
        OK);
    assert_int_equal(settle_name(&fixture, "old", "apps", true), OK);
    catalog_read(fixture.catalog, &txn);
    assert_true(owners_question(&txn, text_of("apps/a/b"), &question));
    assert_string_equal(question.virtual_name, "all");
    assert_string_equal(question.name, "a/b");
    assert_string_equal(question.member, "apps");
    assert_false(owners_question(&txn, text_of("apps/old"), &question));
    assert_false(owners_question(&txn, text_of("apps/acme/web"), &question));
    assert_false(owners_question(&txn, text_of("other/a/b"), &question));
    assert_false(owners_question(&txn, text_of("hub/a/b"), &question));
    assert_false(owners_question(&txn, text_of("apps"), &question));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* --- properties ------------------------------------------------------------------------------- */

constexpr unsigned STEPS = 1500;
constexpr unsigned NAMES = 4;

static const char *const names[NAMES] = {"a", "library/a", "a/b", "c/d"};

static void any_step(struct fuzz *fuzz, struct catalog_fixture *fixture)
{
    static const char *const members[] = {"apps", "base", "hub", "quay"};
    const char *name = names[fuzz_number(fuzz, NAMES)];
    char repository[64], content[8];
    struct digest digest;

    snprintf(content, sizeof content, "%02u", (unsigned)fuzz_number(fuzz, 3));
    digest = digest_of_text(content);
    switch (fuzz_number(fuzz, 6)) {
    case 0:
    case 1:
        snprintf(repository, sizeof repository, "%s/%s", members[fuzz_number(fuzz, 2)], name);
        (void)fixture_blob(fixture, repository, content);
        return;
    case 2:
        snprintf(repository, sizeof repository, "%s/%s", members[fuzz_number(fuzz, 2)], name);
        (void)fixture_unlink(fixture, repository, content);
        return;
    case 3:
        snprintf(repository, sizeof repository, "%s/%s", members[2 + fuzz_number(fuzz, 2)], name);
        (void)cache_one(fixture, repository, content, "1");
        return;
    case 4:
        snprintf(repository, sizeof repository, "%s/%s", members[2 + fuzz_number(fuzz, 2)], name);
        evict(fixture, repository, &digest);
        return;
    default:
        (void)settle_name(fixture, name, members[fuzz_number(fuzz, 4)], fuzz_number(fuzz, 2) == 0);
        return;
    }
}

/* Whatever people push and delete, and whatever is cached and evicted: who answers for a name
 * answers for it for ever. */
static void check_owners_stay(uint64_t seed, const char *members, char hash[65])
{
    char owners[NAMES][VIRTUAL_NAME_MAX + 2] = {};
    struct catalog_fixture fixture;
    struct fuzz fuzz;

    fuzz_init(&fuzz, seed);
    begin(&fixture, members);
    for (unsigned i = 0; i < STEPS; i++) {
        any_step(&fuzz, &fixture);
        for (size_t k = 0; k < NAMES; k++) {
            const char *owner = owner_of(&fixture, names[k]);

            if (owners[k][0] != '\0' && strcmp(owners[k], owner) != 0) {
                fail_msg("seed %llu, step %u: %s went from %s to \"%s\"", (unsigned long long)seed,
                         i, names[k], owners[k], owner);
            }
            if (strchr(owner, '?') == NULL) {
                snprintf(owners[k], sizeof owners[k], "%s", owner);
            }
        }
    }
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

static void test_owners__never_change_by_themselves(void **)
{
    static const char *const orders[] = {"apps,base,hub,quay", "hub,apps,quay,base", "base,apps",
                                         "quay,hub"};
    char first[65], second[65];

    for (uint64_t seed = 1; seed <= SEEDS_OF(12u); seed++) {
        check_owners_stay(seed, orders[seed % 4], first);
        check_owners_stay(seed, orders[seed % 4], second);
        assert_string_equal(first, second);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_virtual__says_what_it_was_given),
        cmocka_unit_test(test_virtual__settings_that_cannot_be),
        cmocka_unit_test(test_virtual__nothing_is_stored_under_its_name),
        cmocka_unit_test(test_virtual__a_long_removal_goes_on),
        cmocka_unit_test(test_owner__the_first_member_that_has_it),
        cmocka_unit_test(test_owner__a_push_takes_no_name_over),
        cmocka_unit_test(test_owner__the_outside_takes_no_name_over),
        cmocka_unit_test(test_owner__stays_when_its_repository_goes),
        cmocka_unit_test(test_owner__is_unsure_without_the_remotes_word),
        cmocka_unit_test(test_owner__a_second_remote_waits_for_the_first),
        cmocka_unit_test(test_question__before_the_first_push),
        cmocka_unit_test(test_owners__never_change_by_themselves),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
