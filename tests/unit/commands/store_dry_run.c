/* catalog_try(): a dry run answers as apply would, and leaves nothing behind. */

#include "base/json.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/catalog_fuzz.h"

static struct buffer quota_on(struct catalog_fixture *fixture, const char *glob, uint64_t tags)
{
    const struct quota quota = {.max_bytes = QUOTA_NONE, .max_tags = tags};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_quota_put(&command, &id, text_of("admin"), text_of(glob), &quota);
    return command;
}

static void inspect_nothing(struct catalog_txn *, json_t *difference)
{
    (void)difference;
}

/* difference: NULL if it is not wanted. */
static enum error try_command(struct catalog_fixture *fixture, const struct buffer *command,
                              json_t **difference)
{
    struct buffer bytes = fixture_command();
    struct command_result result;
    json_t *made = catalog_try(fixture->catalog, buffer_view(command), fixture->time_ms + 10,
                               inspect_nothing, &bytes);

    assert_int_equal(command_result_read(buffer_view(&bytes), &result), OK);
    assert_int_equal(made != NULL, result.error == OK);
    if (difference != NULL) {
        *difference = json_incref(made);
    }
    json_decref(made);
    buffer_release(&bytes);
    return result.error;
}

static void test_try__shows_what_differs_and_tells_no_reader(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    json_t *difference, *wanted = json_pack("{s:[{s:s, s:s, s:s, s:{s:i}, s:{s:i}}]}", "changes",
                                            "kind", "quota", "name", "dev/**", "action", "change",
                                            "before", "max_tags", 1, "after", "max_tags", 2);
    uint64_t last;

    fixture_init(&fixture);
    command = quota_on(&fixture, "dev/**", 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    last = catalog_last_change(fixture.catalog, TABLE_QUOTAS);
    command = quota_on(&fixture, "dev/**", 2);
    assert_int_equal(try_command(&fixture, &command, &difference), OK);
    /* Only the warnings use this member. */
    assert_int_equal(
        json_object_del(json_array_get(json_object_get(difference, "changes"), 0), "whole"), 0);
    assert_true(json_equal(difference, wanted));
    (void)fixture_image(&fixture, "other", "a", "1");
    assert_int_equal(catalog_last_change(fixture.catalog, TABLE_QUOTAS), last);
    json_decref(difference);
    json_decref(wanted);
    buffer_release(&command);
    fixture_end(&fixture);
}

static void test_try__waits_for_entries_that_follow_each_other(void **)
{
    struct catalog_fixture fixture;
    struct buffer command, tried;

    fixture_init(&fixture);
    tried = quota_on(&fixture, "c/**", 1);
    fixture.is_followed = true;
    command = quota_on(&fixture, "a/**", 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(try_command(&fixture, &tried, NULL), ERROR_UNAVAILABLE);
    fixture.is_followed = false;
    command = quota_on(&fixture, "b/**", 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(try_command(&fixture, &tried, NULL), OK);
    buffer_release(&tried);
    fixture_end(&fixture);
}

/* Two catalogs get the same commands, and one of them a dry run before each. */
static void test_try__foretells_the_result_and_changes_no_later_state(void **)
{
    struct catalog_fixture tried, plain;
    char hashes[2][65];
    struct fuzz fuzz;

    fixture_init(&tried);
    fixture_init(&plain);
    fixture_set_level(&tried, LEVEL_7);
    fixture_set_level(&plain, LEVEL_7);
    fuzz_init(&fuzz, 63);
    fuzz.carries_content = true;
    for (unsigned i = 0; i < 3000; i++) {
        struct buffer command = fixture_command(), copy = fixture_command();
        enum error foretold, error;

        fuzz_next(&fuzz, &command);
        buffer_append(&copy, buffer_view(&command));
        foretold = try_command(&tried, &command, NULL);
        error = fixture_apply(&tried, &command);
        assert_int_equal(fixture_apply(&plain, &copy), error);
        /* A repeated command gets its first result, and only a real refusal evicts. */
        assert_true(foretold == error || tried.result.index < tried.index ||
                    error == ERROR_CANCELED);
    }
    fixture_hash(&tried, hashes[0]);
    fixture_hash(&plain, hashes[1]);
    assert_string_equal(hashes[0], hashes[1]);
    fuzz_release(&fuzz);
    fixture_end(&tried);
    fixture_end(&plain);
}

static enum error put_quota_having_seen(struct catalog_fixture *fixture, uint64_t seen)
{
    struct buffer command = quota_on(fixture, "dev/**", seen), auth = fixture_command();

    auth_context_pack(&auth, &(struct auth_context){.settings_seen = seen});
    command_add_auth_context(&command, buffer_view(&auth));
    buffer_release(&auth);
    return fixture_apply(fixture, &command);
}

static void test_seen__only_a_change_of_settings_refuses_the_command(void **)
{
    struct catalog_fixture fixture;
    uint64_t seen;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    seen = fixture.index;
    (void)fixture_image(&fixture, "other", "a", "1");
    assert_int_equal(put_quota_having_seen(&fixture, seen), OK);
    assert_int_equal(put_quota_having_seen(&fixture, seen), ERROR_CONFLICT);
    assert_int_equal(put_quota_having_seen(&fixture, fixture.index), OK);
    fixture_end(&fixture);
}

static void test_try__shows_the_outside_groups_of_a_group(void **)
{
    const struct identity_provider provider = {
        .name = text_of("corp"), .kind = PROVIDER_DIRECTORY, .settings = text_of("{}")};
    const struct mapping mapping = {.provider = text_of("corp"), .value = text_of("staff")};
    const struct group_record group = {.name = text_of("developers"),
                                       .grants = BYTES_LITERAL("\x90"),
                                       .members = BYTES_LITERAL("\x90")};
    struct buffer command = fixture_command();
    struct catalog_fixture fixture;
    const char *name, *from;
    struct command_id id;
    json_t *difference;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    id = fixture_id(&fixture);
    command_provider_put(&command, &id, text_of("admin"), &provider);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_group_map(&command, &id, text_of("admin"), &group, &mapping, 1);
    assert_int_equal(try_command(&fixture, &command, &difference), OK);
    assert_int_equal(json_unpack(difference, "{s:[{s:s, s:{s:[s!]}}!]}", "changes", "name", &name,
                                 "after", "from", &from),
                     0);
    assert_string_equal(name, "developers");
    assert_string_equal(from, "corp:staff");
    json_decref(difference);
    buffer_release(&command);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_try__shows_what_differs_and_tells_no_reader),
        cmocka_unit_test(test_try__waits_for_entries_that_follow_each_other),
        cmocka_unit_test(test_try__foretells_the_result_and_changes_no_later_state),
        cmocka_unit_test(test_seen__only_a_change_of_settings_refuses_the_command),
        cmocka_unit_test(test_try__shows_the_outside_groups_of_a_group),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
