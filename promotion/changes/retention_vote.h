#ifndef PROMOTION_CHANGES_RETENTION_VOTE_H
#define PROMOTION_CHANGES_RETENTION_VOTE_H

#include "base/bytes.h"
#include "store/catalog/command.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/retention/retention_rules.h"

/* The commands of store/ that decide what is removed, as pending changes
 * (promotion/changes/vote.h): retention rules, the time for manifests without a tag, and shorter
 * times for the history. Of the first two, changes and deletions count as well, since a setting may
 * be the exception from a wider one. */

struct digest;
struct ownership;

struct retention_change {
    bool is_rule, is_history, is_deletion;
    struct bytes name; /* The rule's name, or the pattern of repositories (empty: all others). */
    struct retention_rule rule; /* The new one. */
    uint64_t kept_ms;           /* The new time; 0: for ever. */
    struct history_lifetimes history;
};

/* Decode and check the body of such a command; *out borrows from it. False: the outcome has
 * failed. */
bool retention_change_read(enum command_kind kind, struct bytes body, struct retention_change *out,
                           struct outcome *outcome);

/* Apply the command if its vote passes. approved: as in struct pending_change. */
void retention_apply(const struct command_context *context, enum command_kind kind,
                     struct bytes body, const struct digest *approved, struct outcome *outcome);
/* For plans: ERROR_DENIED if a lead of the rule's owner could not propose its deletion. */
enum error retention_check_lead_deletion(struct catalog_txn *txn, const struct ownership *rule,
                                         struct reason *why);

#endif
