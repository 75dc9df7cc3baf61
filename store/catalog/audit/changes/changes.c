#include "store/catalog/audit/changes/changes.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <string.h>

/* The catalog records every change of a command, to be able to undo it (store/catalog/undo.h). The
 * audit trail is made from these records, so that no command can forget it. Its records are
 * replicated state: changing their texts needs a new feature level. */

constexpr unsigned OBJECT_MAX = 1024;

static bool changes_settings(enum command_kind kind)
{
    return kind == COMMAND_QUOTA_PUT || kind == COMMAND_QUOTA_DELETE ||
           kind == COMMAND_COLLECTION_PUT || kind == COMMAND_UNTAGGED_LIFETIME_PUT ||
           kind == COMMAND_UNTAGGED_LIFETIME_DELETE || kind == COMMAND_CACHE_PUT ||
           kind == COMMAND_CACHE_DELETE || kind == COMMAND_HISTORY_LIFETIMES_PUT;
}

static bool is_audited(const struct undo_change *change, enum command_kind kind)
{
    const struct audited *table = &audited_tables[change->table];

    /* The records of the two sites say all that a switch-over changes in those of the members. */
    if (kind == COMMAND_SITE_SWITCH_OVER && change->table == TABLE_MEMBERS) {
        return false;
    }
    return table->show != NULL && (change->existed || table->added != NULL) &&
           (!table->has_sums || changes_settings(kind)) &&
           kind != COMMAND_REPOSITORY_RENAME; /* It has one record for everything that moves. */
}

static bool is_content(enum table table)
{
    return table == TABLE_REPOSITORIES || table == TABLE_REPOSITORY_MANIFESTS ||
           table == TABLE_TAGS || table == TABLE_LINKS;
}

static bool is_deletion(enum command_kind kind)
{
    return kind == COMMAND_MANIFEST_DELETE || kind == COMMAND_TAG_DELETE ||
           kind == COMMAND_BLOB_UNLINK || kind == COMMAND_REPOSITORY_DELETE;
}

/* Is this an automatic removal from a remote or a cache? An eviction has one record for everything
 * it removed (store/catalog/cached/evictions.c), and so does the removal of a remote. */
static bool is_cached(struct catalog_txn *txn, const struct undo_change *change,
                      enum command_kind kind)
{
    ptrdiff_t end = bytes_find(change->key, '\0');
    struct bytes repository = end < 0 ? change->key : bytes_slice(change->key, 0, (size_t)end);

    if (kind == COMMAND_REMOTE_DELETE) {
        return change->table != TABLE_REMOTES;
    }
    return kind != COMMAND_REMOTE_DROP && is_content(change->table) &&
           (remote_of_repository(txn, repository, NULL) ||
            (!is_deletion(kind) && catalog_is_cache(txn, repository)));
}

/* ends: the ends of the undo records to report, newest first. */
static size_t end_at(const struct buffer *ends, size_t i)
{
    size_t end;

    memcpy(&end, ends->data + i * sizeof end, sizeof end);
    return end;
}

/* Has the same command changed this record before? Then the earlier undo record has the original
 * value. For content only removals are reported, and each happens once. */
static bool is_repeated(const struct undo *undo, const struct buffer *ends, size_t i,
                        const struct undo_change *change)
{
    struct undo_change earlier;

    if (audited_tables[change->table].added == NULL) {
        return false;
    }
    for (size_t j = i + 1; j < ends->size / sizeof(size_t); j++) {
        (void)undo_change_at(undo, end_at(ends, j), &earlier);
        if (earlier.table == change->table && bytes_equal(earlier.key, change->key)) {
            return true;
        }
    }
    return false;
}

/* The end of a tag also goes when the tag does, or moves: only a removal by request is reported. */
static const char *removal_kind(struct catalog_txn *txn, enum table table,
                                enum command_kind command)
{
    return table == TABLE_TAG_ENDS && command == COMMAND_TAG_EXPIRE && !replays_below(txn, LEVEL_7)
               ? "tag-end.removed"
               : audited_tables[table].removed;
}

static void record_change(const struct command_context *context, const struct undo_change *change,
                          enum command_kind command)
{
    const struct audited *table = &audited_tables[change->table];
    struct shown before = {.txn = context->txn}, after = {.txn = context->txn};
    struct bytes value = BYTES_NONE;
    bool exists = table_get(context->txn, change->table, change->key, &value) == OK;
    const char *kind = !exists           ? removal_kind(context->txn, change->table, command)
                       : change->existed ? table->changed
                                         : table->added;

    if (kind == NULL || (!exists && !change->existed)) {
        return;
    }
    buffer_init(&before.object, OBJECT_MAX);
    buffer_init(&after.object, OBJECT_MAX);
    if (change->existed) {
        table->show(&before, change->key, change->old, value);
    }
    if (exists) {
        table->show(&after, change->key, value, change->old);
    }
    if (record_show_implied(context->txn, change, command, &before.fields, &after.fields)) {
        kind = table->changed;
    }
    /* Without fields in either, the change is not for the trail. */
    if ((before.fields != NULL || after.fields != NULL) &&
        !json_equal(before.fields, after.fields)) {
        audit_append_change(context, kind, buffer_view(exists ? &after.object : &before.object),
                            before.fields, after.fields);
    }
    json_decref(before.fields);
    json_decref(after.fields);
    buffer_release(&before.object);
    buffer_release(&after.object);
}

/* One record for everything that a collection removes from repositories: {"dev/web": [digest,
 * ...]}. */
static void record_collected(const struct command_context *context, const struct undo *undo,
                             const struct buffer *ends)
{
    json_t *repositories = json_object();
    struct undo_change change;
    struct buffer text;

    buffer_init(&text, OBJECT_MAX);
    for (size_t i = ends->size / sizeof(size_t); i > 0; i--) {
        struct bytes digest, repository;
        json_t *list;

        (void)undo_change_at(undo, end_at(ends, i - 1), &change);
        if (change.table != TABLE_LINKS) {
            continue;
        }
        repository = record_key_split(change.key, &digest);
        list = json_object_getn(repositories, (const char *)repository.data, repository.size);
        if (list == NULL) {
            list = json_array();
            json_object_setn_new(repositories, (const char *)repository.data, repository.size,
                                 list);
        }
        buffer_clear(&text);
        record_digest_print(&text, digest);
        json_array_append_new(list, record_text(buffer_view(&text)));
    }
    if (json_object_size(repositories) > 0) {
        audit_append_change(context, "blobs.collected", BYTES_LITERAL("blobs"), repositories, NULL);
    }
    buffer_release(&text);
    json_decref(repositories);
}

void audit_changes(const struct command_context *context, enum command_kind kind)
{
    if (kind != COMMAND_SETTINGS_BUNDLE) { /* Each command in it has written its own. */
        audit_changes_since(context, kind, 0);
    }
}

void audit_changes_since(const struct command_context *context, enum command_kind kind,
                         size_t start)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct undo_change change;
    struct buffer ends;
    size_t end, i;

    buffer_init(&ends, undo->changes.size + 1); /* A command may change nothing. */
    for (end = undo->changes.size; end > start && undo_change_at(undo, end, &change);
         end = change.start) {
        if (is_audited(&change, kind) && !is_cached(context->txn, &change, kind)) {
            buffer_append(&ends, bytes_of(&end, sizeof end));
        }
    }
    if (ends.size > 0 && !replays_below(context->txn, LEVEL_3)) {
        if (kind == COMMAND_COLLECT) {
            record_collected(context, undo, &ends);
        }
        for (i = ends.size / sizeof end; i > 0; i--) {
            (void)undo_change_at(undo, end_at(&ends, i - 1), &change);
            if ((kind != COMMAND_COLLECT || change.table != TABLE_LINKS) &&
                !is_repeated(undo, &ends, i - 1, &change)) {
                record_change(context, &change, kind);
            }
        }
    }
    buffer_release(&ends);
}
