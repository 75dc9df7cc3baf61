#include "promotion/holds/holds.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/platforms.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* A collection may drop an index whose platforms are not stored yet: one that arrived after its
 * quarantine, or was quarantined below LEVEL_8. */
void apply_collect_after_holds(const struct command_context *context, struct unpacker *body,
                               struct outcome *outcome)
{
    struct buffer ids; /* The table must not change while it is read. */
    struct hold hold;

    buffer_init(&ids, SIZE_MAX / 8);
    HOLD_FOR_EACH (hold, context->txn, context->now_ms) {
        if (hold.kind == HOLD_QUARANTINE && (!hold.has_platforms || hold.unread.size > 0)) {
            buffer_append(&ids, hold.id);
        }
    }
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        hold_store_platforms(context->txn, bytes_of(ids.data + at, PROMOTION_ID_SIZE));
    }
    buffer_release(&ids);
    apply_by_store(context, COMMAND_COLLECT, unpack_raw(body), outcome);
}

/* --- commands --------------------------------------------------------------------------------- */

static const char *const opened_names[] = {[HOLD_FREEZE] = "freeze.opened",
                                           [HOLD_QUARANTINE] = "quarantine.set",
                                           [HOLD_AUTOMATIC] = "automatic.held"};

static const char *const closed_names[] = {[HOLD_FREEZE] = "freeze.closed",
                                           [HOLD_QUARANTINE] = "quarantine.cleared",
                                           [HOLD_AUTOMATIC] = "automatic.released"};

/* hold.put: [id, the first eight fields of a record(, true: it is of a team)], or for a freeze
 *           [id, those fields, the two of hold_pack_times()].
 * hold.lift: [id, reason]. */

void command_hold_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      const struct hold *hold)
{
    command_begin(out, COMMAND_HOLD_PUT, id, actor);
    pack_array(out, 9u + hold->is_of_team);
    pack_string(out, hold->id);
    hold_pack_scope(out, hold);
    if (hold->is_of_team) {
        pack_bool(out, true);
    }
}

void command_freeze_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct hold *hold)
{
    command_begin(out, COMMAND_HOLD_PUT, id, actor);
    pack_array(out, 11);
    pack_string(out, hold->id);
    hold_pack_scope(out, hold);
    hold_pack_times(out, hold);
}

void command_hold_lift(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes hold, struct bytes reason)
{
    command_begin(out, COMMAND_HOLD_LIFT, id, actor);
    pack_array(out, 2);
    pack_string(out, hold);
    pack_string(out, reason);
}

static json_t *hold_details(const struct hold *hold)
{
    char digest[DIGEST_TEXT_MAX] = "";
    json_t *details;

    if (hold->digest.algorithm != 0) {
        digest_format(&hold->digest, digest);
    }
    details = json_pack("{s:o, s:s, s:o, s:o, s:s, s:b, s:o, s:I}", "id", json_of_text(hold->id),
                        "kind", hold_kind_name(hold->kind), "stage", json_of_text(hold->stage),
                        "repositories", json_of_text(hold->repositories), "digest", digest,
                        "blocks_pull", hold->blocks_pull, "reason", json_of_text(hold->reason),
                        "until_ms", (json_int_t)hold->until_ms);
    if (hold->from_ms != 0) {
        json_object_set_new(details, "starts", json_of_time(hold->from_ms));
    }
    return details;
}

static void take_out_ended(const struct command_context *context)
{
    uint8_t ids[16][PROMOTION_ID_SIZE];
    uint64_t by_ms = table_count(context->txn, TABLE_HOLDS) < HOLDS_MAX
                         ? stamp_settled_time(context->txn, context->now_ms)
                         : context->now_ms;
    struct hold hold;
    size_t n = 0;

    TABLE_FOR_EACH (row, context->txn, TABLE_HOLDS) {
        hold_read(row.key, row.value, &hold);
        if (hold_has_ended(&hold, by_ms)) {
            memcpy(ids[n++], row.key.data, PROMOTION_ID_SIZE);
        }
        if (n == sizeof ids / sizeof ids[0]) {
            break;
        }
    }
    for (size_t i = 0; i < n; i++) {
        CHECK(table_delete(context->txn, TABLE_HOLDS, bytes_of(ids[i], PROMOTION_ID_SIZE)) == OK);
    }
}

static void save_hold(const struct command_context *context, struct hold *hold)
{
    hold->actor = context->actor;
    hold->time_ms = context->stamp_ms;
    hold_write(context->txn, hold);
    hold_store_platforms(context->txn, hold->id);
    audit_append(context,
                 hold_is_scheduled(hold, context->now_ms) ? "freeze.scheduled"
                                                          : opened_names[hold->kind],
                 hold->pipeline, BYTES_NONE, hold_details(hold));
}

/* A requester without an account used an open cluster, which makes everybody an administrator. */
static bool is_rollback_of_team(struct catalog_txn *txn, const struct promotion *rollback)
{
    struct user_record user;

    return !replays_below(txn, LEVEL_9) && catalog_user(txn, rollback->requester, &user) == OK &&
           !subject_rights(txn, rollback->requester, BYTES_NONE).is_administrator;
}

void hold_automatic(const struct command_context *context, const struct promotion *rollback)
{
    bool is_of_team = is_rollback_of_team(context->txn, rollback);
    struct bytes repository = BYTES_NONE;
    struct hold hold;

    if (rollback->rollback.hold == ROLLBACK_HOLDS_NONE) {
        return;
    }
    /* Holds of single repositories must leave room for freezes and quarantines. */
    if (rollback->rollback.hold == ROLLBACK_HOLDS_REPOSITORY &&
        table_count(context->txn, TABLE_HOLDS) < HOLDS_MAX / 2) {
        repository = rollback->items[0].target;
    }
    HOLD_FOR_EACH (hold, context->txn, context->now_ms) {
        if (hold.kind == HOLD_AUTOMATIC && bytes_equal(hold.pipeline, rollback->pipeline) &&
            bytes_equal(hold.stage, rollback->to) && (is_of_team || !hold.is_of_team) &&
            (hold.repositories.size == 0 || bytes_equal(hold.repositories, repository))) {
            return;
        }
    }
    hold = (struct hold){.id = rollback->id, /* Both have ULIDs as ids, so no other hold has it. */
                         .kind = HOLD_AUTOMATIC,
                         .pipeline = rollback->pipeline,
                         .stage = rollback->to,
                         .repositories = repository,
                         .is_of_team = is_of_team,
                         .reason = repository.size > 0
                                       ? BYTES_LITERAL("the repository was rolled back")
                                       : BYTES_LITERAL("the stage was rolled back")};
    save_hold(context, &hold);
}

static bool is_valid(const struct hold *hold)
{
    return hold->id.size == PROMOTION_ID_SIZE && bytes_find(hold->id, 0) < 0 &&
           hold->reason.size > 0 &&
           (hold->kind == HOLD_FREEZE
                ? hold->digest.algorithm == 0 && !hold->blocks_pull
                : hold->kind == HOLD_QUARANTINE && hold->digest.algorithm != 0);
}

/* Refuse unknown names: after a typo, the user would believe that the stage is frozen. */
static bool scope_check(struct catalog_txn *txn, const struct hold *hold, struct outcome *outcome)
{
    struct pipeline *pipeline;
    struct reason why;
    char names[256];
    bool is_there;

    if (hold->pipeline.size == 0) {
        return true;
    }
    if (policy_load(txn, hold->pipeline, &pipeline, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
        return false;
    }
    is_there = hold->stage.size == 0 || pipeline_stage(pipeline, hold->stage) != NULL;
    if (!is_there) {
        pipeline_stage_names(pipeline, names, sizeof names);
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "pipeline %s has no stage \"" BYTES_FMT "\"; its stages: %s",
                           pipeline->name, BYTES_ARG(hold->stage), names);
    }
    pipeline_release(pipeline);
    return is_there;
}

static void withdraw_receipts(const struct command_context *context, const struct hold *hold)
{
    struct platforms platforms;
    struct digest platform;

    stage_receipts_recheck(context, &hold->digest);
    hold_platforms(context->txn, hold, &platforms);
    DIGEST_LIST_FOR_EACH (platform, buffer_view(&platforms.found)) {
        stage_receipts_recheck(context, &platform);
    }
    platforms_release(&platforms);
}

/* No team may use up the room that other teams and the cluster's administrators need. */
static bool has_room_for_team(const struct command_context *context)
{
    size_t of_teams = 0, of_account = 0;
    struct hold hold;

    HOLD_FOR_EACH_PLANNED (hold, context->txn, context->now_ms) {
        if (hold.is_of_team && hold.kind != HOLD_AUTOMATIC) {
            of_teams++;
            of_account += bytes_equal(hold.actor, context->actor);
        }
    }
    return of_teams < TEAM_HOLDS_MAX && of_account < ACCOUNT_HOLDS_MAX;
}

/* "For 4h" repeats a freeze only during its first half. A job that renews a freeze shortly before
 * its end must get a new one. */
static bool repeats(const struct hold *hold, const struct hold *first)
{
    bool has_same_end = hold->until_ms == first->until_ms ||
                        (hold->for_ms != 0 && hold->for_ms == first->for_ms &&
                         hold->until_ms <= first->until_ms + first->for_ms / 2);

    return first->kind == HOLD_FREEZE && has_same_end && hold->from_ms == first->from_ms &&
           hold->is_of_team == first->is_of_team && bytes_equal(hold->pipeline, first->pipeline) &&
           bytes_equal(hold->stage, first->stage) &&
           bytes_equal(hold->repositories, first->repositories) &&
           bytes_equal(hold->reason, first->reason);
}

/* False: the freeze repeats none. Otherwise the outcome has the id of the first. */
static bool answer_repetition(const struct command_context *context, const struct hold *hold,
                              struct outcome *outcome)
{
    struct hold first;

    HOLD_FOR_EACH_PLANNED (first, context->txn, context->now_ms) {
        if (repeats(hold, &first)) {
            pack_string(&outcome->body, first.id);
            return true;
        }
    }
    return false;
}

void apply_hold_put(const struct command_context *context, struct unpacker *body,
                    struct outcome *outcome)
{
    struct hold hold = {};
    size_t n = unpack_array(body);
    bool has_flag = n == 10 && !replays_below(context->txn, LEVEL_9);
    bool has_times = n == 11 && catalog_level(context->txn) >= LEVEL_12;
    struct bytes before;

    hold.id = unpack_string(body, PROMOTION_ID_SIZE);
    hold_unpack_scope(body, &hold);
    hold.is_of_team = has_flag && unpack_bool(body);
    if (has_times) {
        hold_unpack_times(body, &hold);
    }
    if ((n != 9 && !has_flag && !has_times) || unpack_end(body) != OK || !is_valid(&hold) ||
        (has_times && hold.kind != HOLD_FREEZE)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "hold.put: malformed command");
        return;
    }
    if (!scope_check(context->txn, &hold, outcome) ||
        (has_times && answer_repetition(context, &hold, outcome))) {
        return;
    }
    take_out_ended(context);
    if (table_get(context->txn, TABLE_HOLDS, hold.id, &before) == OK) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "this hold id is already in use");
    } else if (table_count(context->txn, TABLE_HOLDS) >= HOLDS_MAX) {
        (void)outcome_fail(
            outcome, ERROR_TOO_LARGE,
            "the limit of %d active freezes and quarantines is reached: lift some first",
            HOLDS_MAX);
    } else if (hold.is_of_team && !has_room_for_team(context)) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE,
                           "administrators of repositories can have %d active freezes and "
                           "quarantines each, and %d together: lift some first",
                           ACCOUNT_HOLDS_MAX, TEAM_HOLDS_MAX);
    } else {
        save_hold(context, &hold);
        if (hold.blocks_pull) {
            withdraw_receipts(context, &hold);
        }
    }
}

void apply_hold_lift(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct bytes id, reason, value;
    struct hold hold;
    json_t *details;
    enum error error;

    unpack_array_of(body, 2);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    reason = unpack_string(body, HOLD_REASON_MAX);
    if (unpack_end(body) != OK || id.size != PROMOTION_ID_SIZE) {
        (void)outcome_fail(outcome, ERROR_INVALID, "hold.lift: malformed command");
        return;
    }
    if (table_get(context->txn, TABLE_HOLDS, id, &value) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND,
                           "there is no active freeze or quarantine with this id");
        return;
    }
    hold_read(id, value, &hold);
    details = hold_details(&hold);
    json_object_set_new(details, "lifted_because", json_of_text(reason));
    audit_append(context, closed_names[hold.kind], hold.pipeline, BYTES_NONE, details);
    error = table_delete(context->txn, TABLE_HOLDS, id);
    CHECK(error == OK);
}
