#include "store/catalog/table_walk.h"

#include "base/assert.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/table_file.h"

#include <string.h>

#define NOT_FOUND_BY_KEY "has a record that its key does not find"

struct table_walk table_walk(struct catalog_txn *txn)
{
    return (struct table_walk){.txn = txn,
                               .row = table_cursor_under(txn, (enum table)0, BYTES_NONE),
                               .page_mask = ~(uintptr_t)(table_file_page_size(txn->file) - 1)};
}

static bool is_found(const struct table_walk *walk, struct bytes key)
{
    struct bytes value;

    return key.size == 0 || table_get(walk->txn, walk->table, key, &value) == OK;
}

/* previous is empty for the first record of a table. */
static const char *judge_key(const struct table_walk *walk, struct bytes previous, struct bytes key)
{
    if (key.size == 0 || key.size > TABLE_KEY_MAX || bytes_compare(previous, key) >= 0) {
        return "has a key that is malformed or out of order";
    }
    /* A cursor does not read the keys in the inner pages of the tree, which guide lookups. The keys
     * that lead to one leaf page form a range, so it is enough to look up its first and last. */
    if ((((uintptr_t)previous.data ^ (uintptr_t)key.data) & walk->page_mask) != 0 &&
        !(is_found(walk, previous) && is_found(walk, key))) {
        return NOT_FOUND_BY_KEY;
    }
    return NULL;
}

static const char *judge_end(const struct table_walk *walk, struct bytes last)
{
    if (walk->n_in_table != table_count(walk->txn, walk->table)) {
        return "has the wrong number of records";
    }
    return is_found(walk, last) ? NULL : NOT_FOUND_BY_KEY;
}

bool table_walk_next(struct table_walk *walk)
{
    while (walk->table < TABLE_N && walk->damage == NULL) {
        struct bytes previous = walk->n_in_table > 0 ? walk->row.key : BYTES_NONE;
        bool has_row = table_cursor_next(&walk->row);

        walk->damage = has_row ? judge_key(walk, previous, walk->row.key)
                               : judge_end(walk, previous);
        if (walk->damage != NULL) {
            return false;
        }
        if (has_row) {
            state_hash_add(walk->hash, walk->table, walk->row.key, walk->row.value);
            walk->n++;
            walk->n_in_table++;
            return true;
        }
        table_cursor_close(&walk->row);
        walk->n_in_table = 0;
        if (++walk->table < TABLE_N) {
            walk->row = table_cursor_under(walk->txn, walk->table, BYTES_NONE);
        }
    }
    return false;
}

enum error table_walk_result(const struct table_walk *walk, struct reason *why)
{
    const char *directory = walk->txn->file->directory;

    if (walk->damage != NULL) {
        return fail(why, ERROR_CORRUPT, "the metadata database in %s is damaged: its table %s %s",
                    directory, table_name(walk->table), walk->damage);
    }
    PRE(walk->table == TABLE_N);
    if (memcmp(walk->hash, walk->txn->hash, sizeof walk->hash) != 0) {
        return fail(
            why, ERROR_CORRUPT,
            "the metadata database in %s is damaged: its records do not match its state hash",
            directory);
    }
    __atomic_add_fetch(&walk->txn->catalog->n_verified, 1, __ATOMIC_RELAXED);
    return OK;
}

void table_walk_require_intact(const struct table_walk *walk)
{
    struct reason why;

    if (table_walk_result(walk, &why) != OK) {
        fail_stop("%s. The next start rebuilds it from the last snapshot and the log. If this "
                  "happens again, test the machine's disk and memory",
                  why.text);
    }
}

void table_walk_close(struct table_walk *walk)
{
    table_cursor_close(&walk->row);
}

enum error table_walk_all(struct catalog_txn *txn, struct reason *why)
{
    struct table_walk walk = table_walk(txn);

    while (table_walk_next(&walk)) {
    }
    table_walk_close(&walk);
    return table_walk_result(&walk, why);
}

uint64_t table_walks_passed(struct catalog *catalog)
{
    return __atomic_load_n(&catalog->n_verified, __ATOMIC_RELAXED);
}
