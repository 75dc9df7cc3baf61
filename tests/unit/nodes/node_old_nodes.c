/* The reports of old nodes after a take-over: their summaries, and their records in the catalog. */

#include "base/json.h"
#include "node/cluster/fork_summary.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/recovery/old_nodes.h"
#include "store/catalog/recovery/recovery.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

#include <string.h>

static struct member_record member_of(uint64_t id, const char *name)
{
    return (struct member_record){.id = id,
                                  .name = bytes_of_string(name),
                                  .raft_address = BYTES_LITERAL("127.0.0.1:1"),
                                  .data_address = BYTES_LITERAL("127.0.0.1:2"),
                                  .client_address = BYTES_LITERAL("127.0.0.1:3")};
}

/* Member 1 takes over, and member 2 is the target of the fence. */
static void take_over(struct catalog_fixture *fixture, unsigned level)
{
    static const uint8_t token[32] = {1};
    const struct bytes actor = BYTES_LITERAL("admin"), key = BYTES_LITERAL("key");
    struct cluster_record cluster = {BYTES_LITERAL("0123456789abcdef0123456789abcdef"), key, key};
    struct member_record first = member_of(1, "node-1"), second = member_of(2, "node-2");
    struct buffer command = fixture_command();
    struct command_id id;

    fixture_init(fixture);
    fixture_add_rows(fixture, &recovery_command, 1);
    catalog_close(fixture->catalog);
    fixture_open(fixture);
    id = fixture_id(fixture);
    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command(), id = fixture_id(fixture);
    command_join_token_put(&command, &id, actor, bytes_of(token, 32), UINT32_MAX, 9);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command(), id = fixture_id(fixture);
    command_member_put(&command, &id, actor, &second, bytes_of(token, 32), NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    for (uint64_t member = 1; member <= 2; member++) {
        command = fixture_command(), id = fixture_id(fixture);
        command_member_announce(&command, &id, actor, member, level, BYTES_LITERAL("1.0"));
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
    cluster.id = BYTES_LITERAL("eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee");
    command = fixture_command(), id = fixture_id(fixture);
    command_cluster_recover(&command, &id,
                            &(struct recovery){.cluster = cluster,
                                               .first = first,
                                               .is_take_over = true,
                                               .notice = BYTES_LITERAL("notice")});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct old_node node_of(uint64_t id, enum old_node_state state, uint64_t term,
                               uint64_t index, const char *fingerprint)
{
    return (struct old_node){.id = id,
                             .name = BYTES_LITERAL("old"),
                             .state = state,
                             .from = BYTES_LITERAL("old cluster"),
                             .term = term,
                             .index = index,
                             .n_changes = strlen(fingerprint),
                             .fingerprint = bytes_of_string(fingerprint)};
}

static enum error report(struct catalog_fixture *fixture, struct old_node node)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_old_node_report(&command, &id, BYTES_LITERAL("node/1"), &node);
    return fixture_apply(fixture, &command);
}

static enum error forget(struct catalog_fixture *fixture, uint64_t node)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_old_node_forget(&command, &id, BYTES_LITERAL("admin"), node);
    return fixture_apply(fixture, &command);
}

static void expect(struct catalog_fixture *fixture, size_t n_open, bool is_target)
{
    struct old_node nodes[OLD_NODES_MAX];
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_open_old_nodes(&txn, nodes), n_open);
    assert_int_equal(catalog_is_fence_target(&txn, 2), is_target);
    catalog_read_end(&txn);
}

static void test_old_nodes__an_unknown_report_is_awaited_and_a_late_one_warns_again(void **)
{
    struct catalog_fixture fixture;

    take_over(&fixture, LEVEL_8);
    assert_int_not_equal(report(&fixture, node_of(2, OLD_NODE_SILENT, 0, 0, "")), OK);
    fixture_end(&fixture);

    take_over(&fixture, LEVEL_9);
    assert_int_equal(report(&fixture, node_of(2, OLD_NODE_SILENT, 0, 0, "")), OK);
    assert_int_equal(report(&fixture, node_of(2, OLD_NODE_FAILED, 0, 0, "")), OK);
    expect(&fixture, 1, true);
    assert_int_equal(forget(&fixture, 2), OK);
    assert_int_equal(forget(&fixture, 2), ERROR_NOT_FOUND);
    assert_int_equal(report(&fixture, node_of(2, OLD_NODE_SILENT, 0, 0, "")), ERROR_NOT_FOUND);
    expect(&fixture, 0, false);
    assert_int_equal(report(&fixture, node_of(2, OLD_NODE_REPORTED, 1, 9, "a")), OK);
    assert_int_equal(report(&fixture, node_of(2, OLD_NODE_REPORTED, 1, 9, "")), ERROR_EXISTS);
    expect(&fixture, 1, false);
    fixture_end(&fixture);
}

static void test_old_nodes__forgetting_one_ends_only_what_it_covers(void **)
{
    const struct {
        struct old_node other;
        bool is_covered;
    } cases[] = {
        {node_of(0, OLD_NODE_REPORTED, 5, 90, "shorter"), true},
        {node_of(0, OLD_NODE_REPORTED, 6, 110, "same"), true},
        {node_of(0, OLD_NODE_REPORTED, 4, 80, "before the commit"), true},
        {node_of(0, OLD_NODE_REPORTED, 4, 81, "after the commit"), false},
        {node_of(0, OLD_NODE_REPORTED, 5, 101, "longer"), false},
        {node_of(0, OLD_NODE_DAMAGED, 5, 100, "same"), false},
        {node_of(0, OLD_NODE_DAMAGED, 5, 10, ""), false},
    };
    struct old_node named = node_of(2, OLD_NODE_REPORTED, 5, 100, "same");
    struct catalog_fixture fixture;
    size_t n_open = 0;

    named.committed = 80;
    take_over(&fixture, LEVEL_9);
    assert_int_equal(report(&fixture, named), OK);
    /* Each case reports once before the node is forgotten, and once afterwards. */
    for (uint64_t round = 1; round <= 2; round++) {
        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            struct old_node other = cases[i].other;

            other.id = 10 * round + i;
            assert_int_equal(report(&fixture, other), OK);
            n_open += !cases[i].is_covered;
        }
        assert_int_equal(forget(&fixture, 2), round == 1 ? OK : ERROR_NOT_FOUND);
        expect(&fixture, n_open, false);
    }
    /* Forgotten nodes give way to new ones, and the others never do. */
    for (uint64_t id = 100; n_open < OLD_NODES_MAX; id++, n_open++) {
        assert_int_equal(report(&fixture, node_of(id, OLD_NODE_REPORTED, 9, 200, "more")), OK);
    }
    assert_int_equal(report(&fixture, node_of(3, OLD_NODE_DAMAGED, 1, 1, "")), ERROR_TOO_LARGE);
    expect(&fixture, OLD_NODES_MAX, false);
    fixture_end(&fixture);
}

static void test_old_nodes__a_summary_is_bounded_and_has_every_action(void **)
{
    json_t *audit = json_array(), *tags = json_array(), *parsed, *whole;
    struct buffer summary;
    struct old_node node;

    for (int i = 0; i < 2000; i++) {
        json_array_append_new(audit, json_pack("{s:s}", "action", "promotion.committed"));
        json_array_append_new(tags, json_pack("{s:o}", "tag", json_sprintf("%0100d", i)));
    }
    json_array_append_new(audit, json_pack("{s:s, s:{s:o}}", "action", "user.removed", "before",
                                           "grants", json_sprintf("%070000d", 0)));
    whole = json_pack("{s:s, s:s, s:s, s:{s:i, s:i, s:i}, s:o, s:o, s:[]}", "from", "old", "node",
                      "node-2", "member", "0000000000000002", "log", "term", 1, "index", 2,
                      "committed", 2, "audit", audit, "tags", tags, "images");
    buffer_init(&summary, 4 * OLD_NODE_SUMMARY_MAX);
    fork_summary_write(whole, &summary);
    assert_in_range(summary.size, OLD_NODE_SUMMARY_MAX / 2, OLD_NODE_SUMMARY_MAX);
    assert_non_null(strstr(buffer_string(&summary), "user.removed"));
    parsed = fork_summary_read(buffer_view(&summary), &node);
    assert_non_null(parsed);
    assert_int_equal(node.n_changes, 4001);
    assert_int_equal(node.state, OLD_NODE_REPORTED);
    assert_null(fork_summary_read(BYTES_LITERAL("{}"), &node));
    json_decref(parsed);
    json_decref(whole);
    buffer_release(&summary);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_old_nodes__an_unknown_report_is_awaited_and_a_late_one_warns_again),
        cmocka_unit_test(test_old_nodes__forgetting_one_ends_only_what_it_covers),
        cmocka_unit_test(test_old_nodes__a_summary_is_bounded_and_has_every_action),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
