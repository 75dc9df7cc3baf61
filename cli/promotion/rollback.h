#ifndef CLI_PROMOTION_ROLLBACK_H
#define CLI_PROMOTION_ROLLBACK_H

#include <jansson.h>

struct cli_client;

/* If the promotion is an open rollback, warn on stderr about each earlier rollback that it undoes.
 * A failure is only reported, because it must not prevent a decision. */
void cli_rollback_warn_if_undoing(const struct cli_client *client, const json_t *promotion);

#endif
