/* Tags: the manifest of each tag, the tags of each manifest, and the history of all. Every change
 * of a tag closes its open interval and may open the next. */

#include "store/catalog/content/tags.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/attachment_tag.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

/* TABLE_TAGS: repository, tag -> [digest, index, time_ms, actor(, date, is loose)]. */
static void tag_unpack(struct bytes value, struct tag_record *out)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, value);
    n = unpack_array(&in);
    unpack_digest(&in, &out->digest);
    out->index = unpack_uint(&in);
    out->time_ms = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->date = n > 4 ? tag_date_unpack(&in) : TAG_DATE_NONE;
    record_check(&in, TABLE_TAGS);
}

uint64_t tag_order_ms(const struct tag_record *record)
{
    return record->date.ms > 0 ? record->date.ms : record->time_ms;
}

enum error catalog_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                       struct tag_record *out)
{
    enum error error = catalog_repository_exists(txn, repository);
    struct table_key key;
    struct bytes value;

    if (error != OK) {
        return error;
    }
    if (!tag_is_valid(tag)) {
        return ERROR_MANIFEST_UNKNOWN;
    }
    key = key_of_names(repository, tag);
    if (table_get(txn, TABLE_TAGS, table_key_view(&key), &value) != OK) {
        return ERROR_MANIFEST_UNKNOWN;
    }
    tag_unpack(value, out);
    return OK;
}

static void tag_put(const struct command_context *context, const struct table_key *key,
                    const struct digest *digest, struct tag_date date)
{
    struct buffer value;

    buffer_init(&value, 512);
    pack_array(&value, date.ms > 0 ? 6 : 4);
    pack_digest(&value, digest);
    pack_uint(&value, context->index);
    pack_uint(&value, context->stamp_ms);
    pack_string(&value, context->actor);
    tag_date_pack(&value, date);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_TAGS, table_key_view(key), buffer_view(&value));
    buffer_release(&value);
}

/* TABLE_TAGS_BY_DIGEST: repository, digest, tag -> (nothing). */
static struct table_key by_digest_key(struct bytes repository, const struct digest *digest,
                                      struct bytes tag)
{
    struct table_key key = key_of_name_digest(repository, digest);

    table_key_add(&key, tag);
    return key;
}

/* TABLE_TAG_PUSHES: repository, tag -> the last time its image was pushed again with this tag. */
uint64_t catalog_tag_pushed(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                            const struct tag_record *record)
{
    struct table_key key = key_of_names(repository, tag);
    uint64_t again_ms = number_get(txn, TABLE_TAG_PUSHES, table_key_view(&key));

    return again_ms > record->time_ms ? again_ms : record->time_ms;
}

struct tag_rank catalog_tag_rank(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 const struct tag_record *record)
{
    uint64_t pushed_ms = catalog_tag_pushed(txn, repository, tag, record);

    if (record->date.ms == 0 || pushed_ms > record->time_ms) {
        return (struct tag_rank){pushed_ms, pushed_ms};
    }
    return (struct tag_rank){record->date.ms, record->date.is_loose ? pushed_ms : record->date.ms};
}

struct tag_date catalog_tag_date(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 const struct tag_record *record)
{
    struct tag_rank rank = catalog_tag_rank(txn, repository, tag, record);

    return (struct tag_date){rank.earliest_ms, rank.earliest_ms != rank.latest_ms};
}

void tag_push_note(const struct command_context *context, struct bytes repository, struct bytes tag)
{
    struct table_key key = key_of_names(repository, tag);
    struct tag_record record;

    if (!replays_below(context->txn, LEVEL_6) &&
        catalog_tag(context->txn, repository, tag, &record) == OK &&
        record.time_ms != context->stamp_ms) {
        number_put(context->txn, TABLE_TAG_PUSHES, table_key_view(&key), context->stamp_ms);
    }
}

/* --- intervals ------------------------------------------------------------------------------- */

/* TABLE_TAG_INTERVALS: repository, tag, from_ms -> [digest, from_index, from_ms, actor, promotion,
 * to_index, to_ms, actor, promotion(, date, is loose)(, holders)]. The key has the time and not the
 * index, because each command has its own time, while several may share an entry. */
static struct table_key interval_key(struct bytes repository, struct bytes tag, uint64_t from_ms)
{
    struct table_key key = key_of_names(repository, tag);

    table_key_add_uint(&key, from_ms);
    return key;
}

static void interval_unpack(struct bytes value, struct tag_interval *out)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, value);
    n = unpack_array(&in);
    unpack_digest(&in, &out->digest);
    out->from_index = unpack_uint(&in);
    out->from_ms = unpack_uint(&in);
    out->from_actor = unpack_string(&in, SIZE_MAX);
    out->from_promotion = unpack_string(&in, SIZE_MAX);
    out->to_index = unpack_uint(&in);
    out->to_ms = unpack_uint(&in);
    out->to_actor = unpack_string(&in, SIZE_MAX);
    out->to_promotion = unpack_string(&in, SIZE_MAX);
    out->date = n > 10 ? tag_date_unpack(&in) : TAG_DATE_NONE;
    out->from_holders = n == 10 || n == 12 ? unpack_bin(&in, KEY_HOLDERS_SIZE_MAX) : BYTES_NONE;
    record_check(&in, TABLE_TAG_INTERVALS);
}

static void interval_put(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                         const struct tag_interval *interval)
{
    struct table_key key = interval_key(repository, tag, interval->from_ms);
    struct buffer value;

    buffer_init(&value, 4096);
    pack_array(&value, (interval->date.ms > 0 ? 11u : 9u) + (interval->from_holders.size > 0));
    pack_digest(&value, &interval->digest);
    pack_uint(&value, interval->from_index);
    pack_uint(&value, interval->from_ms);
    pack_string(&value, interval->from_actor);
    pack_string(&value, interval->from_promotion);
    pack_uint(&value, interval->to_index);
    pack_uint(&value, interval->to_ms);
    pack_string(&value, interval->to_actor);
    pack_string(&value, interval->to_promotion);
    tag_date_pack(&value, interval->date);
    if (interval->from_holders.size > 0) {
        pack_bin(&value, interval->from_holders);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_TAG_INTERVALS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

static void interval_open(const struct command_context *context, struct bytes repository,
                          struct bytes tag, const struct digest *digest)
{
    struct tag_interval interval = {.digest = *digest,
                                    .from_index = context->index,
                                    .from_ms = context->stamp_ms,
                                    .from_actor = context->actor,
                                    .from_promotion = context->promotion,
                                    .to_actor = BYTES_LITERAL(""),
                                    .to_promotion = BYTES_LITERAL("")};

    if (context->promotion.size == 0) { /* A promotion has its own record of who asked for it. */
        interval.from_holders = key_holders_of_command(context);
    }
    interval_put(context->txn, repository, tag, &interval);
}

static void interval_close(const struct command_context *context, struct bytes repository,
                           struct bytes tag, const struct tag_record *record)
{
    struct tag_date date = catalog_tag_date(context->txn, repository, tag, record);
    struct table_key key = interval_key(repository, tag, record->time_ms);
    struct tag_interval interval;
    struct bytes value;
    enum error error = table_get(context->txn, TABLE_TAG_INTERVALS, table_key_view(&key), &value);

    CHECK(error == OK);
    interval_unpack(value, &interval);
    CHECK(interval.to_index == 0);
    interval.to_index = context->index;
    interval.to_ms = context->stamp_ms;
    interval.to_actor = context->actor;
    interval.to_promotion = context->promotion;
    if (date.ms != record->time_ms && !replays_below(context->txn, LEVEL_7)) {
        interval.date = date;
    }
    interval_put(context->txn, repository, tag, &interval);
}

void tag_forget_previous(const struct command_context *context, struct bytes repository,
                         struct bytes tag)
{
    struct tag_interval interval, last[3]; /* The current, the previous, and the one before. */
    struct table_key key;
    size_t n = 0;
    enum error error;

    INTERVAL_FOR_EACH_BACK (interval, context->txn, repository, tag, 3) {
        last[n++] = interval;
    }
    PRE(n >= 2 && last[1].to_ms == context->stamp_ms);
    if (n == 3 && last[2].to_ms == last[1].from_ms) {
        last[2].to_index = context->index;
        last[2].to_ms = context->stamp_ms;
        interval_put(context->txn, repository, tag, &last[2]);
    }
    key = interval_key(repository, tag, last[1].from_ms);
    error = table_delete(context->txn, TABLE_TAG_INTERVALS, table_key_view(&key));
    CHECK(error == OK);
}

/* Advance *place to the next interval that can be forgotten, checking at most *left. False: *place
 * is where to continue instead; size 0: there are no more. */
static bool ended_find(struct catalog_txn *txn, struct bytes prefix, uint64_t before_ms,
                       size_t *left, struct table_key *place)
{
    ROW_FOR_EACH (row, table_cursor(txn, TABLE_TAG_INTERVALS, table_key_view(place), 0)) {
        struct manifest_record manifest;
        struct tag_interval interval;

        if (!bytes_starts_with(row.key, prefix)) {
            break;
        }
        *place = key_of_name(row.key);
        if (*left == 0) {
            return false;
        }
        --*left;
        interval_unpack(row.value, &interval);
        if (interval.to_index > 0 && interval.to_ms < before_ms &&
            catalog_manifest(txn, key_take_name(&row.key), &interval.digest, &manifest) != OK) {
            return true;
        }
    }
    table_key_init(place);
    return false;
}

bool tag_intervals_forget(struct catalog_txn *txn, struct bytes prefix, uint64_t before_ms,
                          size_t max, struct table_key *from)
{
    while (ended_find(txn, prefix, before_ms, &max, from)) {
        enum error error = table_delete(txn, TABLE_TAG_INTERVALS, table_key_view(from));

        CHECK(error == OK);
    }
    return from->size == 0;
}

/* --- changes --------------------------------------------------------------------------------- */

/* Nobody waits for the tags of attachments, caches and remotes, and they would hide the others.
 * Mirrors differ: they bring releases, as to a second site. A sync records which tags it includes
 * only after it has set them, so the whole repository counts. */
static bool is_event(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    return !attachment_tag_is(tag) && !catalog_is_cache(txn, repository) &&
           (!remote_of_repository(txn, repository, NULL) || stage_overrules(txn, repository) ||
            repository_is_mirrored(txn, repository));
}

static void tag_drop_index(const struct command_context *context, struct bytes repository,
                           struct bytes tag, const struct tag_record *record)
{
    struct table_key key = by_digest_key(repository, &record->digest, tag);
    enum error error = table_delete(context->txn, TABLE_TAGS_BY_DIGEST, table_key_view(&key));

    CHECK(error == OK);
    if (catalog_count_tags(context->txn, repository, &record->digest, 1) == 0) {
        untagged_begin(context->txn, repository, &record->digest);
    }
    key = key_of_names(repository, tag);
    (void)table_delete(context->txn, TABLE_GONE_TAGS, table_key_view(&key)); /* Only for remotes. */
    newest_remove(context->txn, repository, tag, tag_order_ms(record));
    tag_expiry_clear(context->txn, repository, tag);
    tag_relist(context->txn, repository, tag);
    interval_close(context, repository, tag, record);
    (void)table_delete(context->txn, TABLE_TAG_PUSHES, table_key_view(&key));
}

void tag_set(const struct command_context *context, struct bytes repository, struct bytes tag,
             const struct digest *digest)
{
    tag_set_dated(context, repository, tag, digest, TAG_DATE_NONE);
}

void tag_set_dated(const struct command_context *context, struct bytes repository, struct bytes tag,
                   const struct digest *digest, struct tag_date date)
{
    struct manifest_record manifest;
    struct tag_record old;
    struct table_key key;
    enum error error = catalog_manifest(context->txn, repository, digest, &manifest);
    bool is_moved;

    PRE(tag_is_valid(tag));
    CHECK(error == OK); /* A tag points only at manifests of its repository. */
    is_moved = catalog_tag(context->txn, repository, tag, &old) == OK;
    if (is_moved) {
        if (digest_equal(&old.digest, digest)) {
            return;
        }
        tag_drop_index(context, repository, tag, &old);
    } else {
        usage_add(context->txn, repository, 0, 1);
    }
    key = key_of_names(repository, tag);
    date = tag_date_settle(context, date, is_moved);
    tag_put(context, &key, digest, date);
    key = by_digest_key(repository, digest, tag);
    table_put(context->txn, TABLE_TAGS_BY_DIGEST, table_key_view(&key), BYTES_NONE);
    untagged_end(context->txn, repository, digest);
    newest_add(context->txn, repository, tag, date.ms > 0 ? date.ms : context->stamp_ms);
    interval_open(context, repository, tag, digest);
    if (is_event(context->txn, repository, tag)) {
        event_log_add_tag(context, repository, tag, digest, is_moved ? &old.digest : NULL);
    }
    if (date.ms > 0) {
        repository_note_date(context->txn, repository, context->stamp_ms);
    }
}

void tag_give_date(const struct command_context *context, struct bytes repository, struct bytes tag,
                   const struct tag_record *record, uint64_t date_ms)
{
    const struct command_context then = {.txn = context->txn,
                                         .index = record->index,
                                         .stamp_ms = record->time_ms,
                                         .actor = record->actor};
    struct table_key key = key_of_names(repository, tag);

    tag_put(&then, &key, &record->digest, (struct tag_date){.ms = date_ms});
    newest_remove(context->txn, repository, tag, record->time_ms);
    newest_add(context->txn, repository, tag, date_ms);
    repository_note_date(context->txn, repository, context->stamp_ms);
}

enum error tag_clear(const struct command_context *context, struct bytes repository,
                     struct bytes tag)
{
    struct tag_record old;
    struct table_key key;
    enum error error = catalog_tag(context->txn, repository, tag, &old);

    if (error != OK) {
        return error;
    }
    tag_drop_index(context, repository, tag, &old);
    usage_add(context->txn, repository, 0, -1);
    if (is_event(context->txn, repository, tag)) {
        event_log_add_tag(context, repository, tag, NULL, &old.digest);
    }
    key = key_of_names(repository, tag);
    return table_delete(context->txn, TABLE_TAGS, table_key_view(&key));
}

bool tags_clear_of(const struct command_context *context, struct bytes repository,
                   const struct digest *digest, size_t max)
{
    struct table_key key;

    while (table_first_key(tag_of_cursor(context->txn, repository, digest), &key)) {
        struct bytes tag = table_key_view(&key);
        struct digest same;
        enum error error;

        if (max-- == 0) {
            return false;
        }
        (void)key_take_name(&tag);
        key_take_digest(&tag, &same);
        error = tag_clear(context, repository, tag);
        CHECK(error == OK);
    }
    return true;
}

void catalog_force_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                       const struct digest *digest, const struct command_context *context)
{
    PRE(txn == context->txn);
    tag_set(context, repository, tag, digest);
}

/* --- reading --------------------------------------------------------------------------------- */

struct table_cursor tag_cursor(struct catalog_txn *txn, struct bytes repository, struct bytes after)
{
    struct table_key key;

    if (!repository_name_is_valid(repository)) {
        return table_cursor_none();
    }
    key = key_of_names(repository, bytes_slice(after, 0, TAG_MAX_SIZE));
    return table_cursor_after(txn, TABLE_TAGS, table_key_view(&key), repository.size + 1);
}

struct table_cursor tag_cursor_under(struct catalog_txn *txn, struct bytes repository,
                                     struct bytes prefix)
{
    struct table_key key;

    if (!repository_name_is_valid(repository) || prefix.size > TAG_MAX_SIZE) {
        return table_cursor_none();
    }
    key = key_of_names(repository, prefix);
    return table_cursor_under(txn, TABLE_TAGS, table_key_view(&key));
}

bool tag_record_next(struct table_cursor *cursor, struct bytes *tag, struct tag_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    (void)key_take_name(&cursor->key);
    *tag = cursor->key;
    tag_unpack(cursor->value, out);
    return true;
}

struct table_cursor tag_of_cursor(struct catalog_txn *txn, struct bytes repository,
                                  const struct digest *digest)
{
    struct table_key prefix;

    if (!repository_name_is_valid(repository)) {
        return table_cursor_none();
    }
    prefix = by_digest_key(repository, digest, BYTES_NONE); /* Ends in the NUL before the tag. */
    return table_cursor_under(txn, TABLE_TAGS_BY_DIGEST, table_key_view(&prefix));
}

size_t catalog_count_tags(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, size_t max)
{
    SCOPED_CURSOR(cursor) = tag_of_cursor(txn, repository, digest);
    size_t n = 0;

    while (n < max && table_cursor_next(&cursor)) {
        n++;
    }
    return n;
}

enum error catalog_tag_interval(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                struct tag_interval *out)
{
    struct tag_record record;
    struct table_key key;
    struct bytes value;
    enum error error = catalog_tag(txn, repository, tag, &record);

    if (error != OK) {
        return error;
    }
    key = interval_key(repository, tag, record.time_ms);
    error = table_get(txn, TABLE_TAG_INTERVALS, table_key_view(&key), &value);
    CHECK(error == OK);
    interval_unpack(value, out);
    out->tag = tag;
    return OK;
}

/* Each further push of the same index by Docker 26 adds an interval
 * (store/catalog/content/index_parts.h), so the last two are not enough. */
bool tag_has_moved(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                   const struct digest *digest)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, 8) {
        if (!digest_equal(&interval.digest, digest)) {
            return true;
        }
    }
    return false;
}

bool tag_last_named(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                    const struct digest *digest, struct tag_interval *out)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, txn, repository, tag, 1000) {
        if (digest_equal(&interval.digest, digest)) {
            *out = interval;
            return true;
        }
    }
    return false;
}

/* The start of the keys of a tag's history (tag empty: of all). False: a name is invalid. */
static bool history_prefix(struct bytes repository, struct bytes tag, struct table_key *out)
{
    if (!repository_name_is_valid(repository) || (tag.size > 0 && !tag_is_valid(tag))) {
        return false;
    }
    *out = key_of_names(repository, tag);
    if (tag.size > 0) {
        table_key_add(out, BYTES_NONE);
    }
    return true;
}

struct bytes tag_interval_read(struct bytes key, struct bytes value, struct tag_interval *out)
{
    struct bytes repository = key_take_name(&key);

    out->tag = key_take_name(&key);
    interval_unpack(value, out);
    return repository;
}

struct table_cursor tag_interval_cursor(struct catalog_txn *txn, struct bytes repository,
                                        struct bytes tag)
{
    struct table_key prefix;

    return history_prefix(repository, tag, &prefix)
               ? table_cursor_under(txn, TABLE_TAG_INTERVALS, table_key_view(&prefix))
               : table_cursor_none();
}

struct table_cursor tag_interval_cursor_after(struct catalog_txn *txn, struct bytes repository,
                                              struct bytes after)
{
    struct table_key from;

    if (!repository_name_is_valid(repository)) {
        return table_cursor_none();
    }
    from = key_of_names(repository, bytes_slice(after, 0, TAG_MAX_SIZE));
    from.data[from.size++] = 1; /* After the NUL that ends the tag in the keys of its history. */
    return table_cursor(txn, TABLE_TAG_INTERVALS, table_key_view(&from), repository.size + 1);
}

bool tag_interval_next(struct table_cursor *cursor, struct tag_interval *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    (void)tag_interval_read(cursor->key, cursor->value, out);
    return true;
}

struct bytes catalog_next_with_history(struct catalog_txn *txn, struct bytes last)
{
    struct table_key from = key_of_name(bytes_slice(last, 0, NAME_MAX_SIZE));

    from.data[from.size++] = 1; /* After the NUL that ends last in the keys of its history. */
    ROW_FOR_EACH (row, table_cursor(txn, TABLE_TAG_INTERVALS, table_key_view(&from), 0)) {
        return key_take_name(&row.key);
    }
    return BYTES_NONE;
}

struct history_walk history_walk(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 size_t max)
{
    struct history_walk walk = {.cursor = table_cursor_none(), .max = max};
    struct table_key prefix;

    if (history_prefix(repository, tag, &prefix)) {
        walk.cursor = table_cursor_back_under(txn, TABLE_TAG_INTERVALS, table_key_view(&prefix));
    }
    return walk;
}

struct history_walk history_walk_before(struct catalog_txn *txn, struct bytes repository,
                                        struct bytes before)
{
    struct history_walk walk = history_walk(txn, repository, BYTES_NONE, 1);

    if (before.size > 0 && repository_name_is_valid(repository)) {
        struct table_key key = key_of_names(repository, bytes_slice(before, 0, TAG_MAX_SIZE));

        walk.cursor =
            table_cursor_back(txn, TABLE_TAG_INTERVALS, table_key_view(&key), repository.size + 1);
    }
    return walk;
}

bool history_walk_next(struct history_walk *walk, struct tag_interval *out)
{
    struct table_cursor *cursor = &walk->cursor;

    while (table_cursor_next(cursor)) {
        struct bytes head = bytes_slice(cursor->key, 0, cursor->key.size - KEY_NUMBER_SIZE);

        if (!bytes_equal(head, table_key_view(&walk->head))) {
            walk->head = key_of_name(head);
            walk->n = 0;
        }
        if (walk->n++ < walk->max) {
            (void)tag_interval_read(cursor->key, cursor->value, out);
            return true;
        }
        /* Jump over the tag's older intervals. */
        table_cursor_close(cursor);
        *cursor = table_cursor_back(cursor->txn, TABLE_TAG_INTERVALS, table_key_view(&walk->head),
                                    cursor->prefix_size);
    }
    return false;
}

void history_walk_close(struct history_walk *walk)
{
    table_cursor_close(&walk->cursor);
}
