#include "tests/sim/world/world.h"

#include "raft/core.h"
#include "tests/sim/world/bucket.h"
#include "tests/sim/world/carry.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/identities.h"
#include "tests/sim/world/years.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned SECOND = 1000000;
constexpr unsigned SLICE_US = 50000;
constexpr unsigned FORM_US = 40u * SECOND;
constexpr unsigned TROUBLE_US = 6u * SECOND;
constexpr unsigned LIVENESS_US = 60u * SECOND;
constexpr unsigned DELAY_MAX_US = 2000;

static struct world world;

struct world *world_current(void)
{
    return &world;
}

/* Does the host know all hosts, as they are now, in their wanted roles, and nobody else? */
static bool knows_all(const struct world *of, struct host *host)
{
    const struct raft *raft;

    if (!host->is_up || host->consensus == NULL) {
        return false;
    }
    raft = &host->consensus->raft;
    for (unsigned i = 0; i < of->n_hosts; i++) {
        const struct raft_server *server = core_server(host->consensus, of->hosts[i].node_id);

        if (server == NULL ||
            server->role != (of->hosts[i].is_nonvoting ? RAFT_STANDBY : RAFT_VOTER)) {
            return false;
        }
    }
    return raft->configuration.n == of->n_hosts && raft->configuration_uncommitted_index == 0;
}

bool world_rejoin_is_open(struct world *of)
{
    for (unsigned i = 0; i < of->n_hosts; i++) {
        if (!knows_all(of, &of->hosts[i])) {
            return true;
        }
    }
    return false;
}

static bool is_formed(void)
{
    return world.clients.is_set_up && !world_rejoin_is_open(&world);
}

bool world_run_until(bool (*holds)(void), uint64_t limit_us)
{
    uint64_t until = engine_now() + limit_us;

    while (!world.checks.is_violated && engine_now() < until) {
        if (holds != NULL && holds()) {
            return true;
        }
        engine_run(engine_now() + SLICE_US);
    }
    return false;
}

static bool is_quiet(void)
{
    for (unsigned i = 0; i <= CLIENTS_MAX; i++) {
        if (world.clients.open[i] != 0) {
            return false;
        }
    }
    return pushes_are_quiet();
}

static void open_world(uint64_t seed, enum bug bug, const char *directory)
{
    engine_reset(seed);
    trace_reset();
    for (unsigned i = 0; i < HOSTS_MAX; i++) {
        struct host *host = &world.hosts[i];
        struct disk disk = host->disk;

        memset(host, 0, sizeof *host);
        host->disk = disk;
    }
    world.seed = seed;
    world.bug = bug;
    world.faults = 0;
    world.is_calm = false;
    world.n_faults = world.n_moves = world.ahead_ms = 0;
    world.n_hosts = one_in(4) ? 5 : 3;
    votes_reset(&world);
    world.next_node_id = 0;
    world.snapshot_threshold = (unsigned)(one_in(3) ? 100000 : draw(8, 80));
    world.snapshot_trailing = (unsigned)draw(4, 60);
    world.entry_max = (unsigned)draw(20, 60) * 1024;
    network_reset(&world.network);
    clients_reset(&world.clients, (unsigned)draw(2, CLIENTS_MAX));
    checks_reset(&world.checks);
    tls_identity_reset();
    bucket_reset();
    for (unsigned i = 0; i < world.n_hosts; i++) {
        snprintf(world.hosts[i].catalog_directory, sizeof world.hosts[i].catalog_directory,
                 "%s/h%u", directory, i);
        host_init(&world.hosts[i], &world, i);
        world.hosts[i].node_id = ++world.next_node_id;
        for (unsigned j = 0; j < world.n_hosts; j++) {
            world.network.delay_us[i][j] = draw(50, DELAY_MAX_US);
        }
    }
    votes_keep_distance(&world);
}

static struct host *recovered;

/* It leads, and has applied all that the hosts had agreed on: check_applied() compares the state.
 */
static bool is_recovered(void)
{
    return recovered->is_up && recovered->consensus != NULL &&
           guard_is_ready(&recovered->consensus->guard) &&
           recovered->last_applied >= world.checks.highest;
}

/* All hosts are lost but one, which any of them may be. */
static void recover_one(void)
{
    for (unsigned i = 0; i < world.n_hosts; i++) {
        host_kill(&world.hosts[i]);
    }
    recovered = &world.hosts[draw(0, world.n_hosts - 1)];
    trace_line("recovery: of h%u", recovered->number);
    /* The recorded leaders belong to the old cluster. */
    memset(world.checks.leaders, 0, sizeof world.checks.leaders);
    host_recover(recovered);
    if (!world_run_until(is_recovered, LIVENESS_US)) {
        violation("recovery: h%u does not lead a cluster of its own with index %llu",
                  recovered->number, (unsigned long long)world.checks.highest);
    } else if (tls_identity_are_there()) {
        tls_identity_check_former(recovered);
    }
}

static void play(void)
{
    world.hosts[0].bootstraps = true;
    for (unsigned i = 0; i < world.n_hosts; i++) {
        host_start(&world.hosts[i]);
    }
    clients_set_up();
    if (!world_run_until(is_formed, FORM_US)) {
        violation("no cluster of %u was formed in %u s", world.n_hosts, FORM_US / SECOND);
        return;
    }
    trace_line("formed");
    faults_begin(&world);
    votes_start();
    clients_start();
    files_start();
    pushes_start(world.clients.grace_ms);
    (void)world_run_until(NULL, TROUBLE_US + draw(0, TROUBLE_US));
    world.clients.is_over = world.pushes.is_over = true;
    faults_end(&world);
    votes_keep_distance(&world);
    if (!world_run_until(is_quiet, LIVENESS_US)) {
        violation("liveness: an operation has no end %u s after all healed", LIVENESS_US / SECOND);
        return;
    }
    if (votes_move() && !world_run_until(is_formed, LIVENESS_US)) {
        violation("liveness: the wanted hosts are not the voters after all healed");
        return;
    }
    probe_start();
    if (!world_run_until(probe_is_done, LIVENESS_US) ||
        world.clients.operations[world.clients.n - 1].outcome != OUTCOME_DONE) {
        violation("liveness: no write is acknowledged after all healed");
        return;
    }
    if (!world_run_until(check_agree, LIVENESS_US)) {
        violation("liveness: the hosts do not reach one state (of index %llu: %llu %llu %llu)",
                  (unsigned long long)world.checks.highest,
                  (unsigned long long)world.hosts[0].last_applied,
                  (unsigned long long)world.hosts[1].last_applied,
                  (unsigned long long)world.hosts[2].last_applied);
        return;
    }
    if (!world_run_until(files_are_settled, LIVENESS_US)) {
        violation("I-3, I-16: the disks do not come to what they should: %s", files_difference());
        return;
    }
    check_end();
    pushes_check();
    if (!world.checks.is_violated && tls_identity_are_there()) {
        years_pass();
    }
    if (!world.checks.is_violated && world.bug == BUG_NONE &&
        (one_in(8) || tls_identity_are_there())) {
        recover_one();
    }
}

void world_run(uint64_t seed, enum bug bug, const char *directory, struct world_result *result)
{
    open_world(seed, bug, directory);
    play();
    *result = (struct world_result){.is_good = !world.checks.is_violated,
                                    .trace = engine_trace_hash(),
                                    .steps = engine_steps(),
                                    .operations = world.clients.n_done,
                                    .faults = world.n_faults,
                                    .entries = world.checks.highest,
                                    .virtual_us = engine_now()};
    snprintf(result->text, sizeof result->text, "%s", world.checks.text);
    for (unsigned i = 0; i < world.n_hosts; i++) {
        host_release(&world.hosts[i]);
    }
    seed_free_all();
}
