#ifndef PROMOTION_POLICY_POLICY_CHANGE_H
#define PROMOTION_POLICY_POLICY_CHANGE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/text/name.h"
#include "promotion/policy/kept_meanings.h"

#include <jansson.h>

/* Changes of a pipeline that wait for people. A pipeline whose document has "changes" is replaced
 * only once enough of the people listed there have agreed to exactly the new document. The list in
 * force counts, so a change of the list needs them, too. One change waits at a time: a different
 * proposal replaces it, and any other document that comes into force voids it.
 *
 * Other commands wait for the same people, with the same record: promotion/changes/vote.h. */

struct catalog_txn;
struct command_context;
struct command_id;
struct outcome;
struct pipeline;
struct table_key;

constexpr int CHANGE_PEOPLE_MAX = 64;
/* The default of "min" from LEVEL_12 on. The author's own vote counts, so one is no control. */
constexpr unsigned CHANGE_QUORUM_DEFAULT = 2;

struct policy_change {
    struct digest revision, base; /* The digests of the new document and of the one it replaces. */
    struct bytes document;        /* Canonical. */
    struct bytes subject; /* A pending change's subject, from its key; empty for a document. */
    struct bytes author;
    struct bytes rights; /* That the author relied on: those of the command's auth context. */
    /* The owner that its setting has or is to have (store/catalog/config/owners.h), and whether the
     * author proposed it as a lead of that team. */
    struct bytes owner;
    bool is_delegated;
    uint64_t time_ms, until_ms;
    struct bytes people[CHANGE_PEOPLE_MAX]; /* Those who agreed, including the author... */
    uint64_t agreed_ms[CHANGE_PEOPLE_MAX];  /* ...and when; 0: below ACCOUNT_LEVEL. */
    size_t n_people;
};

/* Find the waiting change. ERROR_NOT_FOUND: there is none, or it is void or has expired at now_ms.
 * Borrowed. */
enum error policy_change_find(struct catalog_txn *txn, struct bytes name, uint64_t now_ms,
                              struct policy_change *out);
/* The time of day at which it expires. */
uint64_t policy_change_end(struct catalog_txn *txn, const struct policy_change *change);
/* Was the author removed or disabled since the proposal, or has lost a right that it took? Then
 * nobody can approve the change, and the same proposal starts a new one. */
bool policy_change_has_lapsed(struct catalog_txn *txn, const struct policy_change *change);
/* In apply: may the actor replace or withdraw this change? A lead may only if it is their own, or
 * has lapsed. False: the outcome has failed. */
bool policy_change_may_end(const struct command_context *context,
                           const struct policy_change *change, struct outcome *outcome);
/* In apply: ERROR_CONFLICT if a lead proposed the change, and its setting now has another owner. */
enum error policy_change_check_owner(const struct policy_change *change, struct bytes owner,
                                     struct reason *why);
/* The number of the rule's people who agreed, each counted once, however many accounts they have.
 * From ACCOUNT_LEVEL on, removed accounts do not count. */
unsigned policy_change_count(struct catalog_txn *txn, const struct policy_change *change,
                             const struct people_rule *rule);
/* The number of people who must agree to a change of this pipeline; 0: it has no vote. Ask this
 * instead of changes.min, which is 1 if the document omits it. txn: NULL to ask about a new
 * pipeline in a cluster at the newest level. */
unsigned policy_change_quorum(struct catalog_txn *txn, const struct pipeline *pipeline);
/* The vote of a pipeline that has one. It borrows from the pipeline. */
struct people_setting policy_change_setting(const struct pipeline *pipeline);
/* The names of those who agreed, as a new array. */
json_t *policy_change_people(const struct policy_change *change);
/* In apply: add or renew the actor's agreement. False: the outcome has failed. */
bool policy_change_agree(const struct command_context *context, struct policy_change *change,
                         struct outcome *outcome);
/* In apply. */
void policy_change_save(struct catalog_txn *txn, struct bytes name,
                        const struct policy_change *change);
void policy_change_drop(struct catalog_txn *txn, struct bytes name);
/* The record, under any key of TABLE_PIPELINES. */
void policy_change_read(struct bytes value, struct policy_change *out);
void policy_change_put(struct catalog_txn *txn, const struct table_key *key,
                       const struct policy_change *change);

/* Parse a document's "changes": {"group" or "users", "min", "expire": default "168h"}; object may
 * be NULL. ERROR_INVALID with a sentence. */
enum error policy_changes_parse(const json_t *object, struct pipeline *out, struct reason *why);

/* Result of pipeline.put and pipeline.decide, and of any pending change that waits. */
struct policy_result {
    uint64_t number;        /* The number of the document in force. */
    struct digest revision; /* The digest of the new document. */
    uint64_t given, wanted; /* given < wanted: the change waits. Both 0: it is in force. */
    char pipeline[PIPELINE_NAME_MAX +
                  1]; /* The one that a pending change waits for; otherwise empty. */
};
void policy_result_write(struct buffer *out, const struct policy_result *result);
enum error policy_result_read(struct bytes body, struct policy_result *out);
/* True if the result of any command says that it only waits for a vote. */
bool policy_result_waits(struct bytes body, struct policy_result *out);

/* revision: that of the waiting change. is_approval false: drop the change. ERROR_NOT_FOUND: none
 * waits; ERROR_CONFLICT: another one waits, or it has lapsed; ERROR_NOT_ELIGIBLE; for a pending
 * change, also the errors of its command. */
void command_pipeline_decide(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes name, const struct digest *revision, bool is_approval);

#endif
