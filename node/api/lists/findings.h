#ifndef NODE_API_LISTS_FINDINGS_H
#define NODE_API_LISTS_FINDINGS_H

#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/scan_search.h"

#include <jansson.h>
#include <stdint.h>

/* Finds images with a vulnerability or a package, in the results of the registry's scanners and in
 * verified reports. */

struct api_call;
struct catalog_txn;
struct exchange;

struct findings_query {
    struct scan_query scan;
    struct digest after; /* Continue after this image; algorithm 0: from the start. */
    uint64_t n;          /* Start no further image after this many findings. */
};

/* Findings in repositories that the caller may pull from, the most urgent first. *last: the image
 * to continue after; algorithm 0: the list is complete. If there are many reports, one call reads
 * only some of them. */
json_t *findings_list(struct exchange *exchange, struct catalog_txn *txn,
                      const struct findings_query *query, struct digest *last);

/* Order findings, also those of several pages: the most urgent first. */
void findings_sort(json_t *list);

/* The step of GET /api/v1/findings. */
enum error findings_get(struct api_call *call) MUST_USE;

#endif
