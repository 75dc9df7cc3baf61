#include "node/api/lists/repository_rows.h"

#include "base/bytes.h"
#include "base/grow.h"
#include "store/catalog/content/newest.h"

#include <stdlib.h>

void repository_rows_add(struct repository_rows *rows, const struct repository_row *row)
{
    rows->all = array_grow(rows->all, rows->n, &rows->capacity, sizeof *rows->all);
    rows->all[rows->n++] = *row;
}

void repository_rows_release(struct repository_rows *rows)
{
    free(rows->all);
    *rows = (struct repository_rows){};
}

/* --- order ------------------------------------------------------------------------------------ */

static int compare(const void *left, const void *right, void *data)
{
    const struct repository_row *a = left, *b = right;
    const struct repository_order *order = data;
    uint64_t of_a = a->values[order->column], of_b = b->values[order->column];
    int result;

    if ((a->repositories > 0) != (b->repositories > 0)) {
        return a->repositories > 0 ? -1 : 1;
    }
    result = of_a != of_b ? (of_a > of_b ? -1 : 1) : bytes_compare(a->name, b->name);
    return order->is_reversed ? -result : result;
}

static void sort(struct repository_rows *rows, struct repository_order order)
{
    if (rows->n > 1) {
        qsort_r(rows->all, rows->n, sizeof *rows->all, compare, &order);
    }
}

void repository_rows_sort(struct repository_rows *rows, struct repository_order order,
                          const struct newest_place *after)
{
    struct repository_row last = {.name = after->name,
                                  .repositories = bytes_ends_with(after->name, BYTES_LITERAL("/"))};
    size_t n = 0;

    last.values[order.column] = after->since_ms;
    for (size_t i = 0; i < rows->n; i++) {
        if (last.name.size == 0 || compare(&rows->all[i], &last, &order) > 0) {
            rows->all[n++] = rows->all[i];
        }
    }
    rows->n = n;
    sort(rows, order);
}

/* --- folders ---------------------------------------------------------------------------------- */

/* The deepest folder that both names are in, with its '/'. */
static struct bytes shared_folder(struct bytes a, struct bytes b)
{
    size_t size = 0;

    for (size_t i = 0; i < a.size && i < b.size && a.data[i] == b.data[i]; i++) {
        size = a.data[i] == '/' ? i + 1 : size;
    }
    return bytes_slice(a, 0, size);
}

static void add_to_folder(struct repository_row *folder, const struct repository_row *row)
{
    folder->common = shared_folder(folder->common, row->name);
    folder->repositories++;
    for (int column = 0; column < REPOSITORY_COLUMNS; column++) {
        if (column != COLUMN_PUSHED && column != COLUMN_PULLED) {
            folder->values[column] += row->values[column];
        } else if (row->values[column] > folder->values[column]) {
            folder->values[column] = row->values[column];
        }
    }
}

void repository_rows_fold(struct repository_rows *rows, size_t depth)
{
    size_t n = 0;

    sort(rows, (struct repository_order){COLUMN_NAME, false}); /* Now a folder is in one piece. */
    for (size_t i = 0; i < rows->n; i++) {
        struct repository_row row = rows->all[i];
        ptrdiff_t slash = bytes_find(bytes_slice(row.name, depth, row.name.size), '/');
        struct bytes folder = bytes_slice(row.name, 0, depth + (size_t)(slash + 1));

        if (slash < 0) {
            rows->all[n++] = row;
            continue;
        }
        if (n == 0 || !bytes_equal(rows->all[n - 1].name, folder)) {
            rows->all[n++] = (struct repository_row){.name = folder, .common = row.name};
        }
        add_to_folder(&rows->all[n - 1], &row);
    }
    rows->n = n;
}
