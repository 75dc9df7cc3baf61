#ifndef PROMOTION_GATES_SEATS_H
#define PROMOTION_GATES_SEATS_H

#include "base/bytes.h"

/* Rules have seats ("two of the managers"), and a person may fit several rules. If each person may
 * take only one seat, who sits where matters: alice, who fits both rules, must leave the first to
 * bob, who fits no other. This finds how many seats stay empty at best, in any order of people. */

constexpr int SEATS_RULES_MAX = 8;
constexpr int SEATS_PEOPLE_MAX = 512;

/* Sets of rules have a bit for each rule, the first one lowest. All zeros: no rules, nobody. */
struct seats {
    unsigned wanted[SEATS_RULES_MAX]; /* The seats of each rule. */
    struct {
        struct bytes name; /* Borrowed. */
        unsigned rules;
    } people[SEATS_PEOPLE_MAX];
    size_t n_people;
};

/* Note that the person fits these rules, too. */
void seats_add(struct seats *seats, struct bytes name, unsigned rules);
/* The number of people who fit at least one of these rules. */
unsigned seats_people(const struct seats *seats, unsigned rules);
/* The seats of these rules together. */
unsigned seats_wanted(const struct seats *seats, unsigned rules);
/* The number of seats that stay empty if nobody takes two. *rules: another person fills one if,
 * and only if, they fit one of these. */
unsigned seats_empty(const struct seats *seats, unsigned *rules);

#endif
