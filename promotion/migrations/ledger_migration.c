#include "promotion/migrations/ledger_migration.h"

#include "base/assert.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/migrations/releases_cursor.h"

/* In TABLE_META, LEDGER_MIGRATION_KEY has the key of TABLE_TAG_INTERVALS from which the next
 * command continues. */

constexpr unsigned MOVE_WORK = 10;  /* What recording one move counts as. */
constexpr unsigned OPEN_WORK = 200; /* The same for opening a ledger. */

struct migration {
    const struct command_context *context;
    struct pipeline *pipeline; /* The last one that was needed, or NULL. */
    struct table_key cursor;
    uint64_t work, work_max;
};

/* Move the cursor past all keys that begin with these names. */
static void skip(struct migration *migration, struct table_key names)
{
    migration->cursor = names;
    migration->cursor.data[migration->cursor.size++] = 1; /* After the NUL that ends a name. */
}

/* prefix_size: of the cursor, to stay within a repository. False: there is no further tag. */
static bool find_next(const struct migration *migration, size_t prefix_size, struct table_key *out)
{
    return table_first_key(table_cursor(migration->context->txn, TABLE_TAG_INTERVALS,
                                        table_key_view(&migration->cursor), prefix_size),
                           out);
}

static void record_tag(struct migration *migration, struct ledger *ledger, struct bytes tag)
{
    migration->work++;
    if (attachment_tag_is(tag)) {
        return;
    }
    migration->work += MOVE_WORK * (identity_is_channel(ledger, tag)
                                        ? ledger_channel(ledger, tag)->n
                                        : ledger_adopt_former(ledger, tag));
    ledger_store(ledger);
}

/* key: that of the first tag to record. */
static void record_repository(struct migration *migration, const struct table_key *key)
{
    struct catalog_txn *txn = migration->context->txn;
    struct bytes rest = table_key_view(key), repository = key_take_name(&rest);
    const struct stage *stage = repository_stage(txn, repository, &migration->pipeline);
    struct table_key next = *key;
    struct ledger ledger;

    migration->work++;
    if (stage == NULL || !stage->is_promotion_only) {
        skip(migration, key_of_name(repository));
        return;
    }
    migration->work += OPEN_WORK;
    ledger_open(txn, stage, repository, migration->context->stamp_ms, &ledger);
    ledger_store(&ledger);
    do {
        struct bytes tag;

        rest = table_key_view(&next);
        (void)key_take_name(&rest);
        tag = key_take_name(&rest);
        record_tag(migration, &ledger, tag);
        skip(migration, key_of_names(repository, tag));
    } while (migration->work < migration->work_max &&
             find_next(migration, repository.size + 1, &next));
    ledger_close(&ledger);
}

void ledger_migration_begin(const struct command_context *context, unsigned former_level)
{
    if (former_level < LEVEL_12 && catalog_level(context->txn) >= LEVEL_12 &&
        table_count(context->txn, TABLE_PROMOTIONS) > 0) {
        table_put(context->txn, TABLE_META, LEDGER_MIGRATION_KEY, BYTES_NONE);
    }
}

void ledger_migration_continue(const struct command_context *context, uint64_t work_max)
{
    struct migration migration = {.context = context, .work_max = work_max};
    struct table_key key;
    struct bytes cursor;
    bool has_more = true;

    if (table_get(context->txn, TABLE_META, LEDGER_MIGRATION_KEY, &cursor) != OK) {
        return; /* Another node's proposal has finished it. */
    }
    migration.cursor = key_of_name(cursor);
    while (migration.work < work_max && (has_more = find_next(&migration, 0, &key))) {
        record_repository(&migration, &key);
    }
    if (has_more) {
        table_put(context->txn, TABLE_META, LEDGER_MIGRATION_KEY,
                  table_key_view(&migration.cursor));
    } else {
        CHECK(table_delete(context->txn, TABLE_META, LEDGER_MIGRATION_KEY) == OK);
    }
    pipeline_release(migration.pipeline);
}
