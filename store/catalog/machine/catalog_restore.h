#ifndef STORE_CATALOG_MACHINE_CATALOG_RESTORE_H
#define STORE_CATALOG_MACHINE_CATALOG_RESTORE_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Restoring the catalog from a snapshot (format: store/catalog/snapshot_stream.h). */

struct catalog;

/* Replace the state with the snapshot taken at index, reading pieces until source() gives 0 bytes.
 * Readers see the old state until the new one is complete and checked; a damaged snapshot changes
 * nothing. */
enum error catalog_restore(struct catalog *catalog, uint64_t index,
                           enum error (*source)(void *source_data, void *out, size_t size,
                                                size_t *n),
                           void *source_data, struct reason *why);

/* Reads a snapshot like catalog_restore(), but stores nothing. Any thread may call it. Returns
 * ERROR_CORRUPT if it is damaged, ERROR_UNSUPPORTED if it needs a newer version, or the error of
 * source(). */
enum error catalog_restore_check(uint64_t index,
                                 enum error (*source)(void *source_data, void *out, size_t size,
                                                      size_t *n),
                                 void *source_data, struct reason *why);

#endif
