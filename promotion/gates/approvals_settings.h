#ifndef PROMOTION_GATES_APPROVALS_SETTINGS_H
#define PROMOTION_GATES_APPROVALS_SETTINGS_H

#include "promotion/policy/kept_meanings.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"

/* The settings of a gate of type "approvals", and what they mean. Private to promotion/. */

struct gate_document;

constexpr int APPROVALS_RULES_MAX = 8;

struct approvals_settings {
    struct people_rule rules[APPROVALS_RULES_MAX];
    size_t n_rules;
    bool requester_may_approve, builder_may_approve;
    bool says_distinct, states_distinct; /* The key's value, and whether the gate has the key. */
    uint64_t expire_ms;                  /* 0: never. */
};

/* The parse() of the kind. */
enum error approvals_parse(const struct gate_document *document, struct gate *gate,
                           struct reason *why);

/* For how many rules one person's approval counts. */
enum counting {
    COUNTS_FOR_EACH_RULE, /* "distinct: false", and the default below LEVEL_12. */
    COUNTS_ONCE_IN_GATE,  /* "distinct: true" below LEVEL_12. */
    COUNTS_ONCE_IN_STAGE  /* Once among the rules of all gates that count in this way. */
};

/* gate: an approvals gate of the stage, which may be part of another gate. txn: NULL to ask about a
 * new document in a cluster at the newest level. */
enum counting approvals_counting(struct catalog_txn *txn, const struct stage *stage,
                                 const struct gate *gate);
/* The same gate for promotion/policy/kept_meanings.h. The result borrows from it. */
struct people_setting approvals_setting(const struct stage *stage, const struct gate *gate);

struct approvals_gates {
    const struct gate *at[GATES_MAX * GATE_PARTS_MAX];
    size_t n;
};

/* Finds the approvals gates of the stage that block promotions, also those in gates of type any. */
void approvals_find_enforced(const struct stage *stage, struct approvals_gates *out);

#endif
