#ifndef CLI_TABLE_LAYOUT_H
#define CLI_TABLE_LAYOUT_H

#include <stddef.h>
#include <stdio.h>

/* Fits a table into a width and loses nothing of it. The widest columns wrap, at spaces and after
 * commas; a word, such as a name or a digest, always stays whole. Columns that have no room even
 * then continue in an indented line under each row. A very long name in the first column is printed
 * on a line of its own, above the rest of its row. */

/* cells: rows * columns texts without control characters. width 0: each row is one line. */
void table_layout_print(FILE *out, char *const *cells, size_t rows, size_t columns, size_t width);

/* Does each row fit into one line of this width, with no cell wrapped? */
bool table_layout_fits(char *const *cells, size_t rows, size_t columns, size_t width);

/* Shorten each run of 32 or more hexadecimal digits, such as the commit in a tag, to 12 digits and
 * an ellipsis, as the web UI does. Returns true if the cell has changed. */
bool table_layout_shorten_hex(char *cell);

enum column_priority {
    COLUMN_MINOR, /* It is hidden before any cell wraps. */
    COLUMN_NORMAL,
    COLUMN_IMPORTANT, /* It gets room before the normal columns. */
    COLUMN_ESSENTIAL  /* It is never hidden. */
};

/* Choose the columns to leave out, so that a row need not continue in an indented line. Columns
 * that are not minor are hidden only if wrapping is not enough, from right to left, and never the
 * first two. priorities and is_hidden have one entry for each column. */
void table_layout_choose(char *const *cells, size_t rows, size_t columns, size_t width,
                         const enum column_priority *priorities, bool *is_hidden);

#endif
