#ifndef PROMOTION_EVIDENCE_SCAN_TRIM_H
#define PROMOTION_EVIDENCE_SCAN_TRIM_H

#include <jansson.h>

/* A worker sends only those parts of a tool's report that its reader (promotion/reports/read_*.c)
 * takes. The rest, mostly descriptions and links, is four fifths of it. Both return a new value,
 * which shares parts with the report. Any thread. */

json_t *scan_trim_trivy(const json_t *report);
json_t *scan_trim_grype(const json_t *report);

#endif
