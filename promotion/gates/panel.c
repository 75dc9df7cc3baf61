#include "promotion/gates/panel.h"

#include "base/json.h"
#include "base/text/document.h"
#include "promotion/gates/approvals_settings.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/account_search.h"

#include <limits.h>

/* --- the rules -------------------------------------------------------------------------------- */

/* Finds the approvals gates that count once in the stage: the gate itself, or its parts. */
static size_t find_ways(const struct gate_input *input, const struct gate *out[GATE_PARTS_MAX])
{
    const struct gate *gates = input->gate->n_parts > 0 ? input->gate->parts : input->gate;
    size_t n_gates = input->gate->n_parts > 0 ? input->gate->n_parts : 1, n = 0;

    for (const struct gate *gate = gates; gate < gates + n_gates; gate++) {
        if (gate->kind == &gate_kind_approvals &&
            approvals_counting(input->txn, input->stage, gate) == COUNTS_ONCE_IN_STAGE) {
            out[n++] = gate;
        }
    }
    return n;
}

bool panel_certain_rival(const struct gate_input *input)
{
    const struct gate *ways[GATE_PARTS_MAX];

    return input->gate->applies_to == NULL && find_ways(input, ways) >= input->gate->n_parts;
}

bool panel_possible_rival(const struct gate_input *)
{
    return true;
}

bool panel_no_rival(const struct gate_input *)
{
    return false;
}

/* Returns the gate's rules; none if there is no room for them. */
static rule_set add_rules(struct panel *panel, const struct gate *gate)
{
    const struct approvals_settings *settings = gate->settings;
    rule_set rules = 0;

    if (panel->n_rules + settings->n_rules > SEATS_RULES_MAX) {
        panel->is_too_large = true;
        return 0;
    }
    for (size_t i = 0; i < settings->n_rules; i++, panel->n_rules++) {
        panel->rules[panel->n_rules] = &settings->rules[i];
        panel->gates[panel->n_rules] = gate;
        panel->seats.wanted[panel->n_rules] = settings->rules[i].min;
        rules |= RULE_BIT(panel->n_rules);
    }
    return rules;
}

/* Adds a gate of the stage, if it is a rival or contains the gate that is asked about. */
static void add_choice(struct panel *panel, const struct gate_input *asked, const struct gate *gate,
                       panel_is_rival is_rival)
{
    const struct gate_input input = {asked->txn, asked->stage, gate, asked->promotion,
                                     asked->now_ms};
    const struct gate *ways[GATE_PARTS_MAX];
    struct panel_choice choice = {.n_ways = find_ways(&input, ways)};

    for (size_t i = 0; i < choice.n_ways; i++) {
        choice.is_own |= ways[i] == asked->gate;
    }
    if (choice.n_ways == 0 || !(choice.is_own || is_rival(&input))) {
        return;
    }
    if (panel->n_combinations * choice.n_ways > PANEL_CHOICES_MAX) {
        panel->is_too_large = true;
        return;
    }
    panel->n_combinations *= choice.n_ways;
    for (size_t i = 0; i < choice.n_ways; i++) {
        choice.ways[i] = ways[i] == asked->gate ? panel->own : add_rules(panel, ways[i]);
        panel->optional |= choice.n_ways > 1 ? choice.ways[i] : 0;
    }
    if (choice.is_own && asked->promotion == NULL) {
        choice = (struct panel_choice){.ways = {panel->own}, .n_ways = 1, .is_own = true};
    }
    panel->choices[panel->n_choices++] = choice;
}

void panel_open(const struct gate_input *input, panel_is_rival is_rival, struct panel *out)
{
    const struct stage *stage = input->stage;
    enum counting counting = approvals_counting(input->txn, stage, input->gate);

    *out = (struct panel){.is_distinct = counting != COUNTS_FOR_EACH_RULE, .n_combinations = 1};
    out->own = add_rules(out, input->gate);
    for (size_t i = 0; i < stage->n_gates && counting == COUNTS_ONCE_IN_STAGE; i++) {
        /* A gate that only warns must not keep another from passing. */
        if (stage->gates[i].mode == GATE_ENFORCE) {
            add_choice(out, input, &stage->gates[i], is_rival);
        }
    }
}

/* --- counting --------------------------------------------------------------------------------- */

void panel_settle(struct panel *panel)
{
    unsigned fewest = UINT_MAX;

    for (size_t number = 0; number < panel->n_combinations && fewest > 0; number++) {
        rule_set all = 0, rivals = 0;
        size_t digits = number;
        unsigned n_empty;

        for (size_t i = 0; i < panel->n_choices; i++) {
            const struct panel_choice *choice = &panel->choices[i];
            rule_set way = choice->ways[digits % choice->n_ways];

            digits /= choice->n_ways;
            all |= way;
            rivals |= choice->is_own ? 0 : way;
        }
        n_empty = seats_empty(&panel->seats, all, NULL);
        if (n_empty < fewest) {
            fewest = n_empty;
            panel->rivals = rivals;
        }
    }
}

unsigned panel_missing(const struct panel *panel, rule_set *lacking)
{
    const struct seats *seats = &panel->seats;
    rule_set rules = 0;
    unsigned missing = 0;

    if (panel->is_distinct) {
        missing = seats_empty(seats, panel->own | panel->rivals, &rules) -
                  seats_empty(seats, panel->rivals, NULL);
    } else {
        for (size_t i = 0; i < panel->n_rules; i++) {
            unsigned n_empty = seats_empty(seats, RULE_BIT(i), NULL);

            missing += n_empty;
            rules |= n_empty > 0 ? RULE_BIT(i) : 0;
        }
    }
    if (lacking != NULL) {
        *lacking = rules & panel->own;
    }
    return missing;
}

/* --- whether a gate can pass ------------------------------------------------------------------ */

static void seat_known(struct panel *panel, size_t rule, const struct bytes *people, size_t n,
                       bool are_all)
{
    if (!are_all || panel->seats.n_people + n > SEATS_PEOPLE_MAX) {
        panel->seats.wanted[rule] = 0;
        return;
    }
    for (size_t i = 0; i < n; i++) {
        seats_add(&panel->seats, people[i], RULE_BIT(rule));
    }
}

bool panel_lacks_names(struct panel *panel)
{
    for (size_t i = 0; i < panel->n_rules; i++) {
        const json_t *users = panel->rules[i]->users;
        struct bytes names[DOCUMENT_NAMES_MAX];
        size_t n = 0;

        for (; n < json_array_size(users); n++) {
            names[n] = json_bytes(json_array_get(users, n));
        }
        seat_known(panel, i, names, n, people_are_named(panel->rules[i]));
    }
    panel_settle(panel);
    return panel_missing(panel, NULL) > 0;
}

bool panel_lacks_accounts(struct panel *panel, const struct stage *stage,
                          struct account_search *accounts)
{
    /* A rule with a person for every seat of the panel cannot run short. */
    size_t plenty = seats_wanted(&panel->seats, ALL_RULES);

    plenty = plenty < DOCUMENT_NAMES_MAX ? plenty : DOCUMENT_NAMES_MAX;
    for (size_t i = 0; i < panel->n_rules; i++) {
        struct bytes people[DOCUMENT_NAMES_MAX];
        size_t n = account_search_find(accounts, panel->rules[i], &stage->repos, people, plenty);

        seat_known(panel, i, people, n, n < plenty);
    }
    panel_settle(panel);
    return panel_missing(panel, NULL) > 0;
}
