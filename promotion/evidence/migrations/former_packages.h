#ifndef PROMOTION_EVIDENCE_MIGRATIONS_FORMER_PACKAGES_H
#define PROMOTION_EVIDENCE_MIGRATIONS_FORMER_PACKAGES_H

#include <jansson.h>

/* Below LEVEL_12, a statement of OpenVEX (promotion/evidence/vex.h) has names for package URLs:
 *
 *   "packages": {"debian/openssl": ["3.0.1"], "wolfi/git?armv7": []}
 *
 * An empty list of versions means any. Statements with a "module" are in a second list,
 * "inModules", because gates below LEVEL_11 would ignore that member. */

/* Change a document into that form, for members of the last release. */
void former_packages_write(json_t *vex);

#endif
