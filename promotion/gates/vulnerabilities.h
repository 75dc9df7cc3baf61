#ifndef PROMOTION_GATES_VULNERABILITIES_H
#define PROMOTION_GATES_VULNERABILITIES_H

#include "base/error.h"
#include "promotion/evidence/severity.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/evidence.h"

#include <jansson.h>
#include <stdint.h>

/* The gate "vulnerabilities": its settings, and its choice of reports. Private to promotion/. */

struct gate;

constexpr int IGNORED_MAX = 256;

enum fixable { FIXABLE, UNFIXABLE, ANY_FIX, FIX_KINDS };

struct exception {
    const char *cve, *reason;
    uint64_t until_ms;
};

struct vulnerabilities_settings {
    struct evidence_rule rule;
    int64_t limits[FIX_KINDS][SEVERITIES]; /* -1: any number. */
    const json_t *deny, *scanners;
    const json_t *vex; /* The signers whose OpenVEX statements count; NULL: none. */
    struct exception ignored[IGNORED_MAX];
    size_t n_ignored;
    uint64_t scanned_within_ms, db_max_age_ms;
    unsigned allowed_gaps;                /* A set of enum scan_gap. */
    const char *registry[TRUST_KEYS_MAX]; /* The names of the scanners among its signers. */
    size_t n_registry;
    uint64_t deadline_ms; /* How long it waits for one of their results. */
};

/* The kind's parse(). */
enum error vulnerabilities_parse(const struct gate_document *document, struct gate *gate,
                                 struct reason *why);

/* Is the report with these details by one of the scanners? Those are patterns; NULL: any. */
bool vulnerabilities_accepts(const json_t *scanners, const json_t *details);
/* The same for the name that a report gives its scanner; NULL: it gives none. */
bool vulnerabilities_accepts_name(const json_t *scanners, const char *scanner);

/* Keep only the scan reports that count, as a gate would that takes every scanner. The case needs
 * no gate and no promotion. */
void vulnerabilities_keep_reports(struct evidence_case *one);

#endif
