#include "tests/sim/world/votes.h"

#include "raft/core.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/member_labels.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/identities.h"
#include "tests/sim/world/world.h"

#include <raft.h>

constexpr unsigned NEAR_SIDE = 007;
constexpr unsigned FAR_SIDE = 070;
constexpr unsigned ZONES = 3;
constexpr unsigned STEP_US = 10000;

static bool is_seed_of_kind(unsigned kind)
{
    return world_current()->seed % 9 == kind && !tls_identity_are_there();
}

static bool has_sides(void)
{
    return is_seed_of_kind(8);
}

bool zones_are_there(void)
{
    return is_seed_of_kind(4);
}

bool votes_move(void)
{
    return has_sides() || zones_are_there();
}

unsigned zone_of(const struct host *host)
{
    return host->number % ZONES;
}

static bool is_in(unsigned set, unsigned number)
{
    return (set >> number & 1) != 0;
}

void votes_reset(struct world *world)
{
    world->votes = (struct votes){.goal = (1u << world->n_hosts) - 1};
    if (has_sides()) {
        world->n_hosts = 6;
        world->votes.goal = NEAR_SIDE;
        world->votes.far_us = one_in(3) ? draw(10000, 140000) : 40000;
    } else if (zones_are_there()) {
        world->n_hosts = (unsigned)draw(3, 6);
        world->votes.goal = (unsigned)draw(1, (1u << world->n_hosts) - 1);
    }
}

void votes_keep_distance(struct world *world)
{
    for (unsigned i = 0; has_sides() && i < world->n_hosts; i++) {
        for (unsigned j = 0; j < world->n_hosts; j++) {
            if (is_in(FAR_SIDE, i) != is_in(FAR_SIDE, j)) {
                world->network.delay_us[i][j] = world->votes.far_us;
            }
        }
    }
}

/* --- the administrator ----------------------------------------------------------------------- */

static void build_labels(struct operation *operation)
{
    const struct host *host = &world_current()->hosts[operation->argument];
    struct label_change change = {.votes = host->is_nonvoting ? VOTES_NO : VOTES_YES,
                                  .has_zone = zones_are_there(),
                                  .zone = {(char)('a' + zone_of(host))}};

    command_member_update(&operation->command, &operation->id, ACTOR, host->node_id, &change);
}

/* Votes are given first, because the last one cannot be taken. False: the goal is reached. */
static bool step_to_goal(struct world *world)
{
    struct host *next = NULL;

    for (unsigned i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[i];

        if (host->is_nonvoting == is_in(world->votes.goal, i) &&
            (next == NULL || host->is_nonvoting)) {
            next = host;
        }
    }
    if (next != NULL) {
        next->is_nonvoting = !next->is_nonvoting;
        trace_line("votes: h%u is %sto vote", next->number, next->is_nonvoting ? "not " : "");
        admin_begin(build_labels, next->number);
    }
    return next != NULL;
}

bool votes_set_up_next(void)
{
    struct world *world = world_current();

    if (zones_are_there() && world->votes.n_zoned < world->n_hosts) {
        admin_begin(build_labels, world->votes.n_zoned++);
        return true;
    }
    return step_to_goal(world);
}

static void next_step(void *data, uint64_t word)
{
    struct world *world = data;
    struct votes *votes = &world->votes;
    uint64_t pause_us = STEP_US;

    (void)word;
    if (world->is_calm) {
        return;
    }
    votes->is_rejoining = votes->is_rejoining && (admin_is_busy() || world_rejoin_is_open(world));
    if (!votes->is_rejoining && !admin_is_busy() && !step_to_goal(world)) {
        votes->goal = has_sides() ? votes->goal ^ (NEAR_SIDE | FAR_SIDE)
                                  : (unsigned)draw(1, (1u << world->n_hosts) - 1);
        pause_us = draw(100000, 4000000);
    }
    engine_at(engine_now() + pause_us, next_step, world, 0);
}

bool votes_may_lose(const struct host *host)
{
    struct world *world = world_current();
    unsigned n_voters = 0;

    for (unsigned i = 0; i < world->n_hosts; i++) {
        n_voters += !world->hosts[i].is_nonvoting;
    }
    world->votes.is_rejoining = host->is_nonvoting || n_voters >= 3;
    return world->votes.is_rejoining;
}

/* --- faults ---------------------------------------------------------------------------------- */

static void heal(void *data, uint64_t word)
{
    (void)word;
    network_heal(&((struct world *)data)->network);
}

static void switch_off(struct world *world, unsigned set)
{
    trace_line("fault: power of the hosts %#o", set);
    for (unsigned i = 0; i < world->n_hosts; i++) {
        if (is_in(set, i) && world->hosts[i].is_up) {
            host_cut_power(&world->hosts[i]);
            host_start_in(&world->hosts[i], draw(0, 3000000));
        }
    }
}

static void cut_off(struct world *world, unsigned set)
{
    trace_line("fault: partition around the hosts %#o", set);
    for (unsigned i = 0; i < world->n_hosts; i++) {
        for (unsigned j = 0; j < world->n_hosts; j++) {
            world->network.cut[i][j] |= is_in(set, i) != is_in(set, j);
        }
    }
    engine_at(engine_now() + draw(100000, 3000000), heal, world, 0);
}

/* Cut off or switch off a host, or its whole zone or side. */
static void strike(void *data, uint64_t number)
{
    struct world *world = data;
    unsigned side = is_in(FAR_SIDE, (unsigned)number) ? FAR_SIDE : NEAR_SIDE;
    unsigned set = has_sides() ? side : (1u | 1u << ZONES) << zone_of(&world->hosts[number]);

    if (!world->is_calm) {
        (one_in(2) ? cut_off : switch_off)(world, one_in(2) ? set : 1u << number);
        world->n_faults++;
    }
}

void votes_start(void)
{
    struct world *world = world_current();

    if (votes_move()) {
        engine_at(engine_now(), next_step, world, 0);
        engine_at(engine_now() + draw(0, 6000000), strike, world, draw(0, world->n_hosts - 1));
    }
}

/* --- at the leader --------------------------------------------------------------------------- */

/* See take_vote() in raft/membership.c. */
static void check_lowered(const struct world *world, const struct raft *raft)
{
    for (unsigned i = 0; i < world->n_hosts; i++) {
        const struct consensus *other = world->hosts[i].consensus;

        if (is_in(world->votes.lowered, i) && other != NULL &&
            other->raft.current_term == raft->current_term &&
            other->raft.configuration_uncommitted_index == raft->configuration_uncommitted_index) {
            violation("h%u has learnt that it lost its vote before that was committed", i);
        }
    }
}

void votes_check_turn(struct host *leader)
{
    struct world *world = leader->world;
    struct votes *votes = &world->votes;
    const struct raft *raft = &leader->consensus->raft;
    uint64_t index = raft->configuration_uncommitted_index;
    unsigned voters = 0;

    if (!votes_move() || raft->current_term < votes->term || leader->is_recovered) {
        return;
    }
    for (unsigned i = 0; i < world->n_hosts; i++) {
        voters |= (unsigned)core_is_voter(leader->consensus, world->hosts[i].node_id) << i;
    }
    if (index != votes->change_index || raft->current_term != votes->term) {
        votes->lowered = index != 0 && raft->current_term == votes->term ? votes->voters & ~voters
                                                                         : 0;
        if (index != 0 && world->n_faults > 0 && one_in(10)) {
            engine_at(engine_now() + draw(0, 3000 + 2 * votes->far_us), strike, world,
                      one_in(2) ? leader->number : draw(0, world->n_hosts - 1));
        }
    }
    check_lowered(world, raft);
    votes->term = raft->current_term;
    votes->change_index = index;
    votes->voters = voters;
}
