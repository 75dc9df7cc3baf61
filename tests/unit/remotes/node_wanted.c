#include "base/bytes.h"
#include "base/json.h"
#include "node/access/wanted.h"
#include "tests/lib/test.h"

#include <stdio.h>

/* What people wanted from remotes that are not for direct use. */

static void want(struct wanted *wanted, const char *repository, const char *tag, const char *user,
                 uint64_t now_ms)
{
    wanted_add(wanted, bytes_of_string(repository), bytes_of_string(tag), bytes_of_string(user),
               now_ms);
}

static int64_t count_of(const json_t *list, const char *tag, const char *user)
{
    json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (strcmp(json_member_string(entry, "reference"), tag) == 0 &&
            strcmp(json_member_string(entry, "user"), user) == 0) {
            return json_member_int(entry, "count", 0);
        }
    }
    return 0;
}

static void test_wanted__a_pull_counts_once(void **)
{
    struct wanted *wanted = wanted_open();
    json_t *list;

    want(wanted, "hub/a", "1", "alice", 1000);
    want(wanted, "hub/a", "1", "alice", 1001);
    want(wanted, "hub/a", "1", "alice", 1000 + WANTED_AGAIN_MS);
    want(wanted, "hub/a", "1", "bob", 1000);
    want(wanted, "hub2/a", "1", "alice", 1000);
    list = wanted_list(wanted, BYTES_LITERAL("hub"));
    assert_int_equal(json_array_size(list), 2);
    assert_int_equal(count_of(list, "1", "alice"), 2);
    assert_int_equal(count_of(list, "1", "bob"), 1);
    json_decref(list);
    wanted_close(wanted);
}

static void test_wanted__the_oldest_make_room(void **)
{
    struct wanted *wanted = wanted_open();
    json_t *list;
    char tag[16];

    want(wanted, "hub/a", "0", "bob", 1);
    for (unsigned i = 0; i < WANTED_MAX; i++) {
        snprintf(tag, sizeof tag, "%u", i);
        want(wanted, "hub/a", tag, "alice", 1000 + i);
    }
    list = wanted_list(wanted, BYTES_LITERAL("hub"));
    assert_int_equal(json_array_size(list), WANTED_MAX);
    assert_int_equal(count_of(list, "0", "bob"), 1); /* Alice has most of the entries. */
    assert_int_equal(count_of(list, "0", "alice"), 0);
    assert_int_equal(count_of(list, "1", "alice"), 1);
    assert_int_equal(count_of(list, tag, "alice"), 1);
    json_decref(list);
    wanted_close(wanted);
}

static void test_wanted_merge__adds_up_what_nodes_counted(void **)
{
    struct wanted *here = wanted_open(), *there = wanted_open();
    json_t *list, *others;

    want(here, "hub/a", "1", "alice", 1000);
    want(there, "hub/a", "1", "alice", 2000);
    want(there, "hub/a", "2", "alice", 2000);
    list = wanted_list(here, BYTES_LITERAL("hub"));
    others = wanted_list(there, BYTES_LITERAL("hub"));
    json_array_append_new(others, json_pack("{s:s}", "repository", "hub/b"));
    json_array_append_new(others, json_integer(7));
    wanted_merge(list, others);
    assert_int_equal(json_array_size(list), 2);
    assert_int_equal(count_of(list, "1", "alice"), 2);
    assert_int_equal(json_member_int(json_array_get(list, 0), "last_ms", 0), 2000);
    json_decref(list);
    json_decref(others);
    wanted_close(here);
    wanted_close(there);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_wanted__a_pull_counts_once),
        cmocka_unit_test(test_wanted__the_oldest_make_room),
        cmocka_unit_test(test_wanted_merge__adds_up_what_nodes_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
