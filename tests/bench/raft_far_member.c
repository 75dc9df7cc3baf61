/* Does a member without a vote catch up on a large snapshot over a long link, while writes go on?
 *
 *   bench_raft_far_member STATE_MIB ROUND_TRIP_MS LINK_MBIT RESTORE_S WRITES_PER_S LIMIT_S
 *
 * The leader, the far member and the link are three processes. The state is the counter of
 * tests/lib/raft_cluster.h followed by STATE_MIB of filler, and a restore blocks the member's loop
 * for at least RESTORE_S. Each write has 1 KiB. The link is a TCP proxy that delays and paces the
 * bytes, and carries at most 4 MiB per round trip, as Linux's TCP does by default.
 *
 * Exit code 0: the member was less than a second behind within LIMIT_S. */

#include "base/address.h"
#include "base/clock.h"
#include "tests/lib/raft_cluster.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

constexpr unsigned MIB = 1024 * 1024;
constexpr unsigned WRITE_BYTES = 1024;
constexpr unsigned PACKET_BYTES = 64 * 1024;
constexpr unsigned IN_FLIGHT_MAX = 2u * MIB; /* In one direction, so for half a round trip. */

static struct {
    uint64_t state_mib, round_trip_ms, link_mbit, restore_s, writes_per_s, limit_s;
} setting;

/* --- the link -------------------------------------------------------------------------------- */

struct packet {
    struct list link;
    uint64_t due_ns;
    size_t size;
    uint8_t bytes[PACKET_BYTES];
};

struct direction {
    int from, to;
};

static void carry(void *data)
{
    const struct direction *way = data;
    uint64_t free_ns = 0; /* When the last packet has left. */
    size_t in_flight = 0;
    struct list packets;

    list_init(&packets);
    for (bool is_open = true; is_open;) {
        struct pollfd input = {.fd = in_flight < IN_FLIGHT_MAX ? way->from : -1, .events = POLLIN};
        bool is_readable = poll(&input, 1, in_flight > 0 ? 1 : -1) > 0;
        uint64_t now = clock_monotonic_ns();

        if (is_readable) {
            struct packet *packet = memory_alloc(sizeof *packet);
            ssize_t n = read(way->from, packet->bytes, PACKET_BYTES);

            is_open = n > 0;
            packet->size = is_open ? (size_t)n : 0;
            free_ns = (free_ns > now ? free_ns : now) + packet->size * 8000 / setting.link_mbit;
            packet->due_ns = free_ns + setting.round_trip_ms * 500000;
            in_flight += packet->size;
            list_append(&packets, &packet->link);
        }
        LIST_FOR_EACH (link, &packets) {
            struct packet *packet = container_of(link, struct packet, link);

            if (is_open && packet->due_ns > now) {
                break;
            }
            is_open = is_open &&
                      write(way->to, packet->bytes, packet->size) == (ssize_t)packet->size;
            in_flight -= packet->size;
            list_remove(link);
            free(packet);
        }
    }
    shutdown(way->from, SHUT_RDWR);
    shutdown(way->to, SHUT_RDWR);
}

static int socket_for(const char *text, struct sockaddr_storage *address)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;

    CHECK(fd >= 0 && address_parse(text, address, NULL) == OK);
    CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    return fd;
}

/* Forwards the node's address to where it listens, until the process ends. */
static void forward(void *data)
{
    const struct node *node = data;
    struct sockaddr_storage address;
    int listener = socket_for(node->address, &address);

    CHECK(bind(listener, (struct sockaddr *)&address, sizeof address) == 0);
    CHECK(listen(listener, 16) == 0);
    for (;;) {
        int near = accept(listener, NULL, NULL), far = socket_for(node->listen, &address);
        struct direction *ways;
        uv_thread_t thread;

        if (connect(far, (struct sockaddr *)&address, sizeof address) != 0) {
            close(near);
            close(far);
            continue;
        }
        ways = memory_alloc(2 * sizeof *ways);
        ways[0] = (struct direction){near, far};
        ways[1] = (struct direction){far, near};
        CHECK(uv_thread_create(&thread, carry, &ways[0]) == 0);
        CHECK(uv_thread_create(&thread, carry, &ways[1]) == 0);
    }
}

static void run_link(struct cluster *cluster)
{
    uv_thread_t thread;

    CHECK(uv_thread_create(&thread, forward, &cluster->nodes[0]) == 0);
    forward(&cluster->nodes[1]);
}

/* --- a large machine ------------------------------------------------------------------------- */

static uint8_t filler[MIB];

static enum error write_large(void *view, enum error (*sink)(void *, struct bytes), void *sink_data,
                              struct reason *why)
{
    enum error error = counter_snapshot_write(view, sink, sink_data, why);

    for (uint64_t i = 0; i < setting.state_mib && error == OK; i++) {
        error = sink(sink_data, bytes_of(filler, sizeof filler));
    }
    return error;
}

static enum error restore_large(void *data, uint64_t index,
                                enum error (*source)(void *, void *, size_t, size_t *),
                                void *source_data, struct reason *why)
{
    uint64_t until_ms = clock_monotonic_ms() + setting.restore_s * 1000;
    enum error error = counter_restore(data, index, source, source_data, why);

    for (size_t n = 1; error == OK && n > 0;) {
        error = source(source_data, filler, sizeof filler, &n);
    }
    while (clock_monotonic_ms() < until_ms) {
        uv_sleep(100);
    }
    return error;
}

static void adapt(struct machine *machine)
{
    machine->snapshot_write = write_large;
    machine->restore = restore_large;
}

static void run_member(struct cluster *cluster)
{
    CHECK(uv_loop_fork(&cluster->loop) == 0);
    member_start(&cluster->nodes[1], false, false);
    (void)cluster_wait(cluster, never_holds, NULL, UINT32_MAX);
}

/* --- the leader ------------------------------------------------------------------------------ */

static struct {
    uint64_t began_ms, n_proposed, n_failed, slowest_ms;
} writes;

struct write {
    struct proposal proposal;
    uint64_t began_ms;
};

static void written(struct proposal *proposal, enum error status, uint64_t index,
                    struct bytes result)
{
    struct write *write = container_of(proposal, struct write, proposal);
    uint64_t took_ms = clock_monotonic_ms() - write->began_ms;

    (void)index, (void)result;
    writes.n_failed += status != OK;
    writes.slowest_ms = took_ms > writes.slowest_ms ? took_ms : writes.slowest_ms;
    free(write);
}

static void write_due(struct node *leader)
{
    uint64_t now = clock_monotonic_ms(), command[WRITE_BYTES / sizeof(uint64_t)] = {};

    while (writes.n_proposed * 1000 < (now - writes.began_ms) * setting.writes_per_s) {
        struct write *write = memory_zero(sizeof *write);

        write->began_ms = now;
        command[0] = writes.n_proposed++ % NUMBERS_MAX;
        consensus_propose(leader->consensus, &write->proposal, bytes_of(command, sizeof command),
                          WAIT_MS, written);
    }
}

static bool write_until_snapshot(void *data)
{
    struct node *leader = data;

    write_due(leader);
    return leader->consensus->raft.log.snapshot.last_index > 0;
}

/* The member has stored what the leader had a second ago, or later. */
static bool write_until_caught_up(void *data)
{
    static uint64_t mark, mark_ms;
    struct node *leader = data;
    struct raft *raft = &leader->consensus->raft;

    write_due(leader);
    if (clock_monotonic_ms() - mark_ms >= 1000) {
        mark = raft_last_index(raft);
        mark_ms = clock_monotonic_ms();
    }
    return raft->configuration.n == 2 && raft->leader_state.progress[1].match_index >= mark;
}

static bool run_leader(struct cluster *cluster)
{
    struct node *nodes[] = {&cluster->nodes[0], &cluster->nodes[1]};
    struct member members[2];
    struct rusage usage;
    uint64_t began_ms;
    bool has_caught_up;

    member_start(nodes[0], true, false);
    CHECK(cluster_wait(cluster, has_leader, cluster, WAIT_MS));
    writes.began_ms = clock_monotonic_ms();
    CHECK(consensus_snapshot(nodes[0]->consensus) == OK);
    CHECK(cluster_wait(cluster, write_until_snapshot, nodes[0], setting.limit_s * 1000));
    nodes[1]->is_nonvoting = true;
    members_of(nodes, 2, members);
    consensus_want_members(nodes[0]->consensus, members, 2);
    began_ms = clock_monotonic_ms();
    has_caught_up = cluster_wait(cluster, write_until_caught_up, nodes[0], setting.limit_s * 1000);
    getrusage(RUSAGE_SELF, &usage);
    printf("%s after %.1f s; the leader took %llu snapshots and at most %ld MiB of memory; "
           "%llu writes, %llu failed, the slowest in %llu ms\n",
           has_caught_up ? "caught up" : "NOT caught up",
           (double)(clock_monotonic_ms() - began_ms) / 1000,
           (unsigned long long)nodes[0]->counter->n_snapshots, usage.ru_maxrss / 1024,
           (unsigned long long)writes.n_proposed, (unsigned long long)writes.n_failed,
           (unsigned long long)writes.slowest_ms);
    return has_caught_up && writes.n_failed == 0;
}

static pid_t start(struct cluster *cluster, void (*run)(struct cluster *cluster))
{
    pid_t child = fork();

    CHECK(child >= 0);
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        run(cluster);
        _exit(EXIT_FAILURE);
    }
    return child;
}

int main(int argc, char **argv)
{
    uint64_t *values[] = {&setting.state_mib, &setting.round_trip_ms, &setting.link_mbit,
                          &setting.restore_s, &setting.writes_per_s,  &setting.limit_s};
    static struct cluster cluster;
    pid_t children[2];
    bool is_good;

    for (int i = 1; argc == 7 && i < argc; i++) {
        *values[i - 1] = strtoull(argv[i], NULL, 10);
    }
    if (setting.link_mbit == 0 || setting.writes_per_s == 0) {
        fprintf(stderr, "usage: bench_raft_far_member STATE_MIB ROUND_TRIP_MS LINK_MBIT RESTORE_S "
                        "WRITES_PER_S LIMIT_S\n");
        return 64;
    }
    signal(SIGPIPE, SIG_IGN);
    cluster_open(&cluster);
    cluster.election_timeout_ms = cluster.heartbeat_ms = 0; /* The product's. */
    cluster.adapt = adapt;
    free_address(cluster_add(&cluster, 1, NULL)->listen);
    free_address(cluster_add(&cluster, 2, NULL)->listen);
    children[0] = start(&cluster, run_link);
    children[1] = start(&cluster, run_member);
    is_good = run_leader(&cluster);
    for (size_t i = 0; i < 2; i++) {
        kill(children[i], SIGKILL);
        waitpid(children[i], NULL, 0);
    }
    cluster_close(&cluster);
    return is_good ? EXIT_SUCCESS : EXIT_FAILURE;
}
