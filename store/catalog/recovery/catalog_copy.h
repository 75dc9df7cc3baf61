#ifndef STORE_CATALOG_RECOVERY_CATALOG_COPY_H
#define STORE_CATALOG_RECOVERY_CATALOG_COPY_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

struct catalog;
struct command_row;

/* Copies a catalog that no node uses into the existing directory `to`, and opens the copy like
 * catalog_open(). The copy is empty, at index 0, unless the catalog was closed cleanly and its
 * records match its state hash. Changes nothing in `from`. Returns the errors of durable_copy() and
 * catalog_open(). */
enum error catalog_open_copy(const char *from, const char *to,
                             const struct command_row *const *rows, size_t n_rows,
                             struct catalog **out, struct reason *why);
/* Replaces such a copy in its directory with an empty catalog. *copy is NULL after an error. */
enum error catalog_empty_copy(const char *directory, struct catalog **copy, struct reason *why);
/* The term of the last entry with commands in the catalog, or 0 if it is empty. */
uint64_t catalog_applied_term(const struct catalog *catalog);

#endif
