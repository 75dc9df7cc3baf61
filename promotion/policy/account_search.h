#ifndef PROMOTION_POLICY_ACCOUNT_SEARCH_H
#define PROMOTION_POLICY_ACCOUNT_SEARCH_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Finds the accounts that a rule (promotion/policy/people.h) stands for today. It serves warnings
 * and advice, and one decision: the upgrade to LEVEL_12, whose replay must get the same answers. If
 * a list of accounts is not complete, callers must not say that people are lacking. */

struct catalog_txn;
struct names;
struct people_rule;
struct repository_pattern;

/* Set txn, looks_max and expects_nobody, and zero the rest. */
struct account_search {
    struct catalog_txn *txn;
    size_t looks_max; /* How often it may look at an account; 0: without limit. */
    /* Identity providers supply only the people who have logged in, so all lists are complete. */
    bool expects_nobody;
    bool is_cut; /* That was not enough, so its answers mean nothing. */
    /* To ask about a promotion that these people build, or request. Both may be NULL. */
    const struct names *builders, *requesters;
    const struct names *ruled_out; /* A gate sets it to those of them whom it must not find. */
    /* Private. */
    size_t n_looks;
    json_t *approvers; /* The names of all users who may approve somewhere; NULL: not read yet. */
    json_t *mapped;    /* {GROUP: [USER]} by identity providers; NULL: not read yet. */
};

void account_search_release(struct account_search *accounts);

/* Returns false to end the walk. The name is borrowed from the transaction or the entry. */
typedef bool (*account_search_visit)(void *data, struct bytes account);
/* Visit the accounts that an entry of a rule stands for. The entry is a user, "group:NAME", or
 * empty for everyone. A member of several groups is visited for each. Returns false if there may be
 * more accounts, because the walk was ended or an identity provider decides who belongs to it. */
bool account_search_walk(struct account_search *accounts, struct bytes entry,
                         account_search_visit visit, void *data);
/* True if an identity provider can give users permissions when they log in. */
bool account_search_has_outside_groups(struct catalog_txn *txn);

/* Find up to `most` different people who fit the rule, and may approve for some of the repositories
 * (NULL: they need no right). Returns their number; the names last as long as accounts and rule. It
 * returns `most`, without that many names, if an identity provider may supply the others. */
size_t account_search_find(struct account_search *accounts, const struct people_rule *rule,
                           const struct repository_pattern *repositories, struct bytes *people,
                           size_t most);
/* Are there fewer of them than the rule wants? why: "it wants 2 of alice, bob, and ...". */
bool account_search_lacks(struct account_search *accounts, const struct people_rule *rule,
                          const struct repository_pattern *repositories, struct reason *why);

#endif
