#ifndef CLI_TABLE_H
#define CLI_TABLE_H

#include <jansson.h>
#include <stddef.h>

/* Aligned columns on stdout. Other users write names and comments, so
 * bytes that could control a terminal are shown as '?'.
 *
 * At a terminal a table hides columns to fit the width (cli/table_layout.h), marks times as UTC,
 * and reports on stderr if it has no rows. In a pipe, and with -o wide, each row is one line with
 * all columns. -q prints the first column without its heading. */

constexpr int CLI_COLUMNS_MAX = 12;

struct cli_table {
    /* Private. */
    char **cells;
    size_t n_cells, capacity, columns;
    bool has_headings;
    bool is_minor[CLI_COLUMNS_MAX], hides_unknown[CLI_COLUMNS_MAX];
};

/* --- lists of JSON objects, by a description of the columns ----------------------------------- */

/* Descriptions end with a row of zeros. */
struct cli_column {
    const char *heading;
    const char *key; /* The member of each object; NULL: the whole object. */
    /* Adds exactly one cell for the value, which is NULL if it is missing. NULL: it is a text. */
    void (*cell)(struct cli_table *table, const json_t *value);
    const char *in;     /* The key belongs to this member of the object. */
    const char *absent; /* Shown if the value is missing or null. */
    const char *blank;  /* Shown instead of an empty cell. */
    bool is_minor;      /* A terminal that is too narrow drops it first, from right to left. */
    bool hides_unknown; /* A terminal hides the column if every row says "unknown". */
    bool is_optional;   /* cli_table_list() leaves it out if no object has the key. */
};

/* Print the headings, and a row for each object of the list. */
void cli_table_list(const struct cli_column *columns, const json_t *list);
/* Does an object of the list have this member? */
bool cli_list_has_key(const json_t *list, const char *key);
/* cli_table_list() in steps, for rows from several places; cli_table_print() follows. */
void cli_table_open(struct cli_table *table, const struct cli_column *columns);
void cli_table_row(struct cli_table *table, const struct cli_column *columns, const json_t *object);
/* Print one object as rows of "Name: value", without the empty ones; -q: only the first value.
 * Headings in capitals are rewritten, so that `show` can use the columns of `list`. */
void cli_fields_print(const struct cli_column *columns, const json_t *object);

/* Cells for common values. Times are read by cli_time_of(); cli/quantity.h has the same forms for
 * sentences. */
void cli_cell_number(struct cli_table *table, const json_t *value);
void cli_cell_yes(struct cli_table *table, const json_t *value);     /* "yes" or "no". */
void cli_cell_size(struct cli_table *table, const json_t *value);    /* "9.6 GiB". */
void cli_cell_time(struct cli_table *table, const json_t *value);    /* "2026-11-23 18:00". */
void cli_cell_age(struct cli_table *table, const json_t *value);     /* "3h ago", "in 2d". */
void cli_cell_seconds(struct cli_table *table, const json_t *value); /* "1h30m", from seconds. */
void cli_cell_short(struct cli_table *table, const json_t *value);   /* A digest's start. */
void cli_cell_count(struct cli_table *table, const json_t *value);   /* The length of a list. */
void cli_cell_list(struct cli_table *table, const json_t *value);    /* "a, b". */
void cli_cell_words(struct cli_table *table, const json_t *value);   /* "a,b". */

/* --- any table, cell by cell ------------------------------------------------------------------ */

/* headings: the names of all columns, for the first row; NULL: none. Without headings, a table with
 * as many columns (more than two) as the previous one is its next page, and hides the same ones. */
void cli_table_init(struct cli_table *table, size_t columns, const char *const *headings);
/* Add the next cell. */
[[gnu::format(printf, 2, 3)]]
void cli_table_cell(struct cli_table *table, const char *format, ...);
/* Print all full rows, and release the memory. */
void cli_table_print(struct cli_table *table);

#endif
