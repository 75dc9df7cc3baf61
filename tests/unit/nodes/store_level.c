/* Feature levels: what members announce, when a new kind may be used, and who may not run. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

#define NEXT_KIND ((enum command_kind)99)
constexpr unsigned NEXT_LEVEL = 70; /* Above every real one. */

static void apply_next(const struct command_context *context, struct unpacker *body,
                       struct outcome *)
{
    uint64_t number = unpack_uint(body);
    struct buffer value;

    buffer_init(&value, 16);
    pack_uint(&value, number);
    table_put(context->txn, TABLE_META, BYTES_LITERAL("next"), buffer_view(&value));
    buffer_release(&value);
}

static const struct command_row next_rows[] = {{NEXT_KIND, "test.next", apply_next, NEXT_LEVEL}};

static enum error announce(struct catalog_fixture *fixture, uint64_t member, unsigned level,
                           const char *version)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_member_announce(&command, &id, text_of("node/x"), member, level, text_of(version));
    return fixture_apply(fixture, &command);
}

static struct buffer next_command(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_begin(&command, NEXT_KIND, &id, text_of("test"));
    pack_uint(&command, 1);
    return command;
}

static void add_member(struct catalog_fixture *fixture, uint64_t id, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);
    struct member_record member = {.id = id,
                                   .name = text_of(name),
                                   .raft_address = text_of("127.0.0.1:1"),
                                   .data_address = text_of("127.0.0.1:2"),
                                   .client_address = text_of("127.0.0.1:3")};

    command_member_put(&command, &command_id, text_of("node/x"), &member, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void remove_member(struct catalog_fixture *fixture, uint64_t id)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);

    command_member_remove(&command, &command_id, text_of("admin"), id, UINT64_MAX);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static unsigned level_now(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    unsigned level;

    catalog_read(fixture->catalog, &txn);
    level = catalog_level(&txn);
    catalog_read_end(&txn);
    return level;
}

/* A catalog of the next version with three members. */
static void begin(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    catalog_close(fixture->catalog);
    fixture_add_rows(fixture, next_rows, 1);
    fixture_open(fixture);
    add_member(fixture, 1, "node-1");
    add_member(fixture, 2, "node-2");
    add_member(fixture, 3, "node-3");
}

static enum error may_propose(struct catalog_fixture *fixture, struct reason *why)
{
    struct buffer command = next_command(fixture);
    enum error error = catalog_may_propose(fixture->catalog, buffer_view(&command), why);

    buffer_release(&command);
    return error;
}

static void test_level__is_the_lowest_that_all_announced(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture);
    assert_int_equal(level_now(&fixture), LEVEL_FIRST);
    assert_int_equal(announce(&fixture, 1, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(announce(&fixture, 2, NEXT_LEVEL + 2, "3.0"), OK);
    assert_int_equal(level_now(&fixture), LEVEL_FIRST); /* The third has not said anything. */
    assert_int_equal(announce(&fixture, 3, 3, "1.0"), OK);
    assert_int_equal(level_now(&fixture), 3);
    assert_int_equal(announce(&fixture, 3, NEXT_LEVEL + 1, "2.5"), OK);
    assert_int_equal(level_now(&fixture), NEXT_LEVEL);
    /* Never down: neither by a downgrade nor by a member that joins. */
    assert_int_equal(announce(&fixture, 3, 6, "1.9"), ERROR_UNSUPPORTED);
    add_member(&fixture, 4, "node-4");
    assert_int_equal(level_now(&fixture), NEXT_LEVEL);
    assert_int_equal(announce(&fixture, 4, 0, "0"), ERROR_INVALID);
    assert_int_equal(announce(&fixture, 4, NEXT_LEVEL + 1, ""), ERROR_INVALID);
    assert_int_equal(announce(&fixture, 99, NEXT_LEVEL + 1, "2.5"), ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

static void test_level__a_member_that_held_it_down_may_leave(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture);
    assert_int_equal(announce(&fixture, 1, 5, "2.0"), OK);
    assert_int_equal(announce(&fixture, 2, 5, "2.0"), OK);
    remove_member(&fixture, 3);
    assert_int_equal(level_now(&fixture), 5);
    fixture_end(&fixture);
}

static void test_level__stays_while_a_member_gets_a_new_disk(void **)
{
    struct catalog_fixture fixture;

    begin(&fixture);
    for (uint64_t member = 1; member <= 3; member++) {
        assert_int_equal(announce(&fixture, member, LEVEL_6, "1.0"), OK);
    }
    assert_int_equal(announce(&fixture, 1, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(announce(&fixture, 2, NEXT_LEVEL, "2.0"), OK);
    add_member(&fixture, 4, "node-3");
    assert_int_equal(level_now(&fixture), LEVEL_6);
    assert_int_equal(announce(&fixture, 4, LEVEL_6, "1.0"), OK);
    assert_int_equal(announce(&fixture, 4, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(level_now(&fixture), NEXT_LEVEL);
    fixture_end(&fixture);
}

static void test_level__holds_a_new_kind_back_until_all_know_it(void **)
{
    struct catalog_fixture fixture;
    struct reason why = {""};
    struct buffer command;

    begin(&fixture);
    assert_int_equal(announce(&fixture, 1, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(announce(&fixture, 2, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(announce(&fixture, 3, LEVEL_FLOOR, "1.0"), OK);
    assert_int_equal(may_propose(&fixture, &why), ERROR_UNSUPPORTED);
    assert_non_null(strstr(why.text, "node-3 runs version 1.0"));
    add_member(&fixture, 4, "node-4");
    assert_int_equal(may_propose(&fixture, &why), ERROR_UNSUPPORTED);
    assert_non_null(strstr(why.text, "node-4 has not announced"));
    remove_member(&fixture, 4);
    /* Even if somebody proposed it. */
    command = next_command(&fixture);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_UNSUPPORTED);
    assert_int_equal(announce(&fixture, 3, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(may_propose(&fixture, &why), OK);
    command = next_command(&fixture);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    fixture_end(&fixture);
}

/* The same directory under a program that does not know the level. */
static void test_level__an_older_program_does_not_open_the_catalog(void **)
{
    struct catalog_fixture fixture;
    struct reason why = {""};

    begin(&fixture);
    for (uint64_t id = 1; id <= 3; id++) {
        assert_int_equal(announce(&fixture, id, NEXT_LEVEL, "2.0"), OK);
    }
    catalog_close(fixture.catalog);
    assert_int_equal(
        catalog_open(fixture.directory, fixture.rows, fixture.n_rows - 1, &fixture.catalog, &why),
        ERROR_UNSUPPORTED);
    assert_non_null(strstr(why.text, "runs 2.0 (level 70): install that version"));
    /* And nothing was lost by trying. */
    fixture_open(&fixture);
    assert_int_equal(level_now(&fixture), NEXT_LEVEL);
    fixture_end(&fixture);
}

static unsigned part_level(void)
{
    return NEXT_LEVEL + 1;
}

/* The kind itself stays usable in a cluster at the floor. */
static void test_level__counts_what_a_body_may_carry(void **)
{
    static const struct command_row row = {NEXT_KIND, "test.next", apply_next,
                                           .body_level = part_level};
    const struct command_row *const rows[] = {&row};
    struct catalog_fixture fixture;
    struct reason why;

    assert_int_equal(level_of_rows(rows, 1), NEXT_LEVEL + 1);
    fixture_init(&fixture);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, &row, 1);
    fixture_open(&fixture);
    assert_int_equal(catalog_own_level(fixture.catalog), NEXT_LEVEL + 1);
    add_member(&fixture, 1, "node-1");
    assert_int_equal(announce(&fixture, 1, LEVEL_FLOOR, "1.0"), OK);
    assert_int_equal(may_propose(&fixture, &why), OK);
    fixture_end(&fixture);
}

/* Releases the command. */
static enum error ask_about(struct catalog_fixture *fixture, struct buffer *command,
                            struct reason *why)
{
    enum error error = catalog_may_propose(fixture->catalog, buffer_view(command), why);

    buffer_release(command);
    return error;
}

static void test_floor__only_what_raises_the_level_is_proposed_below_it(void **)
{
    struct catalog_fixture fixture;
    struct reason why = {""};
    struct command_id id;
    struct buffer command;

    begin(&fixture);
    id = fixture_id(&fixture);
    for (unsigned level = LEVEL_FLOOR - 1; level <= LEVEL_FLOOR; level++) {
        assert_int_equal(announce(&fixture, 1, NEXT_LEVEL, "2.0"), OK);
        assert_int_equal(announce(&fixture, 2, level, "1.0"), OK);
        assert_int_equal(announce(&fixture, 3, NEXT_LEVEL, "2.0"), OK);
        command = fixture_command();
        command_member_announce(&command, &id, text_of("node/x"), 2, NEXT_LEVEL, text_of("2.0"));
        assert_int_equal(ask_about(&fixture, &command, &why), OK);
        command = fixture_command();
        command_member_remove(&command, &id, text_of("admin"), 2, UINT64_MAX);
        assert_int_equal(ask_about(&fixture, &command, &why), OK);
        command = fixture_command();
        command_join_token_delete(&command, &id, text_of("admin"), text_of("hash"));
        assert_int_equal(ask_about(&fixture, &command, &why),
                         level < LEVEL_FLOOR ? ERROR_UNAVAILABLE : OK);
    }
    assert_non_null(strstr(why.text, "`caisson node delete node-2`"));
    fixture_end(&fixture);
}

static uint64_t index_of_rise(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t index;

    catalog_read(fixture->catalog, &txn);
    index = catalog_level_index(&txn);
    catalog_read_end(&txn);
    return index;
}

static void test_level__a_new_cluster_begins_at_that_of_its_program(void **)
{
    const struct cluster_record cluster = {text_of("0123456789abcdef0123456789abcdef"),
                                           text_of("certificate"), text_of("key")};
    const struct member_record first = {.id = 1,
                                        .name = text_of("node-1"),
                                        .raft_address = text_of("127.0.0.1:1"),
                                        .data_address = text_of("127.0.0.1:2")};
    struct buffer command = fixture_command();
    struct catalog_fixture fixture;
    struct command_id id;

    fixture_init(&fixture);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, next_rows, 1);
    fixture_open(&fixture);
    id = fixture_id(&fixture);
    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_12);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(level_now(&fixture), LEVEL_12);
    assert_int_equal(announce(&fixture, 1, LEVEL_12, "1.0"), OK);
    assert_int_equal(index_of_rise(&fixture), 0); /* Its log needs no checkpoint. */
    assert_int_equal(announce(&fixture, 1, NEXT_LEVEL, "2.0"), OK);
    assert_int_equal(index_of_rise(&fixture), catalog_applied_index(fixture.catalog));
    fixture_end(&fixture);
}

/* Push a blob that only member 1 holds. */
static enum error push_one_copy(struct catalog_fixture *fixture, const char *content)
{
    static const uint64_t holders[] = {1};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(content);

    command_blob_commit(&command, &id, text_of("ci"), text_of("app"), &digest, strlen(content), 0,
                        holders, 1, 0);
    return fixture_apply(fixture, &command);
}

static void test_newcomer__counts_for_pushes_once_it_has_announced_itself(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_8);
    add_member(&fixture, 2, "node-2");
    add_member(&fixture, 3, "node-2"); /* A second attempt. */
    add_member(&fixture, 4, "node-3");
    assert_int_equal(push_one_copy(&fixture, "a"), OK);
    assert_int_equal(announce(&fixture, 3, LEVEL_8, "1.0"), OK);
    assert_int_equal(push_one_copy(&fixture, "b"), ERROR_UNAVAILABLE);
    /* Nothing that follows lowers the number again. */
    add_member(&fixture, 3, "node-2");
    assert_int_equal(push_one_copy(&fixture, "c"), ERROR_UNAVAILABLE);
    add_member(&fixture, 5, "node-2"); /* It was wiped. */
    assert_int_equal(push_one_copy(&fixture, "d"), ERROR_UNAVAILABLE);
    add_member(&fixture, 6, "node-2");
    assert_int_equal(push_one_copy(&fixture, "e"), ERROR_UNAVAILABLE);
    remove_member(&fixture, 4);
    assert_int_equal(push_one_copy(&fixture, "f"), ERROR_UNAVAILABLE);
    fixture_end(&fixture);
}

static void test_newcomer__counts_at_once_below_its_level(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    add_member(&fixture, 2, "node-2");
    assert_int_equal(push_one_copy(&fixture, "a"), ERROR_UNAVAILABLE);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_level__is_the_lowest_that_all_announced),
        cmocka_unit_test(test_level__a_member_that_held_it_down_may_leave),
        cmocka_unit_test(test_level__stays_while_a_member_gets_a_new_disk),
        cmocka_unit_test(test_level__holds_a_new_kind_back_until_all_know_it),
        cmocka_unit_test(test_level__an_older_program_does_not_open_the_catalog),
        cmocka_unit_test(test_level__counts_what_a_body_may_carry),
        cmocka_unit_test(test_floor__only_what_raises_the_level_is_proposed_below_it),
        cmocka_unit_test(test_level__a_new_cluster_begins_at_that_of_its_program),
        cmocka_unit_test(test_newcomer__counts_for_pushes_once_it_has_announced_itself),
        cmocka_unit_test(test_newcomer__counts_at_once_below_its_level),
    };

    return cmocka_run_group_tests_name("store/level", tests, NULL, NULL);
}
