#ifndef PROMOTION_CHANGES_VOTE_H
#define PROMOTION_CHANGES_VOTE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* From LEVEL_7 on, a pipeline's "changes" also guards its promotion-only stages against
 * commands that fill or empty them without a gate: imports, retention settings, and the pipeline's
 * deletion; from LEVEL_8 on also against changes of its scanners, and against
 * exceptions. Such a command is a pending change. It waits like a new document, until the people of
 * every pipeline that it concerns have agreed:
 *
 *   command --> vote_passes() --> takes effect
 *                    `--> waits --> pipeline.decide --> the same command, by the approver
 *
 * So a pending change is checked again with each agreement, and takes effect in the entry of the
 * last.
 *
 * A team's lead (store/catalog/config/leads.h) can only propose what concerns pipelines that have
 * the setting's owner, and have "changes". */

struct pipeline;
struct stage;

constexpr unsigned PENDING_CHANGES_MAX = 1000; /* That wait in the whole cluster. */
constexpr int PENDING_CHANGE_SUBJECT_MAX = NAME_MAX_SIZE + 16;

struct pending_change {
    enum command_kind kind;
    struct bytes body;
    /* What it changes, such as "retention builds". One pending change waits for each; another
     * replaces it. */
    char subject[PENDING_CHANGE_SUBJECT_MAX];
    struct digest revision;        /* Over its whole effect: people agree to this. */
    const struct digest *approved; /* The revision of a pipeline.decide; NULL: a proposal. */
    /* Can it change what this promotion-only stage serves? */
    bool (*concerns)(const void *data, const struct stage *stage);
    /* In place of that: does the pipeline as a whole rely on what it changes? */
    bool (*concerns_pipeline)(const void *data, const struct pipeline *pipeline);
    const void *data;
    struct bytes pipeline; /* In place of these: it concerns this pipeline alone. */
    /* Set by pending_change_check(), for the kinds of settings that can have an owner. */
    enum owned_kind owned;
    struct bytes name;
    struct owner owner;
};

/* In apply, first of all, with subject and approved set: find the owner that the setting is to
 * have, and check that a lead may change it. False: the outcome has failed. */
bool pending_change_check(const struct command_context *context, struct pending_change *pending,
                          const struct setting_change *change, struct outcome *outcome);

/* Set the revision from subject, body and owner, if these tell the whole effect. */
void pending_change_hash_body(struct pending_change *pending);

struct vote {
    struct policy_change change; /* The author, and those who agreed. */
    bool was_needed;             /* It concerns a pipeline that has "changes". */
    struct buffer memory;        /* Private. */
};

/* In apply, after the command was checked and before it changes anything: add the actor's
 * agreement. True: carry the command out. False: the outcome has failed, or it has the
 * policy_result of a pending change that waits. Call vote_release() in any case. */
bool vote_passes(const struct command_context *context, const struct pending_change *pending,
                 struct vote *out, struct outcome *outcome);
void vote_release(struct vote *vote);
/* For plans: ERROR_DENIED if vote_passes() would refuse this proposal to a lead of
 * vote->change.owner. It only reads. */
enum error pending_change_check_lead(struct catalog_txn *txn, const struct pending_change *pending,
                                     struct vote *vote, struct reason *why);

/* A pending change that waits; borrowed from the transaction. */
struct waiting_change {
    struct policy_change change;
    enum command_kind kind;
    struct bytes body;
    struct bytes pipelines; /* Private. */
};

/* The pending changes that concern the pipeline (empty: any) at now_ms, by subject. */
#define PENDING_CHANGE_FOR_EACH(pending, txn, pipeline, now_ms)                                    \
    RECORD_FOR_EACH_WHERE (pending, pending_change_cursor(txn), pending_change_next, pipeline,     \
                           now_ms)
struct table_cursor pending_change_cursor(struct catalog_txn *txn);
bool pending_change_next(struct table_cursor *cursor, struct bytes pipeline, uint64_t now_ms,
                         struct waiting_change *out);
/* A new list with the names of the pipelines that vote on it. */
json_t *pending_change_pipelines(const struct waiting_change *pending);
/* Find one of them; revision NULL: the first. False if there is none. */
bool pending_change_find(struct catalog_txn *txn, struct bytes pipeline,
                         const struct digest *revision, uint64_t now_ms,
                         struct waiting_change *out);

/* In apply: end a pending change that was rejected, or all of a pipeline that has no "changes" any
 * more. */
void pending_change_reject(const struct command_context *context, struct bytes pipeline,
                           const struct waiting_change *pending);
void pending_changes_drop(struct catalog_txn *txn, struct bytes pipeline);
/* In apply: end the pending change of this subject, if there is one, because a change that needs no
 * vote has replaced it. It fails the outcome as policy_change_may_end() does. */
void pending_change_withdraw(const struct command_context *context, const char *subject,
                             struct outcome *outcome);

#endif
