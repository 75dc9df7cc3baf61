#ifndef PROMOTION_GATES_PANEL_H
#define PROMOTION_GATES_PANEL_H

#include "promotion/gates/seats.h"
#include "promotion/policy/pipeline.h"

/* A person counts once in a stage. The panel of an approvals gate therefore has the seats of its
 * own rules, and those of its rivals: the other gates of the stage that need people too. The gate
 * passes if its seats can be filled after as many of theirs as possible. So two gates that depend
 * on one person both wait, and the order of the gates does not matter. Private to promotion/.
 *
 *   panel_open() --> seats_add() for each person --> panel_settle() --> panel_missing()
 *
 * A gate of type any needs the seats of only one of its parts. All panels of a promotion choose the
 * same parts, which are those that leave the fewest seats empty. Otherwise, each of two gates could
 * pass by assuming that the other one uses different people. */

struct account_search;
struct gate_input;

/* The most combinations of parts that panel_settle() tries. */
constexpr unsigned PANEL_CHOICES_MAX = 64;

struct panel {
    /* The gate's own rules come first. */
    const struct people_rule *rules[SEATS_RULES_MAX];
    const struct gate *gates[SEATS_RULES_MAX]; /* The approvals gate of each rule. */
    size_t n_rules;
    struct seats seats;
    rule_set own;
    rule_set rivals;   /* Set by panel_settle(). */
    rule_set optional; /* The rules of the parts among which it chooses. */
    bool is_distinct;  /* Otherwise, there are no rivals, and a person fills a seat of each rule. */
    /* Rivals were left out, because the stage has too many rules or combinations. Such a stage does
     * not come into force (promotion/pipelines/pipeline_people.h). */
    bool is_too_large;
    /* Private. */
    struct panel_choice {
        rule_set ways[GATE_PARTS_MAX];
        size_t n_ways;
        bool is_own;
    } choices[GATES_MAX];
    size_t n_choices, n_combinations;
};

/* Does input->gate need people? It is another enforced gate of the stage, and has approvals that
 * count once in the stage. */
typedef bool (*panel_is_rival)(const struct gate_input *input);
/* For questions without a promotion: the gates that need people in every promotion, in some, and
 * none at all. */
bool panel_certain_rival(const struct gate_input *input);
bool panel_possible_rival(const struct gate_input *input);
bool panel_no_rival(const struct gate_input *input);

/* input->gate: an approvals gate of the stage, which may be part of another gate. Without a
 * promotion, the question is whether this very gate can ever pass, and txn may be NULL as for
 * approvals_counting(). The panel borrows from the stage. */
void panel_open(const struct gate_input *input, panel_is_rival is_rival, struct panel *out);
/* Chooses the rivals' rules, after the people were added. */
void panel_settle(struct panel *panel);
/* The number of approvals that the gate lacks. *lacking: those of its own rules for which another
 * approval helps. It may be NULL. */
unsigned panel_missing(const struct panel *panel, rule_set *lacking);

/* These add the people to a panel that has none, settle it, and return true if they are too few.
 * The first takes the names in the document, and the second the accounts that may approve today. A
 * rule whose people are not all known counts as satisfied. */
bool panel_lacks_names(struct panel *panel);
bool panel_lacks_accounts(struct panel *panel, const struct stage *stage,
                          struct account_search *accounts);

#endif
