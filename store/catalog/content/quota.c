/* Usage and quotas.
 *   TABLE_USAGE   repository -> [bytes, tags, unnamed]; absent if all are 0
 *   TABLE_QUOTAS  pattern -> [max bytes, max tags, bytes, tags, unnamed]
 * unnamed: the bytes of blobs that no manifest names, counted by their grace periods
 * (store/catalog/content/grace.c). It is absent for 0, as always before QUOTA_NAMED_LEVEL. Each
 * quota is stored with its total usage, so that a push costs one step per matching quota however
 * many repositories there are; only setting a quota walks them. From QUOTA_NAMED_LEVEL on, struct
 * catalog sums the changes of a command for each repository (control thread only), and the tables
 * change once, at the command's end: a manifest may name 10,000 blobs. It also lists the quotas
 * that the command exceeds. */

#include "store/catalog/content/quota.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* --- records ---------------------------------------------------------------------------------- */

/* Begin an array of n_before fields, which the caller packs first, and the usage. */
static void usage_begin(struct buffer *out, size_t n_before, const struct usage *usage)
{
    pack_array(out, n_before + (usage->unnamed > 0 ? 3 : 2));
}

static void usage_pack(struct buffer *out, const struct usage *usage)
{
    pack_uint(out, usage->bytes);
    pack_uint(out, usage->tags);
    if (usage->unnamed > 0) {
        pack_uint(out, usage->unnamed);
    }
}

/* n: the remaining fields of the array. */
static void usage_unpack(struct unpacker *in, size_t n, struct usage *out)
{
    out->bytes = unpack_uint(in);
    out->tags = unpack_uint(in);
    out->unnamed = n > 2 ? unpack_uint(in) : 0;
}

static struct usage usage_read(struct bytes value)
{
    struct unpacker in;
    struct usage usage;

    unpack_start(&in, value);
    usage_unpack(&in, unpack_array(&in), &usage);
    record_check(&in, TABLE_USAGE);
    return usage;
}

void catalog_usage(struct catalog_txn *txn, struct bytes repository, struct usage *out)
{
    struct table_key key = key_of_name(repository);
    struct bytes value;

    *out = (struct usage){};
    if (table_get(txn, TABLE_USAGE, table_key_view(&key), &value) == OK) {
        *out = usage_read(value);
    }
}

void quota_unpack(struct bytes value, struct quota *out)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, value);
    n = unpack_array(&in);
    out->max_bytes = unpack_uint(&in);
    out->max_tags = unpack_uint(&in);
    usage_unpack(&in, n - 2, &out->used);
    record_check(&in, TABLE_QUOTAS);
}

static void quota_store(struct catalog_txn *txn, struct bytes glob, const struct quota *quota)
{
    struct table_key key = key_of_name(glob);
    struct buffer value;

    buffer_init(&value, 64);
    usage_begin(&value, 2, &quota->used);
    pack_uint(&value, quota->max_bytes);
    pack_uint(&value, quota->max_tags);
    usage_pack(&value, &quota->used);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_QUOTAS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

enum error catalog_quota(struct catalog_txn *txn, struct bytes glob, struct quota *out)
{
    struct table_key key = key_of_name(glob);
    struct bytes value;

    if (glob.size == 0 || glob.size > NAME_MAX_SIZE ||
        table_get(txn, TABLE_QUOTAS, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    quota_unpack(value, out);
    return OK;
}

bool quota_next(struct table_cursor *cursor, struct bytes *glob, struct quota *out)
{
    if (!table_cursor_next_rest(cursor, glob)) {
        return false;
    }
    quota_unpack(cursor->value, out);
    return true;
}

/* --- counting --------------------------------------------------------------------------------- */

static void add(uint64_t *number, int64_t change)
{
    CHECK(change >= 0 || *number >= (uint64_t)-change);
    *number += (uint64_t)change;
}

static void usage_store(struct catalog_txn *txn, struct bytes repository, const struct usage *usage)
{
    struct table_key key = key_of_name(repository);
    struct buffer value;

    if (usage->bytes == 0 && usage->tags == 0 && usage->unnamed == 0) {
        enum error error = table_delete(txn, TABLE_USAGE, table_key_view(&key));

        CHECK(error == OK); /* It was not empty until now. */
        return;
    }
    buffer_init(&value, 32);
    usage_begin(&value, 0, usage);
    usage_pack(&value, usage);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_USAGE, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

/* Advance *glob (size 0: from the start) to the next quota that matches the repository. Tables may
 * be written between calls. */
static bool quota_find(struct catalog_txn *txn, struct bytes repository, struct table_key *glob,
                       struct quota *out)
{
    GLOB_ROW_FOR_EACH (row, txn, TABLE_QUOTAS, repository, table_key_view(glob)) {
        *glob = key_of_name(row.key);
        quota_unpack(row.value, out);
        return true;
    }
    return false;
}

static struct quota_breach *breach_of(struct catalog_txn *txn, struct bytes glob)
{
    struct quota_breach **place = &txn->catalog->breaches;

    while (*place != NULL && !bytes_equal(bytes_of((*place)->glob, (*place)->size), glob)) {
        place = &(*place)->next;
    }
    if (*place == NULL) {
        *place = memory_zero(sizeof **place);
        CHECK(glob.size <= sizeof(*place)->glob);
        memcpy((*place)->glob, glob.data, glob.size);
        (*place)->size = glob.size;
    }
    return *place;
}

static void usage_change(struct usage *usage, const struct usage_change *change)
{
    add(&usage->bytes, change->bytes);
    add(&usage->tags, change->tags);
    add(&usage->unnamed, change->unnamed);
}

/* Bytes that become named count as growth too. */
static void quota_watch(struct catalog_txn *txn, struct bytes glob, const struct quota *quota,
                        const struct usage_change *change)
{
    bool has_more = change->bytes > 0 || change->bytes > change->unnamed;
    bool by_bytes = has_more && quota->used.bytes > quota->max_bytes;
    bool by_tags = change->tags > 0 && quota->used.tags > quota->max_tags;

    if (by_bytes || by_tags) {
        struct quota_breach *breach = breach_of(txn, glob);

        breach->by_bytes = breach->by_bytes || by_bytes;
        breach->by_tags = breach->by_tags || by_tags;
    }
}

static void change_all(struct catalog_txn *txn, struct bytes repository,
                       const struct usage_change *change)
{
    struct table_key glob = {.size = 0};
    struct quota quota;
    struct usage usage;

    if (change->bytes == 0 && change->tags == 0 && change->unnamed == 0) {
        return;
    }
    catalog_usage(txn, repository, &usage);
    usage_change(&usage, change);
    usage_store(txn, repository, &usage);
    while (quota_find(txn, repository, &glob, &quota)) {
        usage_change(&quota.used, change);
        quota_store(txn, table_key_view(&glob), &quota);
        quota_watch(txn, table_key_view(&glob), &quota, change);
    }
}

static struct usage_change *sum_of(struct catalog *catalog, struct bytes repository)
{
    struct repository_change **place = &catalog->usage_changes;

    while (*place != NULL && !bytes_equal(bytes_of((*place)->name, (*place)->size), repository)) {
        place = &(*place)->next;
    }
    if (*place == NULL) {
        *place = memory_zero(sizeof **place);
        CHECK(repository.size <= sizeof(*place)->name);
        memcpy((*place)->name, repository.data, repository.size);
        (*place)->size = repository.size;
    }
    return &(*place)->sum;
}

void usage_add(struct catalog_txn *txn, struct bytes repository, int64_t bytes, int64_t tags)
{
    struct usage_change *sum;

    if (replays_below(txn, QUOTA_NAMED_LEVEL)) {
        change_all(txn, repository, &(struct usage_change){.bytes = bytes, .tags = tags});
        return;
    }
    sum = sum_of(txn->catalog, repository);
    sum->bytes += bytes;
    sum->tags += tags;
}

void usage_add_unnamed(struct catalog_txn *txn, struct bytes repository, int64_t bytes)
{
    if (bytes != 0) { /* Always 0 before QUOTA_NAMED_LEVEL. */
        sum_of(txn->catalog, repository)->unnamed += bytes;
    }
}

unsigned quota_level(void)
{
    return QUOTA_NAMED_LEVEL;
}

/* --- refusing --------------------------------------------------------------------------------- */

static const char *verb_to_raise(struct catalog_txn *txn)
{
    return replays_below(txn, LEVEL_7) ? "set" : "update";
}

enum error quota_refuse_bytes(struct catalog_txn *txn, struct bytes glob, const struct quota *quota,
                              uint64_t bytes, struct reason *why)
{
    const char *advice =
        catalog_level(txn) >= LEVEL_12
            ? "untagged images count too, also those that a retention rule removed and the "
              "platforms of a deleted index. Find them with `caisson image list REPOSITORY "
              "--untagged`, and run `caisson image delete REPOSITORY@DIGEST` if you may delete"
            : "delete manifests that you do not need (deleting only a tag frees nothing while "
              "untagged manifests are kept)";

    return fail(why, ERROR_DENIED,
                "the quota of " BYTES_FMT
                " is %llu bytes, and this request would raise the usage to %llu: %s, or ask an "
                "administrator to raise the quota (caisson quota %s)",
                BYTES_ARG(glob), (unsigned long long)quota->max_bytes, (unsigned long long)bytes,
                advice, verb_to_raise(txn));
}

static enum error refuse_tags(struct catalog_txn *txn, struct bytes glob, const struct quota *quota,
                              struct reason *why)
{
    return fail(why, ERROR_DENIED,
                "the quota of " BYTES_FMT
                " is %llu tags, and it is used up: delete tags that you do not need, or ask an "
                "administrator to raise the quota (caisson quota %s)",
                BYTES_ARG(glob), (unsigned long long)quota->max_tags, verb_to_raise(txn));
}

/* Discard the changes that settle() would store. */
static void forget_changes(struct catalog *catalog)
{
    while (catalog->usage_changes != NULL) {
        struct repository_change *change = catalog->usage_changes;

        catalog->usage_changes = change->next;
        free(change);
    }
}

void quota_forget(struct catalog *catalog)
{
    forget_changes(catalog);
    while (catalog->breaches != NULL) {
        struct quota_breach *breach = catalog->breaches;

        catalog->breaches = breach->next;
        free(breach);
    }
}

/* Store the changes from usage_add(). */
static void settle(struct catalog_txn *txn)
{
    for (const struct repository_change *change = txn->catalog->usage_changes; change != NULL;
         change = change->next) {
        change_all(txn, bytes_of(change->name, change->size), &change->sum);
    }
    forget_changes(txn->catalog);
}

/* Before QUOTA_NAMED_LEVEL, only the first exceeded quota is checked, with all its limits. From
 * LEVEL_7 on, a quota that further evictions could satisfy does not end the check: they
 * would be in vain if another one refuses. */
void quota_check(const struct command_context *context, quota_evict evict, struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    bool is_old = replays_below(txn, QUOTA_NAMED_LEVEL), is_over = false;

    settle(txn);
    for (struct quota_breach *breach = txn->catalog->breaches; breach != NULL && !is_over;
         breach = is_old ? NULL : breach->next) {
        struct bytes glob = bytes_of(breach->glob, breach->size);
        struct quota quota;
        uint64_t bytes;

        if (catalog_quota(txn, glob, &quota) != OK) {
            continue;
        }
        if (evict(context, breach, &quota)) {
            settle(txn);
            CHECK(catalog_quota(txn, glob, &quota) == OK);
        }
        bytes = breach->by_bytes || is_old ? quota.used.bytes - quota.used.unnamed : 0;
        if (bytes > quota.max_bytes) {
            outcome->error = quota_refuse_bytes(txn, glob, &quota, bytes, &outcome->why);
        } else if ((breach->by_tags || is_old) && quota.used.tags > quota.max_tags) {
            outcome->error = refuse_tags(txn, glob, &quota, &outcome->why);
        } else {
            continue;
        }
        breach->is_refused = true;
        is_over = breach->short_bytes + breach->short_tags == 0 || replays_below(txn, LEVEL_7);
    }
}

/* --- the usage of a pattern ------------------------------------------------------------------- */

void catalog_usage_of(struct catalog_txn *txn, struct bytes glob, struct usage *out)
{
    struct bytes repository;
    struct match_walk walk;
    struct quota quota;

    if (catalog_quota(txn, glob, &quota) == OK) {
        *out = quota.used;
        return;
    }
    *out = (struct usage){};
    walk = match_walk_start(txn, TABLE_USAGE, glob);
    while (match_walk_next(&walk, &repository)) {
        struct usage usage = usage_read(walk.value);

        out->bytes += usage.bytes;
        out->tags += usage.tags;
        out->unnamed += usage.unnamed;
    }
    match_walk_close(&walk);
}

/* --- quota.put: [pattern, max bytes, max tags], quota.delete: [pattern] ----------------------- */

void command_quota_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes glob, const struct quota *quota)
{
    command_begin(out, COMMAND_QUOTA_PUT, id, actor);
    pack_array(out, 3);
    pack_string(out, glob);
    pack_uint(out, quota->max_bytes);
    pack_uint(out, quota->max_tags);
}

void command_quota_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes glob)
{
    command_begin(out, COMMAND_QUOTA_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, glob);
}

bool quota_set(const struct command_context *context, struct bytes glob, struct quota *quota,
               struct outcome *outcome)
{
    if (catalog_quota(context->txn, glob, &(struct quota){}) != OK &&
        table_count(context->txn, TABLE_QUOTAS) >= QUOTAS_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED, "the limit of %d quotas is reached", QUOTAS_MAX);
        return false;
    }
    catalog_usage_of(context->txn, glob, &quota->used);
    quota_store(context->txn, glob, quota);
    return true;
}

void apply_quota_put(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct quota quota = {};
    struct bytes glob;

    unpack_array_of(body, 3);
    glob = unpack_string(body, NAME_MAX_SIZE);
    quota.max_bytes = unpack_uint(body);
    quota.max_tags = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (glob.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "a quota requires a repository pattern");
    } else if (cache_check_quota(context->txn, glob, quota.max_bytes, outcome)) {
        (void)quota_set(context, glob, &quota, outcome);
    }
}

void apply_quota_delete(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct quota quota;
    struct bytes glob;

    unpack_array_of(body, 1);
    glob = unpack_string(body, NAME_MAX_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_quota(context->txn, glob, &quota) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no quota for " BYTES_FMT,
                           BYTES_ARG(glob));
    } else if (cache_check_quota(context->txn, glob, QUOTA_NONE, outcome)) {
        (void)table_delete(context->txn, TABLE_QUOTAS, glob);
    }
}
