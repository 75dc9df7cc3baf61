#include "promotion/changes/policy_delete.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/changes/vote.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/policy/repository_map.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>

/* pipeline.delete: the name. */

#define CANCELLED_BECAUSE "its pipeline was deleted"
/* So that one command stays short. Further leases end when somebody deletes their images. */
constexpr unsigned LEASES_DELETED_MAX = 20000;

void command_pipeline_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes name)
{
    command_begin(out, COMMAND_PIPELINE_DELETE, id, actor);
    pack_string(out, name);
}

static bool may_match(const struct hold *hold, const struct stage *stage)
{
    return hold->repositories.size == 0 ||
           (stage != NULL && repository_pattern_may_meet(&stage->repos, hold->repositories));
}

/* Does it name the pipeline, or freeze one of its guarded stages together with those of others? */
static bool concerns(const struct hold *hold, const struct pipeline *pipeline)
{
    if (hold->pipeline.size > 0) {
        return bytes_equal_string(hold->pipeline, pipeline->name);
    }
    for (size_t i = 0; i < pipeline->n_stages && hold->kind == HOLD_FREEZE; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (stage->is_promotion_only &&
            (hold->stage.size == 0 || bytes_equal_string(hold->stage, stage->name)) &&
            (may_match(hold, stage) || may_match(hold, stage->from))) {
            return true;
        }
    }
    return false;
}

/* Deleting opens every stage to pushes, so it must not be a way around a freeze. */
static bool is_free(const struct command_context *context, struct bytes name,
                    struct outcome *outcome)
{
    struct pipeline *pipeline;
    struct hold hold;

    outcome->error = policy_load(context->txn, name, &pipeline, &outcome->why);
    if (outcome->error != OK) {
        return false;
    }
    HOLD_FOR_EACH_PLANNED (hold, context->txn, context->now_ms) {
        if (concerns(&hold, pipeline)) {
            (void)outcome_fail(
                outcome, ERROR_CONFLICT,
                "pipeline " BYTES_FMT " has %s: lift it first with caisson hold delete " BYTES_FMT,
                BYTES_ARG(name),
                hold_is_scheduled(&hold, context->now_ms) ? "a scheduled freeze" : "an active hold",
                BYTES_ARG(hold.id));
            break;
        }
    }
    pipeline_release(pipeline);
    return outcome->error == OK;
}

/* Append the leases that keep images for rollbacks of the pipeline's stages, packed. */
static size_t find_revisions(const struct command_context *context, struct bytes name,
                             struct buffer *out)
{
    struct write_rule rule;
    struct lease lease;
    size_t n = 0;

    LEASE_FOR_EACH (lease, context->txn, BYTES_NONE, NULL, context->now_ms) {
        if (!bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_REVISION))) {
            continue;
        }
        catalog_write_rule(context->txn, lease.repository, &rule);
        if (!bytes_equal(rule.pipeline, name)) {
            continue;
        }
        pack_string(out, lease.repository);
        pack_digest(out, &lease.digest);
        pack_string(out, lease.holder);
        if (++n == LEASES_DELETED_MAX) {
            break;
        }
    }
    return n;
}

/* Only the next promotion ends such a lease, so retention would keep these images for ever. */
static void delete_revision_leases(const struct command_context *context, struct bytes name)
{
    struct buffer leases;
    struct unpacker in;
    size_t n;

    buffer_init(&leases, SIZE_MAX / 8);
    n = find_revisions(context, name, &leases);
    unpack_start(&in, buffer_view(&leases));
    for (; n > 0; n--) {
        struct lease lease = {.repository = unpack_string(&in, leases.size)};

        unpack_digest(&in, &lease.digest);
        lease.holder = unpack_string(&in, leases.size);
        (void)catalog_lease_delete(context->txn, &lease);
    }
    buffer_release(&leases);
}

static void cancel_promotions(const struct command_context *context, struct bytes name)
{
    struct promotion promotion;
    struct buffer ids; /* The list of open promotions must not change while it is read. */
    struct bytes id;

    buffer_init(&ids, SIZE_MAX / 8);
    OPEN_PROMOTION_FOR_EACH (id, context->txn) {
        CHECK(id.size == PROMOTION_ID_SIZE);
        buffer_append(&ids, id);
    }
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        if (promotion_load(context->txn, bytes_of(ids.data + at, PROMOTION_ID_SIZE), &promotion) !=
            OK) {
            continue;
        }
        if (bytes_equal(promotion.pipeline, name)) {
            apply_cancel(context, &promotion, BYTES_LITERAL(CANCELLED_BECAUSE));
        }
        promotion_destroy(&promotion);
    }
    buffer_release(&ids);
}

static void carry_out(const struct command_context *context, const struct policy_record *record)
{
    cancel_promotions(context, record->name);
    delete_revision_leases(context, record->name);
    policy_change_drop(context->txn, record->name);
    pending_changes_drop(context->txn, record->name);
    stage_receipts_configure(context, record->name, NULL);
    policy_remove(context->txn, record->name);
    audit_append(context, "policy.deleted", record->name, BYTES_NONE,
                 json_pack("{s:I, s:o}", "number", (json_int_t)record->number, "revision",
                           json_of_digest(&record->revision)));
}

void policy_delete_apply(const struct command_context *context, struct bytes body,
                         const struct digest *approved, struct outcome *outcome)
{
    struct pending_change pending = {
        .kind = COMMAND_PIPELINE_DELETE, .body = body, .approved = approved};
    struct command_context acting = *context;
    char effect[PENDING_CHANGE_SUBJECT_MAX + 32];
    struct policy_record record;
    struct unpacker in;
    struct vote vote;

    unpack_start(&in, body);
    pending.pipeline = unpack_string(&in, PIPELINE_NAME_MAX);
    if (!body_check(&in, outcome)) {
        return;
    }
    if (policy_find(context->txn, pending.pipeline, &record) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "there is no such pipeline: see `caisson pipeline list`");
        return;
    }
    if (!is_free(context, record.name, outcome)) {
        return;
    }
    /* People agree to the end of this very document. */
    snprintf(pending.subject, sizeof pending.subject, "deletion of pipeline " BYTES_FMT,
             BYTES_ARG(record.name));
    snprintf(effect, sizeof effect, "%s, number %llu", pending.subject,
             (unsigned long long)record.number);
    digest_of(DIGEST_SHA256, bytes_of_string(effect), &pending.revision);
    if (vote_passes(context, &pending, &vote, outcome)) {
        acting.actor = vote.change.author;
        carry_out(&acting, &record);
    }
    vote_release(&vote);
}

void apply_pipeline_delete(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    policy_delete_apply(context, unpack_raw(body), NULL, outcome);
}
