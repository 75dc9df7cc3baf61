#include "store/catalog/config/bundle.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/leavers.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/changes/changes.h"
#include "store/catalog/bundle_memory.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdlib.h>

#define SETTINGS_KEY BYTES_LITERAL("settings")
constexpr size_t CARRIED_MAX = 512 * 1024;
constexpr size_t CARRIED_RESULT = 16 * 1024;
constexpr size_t LEAVERS_SIZE = (size_t)BUNDLE_MAX * GROUPS_OF_MAX * 512; /* More than enough. */
#define PLACE "change "

/* All commands that change settings. Each of them invalidates bundles made from an earlier view;
 * those with is_carried may be in a bundle. Every kind of setting that files can have
 * (node/api/setting.h) needs its commands here. */
static const struct {
    enum command_kind kind;
    bool is_carried;
} settings_commands[] = {
    {COMMAND_USER_PUT, true},
    {COMMAND_USER_DELETE, true},
    {COMMAND_USER_IMPORT, false},
    {COMMAND_ROBOT_PUT, true},
    {COMMAND_EXTERNAL_LINK, true},
    {COMMAND_EXTERNAL_UNLINK, false},
    {COMMAND_ROBOT_DELETE, true},
    {COMMAND_GROUP_PUT, true},
    {COMMAND_GROUP_MAP, true},
    {COMMAND_GROUP_DELETE, true},
    {COMMAND_PROVIDER_PUT, true},
    {COMMAND_PROVIDER_DELETE, true},
    {COMMAND_TRUST_PUT, true},
    {COMMAND_TRUST_DELETE, true},
    {COMMAND_REMOTE_PUT, true},
    {COMMAND_REMOTE_DELETE, true},
    {COMMAND_VIRTUAL_PUT, true},
    {COMMAND_VIRTUAL_DELETE, true},
    {COMMAND_SETTINGS_PUT, true},
    {COMMAND_QUOTA_PUT, true},
    {COMMAND_QUOTA_DELETE, true},
    {COMMAND_COLLECTION_PUT, true},
    {COMMAND_UNTAGGED_LIFETIME_PUT, true},
    {COMMAND_UNTAGGED_LIFETIME_DELETE, true},
    {COMMAND_HISTORY_LIFETIMES_PUT, true},
    {COMMAND_CACHE_PUT, true},
    {COMMAND_CACHE_DELETE, true},
    {COMMAND_MIRROR_PUT, true},
    {COMMAND_MIRROR_DELETE, true},
    {COMMAND_RETENTION_RULE_PUT, true},
    {COMMAND_RETENTION_RULE_DELETE, true},
    {COMMAND_SCANNER_SET, true},
    {COMMAND_SCANNER_PUT, true},
    {COMMAND_EXCEPTION_PUT, true},
    {COMMAND_EXCEPTION_DELETE, true},
    {COMMAND_BUCKET_PUT, true},
    {COMMAND_BUCKET_DELETE, true},
    {COMMAND_READ_ONLY_PUT, true},
    {COMMAND_READ_ONLY_DELETE, true},
    {COMMAND_PIPELINE_PUT, true},
    {COMMAND_PIPELINE_DECIDE, false},
    {COMMAND_PIPELINE_DELETE, false},
    {COMMAND_KNOWN_KEY_PUT, true},
    {COMMAND_WEBHOOK_PUT, true},
    {COMMAND_WEBHOOK_DELETE, true},
    {COMMAND_SITE_PUT, true},
    {COMMAND_SITE_DELETE, true},
    {COMMAND_SITE_SWITCH_OVER, false},
    {COMMAND_SETTINGS_BUNDLE, false},
};

static bool changes_settings(enum command_kind kind, bool is_carried)
{
    for (size_t i = 0; i < sizeof settings_commands / sizeof settings_commands[0]; i++) {
        if (settings_commands[i].kind == kind) {
            return settings_commands[i].is_carried || !is_carried;
        }
    }
    return false;
}

uint64_t catalog_settings_index(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, SETTINGS_KEY);
}

enum error settings_check_seen(struct catalog_txn *txn, uint64_t seen, struct reason *why)
{
    return seen == 0 || catalog_settings_index(txn) <= seen
               ? OK
               : fail(why, ERROR_CONFLICT,
                      "another request changed settings at the same time, so nothing was applied: "
                      "try again");
}

void settings_see_change(const struct command_context *context, enum command_kind kind)
{
    if (changes_settings(kind, false) && !replays_below(context->txn, LEVEL_6)) {
        number_put(context->txn, TABLE_META, SETTINGS_KEY, context->index);
    }
}

/* --- settings.bundle: [seen, [command, ...]] -------------------------------------------------- */

void command_bundle(struct buffer *out, const struct command_id *id, struct bytes actor,
                    uint64_t seen, const struct bytes *commands, size_t n)
{
    command_begin(out, COMMAND_SETTINGS_BUNDLE, id, actor);
    pack_array(out, 2);
    pack_uint(out, seen);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_bin(out, commands[i]);
    }
}

/* [version, kind, id, actor, request, body] */
enum error command_body_read(struct bytes command, enum command_kind *kind, struct bytes *body)
{
    struct unpacker in;

    if (command_kind_of(command, kind) != OK) {
        return ERROR_INVALID;
    }
    unpack_start(&in, command);
    (void)unpack_array(&in);
    if (unpack_uint(&in) != COMMAND_VERSION) {
        return ERROR_INVALID;
    }
    for (unsigned i = 1; i < COMMAND_FIELDS - 1; i++) {
        unpack_skip(&in);
    }
    *body = unpack_raw(&in);
    return unpack_status(&in);
}

/* Write the lists of groups whose members were removed: once for all these commands, because a list
 * may be long. */
static void settle_groups(const struct command_context *context, struct buffer *leavers)
{
    size_t start = context->txn->catalog->undo.changes.size;

    if (leavers->size > 0) {
        leavers_settle(context, leavers);
        audit_changes_since(context, COMMAND_USER_DELETE, start);
    }
}

static void apply_carried(const struct command_context *context, struct bytes command,
                          struct buffer *leavers, struct outcome *outcome)
{
    struct command_context carried = *context;
    const struct command_row *row;
    enum command_kind kind;
    struct unpacker in;
    struct bytes body;
    size_t start;

    if (command_body_read(command, &kind, &body) != OK || !changes_settings(kind, true)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a bundle cannot contain this command");
        return;
    }
    row = catalog_command_row(context->txn->catalog, kind);
    if (row == NULL) {
        (void)outcome_fail(outcome, ERROR_INVALID, "command kind %u is unknown", (unsigned)kind);
        return;
    }
    if (!level_allows(context->txn, row, outcome)) {
        return;
    }
    if (kind != COMMAND_USER_DELETE && kind != COMMAND_ROBOT_DELETE) {
        settle_groups(context, leavers);
    }
    start = context->txn->catalog->undo.changes.size;
    carried.is_carried = true;
    carried.leavers = leavers;
    unpack_start(&in, body);
    row->apply(&carried, &in, outcome);
    if (outcome->error == OK && buffer_status(&outcome->body) != OK) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE, "the result of %s is too large", row->name);
    }
    if (outcome->error == OK) {
        audit_changes_since(context, kind, start);
    }
}

static void apply_all(const struct command_context *context, struct unpacker *body, size_t n,
                      struct outcome *outcome)
{
    struct buffer leavers;

    buffer_init(&leavers, LEAVERS_SIZE);
    for (size_t i = 0; i < n && outcome->error == OK; i++) {
        struct bytes command = unpack_bin(body, CARRIED_MAX);
        struct outcome one = {.error = OK};

        buffer_init(&one.body, CARRIED_RESULT);
        apply_carried(context, command, &leavers, &one);
        if (one.error != OK) {
            (void)outcome_fail(outcome, one.error, PLACE "%zu: %.480s", i, one.why.text);
        } else if (one.body.size > 0) {
            buffer_append(&outcome->body, buffer_view(&one.body));
        } else {
            pack_nil(&outcome->body);
        }
        buffer_release(&one.body);
    }
    if (outcome->error == OK) {
        settle_groups(context, &leavers);
    }
    buffer_release(&leavers);
}

/* If a command is refused, the changes of earlier ones are undone with the bundle. */
void apply_settings_bundle(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    uint64_t seen;
    size_t n;

    unpack_array_of(body, 2);
    seen = unpack_uint(body);
    n = unpack_array(body);
    if (unpack_status(body) != OK || n > BUNDLE_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a bundle can have at most %u changes",
                           BUNDLE_MAX);
        return;
    }
    if (seen != catalog_settings_index(context->txn)) {
        (void)outcome_fail(
            outcome, ERROR_CONFLICT,
            "another request changed settings in the meantime: review the differences again");
        return;
    }
    pack_array(&outcome->body, n);
    bundle_memory_begin(context->txn);
    apply_all(context, body, n, outcome);
    bundle_memory_end(context->txn);
    if (outcome->error == OK) {
        (void)body_check(body, outcome);
    }
    if (outcome->error != OK) {
        buffer_clear(&outcome->body); /* A part of the list would make the result unreadable. */
    }
}

int bundle_refused(const struct command_result *result, const char **text)
{
    const char *from = result->why.text;
    char *end;
    long place;

    *text = from;
    if (result->error == OK || strncmp(from, PLACE, sizeof PLACE - 1) != 0) {
        return -1;
    }
    place = strtol(from + sizeof PLACE - 1, &end, 10);
    if (end == from + sizeof PLACE - 1 || strncmp(end, ": ", 2) != 0 || place < 0 ||
        place >= (long)BUNDLE_MAX) {
        return -1;
    }
    *text = end + 2;
    return (int)place;
}

enum error bundle_bodies(struct bytes body, struct bytes *out, size_t n)
{
    struct unpacker in;

    unpack_start(&in, body);
    unpack_array_of(&in, n);
    for (size_t i = 0; i < n; i++) {
        out[i] = unpack_nil(&in) ? BYTES_NONE : unpack_raw(&in);
    }
    return unpack_end(&in);
}
