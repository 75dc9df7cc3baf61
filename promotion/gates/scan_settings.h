#ifndef PROMOTION_GATES_SCAN_SETTINGS_H
#define PROMOTION_GATES_SCAN_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Settings of the gate "vulnerabilities" that cannot work: they do not fit the registry's scanners
 * that it names, or deny what is no vulnerability. */

struct catalog_txn;
struct pipeline;

/* ERROR_INVALID with a sentence: the list "scanners" of a gate excludes such a scanner, or an entry
 * of a denial can never match (denials.h). in_force is the stored pipeline of that name, or NULL.
 * What it already has is accepted, so that files that were applied before LEVEL_8 can be applied
 * again. Pure. */
enum error scan_settings_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                               const struct pipeline *in_force, struct reason *why);

/* Append {"pipeline", "what", "because", "remedy"} to the list for each setting of the pipeline
 * that lets images pass below LEVEL_8, and no longer does from that level on. An entry of
 * a denial that matches nothing at any level is listed too, with "effect". */
void scan_settings_list_outdated(struct catalog_txn *txn, const struct pipeline *pipeline,
                                 uint64_t now_ms, json_t *list);
/* Does an enforced gate refuse the scanner's results if a worker of an earlier version made them?
 */
bool scan_settings_refuse_old_workers(const struct pipeline *pipeline, struct bytes scanner);

#endif
