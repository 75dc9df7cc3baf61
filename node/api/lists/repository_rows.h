#ifndef NODE_API_LISTS_REPOSITORY_ROWS_H
#define NODE_API_LISTS_REPOSITORY_ROWS_H

#include "base/bytes.h"
#include "store/catalog/content/newest.h"

/* The rows of a list of repositories: gathered into folders, and sorted by a column. */

/* Names ascend; all others begin with the largest. */
enum repository_column {
    COLUMN_NAME,
    COLUMN_PUSHED,
    COLUMN_BYTES,
    COLUMN_TAGS,
    COLUMN_PULLS,
    COLUMN_PULLED,
    REPOSITORY_COLUMNS
};

/* A repository, or a folder. Names are borrowed. */
struct repository_row {
    struct bytes name;     /* A folder's name ends with '/'. */
    struct bytes common;   /* For a folder, the deepest folder that holds all its repositories. */
    uint64_t repositories; /* In a folder, at any depth; 0: this is a repository. */
    uint64_t values[REPOSITORY_COLUMNS]; /* Times are in ms; 0: never. */
};

/* Starts as zeros. */
struct repository_rows {
    struct repository_row *all;
    size_t n, capacity;
};

struct repository_order {
    enum repository_column column;
    bool is_reversed;
};

void repository_rows_add(struct repository_rows *rows, const struct repository_row *row);
/* Replace the repositories that have a '/' after their first `depth` bytes, which all share, by
 * their folders, with the sums of amounts and the latest of times. */
void repository_rows_fold(struct repository_rows *rows, size_t depth);
/* Sort them, folders first, and drop those up to a place, whose time is the value in the column. A
 * place without a name is the start. */
void repository_rows_sort(struct repository_rows *rows, struct repository_order order,
                          const struct newest_place *after);
void repository_rows_release(struct repository_rows *rows);

#endif
