#ifndef PROMOTION_RETENTION_RETENTION_PLAN_H
#define PROMOTION_RETENTION_RETENTION_PLAN_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/retention/keep.h"
#include "store/catalog/name.h"
#include "store/catalog/retention/retention_rules.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* Finds the tags that retention rules remove. It reads all tags, which takes seconds for a million
 * of them, so do not run it on a thread that others wait for. tags.sweep
 * (promotion/retention/batch.h) decides again. */

struct catalog_txn;
struct retention_batch;

/* A tag that stays, as proof that others may go. */
struct plan_name {
    uint8_t data[TAG_MAX_SIZE];
    uint8_t size;
    uint64_t pushed_ms;
    struct digest digest;
};

/* A walk over all repositories, one rule of one repository at a time. Starts as zeros. */
struct retention_plan {
    /* Set by the owner; each may be NULL or empty. */
    const atomic_bool *is_over;     /* Ends the walk early. */
    struct retention_drafts drafts; /* As for keep_scope_read(). */
    /* One of them: retention_plan_next() visits only the repositories that it or the rule of its
     * name matches. */
    const struct retention_rule *draft;
    /* Called after each tag that its rule cannot rank (keep_cannot_rank()), with visit's data. */
    void (*unranked_cb)(void *data, struct bytes tag, bool goes);
    /* retention_plan_next() skips a repository if this returns false. It gets visit's data. */
    bool (*covers_cb)(void *data, struct bytes repository);
    /* If this is not 0, retention_plan_next() also returns true after judging this many
     * repositories without a removal, so that its caller can begin a new transaction. */
    size_t repositories_max;
    bool is_automatic; /* Nobody has asked for the walk, so the wait after a restore applies. */
    /* For retention_plan_repository(): apply the rules for this name instead; empty: its own. */
    struct bytes new_name;
    /* The place of the walk, also during a visit. */
    uint8_t repository[NAME_MAX_SIZE];
    size_t repository_size;
    char rule[RETENTION_RULE_NAME_MAX + 1];
    uint64_t changed_ms; /* When the rule was last changed. */
    size_t next_rule;    /* The rule's number among those of the repository, from 1. */
    /* The newest tags, by name. */
    struct plan_name *newest;
    size_t n_newest;
    /* Private. */
    struct retention_bounds bounds;
    struct bytes *proof; /* For retention_plan_prove(). */
    bool is_inside;      /* The repository has rules left. */
    bool is_resumed;     /* Continue the last part after the last decided tag. */
    uint8_t last[TAG_MAX_SIZE];
    size_t last_size; /* 0: there is none. */
};

/* Called for each tag that the rule does not keep; returning false ends that rule's part.
 * Borrowed. */
typedef bool (*plan_visit)(void *data, struct bytes tag, const struct digest *digest);
/* Find the next rule of a repository that removes something; false if none is left. Each call may
 * use a new transaction. only: empty, or the name of the only rule to use. */
bool retention_plan_next(struct catalog_txn *txn, uint64_t now_ms, struct bytes only,
                         struct retention_plan *plan, plan_visit visit, void *data);
/* Visit all removals in one repository, in the order of retention_plan_next(). Do not use a plan
 * for both functions. */
void retention_plan_repository(struct catalog_txn *txn, uint64_t now_ms, struct bytes repository,
                               struct retention_plan *plan, plan_visit visit, void *data);
/* After visit has ended a part early: make the next call continue there, with the tag that visit
 * refused. It reuses the tags that are kept by number. */
void retention_plan_resume(struct retention_plan *plan);
/* Make a new plan begin after this tag. rule_number: next_rule at its visit. */
void retention_plan_seek(struct retention_plan *plan, struct bytes repository, size_t rule_number,
                         struct bytes tag);
/* Complete a batch that has its time and some tags of the last part. It may take fewer of them, but
 * at least one, to make room for their proof. It borrows from the plan until its next use. */
void retention_plan_prove(struct retention_plan *plan, struct retention_batch *batch);
void retention_plan_release(struct retention_plan *plan);

/* The reason why a tag stays or goes. */
struct retention_reason {
    bool stays;
    char rule[RETENTION_RULE_NAME_MAX + 1]; /* The rule that decides about it; "": none. */
    struct reason why;
    uint64_t until_ms; /* The time when that ends; 0: unknown, or never. */
    uint64_t end_ms;   /* The time when the tag expires; 0: never. */
};
/* ERROR_MANIFEST_UNKNOWN and the like, as catalog_tag(). */
enum error retention_explain(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                             uint64_t now_ms, struct retention_reason *out);

#endif
