#ifndef PROMOTION_MIGRATIONS_LEDGER_MIGRATION_H
#define PROMOTION_MIGRATIONS_LEDGER_MIGRATION_H

#include <stdint.h>

/* Builds the ledgers (promotion/releases/ledger.h) from the history of tags when the cluster
 * reaches LEVEL_12, in the commands of release_migration.h. It moves no tag and unlists none.
 * Nothing waits for it, because a ledger adopts its newest tags whenever it is opened, and a
 * promotion is also judged by the history of its own tags. */

struct command_context;

/* In apply, when the level has risen from former_level. */
void ledger_migration_begin(const struct command_context *context, unsigned former_level);
/* In apply: records about work_max further moves of tags. It does nothing once all are recorded. */
void ledger_migration_continue(const struct command_context *context, uint64_t work_max);

#endif
