#ifndef PROMOTION_REPORTS_SEVERITY_H
#define PROMOTION_REPORTS_SEVERITY_H

#include <jansson.h>
#include <stddef.h>

/* The severity of a vulnerability, in any scanner's notation. */

extern const char *const severity_names[]; /* The worst first; ends with NULL. */

constexpr int SEVERITIES = 5;       /* The number of names. */
constexpr int SEVERITY_UNKNOWN = 4; /* The scanner has not rated it. */

/* The index in severity_names for a word, a CVSS score or a CVSS vector. NULL or "": not rated.
 * Unreadable ratings count as critical, so that they cannot pass a limit. */
size_t severity_of(const char *text);

/* The same for a CVSS score. One outside 0 to 10 is not a rating. */
size_t severity_of_score(double score);

/* The worst of ratings such as [{"method": "nvd", "score": "9.1"}, ...]. An unreadable one counts
 * only if all are. Some scanners write a single rating, or just its text. */
size_t severity_worst(const json_t *ratings);

/* The CVSS score of a rating, for people: a number, its text or a vector, alone or as the "score"
 * of an object. A list of ratings has its highest. 0: it has none, or only a vector of CVSS 4,
 * whose score is estimated (cvss.h). */
double severity_score(const json_t *ratings);

#endif
