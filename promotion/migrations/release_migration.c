#include "promotion/migrations/release_migration.h"

#include "base/assert.h"
#include "base/pack.h"
#include "promotion/migrations/ledger_migration.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/releases.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/migrations/releases_cursor.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* releases.migrate: the amount of work. In TABLE_META, RELEASES_MIGRATION_KEY has the key of
 * TABLE_TAG_INTERVALS from which the next command continues. */

/* The migration to level 9 looks for earlier rollbacks in the last 10,000 moves of each tag.
 * Rollbacks that lie further back in a tag's history are ignored. */
constexpr unsigned MOVES_OF_TAG_MAX = 10000;
constexpr unsigned LIST_WORK = 200; /* What replaying the tags of a repository counts as. */

struct migration {
    const struct command_context *context;
    struct pipeline *pipeline; /* The last one that was needed, or NULL. */
    struct table_key cursor;
    uint64_t work;
};

/* Move the cursor past all keys that begin with these names. */
static void skip(struct migration *migration, struct table_key names)
{
    migration->cursor = names;
    migration->cursor.data[migration->cursor.size++] = 1; /* After the NUL that ends a name. */
}

static void store_cursor(const struct migration *migration)
{
    table_put(migration->context->txn, TABLE_META, RELEASES_MIGRATION_KEY,
              table_key_view(&migration->cursor));
}

/* A promotion may have stored the list already. */
static void finish_repository(struct migration *migration, struct bytes repository)
{
    struct catalog_txn *txn = migration->context->txn;
    const struct stage *stage = repository_stage(txn, repository, &migration->pipeline);
    struct list_change change;
    struct releases releases;

    skip(migration, key_of_name(repository));
    if (stage == NULL || !stage->is_promotion_only ||
        list_change_find(txn, repository, &ENVIRONMENT_NOW, &change)) {
        return;
    }
    store_cursor(migration); /* From now on, the repository's withdrawals are read from records. */
    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &releases);
    list_change_store(migration->context, repository, &releases.list, 0, false);
    releases_close(&releases);
    migration->work += LIST_WORK;
}

/* prefix_size: of the cursor, to stay within a repository. False: there is no further tag. */
static bool find_next_tag(const struct migration *migration, size_t prefix_size,
                          struct table_key *out)
{
    return table_first_key(table_cursor(migration->context->txn, TABLE_TAG_INTERVALS,
                                        table_key_view(&migration->cursor), prefix_size),
                           out);
}

/* False: there was no further tag. */
static bool migrate_tag(struct migration *migration)
{
    struct catalog_txn *txn = migration->context->txn;
    struct bytes rest, repository, tag;
    struct table_key key, next;

    if (!find_next_tag(migration, 0, &key)) {
        return false;
    }
    rest = table_key_view(&key);
    repository = key_take_name(&rest);
    tag = key_take_name(&rest);
    migration->work += attachment_tag_is(tag)
                           ? 1
                           : withdrawals_store_implied(txn, repository, tag, 0,
                                                       catalog_level_since(txn, LEVEL_9),
                                                       MOVES_OF_TAG_MAX);
    skip(migration, key_of_names(repository, tag));
    if (!find_next_tag(migration, repository.size + 1, &next)) {
        finish_repository(migration, repository);
    }
    return true;
}

void release_migration_begin(const struct command_context *context, unsigned former_level)
{
    if (former_level < LEVEL_9 && !replays_below(context->txn, LEVEL_9) &&
        table_count(context->txn, TABLE_PROMOTIONS) > 0) {
        table_put(context->txn, TABLE_META, RELEASES_MIGRATION_KEY, BYTES_NONE);
    }
    ledger_migration_begin(context, former_level);
}

void command_releases_migrate_some(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, uint64_t work)
{
    command_begin(out, COMMAND_RELEASES_MIGRATE, id, actor);
    pack_uint(out, work);
}

void command_releases_migrate(struct buffer *out, const struct command_id *id, struct bytes actor)
{
    command_releases_migrate_some(out, id, actor, RELEASE_MIGRATION_WORK);
}

void apply_releases_migrate(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    struct migration migration = {.context = context};
    uint64_t work_max = unpack_uint(body);
    bool has_more = true;
    struct bytes cursor;

    if (!body_check(body, outcome)) {
        return;
    }
    /* The ledgers need the withdrawals, so they come second. */
    if (table_get(context->txn, TABLE_META, RELEASES_MIGRATION_KEY, &cursor) != OK) {
        ledger_migration_continue(context, work_max);
        return;
    }
    migration.cursor = key_of_name(cursor);
    while (has_more && migration.work < work_max) {
        has_more = migrate_tag(&migration);
    }
    if (has_more) {
        store_cursor(&migration);
    } else {
        CHECK(table_delete(context->txn, TABLE_META, RELEASES_MIGRATION_KEY) == OK);
    }
    pipeline_release(migration.pipeline);
}
