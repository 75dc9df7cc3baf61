#include "promotion/releases/list_changes.h"

#include "base/assert.h"
#include "base/pack.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/release_list.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"

/* TABLE_RELEASE_LISTS: repository, time ->
 *   [index, promotion, preview index, is follow-up, time of the change before,
 *    [is incomplete, [[digest, version, has successor, requested, entered, restored], ...],
 *     [[tag, digest, is major], ...], head]]
 * The head is missing if there is none, and below LEVEL_12.
 * The key has the time and not the index, because several commands may share an index. */

constexpr size_t RECORD_MAX = 64 * 1024;

static struct table_key change_key_of(struct bytes repository, uint64_t time_ms)
{
    struct table_key key = key_of_name(repository);

    table_key_add_uint(&key, time_ms);
    return key;
}

static void unpack_change(struct bytes key, struct bytes value, struct list_change *out)
{
    struct unpacker in;

    out->time_ms = key_number(key, key.size - KEY_NUMBER_SIZE);
    unpack_start(&in, value);
    unpack_array_of(&in, 6);
    out->index = unpack_uint(&in);
    out->promotion = unpack_string(&in, PROMOTION_ID_SIZE);
    out->preview_index = unpack_uint(&in);
    out->is_follow_up = unpack_bool(&in);
    out->previous_ms = unpack_uint(&in);
    out->list = unpack_raw(&in);
    record_check(&in, TABLE_RELEASE_LISTS);
}

struct table_cursor list_change_cursor(struct catalog_txn *txn, struct bytes repository,
                                       uint64_t until_ms)
{
    struct table_key key;

    if (!repository_name_is_valid(repository)) {
        return table_cursor_none();
    }
    key = change_key_of(repository, until_ms < UINT64_MAX ? until_ms + 1 : until_ms);
    return table_cursor_back(txn, TABLE_RELEASE_LISTS, table_key_view(&key), repository.size + 1);
}

bool list_change_next(struct table_cursor *cursor, struct list_change *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    unpack_change(cursor->key, cursor->value, out);
    return true;
}

static bool find_next(struct catalog_txn *txn, struct bytes repository, uint64_t after_ms,
                      struct list_change *out)
{
    struct table_key key = change_key_of(repository, after_ms);
    SCOPED_CURSOR(cursor) =
        table_cursor_after(txn, TABLE_RELEASE_LISTS, table_key_view(&key), repository.size + 1);

    return list_change_next(&cursor, out);
}

bool list_change_find(struct catalog_txn *txn, struct bytes repository,
                      const struct environment_instant *instant, struct list_change *out)
{
    bool is_by_time = !instant->is_now && instant->time_ms > 0;
    struct list_change change, next;

    LIST_CHANGE_FOR_EACH_BACK (change, txn, repository,
                               is_by_time ? instant->time_ms : UINT64_MAX) {
        if (environment_has_reached(instant, change.time_ms, change.index)) {
            *out = change;
            return instant->is_now || !find_next(txn, repository, change.time_ms, &next) ||
                   next.previous_ms == change.time_ms;
        }
    }
    return false;
}

void list_change_read(const struct list_change *change, struct release_list *out)
{
    struct unpacker in;
    size_t n_fields;

    unpack_start(&in, change->list);
    n_fields = unpack_array(&in);
    out->is_incomplete = unpack_bool(&in);
    out->n = unpack_array(&in);
    CHECK(out->n <= RELEASES_MAX);
    for (struct release *release = out->releases; release < out->releases + out->n; release++) {
        unpack_array_of(&in, 6);
        unpack_digest(&in, &release->digest);
        tag_copy(release->version, unpack_string(&in, TAG_MAX_SIZE));
        release->has_successor = unpack_bool(&in);
        release->requested_ms = unpack_uint(&in);
        release->entered_ms = unpack_uint(&in);
        release->restored_ms = unpack_uint(&in);
    }
    out->n_channels = unpack_array(&in);
    CHECK(out->n_channels <= RELEASE_CHANNELS_MAX);
    for (size_t i = 0; i < out->n_channels; i++) {
        unpack_array_of(&in, 3);
        tag_copy(out->channels[i].tag, unpack_string(&in, TAG_MAX_SIZE));
        unpack_digest(&in, &out->channels[i].digest);
        out->channels[i].is_major = unpack_bool(&in);
    }
    out->head = (struct digest){};
    if (n_fields > 3) {
        unpack_digest(&in, &out->head);
    }
    record_check(&in, TABLE_RELEASE_LISTS);
}

static void pack_list(struct buffer *out, const struct release_list *list)
{
    pack_array(out, list->head.algorithm != 0 ? 4 : 3);
    pack_bool(out, list->is_incomplete);
    pack_array(out, list->n);
    for (const struct release *release = list->releases; release < list->releases + list->n;
         release++) {
        pack_array(out, 6);
        pack_digest(out, &release->digest);
        pack_text(out, release->version);
        pack_bool(out, release->has_successor);
        pack_uint(out, release->requested_ms);
        pack_uint(out, release->entered_ms);
        pack_uint(out, release->restored_ms);
    }
    pack_array(out, list->n_channels);
    for (size_t i = 0; i < list->n_channels; i++) {
        pack_array(out, 3);
        pack_text(out, list->channels[i].tag);
        pack_digest(out, &list->channels[i].digest);
        pack_bool(out, list->channels[i].is_major);
    }
    if (list->head.algorithm != 0) {
        pack_digest(out, &list->head);
    }
}

void list_change_store(const struct command_context *context, struct bytes repository,
                       const struct release_list *list, uint64_t preview_index, bool is_follow_up)
{
    struct table_key key = change_key_of(repository, context->stamp_ms);
    struct list_change previous = {.time_ms = 0};
    struct buffer value;

    (void)list_change_find(context->txn, repository, &ENVIRONMENT_NOW, &previous);
    PRE(previous.time_ms < context->stamp_ms);
    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 6);
    pack_uint(&value, context->index);
    pack_string(&value, context->promotion);
    pack_uint(&value, preview_index);
    pack_bool(&value, is_follow_up);
    pack_uint(&value, previous.time_ms);
    pack_list(&value, list);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_RELEASE_LISTS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

bool list_change_may_be_pruned(struct catalog_txn *txn, struct bytes key, struct bytes value,
                               uint64_t before_ms)
{
    struct list_change change, next;
    enum promotion_kind kind;

    unpack_change(key, value, &change);
    return change.time_ms < before_ms && promotion_read_kind(txn, change.promotion, &kind) != OK &&
           find_next(txn, key_take_name(&key), change.time_ms, &next);
}
