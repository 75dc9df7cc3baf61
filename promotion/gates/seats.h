#ifndef PROMOTION_GATES_SEATS_H
#define PROMOTION_GATES_SEATS_H

#include "base/bytes.h"

#include <stdint.h>

/* Rules have seats ("two of the managers"), and a person may fit several rules. If each person may
 * take only one seat, who sits where matters: alice, who fits both rules, must leave the first to
 * bob, who fits no other. This finds how many seats stay empty at best, in any order of people. */

constexpr int SEATS_RULES_MAX = 64;
constexpr int SEATS_PEOPLE_MAX = 512;

/* A set of rules has a bit for each rule, the first one lowest. */
typedef uint64_t rule_set;
#define RULE_BIT(number) ((rule_set)1 << (number))
constexpr rule_set ALL_RULES = UINT64_MAX;

/* All zeros: no rules, nobody. */
struct seats {
    unsigned wanted[SEATS_RULES_MAX]; /* The seats of each rule. */
    struct {
        struct bytes name; /* Borrowed. */
        rule_set rules;
    } people[SEATS_PEOPLE_MAX];
    size_t n_people;
};

/* Note that the person fits these rules, too. There must be room for them. */
void seats_add(struct seats *seats, struct bytes name, rule_set rules);
/* The number of people who fit at least one of these rules. */
unsigned seats_people(const struct seats *seats, rule_set rules);
/* The seats of these rules together. */
unsigned seats_wanted(const struct seats *seats, rule_set rules);
/* The number of seats of these rules that stay empty if nobody takes two. *lacking: another person
 * fills one if, and only if, they fit one of these. It may be NULL. */
unsigned seats_empty(const struct seats *seats, rule_set rules, rule_set *lacking);

#endif
