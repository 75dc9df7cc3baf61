#ifndef PROMOTION_REPORTS_SCAN_GAPS_H
#define PROMOTION_REPORTS_SCAN_GAPS_H

#include "base/bytes.h"

#include <jansson.h>

/* A gap is a part of an image that a scanner could not judge. A result with a gap is incomplete:
 * its lack of findings proves nothing about that part. The details of a result (report.c) list
 * them:
 *
 *   "incomplete": [{"reason": "end_of_life", "text": "alpine 3.9 gets no more security updates"}]
 *
 * The list is empty if the worker looked and found no gap. Each reason occurs at most once. All
 * functions are pure, for any thread. */

enum scan_gap {
    SCAN_GAP_UNIDENTIFIED_ARCHIVES, /* Java archives of which the tool knows no name and version. */
    SCAN_GAP_UNREAD_SYSTEM,         /* An operating system whose packages the tool did not read. */
    SCAN_GAP_UNSUPPORTED_SYSTEM,    /* One for which the tool has no advisories. */
    SCAN_GAP_END_OF_LIFE,           /* A release for which nobody writes advisories any more. */
    SCAN_GAP_UNKNOWN_LAYERS,        /* Layers that the tool cannot open. */
    SCAN_GAP_UNSUPPORTED_LANGUAGE,  /* Packages of a language that the tool cannot match. */
    SCAN_GAP_OLD_WORKER,            /* Never stored: the worker did not look for gaps. */
    SCAN_GAP_N
};

/* A set of gaps is an unsigned with these bits. */
#define SCAN_GAP_BIT(gap) (1u << (gap))
constexpr int SCAN_GAP_TEXT_MAX = 200; /* Bytes. */

/* "unidentified_archives" and so on, then NULL. */
extern const char *const scan_gap_names[SCAN_GAP_N + 1];

/* Returns false if no gap has the name. */
bool scan_gap_parse(struct bytes name, enum scan_gap *out);

/* The set of gaps in the details, or in the summary, of a result. Without the member "incomplete",
 * a result of the registry's own scanners has SCAN_GAP_OLD_WORKER, and an attached report has no
 * gap. */
unsigned scan_gaps_of(const json_t *details, bool is_of_registry);

/* The sentence about one gap of the details, without a full stop; never NULL. It is borrowed from
 * the details, or static. */
const char *scan_gap_text(const json_t *details, enum scan_gap gap);

/* The gaps of scan_gaps_of() as a new list in the format above, which the caller owns. */
json_t *scan_gaps_json(const json_t *details, bool is_of_registry);

/* Append a gap to a list in the format above, unless the list has that reason. The text is cut to
 * SCAN_GAP_TEXT_MAX, and all but printable ASCII becomes '?'. */
void scan_gaps_add(json_t *list, enum scan_gap gap, const char *text);

/* Add the gaps that the JSON of Trivy or Grype admits by itself: the end of life of the system.
 * Other reports add nothing. */
void scan_gaps_add_reported(json_t *list, const json_t *report);

#endif
