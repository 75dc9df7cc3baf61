#ifndef PROMOTION_EVIDENCE_SCAN_STATEMENT_H
#define PROMOTION_EVIDENCE_SCAN_STATEMENT_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/refusal.h"

#include <jansson.h>

/* The scan reports in one signed statement, as blobs and summaries
 * (promotion/reports/scan_report.h). They are read once, however many names have signed it. */

struct signer;

constexpr int SCAN_STATEMENT_SCANNERS_MAX = 16; /* In the list "scanners". */

/* Start with all zeros. */
struct scan_statement {
    /* After a refusal by a reader: the URI of that report's scanner, borrowed from the predicate.
     */
    const char *refused_scanner;
    /* Private. */
    json_t *summaries; /* NULL: not read yet. */
    struct evidence_report reports[SCAN_STATEMENT_SCANNERS_MAX + 1];
    size_t n_reports;
    struct refusal refusal; /* Its code is NULL if all were read. */
};

/* The predicate type of Docker Scout. Gates take it from EVIDENCE_REPORTS_LEVEL on. */
#define SCAN_STATEMENT_OF_SCOUT "https://scout.docker.com/vulnerabilities/v0.1"

/* True for the predicate types of scan reports. */
bool scan_statement_is_type(struct bytes predicate_type);

/* Append the details of a fact to the list for each scanner. A report that exceeds SCAN_REPORT_MAX
 * gets "isTooLarge" in place of its blob and counts. Below EVIDENCE_LEVEL_12_VERIFIER, the details
 * have the findings, and there are no blobs. ERROR_DENIED with the refusal: the signer may not
 * speak for one of the scanners, or one of the reports is malformed. */
enum error scan_statement_read(struct scan_statement *scans, const json_t *predicate,
                               const struct signer *signer, uint64_t revision, json_t *list,
                               struct refusal *refusal);
/* Release it, and move the blobs to out, unless that is NULL. */
void scan_statement_release(struct scan_statement *scans, struct evidence_facts *out);

#endif
