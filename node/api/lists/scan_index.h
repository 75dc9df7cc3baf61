#ifndef NODE_API_LISTS_SCAN_INDEX_H
#define NODE_API_LISTS_SCAN_INDEX_H

#include "base/digest.h"
#include "promotion/record/scan_search.h"

/* Remembers which IDs and packages reports have, so that a search loads only those that may match.
 * A report never changes, so no entry gets stale. The index is a cache (base/cache.h) that all
 * threads share, and it starts empty. */

/* Index a report, unless it is known or partial, or there is no room. The time grows with the
 * report. digest: as in struct scan_stored (promotion/scans/image_scan.h). */
void scan_index_add(const struct digest *digest, const struct scan_report *report);

/* SCAN_ABSENT is certain. For an ID alone, SCAN_PRESENT is a mistake about once in a million times.
 * For a package, it only says that the report has a similar name. SCAN_UNKNOWN: read the report. */
enum scan_presence scan_index_find(const struct digest *digest, const struct scan_query *query);

#endif
