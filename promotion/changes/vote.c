#include "promotion/changes/vote.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/config/lead_shares.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

/* TABLE_PIPELINES: "w" subject -> a policy_change, whose document is these packed values: the
 * command's kind, its body, and the name of each pipeline that it concerns. */

#define PREFIX BYTES_LITERAL("w\0")
constexpr size_t PACKED_MAX = (size_t)PIPELINE_SIZE_MAX;

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key key_of(struct bytes subject)
{
    return key_of_names(BYTES_LITERAL("w"), subject);
}

static void drop(struct catalog_txn *txn, struct bytes subject)
{
    struct table_key key = key_of(subject);

    (void)table_delete(txn, TABLE_PIPELINES, table_key_view(&key)); /* There may be none. */
}

/* The change that waits at the command's time. Borrowed from the transaction. */
static bool find(const struct command_context *context, const char *subject,
                 struct policy_change *out)
{
    struct table_key key = key_of(bytes_of_string(subject));
    struct bytes value;

    if (table_get(context->txn, TABLE_PIPELINES, table_key_view(&key), &value) != OK) {
        return false;
    }
    policy_change_read(value, out);
    return context->now_ms < policy_change_end(context->txn, out);
}

static bool may_end(const struct command_context *context, const char *subject,
                    struct outcome *outcome)
{
    struct policy_change waiting;

    return !find(context, subject, &waiting) || policy_change_may_end(context, &waiting, outcome);
}

/* Take the next of several packed texts; false at their end. */
static bool next_text(struct unpacker *in, struct bytes *out)
{
    *out = unpack_string(in, PENDING_CHANGE_SUBJECT_MAX);
    return unpack_status(in) == OK;
}

static bool names_pipeline(const struct waiting_change *pending, struct bytes pipeline)
{
    struct unpacker in;
    struct bytes name;

    unpack_start(&in, pending->pipelines);
    while (next_text(&in, &name)) {
        if (bytes_equal(name, pipeline)) {
            return true;
        }
    }
    return false;
}

json_t *pending_change_pipelines(const struct waiting_change *pending)
{
    json_t *names = json_array();
    struct unpacker in;
    struct bytes name;

    unpack_start(&in, pending->pipelines);
    while (next_text(&in, &name)) {
        json_array_append_new(names, json_of_text(name));
    }
    return names;
}

struct table_cursor pending_change_cursor(struct catalog_txn *txn)
{
    return table_cursor_under(txn, TABLE_PIPELINES, PREFIX);
}

bool pending_change_next(struct table_cursor *cursor, struct bytes pipeline, uint64_t now_ms,
                         struct waiting_change *out)
{
    struct unpacker in;

    while (table_cursor_next(cursor)) {
        policy_change_read(cursor->value, &out->change);
        out->change.subject = table_cursor_rest(cursor);
        unpack_start(&in, out->change.document);
        out->kind = (enum command_kind)unpack_uint(&in);
        out->body = unpack_bin(&in, PACKED_MAX);
        out->pipelines = unpack_bin(&in, PACKED_MAX);
        record_check(&in, TABLE_PIPELINES);
        if (now_ms < policy_change_end(cursor->txn, &out->change) &&
            (pipeline.size == 0 || names_pipeline(out, pipeline))) {
            return true;
        }
    }
    return false;
}

bool pending_change_find(struct catalog_txn *txn, struct bytes pipeline,
                         const struct digest *revision, uint64_t now_ms, struct waiting_change *out)
{
    struct waiting_change pending;

    PENDING_CHANGE_FOR_EACH (pending, txn, pipeline, now_ms) {
        if (revision == NULL || digest_equal(&pending.change.revision, revision)) {
            *out = pending;
            return true;
        }
    }
    return false;
}

/* Drop the pending changes of the pipeline (empty: of all) that end by this time; returns how many
 * stay. */
static size_t drop_ended(struct catalog_txn *txn, struct bytes pipeline, uint64_t by_ms)
{
    struct waiting_change pending;
    struct buffer ended; /* Their subjects, packed. */
    struct bytes subject;
    struct unpacker in;
    size_t n_left = 0;

    buffer_init(&ended, (size_t)PENDING_CHANGES_MAX * (PENDING_CHANGE_SUBJECT_MAX + 8));
    PENDING_CHANGE_FOR_EACH (pending, txn, pipeline, 0) {
        if (policy_change_end(txn, &pending.change) <= by_ms) {
            pack_string(&ended, pending.change.subject);
        } else {
            n_left++;
        }
    }
    CHECK(buffer_status(&ended) == OK);
    unpack_start(&in, buffer_view(&ended));
    while (next_text(&in, &subject)) {
        drop(txn, subject);
    }
    buffer_release(&ended);
    return n_left;
}

void pending_changes_drop(struct catalog_txn *txn, struct bytes pipeline)
{
    (void)drop_ended(txn, pipeline, UINT64_MAX);
}

void pending_change_withdraw(const struct command_context *context, const char *subject,
                             struct outcome *outcome)
{
    if (may_end(context, subject, outcome)) {
        drop(context->txn, bytes_of_string(subject));
    }
}

static json_t *details_of(const struct policy_change *change)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o*}", "revision", json_of_digest(&change->revision),
                     "subject", json_of_text(change->subject), "author",
                     json_of_text(change->author), "agreed", policy_change_people(change), "owner",
                     change->owner.size > 0 ? json_of_text(change->owner) : NULL);
}

void pending_change_reject(const struct command_context *context, struct bytes pipeline,
                           const struct waiting_change *pending)
{
    json_t *details = details_of(&pending->change);

    drop(context->txn, pending->change.subject);
    audit_append(context, "policy.change-rejected", pipeline, BYTES_NONE, details);
}

/* --- counting --------------------------------------------------------------------------------- */

struct tally {
    struct catalog_txn *txn;
    const struct pending_change *pending;
    struct policy_change *change;
    struct buffer pipelines; /* The packed names of those that the pending change concerns. */
    /* The result for the first pipeline whose people have not agreed yet. */
    struct policy_result result;
    struct outcome *outcome;
    bool is_delegated; /* The author or the actor acts as a team's lead. */
};

static bool is_concerned(const struct pending_change *pending, const struct pipeline *pipeline)
{
    if (pending->concerns_pipeline != NULL) {
        return pending->concerns_pipeline(pending->data, pipeline);
    }
    if (pending->concerns == NULL) {
        return bytes_equal_string(pending->pipeline, pipeline->name);
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (pipeline->stages[i].is_promotion_only &&
            pending->concerns(pending->data, &pipeline->stages[i])) {
            return true;
        }
    }
    return false;
}

static void count_in(struct tally *tally, const struct pipeline *pipeline, uint64_t number)
{
    struct policy_change *change = tally->change;
    unsigned given = policy_change_count(tally->txn, change, &pipeline->changes);
    unsigned wanted = policy_change_quorum(tally->txn, pipeline);

    pack_text(&tally->pipelines, pipeline->name);
    if (change->time_ms + pipeline->changes_ms < change->until_ms) {
        change->until_ms = change->time_ms + pipeline->changes_ms;
    }
    if (given < wanted && tally->result.wanted == 0) {
        tally->result = (struct policy_result){
            .number = number, .revision = change->revision, .given = given, .wanted = wanted};
        snprintf(tally->result.pipeline, sizeof tally->result.pipeline, "%s", pipeline->name);
    }
}

/* Each of the thousands of changes in a bundle visits all pipelines. Those without the member
 * "changes" are not parsed, so that they need not fit into the cache. */
static bool may_need_approval(const struct policy_record *policy)
{
    static const char member[] = "\"changes\":";

    return memmem(policy->document.data, policy->document.size, member, sizeof member - 1) != NULL;
}

/* What a lead changes lies within the owner, so the pipelines of most other teams need no look. */
static bool may_concern_lead(const struct tally *tally, const struct policy_record *policy)
{
    struct stage_rule rule;

    STAGE_RULE_FOR_EACH_OF (rule, tally->txn, policy->name) {
        if (repository_globs_overlap(rule.pattern, tally->change->owner)) {
            return true;
        }
    }
    return false;
}

/* Without a vote in the team's own pipeline, a lead would change its stages alone. */
static enum error check_lead(const struct tally *tally, const struct pipeline *pipeline,
                             struct reason *why)
{
    struct bytes owner = catalog_owner(tally->txn, OWNED_PIPELINE, bytes_of_string(pipeline->name));
    bool is_own = bytes_equal(owner, tally->change->owner);

    if (!tally->is_delegated || (is_own && pipeline->changes.min > 0)) {
        return OK;
    }
    return fail(why, ERROR_DENIED,
                "only an administrator of the cluster can make this change to %s, because it "
                "affects pipeline %s, which %s",
                tally->pending->subject, pipeline->name,
                is_own ? "has no vote on \"changes\"" : "does not have the same owner");
}

/* Count the votes in every pipeline that the change concerns. */
static enum error count_all(struct tally *tally, struct reason *why)
{
    struct policy_record policy;

    POLICY_FOR_EACH (policy, tally->txn) {
        struct pipeline *pipeline;
        enum error error;

        if (tally->is_delegated ? !may_concern_lead(tally, &policy) : !may_need_approval(&policy)) {
            continue;
        }
        error = policy_parse(&policy, &pipeline, why);
        if (error != OK) {
            return error;
        }
        if (is_concerned(tally->pending, pipeline)) {
            error = check_lead(tally, pipeline, why);
            if (pipeline->changes.min > 0) {
                count_in(tally, pipeline, policy.number);
            }
        }
        pipeline_release(pipeline);
        if (error != OK) {
            return error;
        }
    }
    return OK;
}

/* Continue the vote on this very pending change, if it waits. Returns false for a new one. */
static bool resume(const struct command_context *context, const struct pending_change *pending,
                   struct vote *vote)
{
    struct table_key key = key_of(vote->change.subject);
    struct policy_change stored;
    struct bytes value;

    if (table_get(context->txn, TABLE_PIPELINES, table_key_view(&key), &value) != OK) {
        return false;
    }
    buffer_init(&vote->memory, value.size);
    buffer_append(&vote->memory, value); /* The people are needed after tables have changed. */
    policy_change_read(buffer_view(&vote->memory), &stored);
    if (!digest_equal(&stored.revision, &pending->revision) ||
        context->now_ms >= policy_change_end(context->txn, &stored) ||
        policy_change_has_lapsed(context->txn, &stored)) {
        return false;
    }
    stored.subject = vote->change.subject;
    vote->change = stored;
    return true;
}

/* May a lead propose one more change? */
static bool check_share(const struct command_context *context, const struct tally *tally)
{
    const struct team team =
        team_of_lead(context->txn, context->actor, context->key, tally->change->owner);
    struct waiting_change pending;
    size_t n = 0;

    PENDING_CHANGE_FOR_EACH (pending, context->txn, BYTES_NONE, context->now_ms) {
        n += team_has_owner(&team, pending.change.owner);
    }
    if (n >= TEAM_PENDING_CHANGES_MAX) {
        (void)outcome_fail(tally->outcome, ERROR_DENIED,
                           "the team " BYTES_FMT " has %zu changes that wait for approval, and its "
                           "leads can propose up to %u: have some approved or rejected first "
                           "(caisson pipeline show %s --pending)",
                           BYTES_ARG(team.pattern), n, TEAM_PENDING_CHANGES_MAX,
                           tally->result.pipeline);
    }
    return n < TEAM_PENDING_CHANGES_MAX;
}

static void save(const struct command_context *context, const struct tally *tally)
{
    struct policy_change change = *tally->change;
    struct table_key key = key_of(change.subject);
    struct buffer document;

    buffer_init(&document, PACKED_MAX);
    pack_uint(&document, tally->pending->kind);
    pack_bin(&document, tally->pending->body);
    pack_bin(&document, buffer_view(&tally->pipelines));
    if (drop_ended(context->txn, BYTES_NONE, context->now_ms) >= PENDING_CHANGES_MAX ||
        buffer_status(&document) != OK || buffer_status(&tally->pipelines) != OK) {
        (void)outcome_fail(tally->outcome, ERROR_TOO_LARGE,
                           "too many changes are waiting for approval: approve or reject some "
                           "first (caisson pipeline show %s --pending)",
                           tally->result.pipeline);
    } else {
        change.document = buffer_view(&document);
        policy_change_put(context->txn, &key, &change);
        policy_result_write(&tally->outcome->body, &tally->result);
    }
    buffer_release(&document);
}

static void audit_all(const struct command_context *context, const struct tally *tally,
                      const char *kind)
{
    struct bytes pipeline;
    struct unpacker in;

    unpack_start(&in, buffer_view(&tally->pipelines));
    while (next_text(&in, &pipeline)) {
        audit_append(context, kind, pipeline, BYTES_NONE, details_of(tally->change));
    }
}

bool pending_change_check(const struct command_context *context, struct pending_change *pending,
                          const struct setting_change *change, struct outcome *outcome)
{
    struct policy_change waiting;
    struct bytes owner;

    pending->owned = change->kind;
    pending->name = change->name;
    if (pending->approved == NULL || !find(context, pending->subject, &waiting)) {
        return setting_change_check(context, change, &pending->owner, outcome);
    }
    snprintf(pending->owner.text, sizeof pending->owner.text, BYTES_FMT, BYTES_ARG(waiting.owner));
    owner = change->before != NULL ? catalog_owner(context->txn, change->kind, change->name)
                                   : waiting.owner;
    outcome->error = policy_change_check_owner(&waiting, owner, &outcome->why);
    if (outcome->error == OK && waiting.is_delegated && change->before == NULL &&
        change->after != NULL) {
        /* Others may have used the team's share while this one waited. */
        const struct team team = team_of_lead(context->txn, waiting.author, BYTES_NONE, owner);

        return team_has_room(&team, change->kind, outcome);
    }
    return outcome->error == OK;
}

/* A new setting gets its owner only now, so that a rejected one leaves none behind. */
static void store_owner(const struct command_context *context, const struct pending_change *pending)
{
    if (pending->approved != NULL && !owned_exists(context->txn, pending->owned, pending->name)) {
        owner_store(context, &(struct ownership){pending->owned, pending->name,
                                                 bytes_of_string(pending->owner.text)});
    }
}

void pending_change_hash_body(struct pending_change *pending)
{
    struct hasher hasher;

    hasher_init(&hasher, DIGEST_SHA256);
    hasher_update(&hasher, bytes_of(pending->subject, strlen(pending->subject) + 1));
    hasher_update(&hasher, pending->body);
    hasher_update(&hasher, bytes_of_string(pending->owner.text));
    hasher_peek(&hasher, &pending->revision);
}

bool vote_passes(const struct command_context *context, const struct pending_change *pending,
                 struct vote *out, struct outcome *outcome)
{
    struct tally tally = {
        .txn = context->txn, .pending = pending, .change = &out->change, .outcome = outcome};
    const char *kind;
    bool is_resumed;

    *out = (struct vote){.change = {.revision = pending->revision,
                                    .subject = bytes_of_string(pending->subject),
                                    .author = context->actor,
                                    .rights = context->rights,
                                    .owner = bytes_of_string(pending->owner.text),
                                    .is_delegated = context->is_delegated,
                                    .time_ms = context->stamp_ms,
                                    .until_ms = UINT64_MAX}};
    if (replays_below(context->txn, LEVEL_7)) {
        return true;
    }
    if (pending->approved != NULL && !digest_equal(pending->approved, &pending->revision)) {
        (void)outcome_fail(
            outcome, ERROR_CONFLICT,
            "%s would now have a different effect than when it was proposed: propose it again",
            pending->subject);
        return false;
    }
    is_resumed = resume(context, pending, out);
    kind = is_resumed ? "policy.change-approved" : "policy.change-proposed";
    if ((!is_resumed && !may_end(context, pending->subject, outcome)) ||
        !policy_change_agree(context, &out->change, outcome)) {
        return false;
    }
    tally.is_delegated = context->is_delegated || out->change.is_delegated;
    buffer_init(&tally.pipelines, PACKED_MAX);
    outcome->error = count_all(&tally, &outcome->why);
    if (outcome->error == OK) {
        drop(context->txn, out->change.subject);
        if (tally.result.wanted == 0) {
            store_owner(context, pending);
        } else if (is_resumed || !context->is_delegated || check_share(context, &tally)) {
            save(context, &tally);
        }
        audit_all(context, &tally, tally.result.wanted > 0 ? kind : "policy.change-made");
    }
    out->was_needed = tally.pipelines.size > 0;
    buffer_release(&tally.pipelines);
    return outcome->error == OK && tally.result.wanted == 0;
}

void vote_release(struct vote *vote)
{
    buffer_release(&vote->memory);
}

enum error pending_change_check_lead(struct catalog_txn *txn, const struct pending_change *pending,
                                     struct vote *vote, struct reason *why)
{
    struct tally tally = {
        .txn = txn, .pending = pending, .change = &vote->change, .is_delegated = true};
    enum error error;

    buffer_init(&tally.pipelines, PACKED_MAX);
    error = count_all(&tally, why);
    buffer_release(&tally.pipelines);
    return error;
}
