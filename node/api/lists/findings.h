#ifndef NODE_API_LISTS_FINDINGS_H
#define NODE_API_LISTS_FINDINGS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/scan_search.h"

#include <jansson.h>
#include <stdint.h>

/* Finds images with a vulnerability or a package, in the results of the registry's scanners and in
 * verified reports, and counts the images about which it can say little or nothing. A search runs
 * in a long view (node/api/operation.h), and takes another step whenever it has to load blobs. */

struct api_call;
struct scan_reader;

struct findings_query {
    struct scan_query scan;
    struct bytes repository; /* Only this one; empty: all. It must outlast the search. */
    struct digest after;     /* Continue after this image; algorithm 0: from the start. */
    uint64_t n;              /* Start no further image after this many findings. */
};

/* How well a search knows an image. Of several reports, the last in this order counts. */
enum coverage {
    COVERAGE_NONE,
    COVERAGE_COMPLETE,
    COVERAGE_OUTDATED,
    COVERAGE_INCOMPLETE,
    COVERAGE_UNREADABLE
};

/* The state of an operation (node/api/operation.h) that searches; zeros at first. */
struct findings_search {
    struct scan_reader *reader; /* NULL: not begun. First, for scan_reader_wait(). */
    struct findings_query
        query;    /* Its after advances; at the end, algorithm 0: there is no more. */
    json_t *list; /* In repositories that the caller may pull from. */
    /* Private. */
    uint64_t images[COVERAGE_UNREADABLE + 1];
    uint64_t n_unverified, n_too_large; /* Among the incomplete and unreadable images. */
    size_t size;                        /* About the bytes of the list. */
    uint64_t deadline_ms;
    unsigned indexes_left, parents_left; /* Two budgets of INDEXES_EXAMINED_MAX. */
};

/* In a long view, with the search as its state and the query set: take the next step. False: the
 * view must return OK, and will be called again. True: the list is ready, the most urgent first. It
 * ends early after query.n findings, a megabyte, or a few seconds. */
[[nodiscard]] bool findings_step(struct api_call *call);
/* The schema SearchCoverage of docs/openapi.yaml, for the images that the search has passed. The
 * caller owns it. */
json_t *findings_coverage_json(const struct findings_search *search);
/* The state_release of such an operation. */
void findings_release_search(void *state);

/* Order findings, also those of several pages: the most urgent first. */
void findings_sort(json_t *list);

/* The step of GET /api/v1/findings. */
enum error findings_get(struct api_call *call);

#endif
