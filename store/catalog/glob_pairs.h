#ifndef STORE_CATALOG_GLOB_PAIRS_H
#define STORE_CATALOG_GLOB_PAIRS_H

#include "base/bytes.h"

/* Comparisons of two globs of repository names (store/catalog/name.h). Each glob has at most
 * NAME_MAX_SIZE bytes. The time is proportional to the product of their lengths. */

/* Does some text match both? */
bool repository_globs_overlap(struct bytes a, struct bytes b);
/* True only if outer matches every name that inner matches. Each wildcard of inner must lie within
 * one wildcard of outer, so the answer is false for a few unusual pairs that do cover each other.
 */
bool repository_glob_covers(struct bytes outer, struct bytes inner);

#endif
