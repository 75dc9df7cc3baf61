/* A member that makes progress in a long entry causes no election. One that hangs, or that never
 * finishes, is replaced. Each member has its own process, because a busy one blocks its loop. */

#include "base/assert.h"
#include "base/clock.h"
#include "raft/busy.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/gossip.h"
#include "raft/leader_lost.h"
#include "raft/links/transport_peers.h"
#include "raft/links/transport_state.h"
#include "tests/lib/raft_cluster.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr int N_MEMBERS = 3;
constexpr unsigned HEARTBEAT_MS = 80;
constexpr unsigned ELECTION_TIMEOUT_MS = 600;
/* Longer than a link may be silent (3 s), and than a status or a report is believed (3.5 s). */
constexpr unsigned LONG_MS = 4000;
constexpr uint64_t FOREVER = UINT64_MAX;

/* How a member applies the entry: it reports progress for some time, and may then hang. */
struct work {
    uint64_t progress_ms;
    bool hangs;
};

struct plan {
    struct work leader, followers;
    uint64_t limit_ms; /* Replaces BUSY_LIMIT_MS, unless it is 0. */
};

/* Shared by the test and the members' processes. */
struct board {
    struct plan plan;
    atomic_uint n_settled, n_applied;
    atomic_ullong began_ms;    /* When the leader began to apply the entry. */
    atomic_ullong replaced_ms; /* When another member became the leader. */
    atomic_bool was_unsettled; /* A member lost its leader or its quorum, or saw bad health. */
};

static struct board *board;
/* In a member's process: */
static struct cluster *own_cluster;
static struct node *self;
static bool is_settled;

static bool all_are_well(const struct consensus_status *status)
{
    size_t n = 0;

    for (size_t i = 0; i < status->n_members; i++) {
        const struct member_status *member = &status->members[i];

        n += member->role == MEMBER_VOTER && member->connected &&
             health_is_reported(member->health) && !health_is_sick(member->health);
    }
    return n == N_MEMBERS && status->leader == 1 && status->has_quorum;
}

static void print_status(const struct consensus_status *status)
{
    fprintf(stderr, "node %" PRIu64 " is unsettled: leader %" PRIu64 ", quorum %d", status->id,
            status->leader, status->has_quorum);
    for (size_t i = 0; i < status->n_members; i++) {
        const struct member_status *member = &status->members[i];

        fprintf(stderr, "; node %" PRIu64 ": connected %d, health %s", member->member.id,
                member->connected, health_name(member->health));
    }
    fputc('\n', stderr);
}

static void look_at_status(void)
{
    struct consensus_status status;

    consensus_status(self->consensus, &status);
    if (is_settled && !all_are_well(&status)) {
        if (!atomic_exchange(&board->was_unsettled, true)) {
            print_status(&status);
        }
    } else if (!is_settled && all_are_well(&status)) {
        is_settled = true;
        board->n_settled++;
    }
    if (status.role == ROLE_LEADER && self->id != 1 && board->replaced_ms == 0) {
        board->replaced_ms = clock_monotonic_ms();
    }
}

static void apply_slowly(void *data, const struct entry *entry, struct buffer *results)
{
    const struct work *work = self->id == 1 ? &board->plan.leader : &board->plan.followers;
    uint64_t began_ms = clock_monotonic_ms();

    if (self->counter->n == 0) { /* A repeated command costs nothing. */
        if (self->id == 1) {
            board->began_ms = began_ms;
        }
        while (clock_monotonic_ms() - began_ms < work->progress_ms) {
            uv_sleep(2);
            consensus_note_progress(self->consensus);
            look_at_status();
        }
        while (work->hangs) {
            pause();
        }
        board->n_applied++;
    }
    counter_apply(data, entry, results);
}

static void proposed_cb(struct proposal *, enum error error, uint64_t index, struct bytes result)
{
    (void)index;
    (void)result;
    if (error != OK) {
        board->was_unsettled = true;
    }
}

[[noreturn]] static void run_member(void)
{
    static const uint64_t number = 1;
    struct node *nodes[] = {&own_cluster->nodes[0], &own_cluster->nodes[1], &own_cluster->nodes[2]};
    struct member members[N_MEMBERS];
    struct proposal proposal = {.data = NULL};
    bool has_proposed = false;

    members_of(nodes, N_MEMBERS, members);
    member_start(self, self->id == 1, false);
    if (board->plan.limit_ms != 0) {
        self->consensus->busy.limit_ms = board->plan.limit_ms;
    }
    for (;;) {
        uv_run(&own_cluster->loop, UV_RUN_ONCE);
        consensus_want_members(self->consensus, members, N_MEMBERS);
        look_at_status();
        if (self->id == 1 && board->n_settled == N_MEMBERS && !has_proposed) {
            has_proposed = true;
            consensus_propose(self->consensus, &proposal, bytes_of(&number, sizeof number), WAIT_MS,
                              proposed_cb);
        }
    }
}

static pid_t start_member(struct cluster *cluster, struct node *node)
{
    pid_t parent = getpid(), pid = fork();

    assert_true(pid >= 0);
    if (pid > 0) {
        return pid;
    }
    CHECK(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent);
    CHECK(uv_loop_fork(&cluster->loop) == 0);
    own_cluster = cluster;
    self = node;
    run_member();
}

static bool has_outcome(void *)
{
    return board->n_applied == N_MEMBERS || board->replaced_ms != 0;
}

/* Node 1 leads and proposes one entry. The outcome is on the board. */
static void run_plan(struct plan plan)
{
    struct cluster cluster;
    pid_t pids[N_MEMBERS];
    bool has_ended;

    *board = (struct board){.plan = plan};
    cluster_open(&cluster);
    cluster.heartbeat_ms = HEARTBEAT_MS;
    cluster.election_timeout_ms = ELECTION_TIMEOUT_MS;
    cluster.apply = apply_slowly;
    for (uint64_t id = 1; id <= N_MEMBERS; id++) {
        cluster_add(&cluster, id, NULL);
    }
    for (size_t i = 0; i < N_MEMBERS; i++) {
        pids[i] = start_member(&cluster, &cluster.nodes[i]);
    }
    has_ended = cluster_wait(&cluster, has_outcome, NULL, BUSY_LIMIT_MS / 2);
    /* The ticks that follow the entry must not start an election either. */
    (void)cluster_wait(&cluster, never_holds, NULL, 4 * HEARTBEAT_MS);
    for (size_t i = 0; i < N_MEMBERS; i++) {
        assert_int_equal(kill(pids[i], SIGSTOP), 0); /* So that none sees another one end. */
    }
    for (size_t i = 0; i < N_MEMBERS; i++) {
        assert_int_equal(waitpid(pids[i], NULL, WUNTRACED), pids[i]);
    }
    for (size_t i = 0; i < N_MEMBERS; i++) {
        assert_int_equal(kill(pids[i], SIGKILL), 0);
        assert_int_equal(waitpid(pids[i], NULL, 0), pids[i]);
    }
    cluster_close(&cluster);
    assert_true(has_ended);
    assert_true(board->began_ms != 0);
}

static void test_busy__a_leader_in_a_long_entry_stays(void **)
{
    run_plan((struct plan){.leader = {LONG_MS, false}});
    assert_int_equal(board->replaced_ms, 0);
    assert_false(board->was_unsettled);
}

static void test_busy__followers_in_a_long_entry_keep_their_leader(void **)
{
    run_plan((struct plan){.followers = {LONG_MS, false}});
    assert_int_equal(board->replaced_ms, 0);
    assert_false(board->was_unsettled);
}

/* The signs of life end after signs_ms. An election takes up to two timeouts, and as long again if
 * the votes are split. */
static void check_replaced_after(uint64_t signs_ms)
{
    assert_in_range(board->replaced_ms - board->began_ms, signs_ms,
                    signs_ms + 5 * ELECTION_TIMEOUT_MS);
}

static void test_busy__a_leader_that_hangs_in_an_entry_is_replaced(void **)
{
    run_plan((struct plan){.leader = {1500, true}});
    check_replaced_after(1500);
}

static void test_busy__a_leader_in_an_endless_entry_is_replaced(void **)
{
    run_plan((struct plan){.leader = {FOREVER, false}, .limit_ms = 1500});
    check_replaced_after(1500);
}

static bool follows(void *data)
{
    const struct consensus *consensus = data;
    const struct gossip_state *state = gossip_of(consensus, core_leader(consensus));

    return core_leader(consensus) != 0 && state != NULL && state->heard_ms != 0;
}

/* The test plays a turn in which a heartbeat and a report are read after the long work. Its members
 * share one loop, so the leader sends nothing newer. */
static void test_busy__what_is_read_after_the_work_is_not_old(void **)
{
    struct consensus *follower;
    struct cluster cluster;
    struct gossip_state *report;
    uint64_t read_ms;

    cluster_open(&cluster);
    cluster.election_timeout_ms = WAIT_MS;
    cluster_form(&cluster, 2);
    follower = cluster.nodes[1].consensus;
    assert_true(cluster_wait(&cluster, follows, follower, WAIT_MS));
    report = (struct gossip_state *)(uintptr_t)gossip_of(follower, 1);
    uv_sleep(2 * cluster.heartbeat_ms);
    consensus_note_progress(follower);
    read_ms = transport_find(follower->io.transport, 1)->heard_ms = clock_monotonic_ms();
    report->heard_ms = core_now(follower);
    leader_on_busy(follower, 1, follower->raft.current_term);
    busy_end_turn(follower);
    uv_sleep(2); /* The loop's clock may be a millisecond behind. */
    uv_update_time(&cluster.loop);
    assert_true(busy_puts_off_tick(follower));
    assert_int_equal(follower->raft.election_timer_start, read_ms);
    assert_int_equal(report->heard_ms, read_ms);
    cluster_close(&cluster);
}

static void test_busy__only_the_leader_of_the_current_term_counts(void **)
{
    struct consensus consensus = {.raft = {.state = RAFT_FOLLOWER, .current_term = 7}};
    struct raft *raft = &consensus.raft;
    uv_loop_t loop;

    assert_int_equal(uv_loop_init(&loop), 0);
    consensus.loop = &loop;
    raft->follower_state.current_leader.id = 2;
    leader_on_busy(&consensus, 2, 6);
    leader_on_busy(&consensus, 2, 8);
    leader_on_busy(&consensus, 3, 7);
    assert_int_equal(raft->election_timer_start, 0);
    leader_on_busy(&consensus, 2, 7);
    assert_int_equal(raft->election_timer_start, uv_now(&loop));
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_busy__a_leader_in_a_long_entry_stays),
        cmocka_unit_test(test_busy__followers_in_a_long_entry_keep_their_leader),
        cmocka_unit_test(test_busy__a_leader_that_hangs_in_an_entry_is_replaced),
        cmocka_unit_test(test_busy__a_leader_in_an_endless_entry_is_replaced),
        cmocka_unit_test(test_busy__what_is_read_after_the_work_is_not_old),
        cmocka_unit_test(test_busy__only_the_leader_of_the_current_term_counts),
    };

    signal(SIGPIPE, SIG_IGN);
    board = mmap(NULL, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(board != MAP_FAILED);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
