#ifndef CLI_TABLE_LAYOUT_H
#define CLI_TABLE_LAYOUT_H

#include <stddef.h>
#include <stdio.h>

/* Fits a table into a width and loses nothing of it. The widest columns wrap, at spaces and after
 * commas; a word, such as a name or a digest, always stays whole. Columns that have no room even
 * then continue in an indented line under each row. */

/* cells: rows * columns texts without control characters. width 0: each row is one line. */
void table_layout_print(FILE *out, char *const *cells, size_t rows, size_t columns, size_t width);

#endif
