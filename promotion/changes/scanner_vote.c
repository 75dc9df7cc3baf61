#include "promotion/changes/scanner_vote.h"

#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/changes/vote.h"
#include "promotion/evidence/trust.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/record/apply.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/changes/scanner_records.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* TABLE_PIPELINES: "s" name -> nothing, while the approved deletion of that scanner is not
 * complete. */

static struct table_key deletion_key(struct bytes name)
{
    return key_of_names(BYTES_LITERAL("s"), name);
}

bool scanner_find_half_deleted(struct catalog_txn *txn, struct bytes *name)
{
    struct table_key prefix = deletion_key(BYTES_NONE);

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_PIPELINES, table_key_view(&prefix))) {
        *name = table_cursor_rest(&row);
        return true;
    }
    return false;
}

bool command_is_of_scanner(enum command_kind kind)
{
    return kind == COMMAND_SCANNER_PUT || kind == COMMAND_SCANNER_SET;
}

bool scanner_change_read(enum command_kind kind, struct bytes body, struct scanner_change *out,
                         struct outcome *outcome)
{
    struct unpacker in;

    *out = (struct scanner_change){.is_deletion = false};
    unpack_start(&in, body);
    if (kind == COMMAND_SCANNER_PUT) {
        return scanner_put_read(&in, LEVEL_8, &out->scanner, outcome);
    }
    unpack_array_of(&in, 2);
    out->scanner.name = unpack_string(&in, SIZE_MAX);
    out->is_deletion = !unpack_bool(&in);
    return body_check(&in, outcome) && subject_name_check(out->scanner.name, outcome);
}

/* --- who is asked ----------------------------------------------------------------------------- */

struct changing {
    const struct command_context *context;
    struct scanner_change change;
};

/* `caisson apply` puts pipelines before scanners, and one run must be able to set up both. */
static bool is_just_created(const struct command_context *context, const struct pipeline *pipeline)
{
    struct policy_record record;

    return policy_find(context->txn, bytes_of_string(pipeline->name), &record) == OK &&
           record.number == 1 && record.index == context->index;
}

static bool relies_on_scanner(const void *data, const struct pipeline *pipeline)
{
    const struct changing *changing = data;
    const char *id;
    json_t *key;

    json_object_foreach(json_object_get(pipeline->trust, "keys"), id, key)
    {
        const char *name = trust_scanner(pipeline->trust, id);

        if (name != NULL && bytes_equal_string(changing->change.scanner.name, name)) {
            return !is_just_created(changing->context, pipeline);
        }
    }
    return false;
}

static bool have_same_settings(const struct scanner_record *a, const struct scanner_record *b)
{
    json_t *first = scanner_settings_json(a), *second = scanner_settings_json(b);
    bool is_same = json_equal(first, second);

    json_decref(first);
    json_decref(second);
    return is_same;
}

/* False if the command changes no setting, or goes on with an approved deletion. */
static bool needs_vote(struct catalog_txn *txn, enum command_kind kind,
                       const struct scanner_change *change)
{
    struct table_key key = deletion_key(change->scanner.name);
    struct scanner_record before;
    struct bytes value;

    if (catalog_scanner(txn, change->scanner.name, &before) != OK) {
        return !change->is_deletion;
    }
    if (change->is_deletion) {
        return table_get(txn, TABLE_PIPELINES, table_key_view(&key), &value) != OK;
    }
    return kind == COMMAND_SCANNER_PUT && !have_same_settings(&before, &change->scanner);
}

/* --- apply ------------------------------------------------------------------------------------ */

/* Any later change of the scanner ends the permission to go on with its deletion. */
static void carry_out(const struct command_context *context, const struct pending_change *pending,
                      const struct scanner_change *change, bool is_agreed, struct outcome *outcome)
{
    struct table_key key = deletion_key(change->scanner.name);

    apply_by_store(context, pending->kind, pending->body, outcome);
    if (!change->is_deletion || !catalog_is_scanner(context->txn, change->scanner.name)) {
        (void)table_delete(context->txn, TABLE_PIPELINES, table_key_view(&key));
    } else if (is_agreed) {
        table_put(context->txn, TABLE_PIPELINES, table_key_view(&key), BYTES_NONE);
    }
}

void scanner_apply(const struct command_context *context, enum command_kind kind, struct bytes body,
                   const struct digest *approved, struct outcome *outcome)
{
    struct changing changing = {.context = context};
    const struct scanner_change *change = &changing.change;
    struct pending_change pending = {.kind = kind,
                                     .body = body,
                                     .approved = approved,
                                     .concerns_pipeline = relies_on_scanner,
                                     .data = &changing};
    struct vote vote;

    if (replays_below(context->txn, LEVEL_8)) {
        apply_by_store(context, kind, body, outcome);
        return;
    }
    if (!scanner_change_read(kind, body, &changing.change, outcome)) {
        return;
    }
    if (approved == NULL && !needs_vote(context->txn, kind, change)) {
        carry_out(context, &pending, change, false, outcome);
        return;
    }
    snprintf(pending.subject, sizeof pending.subject, "scanner " BYTES_FMT,
             BYTES_ARG(change->scanner.name));
    pending_change_hash_body(&pending);
    if (vote_passes(context, &pending, &vote, outcome)) {
        carry_out(context, &pending, change, vote.was_needed || approved != NULL, outcome);
    }
    vote_release(&vote);
}

void apply_voted_scanner_put(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    scanner_apply(context, COMMAND_SCANNER_PUT, unpack_raw(body), NULL, outcome);
}

void apply_voted_scanner_set(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    scanner_apply(context, COMMAND_SCANNER_SET, unpack_raw(body), NULL, outcome);
}
