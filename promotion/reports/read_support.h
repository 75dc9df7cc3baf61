#ifndef PROMOTION_REPORTS_READ_SUPPORT_H
#define PROMOTION_REPORTS_READ_SUPPORT_H

#include "base/text/package_url.h"

#include <jansson.h>

/* What the readers (readers.h) share. All arguments are borrowed, and may be NULL. */

struct reported_package;

/* Is the member this text, in any letter case? */
bool read_is_text(const json_t *object, const char *key, const char *wanted);
/* The first of two members that is not an empty text; NULL: the second is no text either. */
const char *read_either_text(const json_t *object, const char *first, const char *second);
/* Append the member under key of each object in the list to out. */
void read_collect(const json_t *list, const char *key, json_t *out);
/* Append each CVE that the text names to the list. */
void read_cves(const char *text, json_t *ids);
/* The CVE in a list of IDs, borrowed from it; NULL: it has none, or several. */
const char *read_only_cve(const json_t *ids);

/* The severity of the tool's own rating, or that of a CVSS score if the tool has not rated the
 * finding. A score of 0 is unknown. */
size_t read_severity(const json_t *rating, double score);

/* Where a package comes from, in the terms of a package URL. */
struct package_origin {
    const char *type;         /* NULL: unknown. */
    const char *distribution; /* For "deb", "rpm" and "apk": the ID in its os-release. */
    const char *arch;
};

constexpr int READ_URL_MAX = PACKAGE_URL_TEXT_MAX + 40;

/* Write the package URL for the name and version of a package to out, and return it. NULL: the
 * origin or the name lacks a part that the URL needs, or a part is too long. */
const char *read_package_url(const struct package_origin *origin,
                             const struct reported_package *package, char out[READ_URL_MAX]);

#endif
