#ifndef PROMOTION_EVIDENCE_LICENSE_H
#define PROMOTION_EVIDENCE_LICENSE_H

#include <jansson.h>

/* The licences of packages, under each name that a policy may use for them:
 *
 *   "gpl-3.0+" of bash  ->  {"gpl-3.0+": "bash", "GPL-3.0+": "bash", "GPL-3.0-or-later": "bash",
 *                            "GPL-3.0": "bash", "GPL-*": "bash", "GPL-3.0-*": "bash"}
 *
 * The value is the first package with the licence. package is NULL if it has no name; very long
 * names are left out, too. */

/* The identifiers of an SPDX expression, such as "(MIT OR GPL-2.0-only) AND Zlib"; all of them,
 * even if it leaves a choice. expression may be NULL. */
void license_add_expression(json_t *licenses, const char *expression, const char *package);
/* A name in words, such as "GNU General Public License, version 2", which is added as it is and as
 * "GPL-2.0". Also read as an expression, since tools put those there, too. name may be NULL. */
void license_add_name(json_t *licenses, const char *name, const char *package);
/* The first name that matches a policy's pattern, in any letter case ('*': any characters); NULL if
 * none does. Borrowed from licenses. */
const char *license_find(const json_t *licenses, const char *pattern);
/* The same, but a pattern such as "GPLv3" or "Mozilla Public License 2.0" also matches the
 * licence's identifier, as such a name does in an SBOM. */
const char *license_find_any_spelling(const json_t *licenses, const char *pattern);
/* If no licence can match the pattern, returns what to write instead, as a constant. Otherwise
 * NULL. */
const char *license_pattern_fault(const char *pattern);

#endif
