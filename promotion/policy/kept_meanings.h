#ifndef PROMOTION_POLICY_KEPT_MEANINGS_H
#define PROMOTION_POLICY_KEPT_MEANINGS_H

#include "base/bytes.h"

/* From LEVEL_12 on, a person counts once in a stage, and a vote needs two people. A gate or vote
 * that had too few people for this at the upgrade keeps its former meaning
 * (promotion/migrations/level_12_people.h). It is recognized by a digest of its setting, so it
 * keeps that meaning until the setting changes. Changes of accounts and groups have no effect. */

struct catalog_txn;
struct people_rule;

/* An approvals gate, or the vote on changes. */
struct people_setting {
    const char *stage, *gate; /* Both are "" for the vote. */
    const struct people_rule *rules;
    size_t n_rules; /* At least 1. */
    /* It has the key that settles how people count: "distinct" in a gate, and "min" in a vote. */
    bool is_stated;
};

bool kept_meanings_have(struct catalog_txn *txn, const struct people_setting *setting);
/* Appends the setting to a list for kept_meanings_store(). */
void kept_meanings_list(struct buffer *list, const struct people_setting *setting);
/* In apply: these settings of the pipeline keep their meaning, and no others. list may be empty. */
void kept_meanings_store(struct catalog_txn *txn, struct bytes pipeline, struct bytes list);
/* In apply: one more setting keeps its meaning. */
void kept_meanings_add(struct catalog_txn *txn, const struct people_setting *setting);

/* The most bytes of a list. */
constexpr size_t KEPT_MEANINGS_SIZE = 256 * 1024;

#endif
