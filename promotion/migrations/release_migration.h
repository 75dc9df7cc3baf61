#ifndef PROMOTION_MIGRATIONS_RELEASE_MIGRATION_H
#define PROMOTION_MIGRATIONS_RELEASE_MIGRATION_H

#include "base/bytes.h"

/* When a cluster reaches LEVEL_9, the leader proposes releases.migrate for as long as
 * catalog_releases_are_due(). The commands read the history of every tag, record the withdrawals of
 * earlier rollbacks, and store the release list of each repository in a promotion-only stage. Until
 * then, readers derive both from the newest tags, so nothing waits for the migration. */

struct command_context;
struct command_id;
struct outcome;
struct unpacker;

/* A command begins no further tag after it has read this many moves. */
constexpr unsigned RELEASE_MIGRATION_WORK = 1000;

/* The `upgrade` of the command's row. */
void release_migration_begin(const struct command_context *context, unsigned former_level);
/* Migrates the next part, and changes nothing if none is left. */
void command_releases_migrate(struct buffer *out, const struct command_id *id, struct bytes actor);
/* The same with another amount of work, which must be at least 1. The records do not depend on it.
 */
void command_releases_migrate_some(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, uint64_t work);
void apply_releases_migrate(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);

#endif
