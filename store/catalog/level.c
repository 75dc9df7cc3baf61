/* Feature levels: member.announce, and the cluster's level that follows from it. See
 * store/catalog/level.h. */

#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/members.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/table.h"

#include <stdio.h>

#define LEVEL_KEY BYTES_LITERAL("level")
#define INDEX_KEY BYTES_LITERAL("level-index")

/* --- levels ----------------------------------------------------------------------------------- */

const struct command_row *catalog_command_row(const struct catalog *catalog, enum command_kind kind)
{
    /* From the end: the table of a higher part may replace a row. */
    for (size_t i = catalog->n_rows; i > 0; i--) {
        if (catalog->rows[i - 1]->kind == kind) {
            return catalog->rows[i - 1];
        }
    }
    return NULL;
}

static unsigned level_of_row(const struct command_row *row)
{
    return row->level > LEVEL_FIRST ? row->level : LEVEL_FIRST;
}

unsigned level_of_rows(const struct command_row *const *rows, size_t n)
{
    unsigned level = LEVEL_FIRST;
    size_t i;

    for (i = 0; i < n; i++) {
        unsigned of_body = rows[i]->body_level != NULL ? rows[i]->body_level() : LEVEL_FIRST;

        level = level_of_row(rows[i]) > level ? level_of_row(rows[i]) : level;
        level = of_body > level ? of_body : level;
    }
    return level;
}

unsigned needs_level_12(void)
{
    return LEVEL_12;
}

unsigned catalog_own_level(const struct catalog *catalog)
{
    return level_of_rows(catalog->rows, catalog->n_rows);
}

unsigned catalog_level(struct catalog_txn *txn)
{
    uint64_t level = number_get(txn, TABLE_META, LEVEL_KEY);

    return level == 0 ? LEVEL_FIRST : (unsigned)level;
}

static struct table_key since_key(unsigned level)
{
    struct table_key key = key_of_name(BYTES_LITERAL("level-since"));

    table_key_add_uint(&key, level);
    return key;
}

uint64_t catalog_level_since(struct catalog_txn *txn, unsigned level)
{
    struct table_key key = since_key(level);

    return number_get(txn, TABLE_META, table_key_view(&key));
}

uint64_t catalog_level_index(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, INDEX_KEY);
}

/* TABLE_MEMBER_LEVELS: id -> [level, version]. */
enum error catalog_member_level(struct catalog_txn *txn, uint64_t id, unsigned *level,
                                struct bytes *version)
{
    struct table_key key;
    struct unpacker in;
    struct bytes value;

    table_key_init(&key);
    table_key_add_uint(&key, id);
    if (table_get(txn, TABLE_MEMBER_LEVELS, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    *level = (unsigned)unpack_uint(&in);
    *version = unpack_string(&in, VERSION_MAX);
    record_check(&in, TABLE_MEMBER_LEVELS);
    return OK;
}

/* The lowest and the highest level that members have announced. */
struct level_range {
    unsigned lowest, highest; /* A member that has not announced counts as 0. */
    struct bytes lowest_name, highest_name, lowest_version, highest_version;
};

static struct level_range level_range(struct catalog_txn *txn)
{
    struct level_range range = {.lowest = UINT32_MAX};
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        struct bytes version = BYTES_NONE;
        unsigned level;

        if (catalog_member_level(txn, member.id, &level, &version) != OK) {
            level = 0;
        }
        if (level < range.lowest) {
            range.lowest = level;
            range.lowest_name = member.name;
            range.lowest_version = version;
        }
        if (level > range.highest) {
            range.highest = level;
            range.highest_name = member.name;
            range.highest_version = version;
        }
    }
    return range;
}

void level_describe(struct catalog_txn *txn, char text[LEVEL_TEXT_MAX])
{
    struct level_range range = level_range(txn);

    if (range.highest == 0) {
        snprintf(text, LEVEL_TEXT_MAX, "A newer version wrote it");
        return;
    }
    snprintf(text, LEVEL_TEXT_MAX, BYTES_FMT " runs " BYTES_FMT " (level %u)",
             BYTES_ARG(range.highest_name), BYTES_ARG(range.highest_version), range.highest);
}

/* --- may a command be proposed? --------------------------------------------------------------- */

enum error catalog_floor_check(struct catalog_txn *txn, struct reason *why)
{
    struct level_range range;

    if (catalog_level(txn) >= LEVEL_FLOOR) {
        return OK;
    }
    range = level_range(txn);
    if (range.lowest >= LEVEL_FLOOR) {
        return fail(why, ERROR_UNAVAILABLE, "this node is still catching up with the log");
    }
    return fail(
        why, ERROR_UNAVAILABLE,
        "the cluster is older than version 0.%u: upgrade and start all nodes, also " BYTES_FMT
        ". If that one is lost, run `caisson node delete " BYTES_FMT "`",
        LEVEL_FLOOR, BYTES_ARG(range.lowest_name), BYTES_ARG(range.lowest_name));
}

static enum error refuse_row(struct catalog_txn *txn, const struct command_row *row,
                             struct reason *why)
{
    struct level_range range = level_range(txn);

    if (range.lowest == 0) {
        return fail(why, ERROR_UNSUPPORTED,
                    "%s requires feature level %u, but " BYTES_FMT
                    " has not announced its level yet: try again when that node is up",
                    row->name, level_of_row(row), BYTES_ARG(range.lowest_name));
    }
    return fail(why, ERROR_UNSUPPORTED,
                "%s requires feature level %u, but " BYTES_FMT " runs version " BYTES_FMT
                " (level %u): upgrade all nodes first",
                row->name, level_of_row(row), BYTES_ARG(range.lowest_name),
                BYTES_ARG(range.lowest_version), range.lowest);
}

bool level_allows(struct catalog_txn *txn, const struct command_row *row, struct outcome *outcome)
{
    if (level_of_row(row) == LEVEL_FIRST || level_of_row(row) <= catalog_level(txn)) {
        return true;
    }
    outcome->error = refuse_row(txn, row, &outcome->why);
    return false;
}

enum error catalog_may_propose(struct catalog *catalog, struct bytes command, struct reason *why)
{
    const struct command_row *row;
    struct catalog_txn txn;
    enum command_kind kind;
    enum error error = command_kind_of(command, &kind);

    if (error != OK) {
        return fail(why, error, "malformed command");
    }
    row = catalog_command_row(catalog, kind);
    if (row == NULL) {
        return fail(why, ERROR_UNSUPPORTED, "command kind %u is unknown to this program",
                    (unsigned)kind);
    }
    catalog_read(catalog, &txn);
    if (kind != COMMAND_MEMBER_ANNOUNCE && kind != COMMAND_MEMBER_REMOVE) {
        error = catalog_floor_check(&txn, why);
    }
    if (error == OK && level_of_row(row) > catalog_level(&txn)) {
        error = refuse_row(&txn, row, why);
    }
    catalog_read_end(&txn);
    return error;
}

enum error level_check(struct catalog *catalog, struct reason *why)
{
    struct catalog_txn txn;
    char versions[LEVEL_TEXT_MAX];
    unsigned level;

    catalog_read(catalog, &txn);
    level = catalog_level(&txn);
    level_describe(&txn, versions);
    catalog_read_end(&txn);
    if (level <= catalog_own_level(catalog)) {
        return OK;
    }
    return fail(why, ERROR_UNSUPPORTED,
                "the cluster is at feature level %u, but this version supports only level %u, so a "
                "downgrade is no longer possible. %s: install that version here",
                level, catalog_own_level(catalog), versions);
}

/* --- member.announce: [id, level, version] ---------------------------------------------------- */

void command_member_announce(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t member, unsigned level, struct bytes version)
{
    command_begin(out, COMMAND_MEMBER_ANNOUNCE, id, actor);
    pack_array(out, 3);
    pack_uint(out, member);
    pack_uint(out, level);
    pack_string(out, version);
}

static void level_store(const struct command_context *context, unsigned level)
{
    struct catalog_txn *txn = context->txn;

    for (unsigned reached = catalog_level(txn) + 1; reached <= level; reached++) {
        if (reached >= LEVEL_3) {
            struct table_key key = since_key(reached);

            number_put(txn, TABLE_META, table_key_view(&key), context->stamp_ms);
        }
    }
    number_put(txn, TABLE_META, LEVEL_KEY, level);
}

void level_begin(const struct command_context *context, unsigned level)
{
    unsigned own = catalog_own_level(context->txn->catalog);

    PRE(catalog_level(context->txn) == LEVEL_FIRST && level > LEVEL_FIRST);
    if (level > own) {
        fail_stop("the cluster was created at feature level %u, but this version supports only "
                  "level %u: install that version here",
                  level, own);
    }
    level_store(context, level);
}

/* Raise the cluster's level to the lowest that any member has announced; it never falls. A program
 * that is too old for the new level stops here, instead of at the first unknown command. */
static void level_raise(const struct command_context *context)
{
    struct catalog_txn *txn = context->txn;
    unsigned own = catalog_own_level(txn->catalog), former = catalog_level(txn);
    char versions[LEVEL_TEXT_MAX];
    struct level_range range = level_range(txn);

    if (range.lowest == UINT32_MAX || range.lowest <= former) {
        return;
    }
    if (range.lowest > own) {
        level_describe(txn, versions);
        fail_stop("the cluster is moving to feature level %u, but this version supports only level "
                  "%u. %s: install that version here",
                  range.lowest, own, versions);
    }
    level_store(context, range.lowest);
    if (range.lowest >= LEVEL_12) {
        number_put(txn, TABLE_META, INDEX_KEY, context->index);
    }
    for (size_t i = 0; i < txn->catalog->n_rows; i++) {
        if (txn->catalog->rows[i]->upgrade != NULL) {
            txn->catalog->rows[i]->upgrade(context, former);
        }
    }
}

void level_member_left(const struct command_context *context, uint64_t id)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, id);
    if (table_delete(context->txn, TABLE_MEMBER_LEVELS, table_key_view(&key)) != OK) {
        LOG_DEBUG("member %016llx left without having announced a level", (unsigned long long)id);
    }
    level_raise(context);
}

void apply_member_announce(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct member_record member;
    struct table_key key;
    struct bytes version;
    struct buffer value;
    uint64_t id, level;

    unpack_array_of(body, 3);
    id = unpack_uint(body);
    level = unpack_uint(body);
    version = unpack_string(body, VERSION_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (level < LEVEL_FIRST || level > LEVEL_MAX || version.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a feature level must be at least %u, and requires a version",
                           LEVEL_FIRST);
        return;
    }
    if (catalog_member(context->txn, id, &member) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no node %016llx",
                           (unsigned long long)id);
        return;
    }
    if (level < catalog_level(context->txn)) {
        (void)outcome_fail(outcome, ERROR_UNSUPPORTED,
                           "the cluster is at feature level %u, so a node that supports only level "
                           "%llu cannot join",
                           catalog_level(context->txn), (unsigned long long)level);
        return;
    }
    table_key_init(&key);
    table_key_add_uint(&key, id);
    buffer_init(&value, 128);
    pack_array(&value, 2);
    pack_uint(&value, level);
    pack_string(&value, version);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_MEMBER_LEVELS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    newcomer_remove(context->txn, id);
    level_raise(context);
}
