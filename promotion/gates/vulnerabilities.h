#ifndef PROMOTION_GATES_VULNERABILITIES_H
#define PROMOTION_GATES_VULNERABILITIES_H

#include "base/error.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/evidence.h"
#include "promotion/reports/severity.h"

#include <jansson.h>
#include <stdint.h>

/* The gate "vulnerabilities": its settings, and its choice of reports. Private to promotion/. */

struct catalog_txn;
struct gate;

constexpr int IGNORED_MAX = 256;

/* The default of scannedWithin from LEVEL_12 on. Without dbMaxAge, it is also the most that the
 * database of an attached report may be older than the report. */
constexpr uint64_t SCAN_VALID_MS = (uint64_t)7 * 24 * 3600 * 1000;
/* The value of a limit or an age that does not restrict anything. */
#define UNLIMITED "unlimited"

enum fixable { FIXABLE, UNFIXABLE, ANY_FIX, FIX_KINDS };

/* The most vulnerabilities of each kind and severity; -1: any number. */
struct scan_limits {
    int64_t max[FIX_KINDS][SEVERITIES];
};

struct exception {
    const char *cve, *reason;
    uint64_t until_ms;
};

struct vulnerabilities_settings {
    struct evidence_rule rule;
    /* As the gate states them, and with those that they imply: see vulnerabilities_limits(). */
    struct scan_limits stated, implied;
    const json_t *deny, *scanners;
    const json_t *vex; /* The signers whose OpenVEX statements count; NULL: none. */
    struct exception ignored[IGNORED_MAX];
    size_t n_ignored;
    uint64_t scanned_within_ms, db_max_age_ms; /* 0: unlimited, or not stated. */
    bool states_scanned_within, states_db_max_age;
    unsigned allowed_gaps;                /* A set of enum scan_gap. */
    const char *registry[TRUST_KEYS_MAX]; /* The names of the scanners among its signers. */
    size_t n_registry;
    uint64_t deadline_ms; /* How long it waits for one of their results. */
};

/* The kind's parse(). */
enum error vulnerabilities_parse(const struct gate_document *document, struct gate *gate,
                                 struct reason *why);

/* The limits in force, borrowed from the settings. From LEVEL_12 on, a limit on one severity is
 * also a limit of 0 on each higher one that is not named. */
const struct scan_limits *vulnerabilities_limits(struct catalog_txn *txn,
                                                 const struct vulnerabilities_settings *settings);
/* How long a scan counts, in ms; 0: for ever. */
uint64_t vulnerabilities_scan_age(struct catalog_txn *txn,
                                  const struct vulnerabilities_settings *settings);

/* Is the report with these details by one of the scanners? Those are patterns; NULL: any. */
bool vulnerabilities_accepts(const json_t *scanners, const json_t *details);
/* The same for the name that a report gives its scanner; NULL: it gives none. */
bool vulnerabilities_accepts_name(const json_t *scanners, const char *scanner);

/* Keep only the scan reports that count, as a gate would that takes every scanner. The case needs
 * no gate and no promotion. */
void vulnerabilities_keep_reports(struct evidence_case *one);

#endif
