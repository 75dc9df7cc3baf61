#ifndef PROMOTION_REPORTS_READERS_H
#define PROMOTION_REPORTS_READERS_H

#include <jansson.h>

/* One reader for the JSON of each scanner. Each expects a result of its tool (evidence/report.c
 * tells which that is), adds what it finds to the builder, and refuses what it does not understand.
 * The result is borrowed. All take time in proportion to the result. Pure, for any thread. */

struct scan_builder;

void scan_read_trivy(struct scan_builder *builder, const json_t *result);
void scan_read_grype(struct scan_builder *builder, const json_t *result);
void scan_read_osv(struct scan_builder *builder, const json_t *result);
void scan_read_clair(struct scan_builder *builder, const json_t *result);
/* `snyk container test --json`: one project, or a list of them. */
void scan_read_snyk(struct scan_builder *builder, const json_t *result);
/* GitLab's format for container scanning, which Trivy and Docker Scout can write too. */
void scan_read_gitlab(struct scan_builder *builder, const json_t *result);
/* Docker Scout's attestation: [{"purl": "pkg:..", "vulnerabilities": [..]}]. */
void scan_read_scout(struct scan_builder *builder, const json_t *result);
/* The list of results in in-toto's vulns v0.1 and v0.2. */
void scan_read_in_toto(struct scan_builder *builder, const json_t *result);

#endif
