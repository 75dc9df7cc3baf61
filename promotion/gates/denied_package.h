#ifndef PROMOTION_GATES_DENIED_PACKAGE_H
#define PROMOTION_GATES_DENIED_PACKAGE_H

#include "base/text/package_url.h"

#include <jansson.h>

/* The entries of denyPackages, and the packages that they match. Private to promotion/.
 *
 * Both sides are read by package_url_read_normal(). A doubt always denies more: letter case,
 * qualifiers and a subpath do not matter, and neither does an epoch that the entry leaves out. */

/* The strings and the list are borrowed from the pipeline's document. */
struct denied_package {
    const char *purl;       /* '*' stands for any characters. */
    const json_t *versions; /* Patterns; NULL: all. */
    /* The parts of purl. If that is not a whole package URL, such as "log4j-*", the type is "*". */
    struct package_url url;
    bool is_url;
};

/* Set url and is_url from purl. */
void denied_package_read(struct denied_package *denied);

/* Does the entry match the package? text is an entry of an SBOM's details
 * (promotion/evidence/sbom.c). url is that text in its normal form, or NULL if it has none. */
bool denied_package_matches(const struct denied_package *denied, const char *text,
                            const struct package_url *url);
/* The same by the text alone, as below LEVEL_12. */
bool denied_package_matches_text(const struct denied_package *denied, const char *text,
                                 bool in_any_case);

/* If no package can match the entry's purl, or this one of its versions, these return what to write
 * instead, as a constant. Otherwise NULL. */
const char *denied_package_fault(const struct denied_package *denied);
const char *denied_version_fault(const char *version);

#endif
