#ifndef PROMOTION_RECORD_SCAN_EXCEPTIONS_H
#define PROMOTION_RECORD_SCAN_EXCEPTIONS_H

#include "base/bytes.h"
#include "promotion/reports/scan_report.h"

#include <jansson.h>
#include <stdint.h>

/* Decides which findings the exceptions (store/catalog/scans/exceptions.h) cover. Gates and all
 * views of findings use this one rule. A set is part of a gate's question, so a change of its form
 * needs a feature level. */

struct catalog_txn;

/* The exceptions in force for a repository, as {"CVE-2026-1111": [{"name", "package"}, ...]}. The
 * caller owns the set, which outlasts the transaction. NULL: there are none. */
json_t *scan_exceptions_for(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms);

/* The name of the first exception in the set for one of the IDs and this package, borrowed; NULL:
 * there is none. The set may be NULL. Any thread. */
json_t *scan_exceptions_find(const json_t *set, struct scan_texts ids,
                             const struct scan_package *package);

/* The names of the exceptions in the set that exempt the finding (promotion/reports/scan_match.h),
 * as a new list; NULL: it is not exempt. The set may be NULL. Any thread. */
json_t *scan_exceptions_match(const json_t *set, const struct scan_finding *finding);

/* {"name", "reason", "author", "until"} of an exception, which the caller owns. NULL: it does not
 * exist. */
json_t *scan_exception_json(struct catalog_txn *txn, const char *name);

/* If the set exempts the finding, set "exception" to that document in the row that shows it. */
void scan_exceptions_mark(struct catalog_txn *txn, const json_t *set,
                          const struct scan_finding *finding, json_t *row);

#endif
