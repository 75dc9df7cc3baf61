#ifndef STORE_CATALOG_LEVEL_H
#define STORE_CATALOG_LEVEL_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/command.h"

/* Feature levels: different versions of the program in one cluster (docs/decisions/0009-levels.md).
 *
 * A program's own level is the highest level in its command table, including parts of commands.
 * Each member announces its own level (member.announce); the cluster's level is the lowest that any
 * member announced, and never falls. A command is proposed, and takes effect, only when the
 * cluster's level is at least that of its kind: then every member that will ever apply it knows it.
 * A program whose own level is below the cluster's does not run. A member that has not announced a
 * level keeps the cluster's from rising. */

struct catalog;
struct catalog_txn;

constexpr unsigned LEVEL_FIRST = 1;
/* The level of version 0.12. Those of earlier releases are in store/catalog/replay.h. */
constexpr unsigned LEVEL_12 = 12;
constexpr unsigned LEVEL_MAX = 1000000;
constexpr int VERSION_MAX = 63;
constexpr int LEVEL_TEXT_MAX = 160;

/* NULL: this program does not know the kind. */
const struct command_row *catalog_command_row(const struct catalog *catalog,
                                              enum command_kind kind);
/* The highest level in the rows, including the bodies; the second function uses the catalog's own
 * rows. */
unsigned level_of_rows(const struct command_row *const *rows, size_t n);
unsigned catalog_own_level(const struct catalog *catalog);
/* The cluster's level in this view. */
unsigned catalog_level(struct catalog_txn *txn);
/* The log's time when the cluster reached the level; known from LEVEL_3 on, 0 for others. */
uint64_t catalog_level_since(struct catalog_txn *txn, unsigned level);
/* Does the leader still have to propose releases.migrate? */
bool catalog_releases_are_due(struct catalog_txn *txn);

/* Returns LEVEL_12, for body_level in command rows. */
unsigned needs_level_12(void);

/* The level and version that a member announced. ERROR_NOT_FOUND: none yet. version is borrowed. */
enum error catalog_member_level(struct catalog_txn *txn, uint64_t id, unsigned *level,
                                struct bytes *version);

/* May the command be proposed now? ERROR_UNSUPPORTED: why names the member that is too old or has
 * not announced a level. From any thread; cheap for kinds of the first level. */
enum error catalog_may_propose(struct catalog *catalog, struct bytes command, struct reason *why);

void command_member_announce(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t member, unsigned level, struct bytes version);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* In TABLE_META: tags from before LEVEL_6 have no place in the order by time yet
 * (store/catalog/content/newest.c). */
#define TAG_ORDER_KEY BYTES_LITERAL("tag-order-cursor")
/* In TABLE_META: the releases from before LEVEL_9 are not all recorded yet
 * (promotion/lifecycle/release_migration.h). */
#define RELEASES_MIGRATION_KEY BYTES_LITERAL("releases-cursor")

/* Fails the outcome unless the cluster's level is at least the row's. */
bool level_allows(struct catalog_txn *txn, const struct command_row *row, struct outcome *outcome);
/* ERROR_UNSUPPORTED: the catalog's cluster is at a level that this program does not know. */
enum error level_check(struct catalog *catalog, struct reason *why);
/* "node-2 runs 0.3.0 (level 4)": the member that announced the highest level. */
void level_describe(struct catalog_txn *txn, char text[LEVEL_TEXT_MAX]);

/* A member left: remove its announcement, which may have kept the cluster's level from rising. */
void level_member_left(const struct command_context *context, uint64_t id);

#endif
