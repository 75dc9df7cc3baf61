#ifndef PROMOTION_RECORD_SCAN_SEARCH_H
#define PROMOTION_RECORD_SCAN_SEARCH_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Search for scan reports that name a vulnerability or a package, in the facts that findings keep
 * of them (promotion/evidence/scan_list.h). */

constexpr unsigned SCAN_QUERY_MAX = 200;

/* A vulnerability of a package. */
struct scan_entry {
    char id[SCAN_QUERY_MAX + 1], package[SCAN_QUERY_MAX + 1]; /* package: "" if unknown. */
    const char *version, *fixed_in;                           /* NULL: unknown. */
    size_t severity;                                          /* Index into severity_names. */
    bool is_fixable;
};

/* Visit the entries in the details of a fact, the worst first. Each is borrowed for the call. */
typedef void (*scan_visit)(void *data, const struct scan_entry *entry);
void scan_each(const json_t *details, scan_visit visit, void *data);
/* The vulnerabilities of this severity, including those that a long report only counts. */
size_t scan_count(const json_t *details, size_t severity);
/* Does a long report only count some of them? */
bool scan_is_only_counted(const json_t *details, size_t severity);
/* {"vulnerability", "package", "version", "severity", "is_fixable", "fixed_in"}; package and the
 * versions may be null. The caller owns it. */
json_t *scan_entry_json(const struct scan_entry *entry);

struct scan_query {
    char id[SCAN_QUERY_MAX + 1];      /* The vulnerability's, in capitals; "": any. */
    char package[SCAN_QUERY_MAX + 1]; /* As the report has it; "": any. */
    /* Search for the package itself, also where it has no vulnerability. "log4j-core" and
     * "org.apache.logging.log4j:log4j-core" are then the same, since scanners differ in that. */
    bool is_for_installed;
    bool is_part; /* The package is any part of a name, in any letter case. */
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

/* The part of the query's package that every match has in its name: with is_part, in any letter
 * case. Borrowed. */
struct bytes scan_query_short_package(const struct scan_query *query);

/* Tests on details or a summary as compact JSON text, which do not parse it. Is it that of a
 * scan report? Does it only count some findings, because it was too long? Has the scanner left a
 * part of the image unjudged (promotion/evidence/scan_gaps.h), or all of it? */
bool scan_text_is_report(struct bytes text);
bool scan_text_is_truncated(struct bytes text);
bool scan_text_has_gap(struct bytes text, bool is_of_registry);
/* Do the names of installed packages end with SCAN_INSTALLED_CUT? */
bool scan_installed_is_cut(struct bytes installed);

/* True if these packed facts may match. Quick, so that a search has to parse only a few. */
bool scan_query_may_match(const struct scan_query *query, struct bytes facts);

/* Append each matching entry of the fact's details that is not yet in the list, as JSON with its
 * "aliases", if it has any. Returns false if none matches, but the vulnerability may be among those
 * that a long report left out. */
bool scan_query_match(const struct scan_query *query, const json_t *details, json_t *list);
/* Then the same for the packages that a scanner saw (promotion/evidence/scan_result.h): an entry
 * without a vulnerability for each version that the list lacks, and one with "is_cut" and no
 * version if there may be more. */
void scan_query_match_installed(const struct scan_query *query, struct bytes installed,
                                json_t *list);

/* Note a match in seen, a JSON object. Returns false if an equal one was there already. */
bool scan_match_is_new(json_t *seen, const json_t *match);
/* Does the list of matches have this installed package in this version already? */
bool scan_has_version(const json_t *list, const json_t *installed);

#endif
