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
 * level keeps the cluster's from rising.
 *
 * A new cluster begins at its program's level. One that is below LEVEL_FLOOR replays its log, votes
 * and announces levels, but is not served, so only apply needs the rules of those levels. */

struct catalog;
struct catalog_txn;

constexpr unsigned LEVEL_FIRST = 1;
/* The level of version 0.12. Those of earlier releases are in store/catalog/replay.h. */
constexpr unsigned LEVEL_12 = 12;
/* The lowest level that this program serves, which is that of the previous release. */
constexpr unsigned LEVEL_FLOOR = 11;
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
/* The index of the log entry that last raised the level. 0: none has, at least since LEVEL_12. */
uint64_t catalog_level_index(struct catalog_txn *txn);
/* ERROR_UNAVAILABLE: the level is below LEVEL_FLOOR, and why says what the operator must do. A view
 * that is behind the log, as during a replay, can be below it although the cluster is not. */
enum error catalog_floor_check(struct catalog_txn *txn, struct reason *why);

/* Returns LEVEL_12, for body_level in command rows. */
unsigned needs_level_12(void);

/* The level and version that a member announced. ERROR_NOT_FOUND: none yet. version is borrowed. */
enum error catalog_member_level(struct catalog_txn *txn, uint64_t id, unsigned *level,
                                struct bytes *version);

/* May the command be proposed now? ERROR_UNSUPPORTED: why names the member that is too old or has
 * not announced a level. ERROR_UNAVAILABLE: as catalog_floor_check(), for all commands except those
 * that can raise the level. From any thread. */
enum error catalog_may_propose(struct catalog *catalog, struct bytes command, struct reason *why);

void command_member_announce(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t member, unsigned level, struct bytes version);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Fails the outcome unless the cluster's level is at least the row's. */
bool level_allows(struct catalog_txn *txn, const struct command_row *row, struct outcome *outcome);
/* ERROR_UNSUPPORTED: the catalog's cluster is at a level that this program does not know. */
enum error level_check(struct catalog *catalog, struct reason *why);
/* "node-2 runs 0.3.0 (level 4)": the member that announced the highest level. */
void level_describe(struct catalog_txn *txn, char text[LEVEL_TEXT_MAX]);

/* In cluster.create, before anything else is stored: the cluster begins at this level. */
void level_begin(const struct command_context *context, unsigned level);
/* A member left: remove its announcement, which may have kept the cluster's level from rising. */
void level_member_left(const struct command_context *context, uint64_t id);

#endif
