#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/reporters.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/apply.h"
#include "promotion/record/statuses.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"

/* Applies status.put, the report of a check (promotion/record/statuses.h). */

/* True if a gate that accepted the report has stopped listing its reporter since. */
static bool has_lost_trust(struct catalog_txn *txn, const struct status_record *status)
{
    struct policy_record now, then;

    POLICY_FOR_EACH (now, txn) {
        if (now.time_ms > status->time_ms &&
            result_reach(txn, &status->scope, now.name) != RESULT_FOREIGN &&
            policy_find_for_result(txn, now.name, &status->scope, status->time_ms, &then) == OK &&
            reporters_count_gates(&then, BYTES_NONE, status->context, status->reporter) >
                reporters_count_gates(&now, BYTES_NONE, status->context, status->reporter)) {
            return true;
        }
    }
    return false;
}

/* The stage in which the report is made, if it must not replace those of other stages; else NULL.
 * It is borrowed from *pipeline, which the caller releases. */
static const struct stage *own_stage(struct catalog_txn *txn, const struct status_record *status,
                                     struct pipeline **pipeline)
{
    const struct stage *stage = catalog_level(txn) >= LEVEL_12 && status->scope.repository.size > 0
                                    ? repository_stage(txn, status->scope.repository, pipeline)
                                    : NULL;

    return stage != NULL && reporters_check_is_repeated((*pipeline)->document, status->context)
               ? stage
               : NULL;
}

/* stage: from own_stage(). */
static void save_status(const struct command_context *context, const struct digest *digest,
                        const struct status_record *status, const struct stage *stage,
                        struct outcome *outcome)
{
    struct bytes apart = stage != NULL ? bytes_of_string(stage->name) : BYTES_NONE, unused;
    struct digest scope_id = result_scope_id(&status->scope);
    struct status_record other, last = {.time_ms = 0};
    size_t n = 0;

    STATUS_FOR_EACH (other, context->txn, digest) {
        struct digest id = result_scope_id(&other.scope);

        if (bytes_equal(other.reporter, status->reporter) && digest_equal(&id, &scope_id)) {
            n++;
            if (bytes_equal(other.context, status->context) && other.time_ms >= last.time_ms &&
                (stage == NULL ||
                 repository_pattern_match(&stage->repos, other.scope.repository, &unused))) {
                last = other;
            }
        }
    }
    if (last.context.size == 0 && n >= STATUSES_PER_REPORTER_MAX) {
        (void)outcome_fail(
            outcome, ERROR_TOO_LARGE,
            BYTES_FMT
            " has already reported %d checks for this digest: reuse one of the existing contexts",
            BYTES_ARG(context->actor), STATUSES_PER_REPORTER_MAX);
        return;
    }
    /* A gate that no longer lists the reporter ignores the new report, so it still needs the last
     * one unless that was a success. */
    if (last.context.size > 0 && last.state != STATUS_SUCCESS &&
        !replays_below(context->txn, LEVEL_9) && has_lost_trust(context->txn, &last)) {
        status_save(context->txn, digest, &last, apart, true);
    }
    status_save(context->txn, digest, status, apart, false);
}

static void audit_report(const struct command_context *context, const struct digest *digest,
                         const struct status_record *status)
{
    struct bytes repository = status->scope.repository;
    char text[DIGEST_TEXT_MAX];
    json_t *details;

    digest_format(digest, text);
    details = json_pack("{s:s, s:s%, s:s}", "digest", text, "context", status->context.data,
                        status->context.size, "state", status_state_name(status->state));
    if (repository.size > 0) {
        json_object_set_new(details, "repository",
                            json_stringn((const char *)repository.data, repository.size));
    }
    audit_append(context, "status.reported", BYTES_NONE, BYTES_NONE, details);
}

void apply_status_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    size_t n = unpack_array(body);
    bool has_repository = n == 7 && !replays_below(context->txn, LEVEL_9);
    struct status_record status = {};
    struct pipeline *pipeline = NULL;
    struct buffer memory = {};
    struct bytes repository;
    struct blob_record blob;
    struct digest digest;
    uint64_t ttl_ms, state;

    unpack_digest(body, &digest);
    status.context = unpack_string(body, STATUS_CONTEXT_MAX);
    state = unpack_uint(body);
    status.url = unpack_string(body, STATUS_URL_MAX);
    status.description = unpack_string(body, STATUS_TEXT_MAX);
    ttl_ms = unpack_uint(body);
    repository = has_repository ? unpack_string(body, NAME_MAX_SIZE) : BYTES_NONE;
    if (unpack_end(body) != OK ||
        (has_repository ? !repository_name_is_valid(repository) : n != 6) ||
        digest.algorithm == 0 || state < STATUS_PENDING || state > STATUS_ERROR ||
        !status_context_is_valid(status.context) || ttl_ms > UINT64_MAX / 2) {
        (void)outcome_fail(outcome, ERROR_INVALID, "status.put: malformed command");
        return;
    }
    if (catalog_blob(context->txn, &digest, &blob) != OK) {
        (void)outcome_fail(outcome, ERROR_MANIFEST_UNKNOWN,
                           "no image with this digest was pushed: push the image before you report "
                           "a check for it");
        return;
    }
    status.state = (enum status_state)state;
    status.reporter = context->actor;
    status.time_ms = context->stamp_ms;
    status.until_ms = ttl_ms > 0 ? context->stamp_ms + ttl_ms : 0;
    if (has_repository) {
        status.scope = result_scope_of(context->txn, repository, &memory);
    }
    save_status(context, &digest, &status, own_stage(context->txn, &status, &pipeline), outcome);
    pipeline_release(pipeline);
    if (outcome->error == OK) {
        audit_report(context, &digest, &status);
    }
    buffer_release(&memory);
}
