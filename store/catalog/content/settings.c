/* Replication settings: TABLE_SETTINGS, pattern (empty: the cluster's) -> [copies, quorum], and
 * then the store, unless it is STORE_DISK. */

#include "store/catalog/content/settings.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* Before the pattern in a key, because LMDB does not allow empty keys. */
#define SETTING_PREFIX "r"

static const char *const store_names[] = {"disk", "both", "bucket"};

const char *content_store_name(enum content_store store)
{
    PRE(store <= STORE_BUCKET);
    return store_names[store];
}

bool content_store_parse(struct bytes name, enum content_store *out)
{
    for (unsigned i = 0; i <= STORE_BUCKET; i++) {
        if (bytes_equal_string(name, store_names[i])) {
            *out = (enum content_store)i;
            return true;
        }
    }
    return false;
}

static struct table_key setting_key(struct bytes glob)
{
    struct table_key key = key_of_name(BYTES_LITERAL(SETTING_PREFIX));

    table_key_add(&key, glob);
    return key;
}

void setting_unpack(struct bytes value, struct replication_setting *out)
{
    struct unpacker in;
    size_t n_fields;

    unpack_start(&in, value);
    n_fields = unpack_array(&in);
    out->copies = (unsigned)unpack_uint(&in);
    out->write_quorum = (unsigned)unpack_uint(&in);
    out->store = n_fields > 2 ? unpack_uint8(&in) : STORE_DISK;
    record_check(&in, TABLE_SETTINGS);
}

struct table_cursor replication_setting_cursor(struct catalog_txn *txn)
{
    struct table_key of_cluster = setting_key(BYTES_NONE);

    return table_cursor_after(txn, TABLE_SETTINGS, table_key_view(&of_cluster), of_cluster.size);
}

bool replication_setting_next(struct table_cursor *cursor, struct bytes *glob,
                              struct replication_setting *out)
{
    if (!table_cursor_next_rest(cursor, glob)) {
        return false;
    }
    setting_unpack(cursor->value, out);
    return true;
}

static bool is_as_safe(const struct replication_setting *a, const struct replication_setting *b)
{
    return a->copies >= b->copies && a->write_quorum >= b->write_quorum;
}

/* Leaves *out alone if no pattern matches. Of equally specific patterns, the safer one counts. */
static void choose_by_pattern(struct catalog_txn *txn, struct bytes repository,
                              struct replication_setting *out)
{
    struct replication_setting setting, specific = {};
    size_t longest = 0, highest = 0;
    struct bytes glob;

    REPLICATION_SETTING_FOR_EACH (glob, setting, txn) {
        size_t rank = repository_glob_match(glob, repository) ? repository_glob_rank(glob) : 0;

        if (rank > 0 && glob.size > longest) {
            longest = glob.size;
            *out = setting;
        }
        if (rank > highest || (rank == highest && !is_as_safe(&specific, &setting))) {
            highest = rank;
            specific = setting;
        }
    }
    /* Settings have no date, so the choice by length still holds where it is safer: otherwise an
     * upgrade would delete copies. */
    if (highest > 0 && is_as_safe(&specific, out) && catalog_level(txn) >= LEVEL_12) {
        *out = specific;
    }
}

void catalog_setting(struct catalog_txn *txn, struct bytes repository,
                     struct replication_setting *out)
{
    struct table_key key = setting_key(BYTES_NONE);
    struct remote_record remote;
    struct bytes value;

    if (remote_of_repository(txn, repository, &remote)) {
        *out = (struct replication_setting){remote.copies, 1};
        return;
    }
    if (catalog_is_cache(txn, repository)) {
        *out = (struct replication_setting){1, 1};
        return;
    }
    *out = (struct replication_setting){COPIES_DEFAULT, WRITE_QUORUM_DEFAULT};
    if (table_get(txn, TABLE_SETTINGS, table_key_view(&key), &value) == OK) {
        setting_unpack(value, out);
    }
    if (repository.size > 0) {
        choose_by_pattern(txn, repository, out);
    }
}

void settings_upgrade(const struct command_context *context, unsigned former_level)
{
    /* Only two patterns can disagree. */
    if (former_level < LEVEL_12 && catalog_level(context->txn) >= LEVEL_12 &&
        table_count(context->txn, TABLE_SETTINGS) > 1) {
        copies_recount(context->txn);
    }
}

bool catalog_settings_name_bucket(struct catalog_txn *txn)
{
    TABLE_FOR_EACH (row, txn, TABLE_SETTINGS) {
        struct replication_setting setting;

        setting_unpack(row.value, &setting);
        if (setting.store != STORE_DISK) {
            return true;
        }
    }
    return false;
}

struct replication_setting setting_for_members(struct replication_setting setting, size_t n_members)
{
    unsigned n = n_members < COPIES_MAX ? (unsigned)n_members : COPIES_MAX;

    if (setting.copies > n) {
        setting.copies = n;
    }
    if (setting.write_quorum > n) {
        setting.write_quorum = n;
    }
    return setting;
}

unsigned catalog_write_quorum(struct catalog_txn *txn, const struct replication_setting *setting)
{
    return setting_for_members(*setting, catalog_established_members(txn)).write_quorum;
}

/* --- settings.put: [pattern, copies, write_quorum], and the store as in the record ------------ */

void command_settings_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes glob, const struct replication_setting *setting)
{
    command_begin(out, COMMAND_SETTINGS_PUT, id, actor);
    pack_array(out, setting->store != STORE_DISK ? 4 : 3);
    pack_string(out, glob);
    pack_uint(out, setting->copies);
    pack_uint(out, setting->write_quorum);
    if (setting->store != STORE_DISK) {
        pack_uint(out, setting->store);
    }
}

/* A setting that outlived its bucket keeps its store when its numbers change. */
static bool store_check(struct catalog_txn *txn, struct bytes glob, uint64_t store,
                        struct outcome *outcome)
{
    struct replication_setting before = {.store = STORE_DISK};
    struct table_key key = setting_key(glob);
    struct bytes value;

    if (table_get(txn, TABLE_SETTINGS, table_key_view(&key), &value) == OK) {
        setting_unpack(value, &before);
    }
    if (store > STORE_BUCKET) {
        (void)outcome_fail(outcome, ERROR_INVALID, "store must be disk, both or bucket");
        return false;
    }
    if (store != STORE_DISK && store != before.store && !catalog_has_bucket(txn)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the cluster has no bucket: see `caisson bucket create`");
        return false;
    }
    return true;
}

static bool setting_check(struct catalog_txn *txn, uint64_t copies, uint64_t quorum,
                          struct outcome *outcome)
{
    uint64_t members = catalog_established_members(txn);

    if (copies > COPIES_MAX || quorum == 0 || quorum > copies) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "copies must be between 1 and %u, and write_quorum between 1 and copies",
                           COPIES_MAX);
        return false;
    }
    if (quorum > WRITE_QUORUM_DEFAULT && quorum > members) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a write_quorum of %llu requires at least that many nodes, but the "
                           "cluster has %llu: add nodes first",
                           (unsigned long long)quorum, (unsigned long long)members);
        return false;
    }
    return true;
}

void apply_settings_put(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct unpacker ahead = *body;
    bool has_store = unpack_array(&ahead) == 4 && !replays_below(context->txn, LEVEL_7);
    uint64_t copies, quorum, store;
    struct table_key key;
    struct buffer value;
    struct bytes glob;

    unpack_array_of(body, has_store ? 4 : 3);
    glob = unpack_string(body, NAME_MAX_SIZE);
    copies = unpack_uint(body);
    quorum = unpack_uint(body);
    store = has_store ? unpack_uint(body) : STORE_DISK;
    if (!body_check(body, outcome)) {
        return;
    }
    key = setting_key(glob);
    if (copies == 0) {
        if (table_delete(context->txn, TABLE_SETTINGS, table_key_view(&key)) != OK) {
            (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no such setting");
        } else {
            copies_recount(context->txn);
        }
        return;
    }
    if (!setting_check(context->txn, copies, quorum, outcome) ||
        !store_check(context->txn, glob, store, outcome)) {
        return;
    }
    buffer_init(&value, 64);
    pack_array(&value, store != STORE_DISK ? 3 : 2);
    pack_uint(&value, copies);
    pack_uint(&value, quorum);
    if (store != STORE_DISK) {
        pack_uint(&value, store);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_SETTINGS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    copies_recount(context->txn);
}
