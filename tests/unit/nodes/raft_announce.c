/* Commits are told to each follower at once, also to the one whose disk was slower than the commit:
 * without heartbeats, who waits for one waits for ever. */

#include "base/error.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>

constexpr unsigned WRITES = 20;

static void test_announce__every_follower_applies_without_waiting_for_a_heartbeat(void **)
{
    struct cluster cluster;
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    cluster_slow_down(&cluster);
    for (uint64_t n = 1; n <= WRITES; n++) {
        assert_int_equal(propose(leader_of(&cluster), &ask, n, WAIT_MS), OK);
        assert_agreement(&cluster, n);
    }
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_announce__every_follower_applies_without_waiting_for_a_heartbeat),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
