#include "store/catalog/matching.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/bundle_memory.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/name.h"
#include "store/catalog/name_index.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

/* Making an index takes about as long as this many walks over the whole table. */
constexpr unsigned WALKS_FOR_INDEX = 4;
/* Looking up one row takes about as long as this many steps of a cursor. */
constexpr unsigned STEPS_FOR_LOOKUP = 4;

struct bytes repository_glob_prefix(struct bytes glob)
{
    ptrdiff_t star = bytes_find(glob, '*');

    return star < 0 ? glob : bytes_slice(glob, 0, (size_t)star);
}

bool repository_globs_may_meet(struct bytes a, struct bytes b)
{
    size_t n = a.size < b.size ? a.size : b.size;

    for (size_t i = 0; i < n && a.data[i] != '*' && b.data[i] != '*'; i++) {
        if (a.data[i] != b.data[i]) {
            return false;
        }
    }
    for (size_t i = 1; i <= n && a.data[a.size - i] != '*' && b.data[b.size - i] != '*'; i++) {
        if (a.data[a.size - i] != b.data[b.size - i]) {
            return false;
        }
    }
    return true;
}

/* --- the index of a bundle -------------------------------------------------------------------- */

struct table_index {
    struct name_index *names; /* NULL until it is worth making. */
    uint64_t n_read;          /* Rows that walks have read without it. */
    size_t undo_size; /* The bundle's changes up to here have added no name that it lacks. */
};

static void table_index_release(void *memory)
{
    name_index_free(((struct table_index *)memory)->names);
}

static const struct bundle_memory_kind of_repositories = {sizeof(struct table_index),
                                                          table_index_release};
static const struct bundle_memory_kind of_usage = {sizeof(struct table_index), table_index_release};

static bool has_new_rows(const struct undo *undo, enum table table, size_t since)
{
    struct undo_change change;

    for (size_t end = undo->changes.size; end > since && undo_change_at(undo, end, &change);
         end = change.start) {
        if (change.table == table && !change.existed) {
            return true;
        }
    }
    return false;
}

/* Deleted and changed rows do not outdate the index, because each match is looked up. */
static void table_index_update(struct table_index *index, struct catalog_txn *txn, enum table table)
{
    const struct undo *undo = &txn->catalog->undo;

    if (index->names != NULL && has_new_rows(undo, table, index->undo_size)) {
        name_index_free(index->names);
        *index = (struct table_index){.names = NULL};
    }
    if (index->names == NULL && index->n_read > WALKS_FOR_INDEX * table_count(txn, table)) {
        index->names = name_index_make(txn, table);
    }
    index->undo_size = undo->changes.size;
}

/* --- the repositories of a glob --------------------------------------------------------------- */

struct match_walk match_walk_start(struct catalog_txn *txn, enum table table, struct bytes glob)
{
    struct bytes prefix = repository_glob_prefix(glob);
    struct match_walk walk = {
        .cursor = table_cursor_none(), .glob = glob, .is_exact = prefix.size == glob.size};

    PRE(table == TABLE_REPOSITORIES || table == TABLE_USAGE);
    if (prefix.size > NAME_MAX_SIZE) {
        return walk;
    }
    walk.cursor = table_cursor_under(txn, table, prefix);
    walk.shared = bundle_memory(txn, table == TABLE_USAGE ? &of_usage : &of_repositories);
    if (walk.shared != NULL && !walk.is_exact) {
        table_index_update(walk.shared, txn, table);
        walk.is_indexed = walk.shared->names != NULL &&
                          name_index_find(walk.shared->names, glob, &walk.candidates) &&
                          walk.candidates.n * STEPS_FOR_LOOKUP < table_count(txn, table);
    }
    return walk;
}

static bool next_of_index(struct match_walk *walk, struct bytes *name)
{
    while (name_candidates_next(&walk->candidates, name)) {
        walk->n_read++;
        if (repository_glob_match(walk->glob, *name) &&
            table_get(walk->cursor.txn, walk->cursor.table, *name, &walk->value) == OK) {
            return true;
        }
    }
    return false;
}

bool match_walk_next(struct match_walk *walk, struct bytes *name)
{
    if (walk->is_indexed) {
        return next_of_index(walk, name);
    }
    /* Without a star, only the first name can be equal. */
    while ((!walk->is_exact || walk->n_read == 0) && table_cursor_next(&walk->cursor)) {
        walk->n_read++;
        if (repository_glob_match(walk->glob, walk->cursor.key)) {
            *name = walk->cursor.key;
            walk->value = walk->cursor.value;
            return true;
        }
    }
    return false;
}

void match_walk_close(struct match_walk *walk)
{
    if (walk->shared != NULL && !walk->is_indexed) {
        walk->shared->n_read += walk->n_read;
    }
    table_cursor_close(&walk->cursor);
}

/* --- the globs of a repository ---------------------------------------------------------------- */

/* A star sorts before every character of a name. So if a key differs from the name in a plain
 * character, no later key can match until one has the name's own character in that place. */
bool glob_row_next(struct table_cursor *cursor, struct bytes repository)
{
    while (table_cursor_next(cursor)) {
        struct bytes glob = cursor->key;
        size_t i = 0;

        while (i < glob.size && i < repository.size && glob.data[i] > '*' &&
               glob.data[i] == repository.data[i]) {
            i++;
        }
        if (i == glob.size || glob.data[i] <= '*') {
            if (repository_glob_match(glob, repository)) {
                return true;
            }
        } else if (i == repository.size || glob.data[i] > repository.data[i]) {
            return false;
        } else {
            table_cursor_close(cursor);
            *cursor =
                table_cursor(cursor->txn, cursor->table, bytes_slice(repository, 0, i + 1), 0);
        }
    }
    return false;
}
