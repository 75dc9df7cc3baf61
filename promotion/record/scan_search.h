#ifndef PROMOTION_RECORD_SCAN_SEARCH_H
#define PROMOTION_RECORD_SCAN_SEARCH_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/package_url.h"
#include "promotion/reports/scan_report.h"

#include <jansson.h>

/* Searches a report for a vulnerability or a package, and writes the rows that lists, searches and
 * events show. Pure, for any thread. */

constexpr unsigned SCAN_QUERY_MAX = 200; /* Bytes of an ID or a name in a query. */

/* {"vulnerability", "aliases", "package", "version", "purl", "paths", "severity", "is_fixable",
 * "fixed_in"}. The two lists may be empty; package, version, purl and fixed_in may be null. Past
 * 1,000 paths, "more_paths" counts the others. The caller owns the row. */
json_t *scan_finding_json(const struct scan_finding *finding);
/* The same members for a package without a finding: vulnerability and severity are null. */
json_t *scan_package_json(const struct scan_package *package);

/* Add the finding's title, score and link to a set in the schema Advisories of docs/openapi.yaml.
 * What the set has under this ID stays. Returns about the bytes that its text has grown by. */
size_t scan_advisory_add(json_t *set, const char *id, const struct scan_finding *finding);

struct scan_query {
    char id[SCAN_QUERY_MAX + 1]; /* The vulnerability's, in capitals; "": any. */
    /* A name as the report or a package URL in it has it, or a package URL; "": any. */
    char package[PACKAGE_URL_TEXT_MAX];
    /* Search for the package itself, also where it has no vulnerability. "log4j-core" and
     * "org.apache.logging.log4j:log4j-core" are then the same, since scanners differ in that. */
    bool is_for_installed;
    bool is_part; /* A name is any part of one, in any letter case. */
};

/* Does a report have what a query names? */
enum scan_presence { SCAN_UNKNOWN, SCAN_ABSENT, SCAN_PRESENT };

/* Could the text be the id of one vulnerability? Not if it is empty, or has a wildcard, a comma, a
 * space or a character that is not printable ASCII. Used in apply: a change needs a level. */
bool scan_id_is_plausible(struct bytes text);

/* Spaces around the texts do not count. ERROR_INVALID with a sentence: a text is too long or can
 * match nothing, or both are empty. */
enum error scan_query_read(struct bytes id, struct bytes package, struct scan_query *out,
                           struct reason *why);
/* Is the query's package a package URL? */
bool scan_query_has_url(const struct scan_query *query);

/* The part of the report that matches the query, as a new report that the caller closes: the
 * findings with their packages, and with is_for_installed also the matching packages that have no
 * finding. It is partial if the report is. */
struct scan_report *scan_query_select(const struct scan_query *query,
                                      const struct scan_report *report);

/* --- summaries -------------------------------------------------------------------------------- */

/* Tests on a summary (scan_report.h) as compact JSON text. They do not parse it, because a search
 * asks them about every image. */

/* Is it that of a scan report, even of one that was too large to keep? */
bool scan_text_is_report(struct bytes text);
/* Were the findings kept? */
bool scan_text_has_findings(struct bytes text);
/* Does the report also have the packages without a finding? */
bool scan_text_lists_packages(struct bytes text);
/* Has the scanner left a part of the image unjudged (promotion/reports/scan_gaps.h), or all? */
bool scan_text_has_gap(struct bytes text, bool is_of_registry);
/* As scan_summary_report(). */
bool scan_text_report(struct bytes text, struct digest *out);

#endif
