#ifndef TESTS_SIM_WORLD_VOTES_H
#define TESTS_SIM_WORLD_VOTES_H

#include <stdint.h>

/* Seeds in which the administrator gives and takes votes while the faults go on, and further faults
 * strike just as a change of the configuration is on its way. There are two kinds:
 *
 * - Any hosts become the voters. The hosts stand in three zones, and whole zones lose power.
 * - Three hosts are far from the other three, and all votes move from one side to the other. */

struct host;
struct operation;
struct world;

struct votes {
    unsigned goal;     /* The hosts that are to vote next, a bit for each. */
    unsigned n_zoned;  /* So many hosts have been given their zone. */
    uint64_t far_us;   /* The delay between the two sides, in one direction. */
    bool is_rejoining; /* A disk was lost, and its host is not a member again yet. */
    /* The leader's last turn. */
    uint64_t term, change_index;
    unsigned voters, lowered;
};

bool votes_move(void);
bool zones_are_there(void);
unsigned zone_of(const struct host *host);

/* Choose the number of hosts for such a seed, before they are made. */
void votes_reset(struct world *world);
/* Make the links between the two sides slow again. */
void votes_keep_distance(struct world *world);
/* Begin the administrator's next command of the set-up. False: there is none. */
bool votes_set_up_next(void);
void votes_start(void);
/* Would the other voters be a quorum without this host's disk? If so, it is taken as lost. */
bool votes_may_lose(const struct host *host);
/* After each turn of a leader. */
void votes_check_turn(struct host *leader);

#endif
