#ifndef PROMOTION_MIGRATIONS_LEVEL_12_SCANS_H
#define PROMOTION_MIGRATIONS_LEVEL_12_SCANS_H

#include <jansson.h>

struct catalog_txn;
struct pipeline;

/* For the entry "default.changed" of a pipeline: adds the settings of the gates "vulnerabilities"
 * and "sbom" that change their meaning at LEVEL_12, and the names that its stages reserve. Each key
 * gets its former meaning in before, and its new one in after. */
void level_12_scans_changes(struct catalog_txn *txn, const struct pipeline *pipeline,
                            json_t *before, json_t *after);

#endif
