#ifndef PROMOTION_SCANS_MIGRATIONS_FORMER_NEWS_H
#define PROMOTION_SCANS_MIGRATIONS_FORMER_NEWS_H

#include <jansson.h>

/* The news of scan results as earlier releases told them. Logs are applied by these rules, so they
 * must never change. */

struct catalog_txn;
struct command_context;
struct outcome;
struct unpacker;

/* Apply a scan.record. If it carries a result without blobs, which only earlier releases proposed,
 * compare that with the result before it, and announce the changes. */
void apply_scan_record_with_former_news(const struct command_context *context,
                                        struct unpacker *body, struct outcome *outcome);

/* Below LEVEL_12: set "exception" in a change if the set of scan_exceptions_for() has one for
 * exactly its "vulnerability" and "package". */
void former_news_mark(struct catalog_txn *txn, const json_t *set, json_t *change);
/* For the proposer below LEVEL_12: remove from a list of scan_changes() what only members of the
 * last release would use to find an exception. */
void former_news_make(json_t *changes);

#endif
