#ifndef PROMOTION_EVIDENCE_REPORT_H
#define PROMOTION_EVIDENCE_REPORT_H

#include "base/error.h"

#include <jansson.h>
#include <stddef.h>

/* Scan reports, reduced to the details that facts keep: short, and in one format for all tools,
 * which gates read. Private to promotion/. */

struct refusal;

/* Read a scan report. scanner: its member that describes the scanner, or the scanner's result if
 * that was signed as it is. */
enum error report_vulnerabilities(const json_t *predicate, const json_t *scanner, json_t *details,
                                  struct refusal *refusal);

/* The set of advisories (advisories.h) in the predicate of a statement, or in a scanner's own
 * report. It is empty for other values. The caller owns it. */
json_t *report_advisories(const json_t *predicate);

/* The URI of the scanner: from the statement, else guessed from its result; "": unknown. */
const char *report_scanner(const json_t *scanner);

/* Recognise a scanner's report in a statement of unknown type, and describe it: "SARIF by Trivy".
 * Returns false for other content. */
bool report_recognise(const json_t *predicate, char *text, size_t size);

/* Store the time in value under key, in UTC. Does nothing if value is not a time. */
void report_set_time(json_t *details, const char *key, const json_t *value);

#endif
