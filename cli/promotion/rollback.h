#ifndef CLI_PROMOTION_ROLLBACK_H
#define CLI_PROMOTION_ROLLBACK_H

#include <jansson.h>

/* If the promotion is an open rollback, warn on stderr about each earlier rollback that it undoes.
 */
void cli_rollback_warn_if_undoing(const json_t *promotion);

#endif
