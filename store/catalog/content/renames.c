/* Renaming: repository.rename and alias.delete.
 *   TABLE_ALIASES  old name -> [new name, until_ms] */

#include "store/catalog/content/renames.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/deny_rules.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/keys.h"
#include "store/catalog/migrations/releases_cursor.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/stamps.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"
#include "store/catalog/virtuals/owners.h"

#include <jansson.h>

/* --- aliases ---------------------------------------------------------------------------------- */

void alias_unpack(struct bytes name, struct bytes value, struct alias *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    out->repository = unpack_string(&in, NAME_MAX_SIZE);
    out->until_ms = unpack_uint(&in);
    record_check(&in, TABLE_ALIASES);
}

static void alias_store(struct catalog_txn *txn, const struct alias *alias)
{
    struct buffer value;

    buffer_init(&value, NAME_MAX_SIZE + 32);
    pack_array(&value, 2);
    pack_string(&value, alias->repository);
    pack_uint(&value, alias->until_ms);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_ALIASES, alias->name, buffer_view(&value));
    buffer_release(&value);
}

bool alias_has_ended(struct catalog_txn *txn, const struct alias *alias)
{
    return alias->until_ms <= stamp_time(txn, catalog_last_stamp(txn));
}

/* Under a reserved name, an alias would serve whatever is pushed to its repository. */
static bool counts(struct catalog_txn *txn, const struct alias *alias)
{
    return !alias_has_ended(txn, alias) && !remote_of_repository(txn, alias->name, NULL) &&
           catalog_repository_exists(txn, alias->name) != OK &&
           !stage_overrules(txn, alias->name) && !name_is_reserved(txn, alias->name, NULL);
}

enum error catalog_alias(struct catalog_txn *txn, struct bytes name, struct alias *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > NAME_MAX_SIZE ||
        table_get(txn, TABLE_ALIASES, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    alias_unpack(name, value, out);
    return counts(txn, out) ? OK : ERROR_NOT_FOUND;
}

bool alias_next(struct table_cursor *cursor, struct alias *out)
{
    while (table_cursor_next(cursor)) {
        alias_unpack(cursor->key, cursor->value, out);
        if (counts(cursor->txn, out)) {
            return true;
        }
    }
    return false;
}

/* Point aliases of the old name to the new one, so that none leads to another alias, and remove
 * those that have ended. */
static void aliases_follow(const struct command_context *context, struct bytes from,
                           struct bytes to)
{
    struct catalog_txn *txn = context->txn;
    struct table_key name = {.size = 0};

    while (
        table_first_key(table_cursor_after(txn, TABLE_ALIASES, table_key_view(&name), 0), &name)) {
        struct alias alias;
        struct bytes value;
        enum error error = table_get(txn, TABLE_ALIASES, table_key_view(&name), &value);

        CHECK(error == OK);
        alias_unpack(table_key_view(&name), value, &alias);
        if (alias.until_ms <= stamp_settled_time(context->txn, context->now_ms)) {
            (void)table_delete(txn, TABLE_ALIASES, alias.name);
        } else if (bytes_equal(alias.repository, from)) {
            alias.repository = to;
            alias_store(txn, &alias);
        }
    }
    /* Both are repository names now, not aliases. */
    (void)table_delete(txn, TABLE_ALIASES, from);
    (void)table_delete(txn, TABLE_ALIASES, to);
}

/* --- records ---------------------------------------------------------------------------------- */

/* All tables whose keys begin with a repository's name, except TABLE_USAGE, the history and those
 * that only remotes use. order: a table with the same records by the time in their value, with keys
 * "time, repository, rest". */
static const struct moved {
    enum table table, order; /* TABLE_META: there is none. */
} moved[] = {
    {TABLE_LINKS, TABLE_META},
    {TABLE_REPOSITORY_MANIFESTS, TABLE_META},
    {TABLE_TAGS, TABLE_META},
    {TABLE_REFERRERS, TABLE_META},
    {TABLE_REFERENCE_COUNTS, TABLE_META},
    {TABLE_TAGS_BY_DIGEST, TABLE_META},
    {TABLE_UNTAGGED, TABLE_META},
    {TABLE_LEASES, TABLE_META},
    {TABLE_REVISIONS, TABLE_META},
    {TABLE_TAG_ORDER, TABLE_META},
    {TABLE_GRACE_PERIODS, TABLE_GRACE_ENDS},
    {TABLE_PULLS, TABLE_CACHE_ORDER},
    {TABLE_TAG_PUSHES, TABLE_META},
    {TABLE_RETIRED, TABLE_META},
    {TABLE_RELEASE_LISTS, TABLE_META},
    {TABLE_WITHDRAWALS, TABLE_META},
    {TABLE_DELETED_VERSIONS, TABLE_META},
    {TABLE_RELEASES, TABLE_META},
    {TABLE_UNLISTED_TAGS, TABLE_META},
    {TABLE_TAG_ENDS, TABLE_TAG_END_ORDER},
};
constexpr size_t MOVED_N = sizeof moved / sizeof moved[0];

/* Add the repository's rows to *n, until that is over RENAME_RECORDS_MAX. */
static void count_rows(struct catalog_txn *txn, enum table table, struct bytes repository,
                       size_t *n)
{
    ROW_FOR_EACH (row, repository_rows(txn, table, repository)) {
        if (++*n > RENAME_RECORDS_MAX) {
            return;
        }
    }
}

/* Counts the records that must move in the renaming's own entry. */
static bool is_small(struct catalog_txn *txn, struct bytes repository)
{
    struct deleted_manifest deleted;
    size_t n = 0;

    for (size_t i = 0; i < MOVED_N; i++) {
        count_rows(txn, moved[i].table, repository, &n);
    }
    if (!replays_below(txn, LEVEL_7)) { /* Each tag has its present interval. */
        count_rows(txn, TABLE_TAGS, repository, &n);
        return n <= RENAME_RECORDS_MAX;
    }
    count_rows(txn, TABLE_TAG_INTERVALS, repository, &n);
    DELETED_FOR_EACH (deleted, txn) {
        n += bytes_equal(deleted.repository, repository);
        if (n > RENAME_RECORDS_MAX) {
            break;
        }
    }
    return n <= RENAME_RECORDS_MAX;
}

static struct table_key order_key(uint64_t time_ms, struct bytes repository, struct bytes rest)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, time_ms);
    table_key_add(&key, repository);
    table_key_add(&key, rest);
    return key;
}

/* rest: the part of the key after the repository. */
static void order_move(struct catalog_txn *txn, enum table order, uint64_t time_ms,
                       struct bytes from, struct bytes to, struct bytes rest)
{
    struct table_key key = order_key(time_ms, from, rest);
    struct buffer copy;
    struct bytes value;

    if (table_get(txn, order, table_key_view(&key), &value) != OK) {
        return; /* Last pulls are only in an order for caches. */
    }
    buffer_init(&copy, value.size + 1);
    buffer_append(&copy, value);
    (void)table_delete(txn, order, table_key_view(&key));
    key = order_key(time_ms, to, rest);
    table_put(txn, order, table_key_view(&key), buffer_view(&copy));
    buffer_release(&copy);
}

static void records_move(struct catalog_txn *txn, const struct moved *table, struct bytes from,
                         struct bytes to)
{
    struct table_key prefix = key_of_names(from, BYTES_NONE), old;
    struct buffer value;

    buffer_init(&value, (size_t)1 << 40);
    while (table_take_first(txn, table->table, table_key_view(&prefix), &old, &value)) {
        struct bytes rest = bytes_slice(table_key_view(&old), prefix.size, old.size);
        struct table_key key = key_of_names(to, rest);

        table_put(txn, table->table, table_key_view(&key), buffer_view(&value));
        if (table->order != TABLE_META) {
            order_move(txn, table->order, number_read(table->table, buffer_view(&value)), from, to,
                       rest);
        }
    }
    buffer_release(&value);
}

/* --- other records with the name -------------------------------------------------------------- */

/* Rename the repository in its content's lists of users, which determine the numbers of copies.
 * Call this after moving the records: the old name has none left. */
static void users_rename(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    const struct user_renaming renaming = copies_renaming_of(txn, from, to);
    struct digest digest;

    ROW_FOR_EACH (row, repository_rows(txn, TABLE_LINKS, to)) {
        key_last_digest(row.key, to.size, &digest);
        copies_user_rename(&renaming, &digest);
    }
    ROW_FOR_EACH (row, repository_rows(txn, TABLE_REPOSITORY_MANIFESTS, to)) {
        key_last_digest(row.key, to.size, &digest);
        if (catalog_link(txn, to, &digest) != OK) { /* Otherwise it was moved as a link. */
            copies_user_rename(&renaming, &digest);
        }
    }
}

static void usage_rename(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    struct usage usage;

    catalog_usage(txn, from, &usage);
    usage_add(txn, from, -(int64_t)usage.bytes, -(int64_t)usage.tags);
    usage_add_unnamed(txn, from, -(int64_t)usage.unnamed);
    usage_add(txn, to, (int64_t)usage.bytes, (int64_t)usage.tags);
    usage_add_unnamed(txn, to, (int64_t)usage.unnamed);
}

/* Move the record of the repository itself, which keeps its creation time, and within one stage
 * also its time there. */
static void repository_rename(const struct command_context *context, struct bytes from,
                              struct bytes to)
{
    struct catalog_txn *txn = context->txn;
    struct repository_record record;
    enum error error = catalog_repository(txn, from, &record);

    CHECK(error == OK);
    owners_see_end(txn, from, context->stamp_ms);
    owners_see_begin(txn, to, context->stamp_ms);
    error = table_delete(txn, TABLE_REPOSITORIES, from);
    CHECK(error == OK);
    repository_store(txn, to, &record);
    repository_pulls_move(txn, from, to);
    result_scopes_rename(txn, from, to);
    if (!catalog_same_stage(txn, from, to)) {
        repository_enter(txn, to, context->stamp_ms);
    }
}

/* --- repository.rename: [from, to, alias_ms, mark of holds] ----------------------------------- */

void command_repository_rename(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes from, struct bytes to, uint64_t alias_ms,
                               const struct digest *holds)
{
    static const struct digest any = {};

    command_begin(out, COMMAND_REPOSITORY_RENAME, id, actor);
    pack_array(out, 4);
    pack_string(out, from);
    pack_string(out, to);
    pack_uint(out, alias_ms);
    pack_digest(out, holds != NULL ? holds : &any);
}

void catalog_holds_mark(struct catalog_txn *txn, struct digest *out)
{
    struct buffer ids;

    buffer_init(&ids, (size_t)1 << 40);
    TABLE_FOR_EACH (row, txn, TABLE_HOLDS) {
        buffer_append(&ids, row.key);
    }
    digest_of(DIGEST_SHA256, buffer_view(&ids), out);
    buffer_release(&ids);
}

/* False: the outcome has failed. */
static bool holds_are(struct catalog_txn *txn, const struct digest *expected,
                      struct outcome *outcome)
{
    struct digest present;

    if (expected->algorithm != 0) {
        catalog_holds_mark(txn, &present);
        if (!digest_equal(&present, expected)) {
            (void)outcome_fail(outcome, ERROR_BUSY,
                               "a freeze or quarantine was just created or lifted: try again");
        }
    }
    return outcome->error == OK;
}

/* False: the outcome has failed. Below LEVEL_9, only the proposer checks this. */
static bool keeps_deny_rules(struct catalog_txn *txn, struct bytes from, struct bytes to,
                             struct outcome *outcome)
{
    struct reason why;

    if (!replays_below(txn, LEVEL_9) && deny_rules_check_rename(txn, from, to, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_DENIED, "%s", why.text);
    }
    return outcome->error == OK;
}

static bool has_open_promotion(const struct command_context *context, struct bytes repository)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, context->txn, repository, NULL, context->now_ms) {
        if (bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_PROMOTION))) {
            return true;
        }
    }
    return false;
}

/* False: the outcome has failed. */
static bool names_are_valid(const struct command_context *context, struct bytes from,
                            struct bytes to, struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct alias alias;
    struct reason why;
    enum error error;

    if (!repository_check_open(txn, from, outcome) || !repository_check_open(txn, to, outcome)) {
        return false;
    }
    error = reserved_name_check(txn, to, &why);
    error = error != OK ? error : owners_admit(txn, to, &why);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
    } else if (catalog_repository_exists(txn, from) != OK) {
        (void)outcome_fail(outcome, ERROR_REPOSITORY_UNKNOWN, "there is no repository " BYTES_FMT,
                           BYTES_ARG(from));
    } else if (catalog_repository_exists(txn, to) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the repository " BYTES_FMT " already exists: choose another name",
                           BYTES_ARG(to));
    } else if (catalog_alias(txn, to, &alias) == OK && !bytes_equal(alias.repository, from)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           BYTES_FMT " is still an alias of " BYTES_FMT
                                     ", and its users would get different images: delete the alias "
                                     "first (caisson alias delete)",
                           BYTES_ARG(to), BYTES_ARG(alias.repository));
    } else if (catalog_is_cache(txn, from) != catalog_is_cache(txn, to)) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "one of the names belongs to a cache, whose content can be evicted: "
                           "push the images that you need instead");
    }
    return outcome->error == OK;
}

/* False: the outcome has failed. */
static bool may_move(const struct command_context *context, struct bytes repository,
                     struct outcome *outcome)
{
    /* Each of these would miss records that move meanwhile. */
    if (catalog_order_is_due(context->txn) || catalog_releases_are_due(context->txn) ||
        catalog_history_is_due(context->txn)) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "the cluster is reindexing its tags after an upgrade or another rename: "
                           "try again in a minute");
        return false;
    }
    if (has_open_promotion(context, repository)) {
        (void)outcome_fail(outcome, ERROR_BUSY,
                           "an open promotion includes images of " BYTES_FMT
                           ": wait until it finishes, or cancel it",
                           BYTES_ARG(repository));
    } else if (!is_small(context->txn, repository)) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           BYTES_FMT " is too large to rename: delete images that are not needed "
                                     "and wait for garbage collection, or copy it (caisson %s)",
                           BYTES_ARG(repository),
                           !replays_below(context->txn, LEVEL_7) ? "image import" : "import");
    }
    return outcome->error == OK;
}

/* One audit record for the whole renaming, because no user removed anything. */
static void audit_rename(const struct command_context *context, struct bytes from, struct bytes to,
                         uint64_t until_ms)
{
    char until[CLOCK_TEXT_MAX];
    json_t *before = json_pack("{s:s%}", "name", from.data, from.size), *after;

    clock_format(until_ms, until);
    after = json_pack("{s:s%, s:o}", "name", to.data, to.size, "alias_until",
                      until_ms > 0 ? json_string(until) : json_null());
    audit_append_change(context, "repository.renamed", from, before, after);
    json_decref(before);
    json_decref(after);
}

void apply_repository_rename(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    struct bytes from, to;
    struct digest holds;
    uint64_t alias_ms;

    unpack_array_of(body, 4);
    from = unpack_string(body, NAME_MAX_SIZE);
    to = unpack_string(body, NAME_MAX_SIZE);
    alias_ms = unpack_uint(body);
    unpack_digest(body, &holds);
    if (!body_check(body, outcome)) {
        return;
    }
    if (alias_ms > ALIAS_MAX_MS) {
        (void)outcome_fail(outcome, ERROR_INVALID, "an alias can be kept for at most ten years");
        return;
    }
    if (!names_are_valid(context, from, to, outcome) || !may_move(context, from, outcome) ||
        !holds_are(context->txn, &holds, outcome) ||
        !keeps_deny_rules(context->txn, from, to, outcome)) {
        return;
    }
    aliases_follow(context, from, to);
    if (alias_ms > 0 && table_count(context->txn, TABLE_ALIASES) >= ALIASES_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED, "the limit of %u aliases is reached",
                           ALIASES_MAX);
        return;
    }
    usage_rename(context->txn, from, to);
    repository_rename(context, from, to);
    for (size_t i = 0; i < MOVED_N; i++) {
        records_move(context->txn, &moved[i], from, to);
    }
    /* From LEVEL_7 on, the first 5,000 history records (HISTORY_MOVE_MAX) move with the
     * rename, and the rest follow in further log entries. */
    history_move_begin(context, from, to,
                       !replays_below(context->txn, LEVEL_7) ? HISTORY_MOVE_MAX : SIZE_MAX);
    newest_rename(context->txn, from, to);
    users_rename(context->txn, from, to);
    if (alias_ms > 0) {
        alias_store(context->txn, &(struct alias){from, to, context->now_ms + alias_ms});
    }
    audit_rename(context, from, to, alias_ms > 0 ? context->now_ms + alias_ms : 0);
}

/* --- alias.delete: [name] --------------------------------------------------------------------- */

void command_alias_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes name)
{
    command_begin(out, COMMAND_ALIAS_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void apply_alias_delete(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct bytes name;

    unpack_array_of(body, 1);
    name = unpack_string(body, NAME_MAX_SIZE);
    if (body_check(body, outcome) &&
        (name.size == 0 || table_delete(context->txn, TABLE_ALIASES, name) != OK)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no alias " BYTES_FMT,
                           BYTES_ARG(name));
    }
}
