#ifndef PROMOTION_POLICY_ROSTER_H
#define PROMOTION_POLICY_ROSTER_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The people whom a rule (promotion/policy/people.h) can call on today. It serves warnings and no
 * decision, so in doubt a person counts. All accounts are read at most once, and only for rules
 * that do not name their people. */

struct catalog_txn;
struct people_rule;
struct repository_pattern;

/* Set txn and looks_max, and zero the rest. */
struct roster {
    struct catalog_txn *txn;
    size_t looks_max; /* How often it may look at an account; 0: without limit. */
    bool is_cut;      /* That was not enough, so its answers mean nothing. */
    /* Private. */
    size_t n_looks;
    json_t *members;   /* {GROUP: [USER]}, also through other groups. */
    json_t *everybody; /* [USER]. */
    json_t *approvers; /* Those of them who may approve somewhere. */
};

void roster_release(struct roster *roster);

/* Find up to `most` different people who fit the rule, and may approve for some of the repositories
 * (NULL: they need no right). Returns their number; the names last as long as roster and rule. */
size_t roster_find(struct roster *roster, const struct people_rule *rule,
                   const struct repository_pattern *repositories, struct bytes *people,
                   size_t most);
/* Are there fewer of them than the rule wants? why: "it wants 2 of alice, bob, and ...". */
bool roster_lacks(struct roster *roster, const struct people_rule *rule,
                  const struct repository_pattern *repositories, struct reason *why);

#endif
