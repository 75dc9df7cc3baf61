#ifndef PROMOTION_GATES_SCAN_EVIDENCE_H
#define PROMOTION_GATES_SCAN_EVIDENCE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* What the gate "vulnerabilities" relied on for each image and platform, from LEVEL_8 on.
 * The gate sums it up in its sentence, and a commit keeps it (promotion/record/kept_scans.h).
 * docs/reference/promotions.md describes the entries. Private to promotion/. */

struct catalog_txn;
struct evidence_case;
struct evidence_fact;
struct gate_outcome;
struct promotion;
struct scan_record;
struct stage;

constexpr unsigned SCAN_EXCEPTIONS_MAX = 40; /* Named in one entry; further ones are counted. */

/* The entries of all such gates of the stage, as a new list. */
json_t *scan_evidence_of(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion, uint64_t now_ms);
/* Add to the gate's sentence which exceptions were used, or how many images fail. */
void scan_evidence_sum_up(const json_t *entries, struct gate_outcome *out);

/* --- one case. These do nothing if its input collects no entries. ----------------------------- */

void scan_evidence_begin(struct evidence_case *one);
/* Note a report that is attached, or the result of one of the registry's scanners. */
void scan_evidence_add_report(struct evidence_case *one, const struct evidence_fact *fact);
void scan_evidence_add_result(struct evidence_case *one, const struct scan_record *row,
                              const json_t *details);
/* Note an exception, which this takes over. One of the kind "ignore" gets its reason and expiry
 * time. One of the kind "exception" also gets its author. */
void scan_evidence_add_exception(struct evidence_case *one, json_t *exception);
/* Count exceptions that are not named. */
void scan_evidence_omit(struct evidence_case *one, size_t n);

/* The part of a case in the gate's outcome (see answers.h). */
enum case_part {
    CASE_COUNTS,
    CASE_BY_INDEX,  /* An image that lacks reports, in an index that has some. */
    CASE_BY_IMAGES, /* An index without reports. It gets no entry. */
};
void scan_evidence_end(struct evidence_case *one, enum case_part part);

#endif
