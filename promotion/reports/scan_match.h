#ifndef PROMOTION_REPORTS_SCAN_MATCH_H
#define PROMOTION_REPORTS_SCAN_MATCH_H

#include "promotion/reports/scan_report.h"

#include <jansson.h>

/* The two questions that gates, searches, comparisons and events ask about findings: whether two
 * are the same, and whether a statement covers one. IDs are compared in any letter case. Packages
 * are compared by their package URLs, and by name only where a report has none. Pure, for any
 * thread. */

/* --- the same finding ------------------------------------------------------------------------- */

/* Tells whether some IDs have no CVE, one, or several. All zero: no ID is counted yet. */
struct cve_count {
    const char *first; /* Borrowed; NULL: there is none. */
    bool has_several;
};
void cve_count_add(struct cve_count *count, const char *id);
/* The CVE if there is exactly one, and otherwise own, which may be NULL. */
const char *cve_count_name(struct cve_count count, const char *own);

/* The ID by which findings are told apart: their CVE if they have exactly one, and otherwise the
 * scanner's own ID. Borrowed. */
const char *scan_finding_name(const struct scan_finding *finding);

/* What two findings need in common besides that ID. */
enum scan_likeness {
    SAME_VERSION, /* One version of one package. Reports and gates count by this. */
    SAME_PACKAGE, /* Any version of one package, as when two releases are compared. */
};

/* A set of findings is a JSON object, which may hold those of several reports, each with a value.
 * One set must be used with one likeness. */

/* The value of the same finding in the set, borrowed; NULL: it has none. */
json_t *scan_set_find(const json_t *set, const struct scan_finding *finding,
                      enum scan_likeness likeness);
/* Add the finding, or replace its value. The set takes the value. */
void scan_set_put(json_t *set, const struct scan_finding *finding, enum scan_likeness likeness,
                  json_t *value);
/* The same two for a set of packages. */
json_t *scan_set_find_package(const json_t *set, const struct scan_package *package,
                              enum scan_likeness likeness);
void scan_set_put_package(json_t *set, const struct scan_package *package,
                          enum scan_likeness likeness, json_t *value);

/* A text that is equal for the same version of the same package in one report. The caller owns the
 * JSON string. Each argument may be NULL. */
json_t *scan_package_key(const char *purl, const char *name, const char *version);
/* The version without the epoch of Debian and RPM or the "v" of Go, which tools may leave out:
 * "3.0.1" for "1:3.0.1" and "v3.0.1". Borrowed from the text. */
const char *scan_bare_version(const char *version);

/* --- statements: exceptions, OpenVEX, the lists of a gate, and searches ----------------------- */

/* Is this one of the finding's IDs? That is enough to deny a finding, or to find it. */
bool scan_finding_has_id(const struct scan_finding *finding, const char *id);

enum scan_verdict { VERDICT_SILENT, VERDICT_AFFECTED, VERDICT_EXEMPT };

/* What the caller's statements say about the vulnerability that has all these IDs, in the package
 * of the finding under one of its package URLs. The package is borrowed for the call. */
typedef enum scan_verdict (*scan_ask)(void *data, struct scan_texts ids,
                                      const struct scan_package *package);

/* Do the caller's statements exempt the finding, under each of its package URLs? An advisory may be
 * about several CVEs, which are not aliases of each other. A statement about its own ID then
 * decides, and without one, each of the CVEs must be exempt. */
bool scan_finding_is_exempt(const struct scan_finding *finding, scan_ask ask, void *data);

/* How to read a statement if the report lacks a detail that it names, such as the version. */
enum scan_doubt {
    DOUBT_EXCLUDES, /* For statements that exempt. */
    DOUBT_INCLUDES, /* For statements against an image, and for searches. */
};

/* Is the statement about this package? wanted is a package URL, the exact name, or NAME@VERSION.
 * - A package URL without a version means all versions.
 * - A qualifier counts if both sides have it. Only "arch" is a detail that the report must have.
 * - If the package has several package URLs, it must be about all of them, unless doubt includes.
 */
bool scan_package_matches(const struct scan_package *package, const char *wanted,
                          enum scan_doubt doubt);

#endif
