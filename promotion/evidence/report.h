#ifndef PROMOTION_EVIDENCE_REPORT_H
#define PROMOTION_EVIDENCE_REPORT_H

#include <jansson.h>
#include <stddef.h>

/* Scan reports in the statements that carry them. Pure, for any thread. Private to promotion/. */

struct scan_builder;

/* Read a scan report into the builder, which the caller opens and closes. A report that is not
 * understood refuses the builder. scanner: the member of the predicate that describes the scanner,
 * or the scanner's result if that was signed as it is. The summary (scan_report.h) gets "scanner",
 * and "time", "dbTime" and "incomplete" if the report states them. */
void report_vulnerabilities(const json_t *predicate, const json_t *scanner,
                            struct scan_builder *builder, json_t *summary);
/* Date the details of that report by the earliest time that it states. A tool that wraps a result,
 * such as `trivy convert`, adds the time of the wrapping, which does not make the result newer.
 * The same holds for "dbTime", which becomes REPORT_TIME_UNREADABLE if no stated one can be read.
 */
void report_date_strictly(const json_t *predicate, const json_t *scanner, json_t *details);

/* The URI of the scanner: from the statement, else guessed from its result; "": unknown. */
const char *report_scanner(const json_t *scanner);

/* Recognise a scanner's report in a statement of unknown type, and describe it: "SARIF by Trivy".
 * Returns false for other content. */
bool report_recognise(const json_t *predicate, char *text, size_t size);

/* Store the time in value under key, in UTC. Returns false, and does nothing, if value is not a
 * time. */
bool report_take_time(json_t *details, const char *key, const json_t *value);
/* The same for the time at which a statement was made. If value states something that is not a
 * time, and the key has none yet, it stores REPORT_TIME_UNREADABLE. Without that mark, the
 * statement would count as made when it was pushed. */
void report_set_time(json_t *details, const char *key, const json_t *value);
#define REPORT_TIME_UNREADABLE "unreadable"

#endif
