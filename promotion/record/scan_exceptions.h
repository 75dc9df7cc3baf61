#ifndef PROMOTION_RECORD_SCAN_EXCEPTIONS_H
#define PROMOTION_RECORD_SCAN_EXCEPTIONS_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* Decides which findings the exceptions (store/catalog/scans/exceptions.h) cover. Gates and all
 * views of findings use this one rule. It runs in apply, so a change needs a feature level. */

struct catalog_txn;

/* The exceptions in force for a repository, as {"CVE-2026-1111": [{"name", "package"}, ...]}. The
 * caller owns the set, which outlasts the transaction. NULL: there are none. */
json_t *scan_exceptions_for(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms);

/* The names of the exceptions in the set that cover a finding, as a new list; NULL: it is not
 * covered. details is the report with the finding, for its aliases, and may be NULL. package is ""
 * if the report names none. An advisory about several CVEs is covered only under its own id, or if
 * each of the CVEs is. One with more than 64 aliases is covered only under its own id. Any thread.
 */
json_t *scan_exceptions_match(const json_t *set, const json_t *details, const char *id,
                              const char *package);

/* {"name", "reason", "author", "until"} of an exception, which the caller owns. NULL: it does not
 * exist. */
json_t *scan_exception_json(struct catalog_txn *txn, const char *name);

/* Set "exception" to that document in a finding from scan_entry_json(), if the set covers it.
 * If details is NULL, the aliases are those in the finding. */
void scan_exceptions_mark(struct catalog_txn *txn, const json_t *set, const json_t *details,
                          json_t *finding);

#endif
