#include "promotion/gates/seats.h"

#include "base/assert.h"
#include "base/bytes.h"

void seats_add(struct seats *seats, struct bytes name, rule_set rules)
{
    size_t i = 0;

    while (i < seats->n_people && !bytes_equal(seats->people[i].name, name)) {
        i++;
    }
    PRE(i < SEATS_PEOPLE_MAX);
    seats->n_people += i == seats->n_people;
    seats->people[i].name = name;
    seats->people[i].rules |= rules;
}

unsigned seats_people(const struct seats *seats, rule_set rules)
{
    unsigned n = 0;

    for (size_t i = 0; i < seats->n_people; i++) {
        n += (seats->people[i].rules & rules) != 0;
    }
    return n;
}

unsigned seats_wanted(const struct seats *seats, rule_set rules)
{
    unsigned n = 0;

    for (unsigned i = 0; i < SEATS_RULES_MAX; i++) {
        n += (rules >> i & 1) != 0 ? seats->wanted[i] : 0;
    }
    return n;
}

struct seating {
    const struct seats *seats;
    rule_set seat_of[SEATS_PEOPLE_MAX]; /* The one rule for which each person sits; 0: none. */
    rule_set tried;
};

/* Fills another seat of the rule. A person who sits for another rule moves over if somebody else
 * can take that seat. This is an augmenting path, so the seating ends as a maximum matching. */
static bool fill_seat(struct seating *seating, rule_set rule)
{
    const struct seats *seats = seating->seats;

    seating->tried |= rule;
    for (size_t i = 0; i < seats->n_people; i++) {
        rule_set seat = seating->seat_of[i];

        if ((seats->people[i].rules & rule) != 0 &&
            (seat == 0 || ((seating->tried & seat) == 0 && fill_seat(seating, seat)))) {
            seating->seat_of[i] = rule;
            return true;
        }
    }
    return false;
}

/* A search that fails has tried exactly the rules from which a further person could free one. */
unsigned seats_empty(const struct seats *seats, rule_set rules, rule_set *lacking)
{
    struct seating seating = {.seats = seats};
    rule_set exhausted = 0;
    unsigned n_empty = 0;

    for (unsigned i = 0; i < SEATS_RULES_MAX; i++) {
        for (unsigned left = (rules & RULE_BIT(i)) != 0 ? seats->wanted[i] : 0; left > 0; left--) {
            seating.tried = exhausted;
            if (!fill_seat(&seating, RULE_BIT(i))) {
                exhausted = seating.tried;
                n_empty += left;
                break;
            }
        }
    }
    if (lacking != NULL) {
        *lacking = exhausted;
    }
    return n_empty;
}
