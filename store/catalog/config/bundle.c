#include "store/catalog/config/bundle.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/leavers.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/changes/changes.h"
#include "store/catalog/bundle_memory.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/lead_commands.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <stdlib.h>
#include <string.h>

#define SETTINGS_KEY BYTES_LITERAL("settings")
constexpr size_t CARRIED_MAX = 512 * 1024;
constexpr size_t CARRIED_RESULT = 16 * 1024;
constexpr size_t LEAVERS_SIZE = (size_t)BUNDLE_MAX * GROUPS_OF_MAX * 512; /* More than enough. */
#define PLACE    "change "
#define MARK_KEY "settings-mark"
#define OUTDATED "another request changed settings in the meantime: review the differences again"

/* The settings that a command changes. */
enum reach {
    REACH_NAMED,   /* The one whose name is the first value in its body. */
    REACH_CLUSTER, /* One of the few that no team has. They all count as one, without a name. */
    REACH_CARRIED, /* The commands in it decide. */
    REACH_ANY,     /* Its body does not tell. */
};

/* All commands that change settings; those with is_carried may be in a bundle. Every kind of
 * setting that files can have (node/api/setting.h) needs its commands here. */
static const struct settings_command {
    enum command_kind kind;
    bool is_carried;
    enum reach reach;
} settings_commands[] = {
    {COMMAND_USER_PUT, true, REACH_NAMED},
    {COMMAND_USER_DELETE, true, REACH_NAMED},
    {COMMAND_USER_IMPORT, false, REACH_ANY},
    {COMMAND_ROBOT_PUT, true, REACH_NAMED},
    {COMMAND_EXTERNAL_LINK, true, REACH_NAMED},
    {COMMAND_EXTERNAL_UNLINK, false, REACH_NAMED},
    {COMMAND_ROBOT_DELETE, true, REACH_NAMED},
    {COMMAND_GROUP_PUT, true, REACH_NAMED},
    {COMMAND_GROUP_MAP, true, REACH_NAMED},
    {COMMAND_GROUP_DELETE, true, REACH_NAMED},
    {COMMAND_PROVIDER_PUT, true, REACH_CLUSTER},
    {COMMAND_PROVIDER_DELETE, true, REACH_CLUSTER},
    {COMMAND_TRUST_PUT, true, REACH_NAMED},
    {COMMAND_TRUST_DELETE, true, REACH_NAMED},
    {COMMAND_REMOTE_PUT, true, REACH_NAMED},
    {COMMAND_REMOTE_DELETE, true, REACH_NAMED},
    {COMMAND_VIRTUAL_PUT, true, REACH_NAMED},
    {COMMAND_VIRTUAL_DELETE, true, REACH_NAMED},
    {COMMAND_SETTINGS_PUT, true, REACH_NAMED},
    {COMMAND_QUOTA_PUT, true, REACH_NAMED},
    {COMMAND_QUOTA_DELETE, true, REACH_NAMED},
    {COMMAND_COLLECTION_PUT, true, REACH_CLUSTER},
    {COMMAND_UNTAGGED_LIFETIME_PUT, true, REACH_NAMED},
    {COMMAND_UNTAGGED_LIFETIME_DELETE, true, REACH_NAMED},
    {COMMAND_HISTORY_LIFETIMES_PUT, true, REACH_CLUSTER},
    {COMMAND_CACHE_PUT, true, REACH_NAMED},
    {COMMAND_CACHE_DELETE, true, REACH_NAMED},
    {COMMAND_MIRROR_PUT, true, REACH_NAMED},
    {COMMAND_MIRROR_DELETE, true, REACH_NAMED},
    {COMMAND_RETENTION_RULE_PUT, true, REACH_NAMED},
    {COMMAND_RETENTION_RULE_DELETE, true, REACH_NAMED},
    {COMMAND_SCANNER_SET, true, REACH_CLUSTER},
    {COMMAND_SCANNER_PUT, true, REACH_CLUSTER},
    {COMMAND_EXCEPTION_PUT, true, REACH_NAMED},
    {COMMAND_EXCEPTION_DELETE, true, REACH_NAMED},
    {COMMAND_BUCKET_PUT, true, REACH_CLUSTER},
    {COMMAND_BUCKET_DELETE, true, REACH_CLUSTER},
    {COMMAND_READ_ONLY_PUT, true, REACH_CLUSTER},
    {COMMAND_READ_ONLY_DELETE, true, REACH_CLUSTER},
    {COMMAND_PIPELINE_PUT, true, REACH_NAMED},
    {COMMAND_PIPELINE_DECIDE, true, REACH_ANY}, /* Carried only to reject, from LEVEL_12 on. */
    {COMMAND_PIPELINE_DELETE, false, REACH_NAMED},
    {COMMAND_KNOWN_KEY_PUT, true, REACH_CLUSTER},
    {COMMAND_WEBHOOK_PUT, true, REACH_NAMED},
    {COMMAND_WEBHOOK_DELETE, true, REACH_NAMED},
    {COMMAND_SITE_PUT, true, REACH_CLUSTER},
    {COMMAND_SITE_DELETE, true, REACH_CLUSTER},
    {COMMAND_SITE_SWITCH_OVER, false, REACH_CLUSTER},
    {COMMAND_SETTINGS_BUNDLE, false, REACH_CARRIED},
};

/* NULL: the command changes no settings. */
static const struct settings_command *settings_command_of(enum command_kind kind)
{
    for (size_t i = 0; i < sizeof settings_commands / sizeof settings_commands[0]; i++) {
        if (settings_commands[i].kind == kind) {
            return &settings_commands[i];
        }
    }
    return NULL;
}

static bool is_carried(struct catalog_txn *txn, enum command_kind kind)
{
    const struct settings_command *command = settings_command_of(kind);

    return command != NULL && command->is_carried &&
           (kind != COMMAND_PIPELINE_DECIDE || catalog_level(txn) >= LEVEL_12);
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

/* --- the last change of each setting ---------------------------------------------------------- */

/* In TABLE_META, from LEVEL_12 on: MARK_KEY and two bytes of the hash of a name -> the index of the
 * last entry that changed a setting with such a name, whatever its kind. The hash bounds the number
 * of marks, which must outlast their settings. Settings that share a mark only cost a needless
 * refusal. MARK_KEY alone is the mark of commands with REACH_ANY. */

/* Reads the marks of a command's settings, or sets them. */
struct marking {
    struct catalog_txn *txn;
    uint64_t index;  /* To set them to; 0: only read. */
    uint64_t newest; /* The highest index that was read. */
};

static void visit_key(struct marking *marking, struct bytes key)
{
    if (marking->index != 0) {
        number_put(marking->txn, TABLE_META, key, marking->index);
    } else {
        uint64_t index = number_get(marking->txn, TABLE_META, key);

        marking->newest = index > marking->newest ? index : marking->newest;
    }
}

static void visit_name(struct marking *marking, struct bytes name)
{
    uint8_t key[sizeof MARK_KEY - 1 + 2] = MARK_KEY;
    struct digest digest;

    digest_of(DIGEST_SHA256, name, &digest);
    memcpy(key + sizeof MARK_KEY - 1, digest.raw, 2);
    visit_key(marking, bytes_of(key, sizeof key));
}

/* The first value of a body, which may be in lists. Empty if it is no text. */
static struct bytes first_text(struct bytes body)
{
    struct unpacker in, inner;

    unpack_start(&in, body);
    inner = in;
    while (unpack_array(&inner) > 0) {
        in = inner;
    }
    return unpack_string(&in, body.size);
}

static void visit_command(struct marking *marking, enum command_kind kind, struct bytes body)
{
    const struct settings_command *command = settings_command_of(kind);

    if (command == NULL || command->reach == REACH_ANY) {
        visit_key(marking, BYTES_LITERAL(MARK_KEY));
    } else {
        visit_name(marking, command->reach == REACH_NAMED ? first_text(body) : BYTES_LITERAL(""));
    }
}

/* commands: at the list in a bundle. */
static void visit_carried(struct marking *marking, struct unpacker commands)
{
    for (size_t n = unpack_array(&commands); n > 0; n--) {
        enum command_kind kind;
        struct bytes body;

        if (command_body_read(unpack_bin(&commands, CARRIED_MAX), &kind, &body) == OK) {
            visit_command(marking, kind, body);
        }
    }
}

/* owners: from owners_state(). A change of the owner alone has no command. */
static void visit_owners(struct marking *marking, struct bytes owners)
{
    struct unpacker in;

    unpack_start(&in, owners);
    while (unpack_array(&in) > 0) {
        unpack_skip(&in);
        visit_name(marking, unpack_string(&in, owners.size));
        unpack_skip(&in);
    }
}

static void mark_change(const struct command_context *context,
                        const struct settings_command *command, struct bytes body)
{
    struct marking marking = {context->txn, context->index};
    struct unpacker in;

    if (command->reach == REACH_CARRIED) {
        unpack_start(&in, body);
        (void)unpack_array(&in);
        unpack_skip(&in);
        visit_carried(&marking, in);
    } else {
        visit_command(&marking, command->kind, body);
    }
    visit_owners(&marking, context->owners);
}

static uint64_t last_change_of(const struct command_context *context, struct unpacker commands)
{
    struct marking marking = {context->txn};

    visit_key(&marking, BYTES_LITERAL(MARK_KEY));
    visit_carried(&marking, commands);
    visit_owners(&marking, context->owners);
    return marking.newest;
}

/* A key is no setting, but from LEVEL_12 on, a rotation may also change the robot's person. */
static bool rotates_person(const struct command_context *context, enum command_kind kind)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct undo_change change;

    if (kind != COMMAND_ROBOT_ROTATE || catalog_level(context->txn) < LEVEL_12) {
        return false;
    }
    for (size_t end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        if (change.table == TABLE_USERS) {
            return true;
        }
    }
    return false;
}

void settings_see_command(const struct command_context *context, enum command_kind kind,
                          struct bytes body)
{
    const struct settings_command *command =
        settings_command_of(rotates_person(context, kind) ? COMMAND_ROBOT_PUT : kind);

    if (command == NULL || replays_below(context->txn, LEVEL_6)) {
        return;
    }
    number_put(context->txn, TABLE_META, SETTINGS_KEY, context->index);
    if (catalog_level(context->txn) >= LEVEL_12) {
        mark_change(context, command, body);
    }
}

/* --- settings.bundle: [seen, [command, ...](, true: it is narrow)] ---------------------------- */

static void pack_bundle(struct buffer *out, bool is_narrow, uint64_t seen,
                        const struct bytes *commands, size_t n)
{
    pack_array(out, 2u + is_narrow);
    pack_uint(out, seen);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_bin(out, commands[i]);
    }
    if (is_narrow) {
        pack_bool(out, true);
    }
}

void command_bundle(struct buffer *out, const struct command_id *id, struct bytes actor,
                    uint64_t seen, const struct bytes *commands, size_t n)
{
    command_begin(out, COMMAND_SETTINGS_BUNDLE, id, actor);
    pack_bundle(out, false, seen, commands, n);
}

void command_narrow_bundle(struct buffer *out, const struct command_id *id, struct bytes actor,
                           uint64_t seen, const struct bytes *commands, size_t n)
{
    command_begin(out, COMMAND_SETTINGS_BUNDLE, id, actor);
    pack_bundle(out, true, seen, commands, n);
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

    if (command.size == 0 && catalog_level(context->txn) >= LEVEL_12) {
        return;
    }
    if (command_body_read(command, &kind, &body) != OK || !is_carried(context->txn, kind)) {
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
    lead_commands_apply(&carried, row, &in, outcome);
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
    struct unpacker probe = *body, commands;
    bool is_narrow = unpack_array(&probe) == 3 && catalog_level(context->txn) >= LEVEL_12;
    uint64_t seen;
    size_t n;

    unpack_array_of(body, 2u + is_narrow);
    seen = unpack_uint(body);
    commands = *body;
    n = unpack_array(body);
    if (unpack_status(body) != OK || n > BUNDLE_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a bundle can have at most %u changes",
                           BUNDLE_MAX);
        return;
    }
    if (is_narrow ? last_change_of(context, commands) > seen
                  : catalog_settings_index(context->txn) != seen) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, OUTDATED);
        return;
    }
    pack_array(&outcome->body, n);
    bundle_memory_begin(context->txn);
    apply_all(context, body, n, outcome);
    bundle_memory_end(context->txn);
    if (is_narrow) {
        (void)unpack_bool(body);
    }
    if (outcome->error == OK) {
        (void)body_check(body, outcome);
    }
    if (outcome->error != OK) {
        buffer_clear(&outcome->body); /* A part of the list would make the result unreadable. */
    }
}

bool bundle_is_outdated(const struct command_result *result)
{
    return result->error == ERROR_CONFLICT && strcmp(result->why.text, OUTDATED) == 0;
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
