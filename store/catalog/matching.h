#ifndef STORE_CATALOG_MATCHING_H
#define STORE_CATALOG_MATCHING_H

#include "base/bytes.h"
#include "store/catalog/name_index.h"
#include "store/catalog/table.h"

#include <stddef.h>

/* Loops over the repositories that a glob matches, and over the globs that match a repository
 * (store/catalog/name.h). They skip what cannot match, so use them instead of a loop over a whole
 * table. The rules for loops in store/catalog/table.h apply. */

/* The part of the glob before its first star, or all of it. Every match begins with it. */
struct bytes repository_glob_prefix(struct bytes glob);
/* Returns false if no name can match both globs. It compares only their fixed prefixes and
 * suffixes, so true is no proof of an overlap. */
bool repository_globs_may_meet(struct bytes a, struct bytes b);

/* --- the repositories of a glob --------------------------------------------------------------- */

/* The names of the repositories that match, in bytewise order. name is a struct bytes. Only names
 * with the glob's fixed prefix are read. In a bundle of many changes, an index also spares globs
 * without a prefix from reading all names. */
#define REPOSITORY_FOR_EACH_MATCH(name, txn, glob)                                                 \
    WALK_FOR_EACH (name, match_walk, match_walk_start(txn, TABLE_REPOSITORIES, glob))

/* The same for TABLE_REPOSITORIES or TABLE_USAGE, for callers that need the values. Close it with
 * match_walk_close(). The glob is borrowed. */
struct match_walk {
    struct bytes value; /* The current row's value. */
    size_t n_read;      /* The names that were compared with the glob so far. */
    /* Private. */
    struct table_cursor cursor;
    struct bytes glob;
    struct name_candidates candidates;
    struct table_index *shared; /* NULL outside a bundle. */
    bool is_indexed, is_exact;
};

struct match_walk match_walk_start(struct catalog_txn *txn, enum table table, struct bytes glob);
bool match_walk_next(struct match_walk *walk, struct bytes *name);
void match_walk_close(struct match_walk *walk);

/* --- the globs of a repository ---------------------------------------------------------------- */

/* For a table whose keys are globs: the rows that match the repository, in the order of their keys.
 * It starts after the key `after`, which may be empty. Declares row, a struct table_cursor. */
/* NOLINTBEGIN(bugprone-macro-parentheses): row is a name to declare. */
#define GLOB_ROW_FOR_EACH(row, txn, table, repository, after)                                      \
    for (SCOPED_CURSOR(row) = table_cursor_after(txn, table, after, 0);                            \
         glob_row_next(&row, repository);)
/* NOLINTEND(bugprone-macro-parentheses) */
bool glob_row_next(struct table_cursor *cursor, struct bytes repository);

#endif
