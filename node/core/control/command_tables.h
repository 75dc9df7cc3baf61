#ifndef NODE_CORE_CONTROL_COMMAND_TABLES_H
#define NODE_CORE_CONTROL_COMMAND_TABLES_H

#include "node/core/route.h"

#include <stddef.h>

/* The parts that differ between versions of this program: its command kinds, and the routes added
 * with them. They are in one file so that a test can build a future version with one more kind
 * (tests/next). */

struct command_row;

constexpr int COMMAND_ROWS_MAX = 256;

/* Announced to the other members. */
extern const char program_version[];
/* Fill rows with all command kinds of the program; returns their number. */
size_t command_tables(const struct command_row **rows, size_t rows_max);
/* Routes of this version, besides those of node/api/; ends with a row of zeros. */
extern const struct route routes_version[];

#endif
