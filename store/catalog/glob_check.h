#ifndef STORE_CATALOG_GLOB_CHECK_H
#define STORE_CATALOG_GLOB_CHECK_H

#include "base/bytes.h"
#include "base/error.h"

/* Checks of the repository patterns that people write (repository_glob_match() in
 * store/catalog/name.h). `apply` uses them only for new owners, because stored patterns may fail
 * them. Both return ERROR_INVALID with a sentence that names the pattern, and a correction if one
 * is clear. */

/* Has it only the characters of repository names and '*', and 1 to NAME_MAX_SIZE of them? */
enum error glob_check_characters(struct bytes glob, struct reason *why);
/* Can it match any valid repository name? "prod/" cannot. */
enum error glob_check_can_match(struct bytes glob, struct reason *why);

#endif
