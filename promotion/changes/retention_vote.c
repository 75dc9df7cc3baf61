#include "promotion/changes/retention_vote.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/changes/vote.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/apply.h"
#include "store/catalog/audit/changes/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/stage_rules.h"

#include <stdio.h>

bool retention_change_read(enum command_kind kind, struct bytes body, struct retention_change *out,
                           struct outcome *outcome)
{
    struct unpacker in;

    *out = (struct retention_change){.is_rule = kind == COMMAND_RETENTION_RULE_PUT ||
                                                kind == COMMAND_RETENTION_RULE_DELETE,
                                     .is_history = kind == COMMAND_HISTORY_LIFETIMES_PUT,
                                     .is_deletion = kind == COMMAND_RETENTION_RULE_DELETE ||
                                                    kind == COMMAND_UNTAGGED_LIFETIME_DELETE};
    unpack_start(&in, body);
    if (out->is_history) {
        return history_lifetimes_put_read(&in, &out->history, outcome);
    }
    if (out->is_deletion) {
        out->name = unpack_string(&in, NAME_MAX_SIZE);
        return body_check(&in, outcome);
    }
    if (!out->is_rule) {
        return untagged_lifetime_put_read(&in, &out->name, &out->kept_ms, outcome);
    }
    if (!retention_rule_put_read(&in, &out->rule, outcome)) {
        return false;
    }
    out->name = out->rule.name;
    return true;
}

/* --- the stages that a change concerns -------------------------------------------------------- */

/* By patterns, not by the repositories of today: a setting also applies to those that come. */
static bool glob_reaches(struct bytes glob, const struct stage *stage)
{
    return repository_pattern_overlap(&(struct repository_pattern){.text = glob}, &stage->repos);
}

static bool names_stage(const struct retention_rule *rule, const struct stage *stage)
{
    struct bytes name;

    NAME_FOR_EACH (name, rule->stages) {
        if (bytes_equal_string(name, stage->name)) {
            return true;
        }
    }
    return false;
}

static bool rule_reaches(const struct retention_rule *rule, const struct stage *stage,
                         bool is_in_all_stages)
{
    struct bytes glob;

    NAME_FOR_EACH (glob, rule->repositories) {
        if (glob_reaches(glob, stage)) {
            return is_in_all_stages || names_stage(rule, stage);
        }
    }
    return false;
}

struct changing {
    struct catalog_txn *txn;
    struct retention_change change;
    const struct vote *vote;
};

static bool concerns(const void *data, const struct stage *stage)
{
    const struct changing *changing = data;
    const struct retention_change *change = &changing->change;
    struct retention_rule before;
    uint64_t kept_ms;

    if (change->is_history) { /* Every stage has its evidence there. */
        return history_lifetimes_shorten(changing->txn, &change->history);
    }
    if (change->is_rule) {
        /* A rule that keeps everything overrules the others, which may be the cluster's. */
        bool overrules = changing->vote->change.is_delegated &&
                         retention_rule_keeps_everywhere(&change->rule);

        return (!change->is_deletion && rule_reaches(&change->rule, stage, overrules)) ||
               (catalog_retention_rule(changing->txn, change->name, &before) == OK &&
                rule_reaches(&before, stage,
                             catalog_level(changing->txn) >= LEVEL_12 &&
                                 retention_rule_keeps_everywhere(&before)));
    }
    return (!change->is_deletion ||
            catalog_untagged_lifetime(changing->txn, change->name, &kept_ms)) &&
           (change->name.size == 0 || glob_reaches(change->name, stage));
}

/* --- apply ------------------------------------------------------------------------------------ */

static void name_pending_change(struct pending_change *pending,
                                const struct retention_change *change)
{
    snprintf(pending->subject, sizeof pending->subject, "%s%s" BYTES_FMT,
             change->is_rule      ? "retention"
             : change->is_history ? "history"
                                  : "untagged",
             change->name.size > 0 ? " " : "", BYTES_ARG(change->name));
}

static bool has_stage(struct catalog_txn *txn, const struct retention_rule *rule, struct bytes name)
{
    struct stage_rule stage;
    struct bytes glob;

    NAME_FOR_EACH (glob, rule->repositories) {
        STAGE_RULE_FOR_EACH_NEAR (stage, txn, glob) {
            if (bytes_equal(stage.stage, name) && repository_globs_overlap(stage.pattern, glob)) {
                return true;
            }
        }
    }
    return false;
}

/* A rule for a stage that does not exist yet would later apply to it without a vote. */
static bool check_stages(struct catalog_txn *txn, const struct retention_rule *rule,
                         struct outcome *outcome)
{
    struct bytes name;

    NAME_FOR_EACH (name, rule->stages) {
        if (!has_stage(txn, rule, name)) {
            return lead_refuse(outcome, OWNED_RETENTION, rule->name,
                               "none of its repositories is in a stage " BYTES_FMT,
                               BYTES_ARG(name));
        }
    }
    return true;
}

static bool check_owner(const struct command_context *context, struct pending_change *pending,
                        const struct retention_change *change, struct outcome *outcome)
{
    struct retention_rule before;
    bool exists = catalog_retention_rule(context->txn, change->name, &before) == OK;
    const struct setting_reach old = {.patterns = exists ? before.repositories : BYTES_NONE};
    const struct setting_reach new = {.patterns = change->rule.repositories};
    const struct setting_change setting = {OWNED_RETENTION, change->name, exists ? &old : NULL,
                                           change->is_deletion ? NULL : &new};

    return pending_change_check(context, pending, &setting, outcome) &&
           (!context->is_delegated || check_stages(context->txn, &change->rule, outcome));
}

void retention_apply(const struct command_context *context, enum command_kind kind,
                     struct bytes body, const struct digest *approved, struct outcome *outcome)
{
    struct vote vote;
    struct changing changing = {.txn = context->txn, .vote = &vote};
    struct pending_change pending = {
        .kind = kind, .body = body, .approved = approved, .concerns = concerns, .data = &changing};
    struct command_context acting = *context;

    if (!retention_change_read(kind, body, &changing.change, outcome)) {
        return;
    }
    name_pending_change(&pending, &changing.change);
    if (changing.change.is_rule && !check_owner(context, &pending, &changing.change, outcome)) {
        return;
    }
    pending_change_hash_body(&pending);
    if (vote_passes(context, &pending, &vote, outcome)) {
        acting.actor = vote.change.author;
        apply_by_store(&acting, kind, body, outcome);
        /* The trail shows changes of these times only for their own kinds of commands. */
        if (approved != NULL && !changing.change.is_rule && outcome->error == OK) {
            audit_changes_since(context, kind, 0);
        }
    }
    vote_release(&vote);
}

enum error retention_check_lead_deletion(struct catalog_txn *txn, const struct ownership *rule,
                                         struct reason *why)
{
    struct vote vote = {.change = {.owner = rule->owner, .is_delegated = true}};
    const struct changing changing = {
        txn, {.is_rule = true, .is_deletion = true, .name = rule->name}, &vote};
    struct pending_change pending = {.concerns = concerns, .data = &changing};

    name_pending_change(&pending, &changing.change);
    return pending_change_check_lead(txn, &pending, &vote, why);
}

void apply_voted_rule_put(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    retention_apply(context, COMMAND_RETENTION_RULE_PUT, unpack_raw(body), NULL, outcome);
}

void apply_voted_rule_delete(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    retention_apply(context, COMMAND_RETENTION_RULE_DELETE, unpack_raw(body), NULL, outcome);
}

void apply_voted_untagged_put(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome)
{
    retention_apply(context, COMMAND_UNTAGGED_LIFETIME_PUT, unpack_raw(body), NULL, outcome);
}

void apply_voted_untagged_delete(const struct command_context *context, struct unpacker *body,
                                 struct outcome *outcome)
{
    retention_apply(context, COMMAND_UNTAGGED_LIFETIME_DELETE, unpack_raw(body), NULL, outcome);
}

void apply_voted_history_put(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    retention_apply(context, COMMAND_HISTORY_LIFETIMES_PUT, unpack_raw(body), NULL, outcome);
}
