#ifndef STORE_CATALOG_STAMPS_H
#define STORE_CATALOG_STAMPS_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* The catalog has two kinds of times, both in milliseconds (docs/decisions/0078-time.md).
 *
 * The time of day is what the members' clocks agree on: command_context.now_ms in apply, and
 * agreed_time_ms() on a worker. It goes back when clocks are corrected. Deadlines are times of day,
 * and so is everything that users send or see.
 *
 * A stamp records when something happened. Every command gets a higher one than the command before,
 * so stamps give the order of events. They equal the time of day until clocks are set back. From
 * then on they are ahead of it, and the catalog remembers by how much.
 *
 * Compare stamps only with stamps. To show one, or to compute an age, use the functions below. */

struct catalog_txn;
struct command_id;

/* The time of day at which the stamp was given. 0 and UINT64_MAX stay as they are. */
uint64_t stamp_time(struct catalog_txn *txn, uint64_t stamp_ms);
/* The same as json_of_time() of that. */
json_t *stamp_json(struct catalog_txn *txn, uint64_t stamp_ms);
/* The time since the stamp; 0 if it is not in the past. */
uint64_t stamp_age(struct catalog_txn *txn, uint64_t stamp_ms, uint64_t now_ms);
/* The reverse of stamp_time(): what happened up to this time of day has a stamp up to the result.
 */
uint64_t stamp_at(struct catalog_txn *txn, uint64_t time_ms);
/* The stamp that a command would get now. */
uint64_t stamp_now(struct catalog_txn *txn, uint64_t now_ms);

/* For a record that stores its end as its stamp plus a duration: the time of day of that end. So a
 * key that was made while the clocks were wrong lasts as long as it should. 0 stays 0. */
uint64_t stamp_deadline(struct catalog_txn *txn, uint64_t stamp_ms, uint64_t end_ms);

/* A time of day that has passed even if the clocks have jumped ahead within the last day. Use it in
 * apply to delete records that have expired, so that they are still there after a correction. */
uint64_t stamp_settled_time(struct catalog_txn *txn, uint64_t now_ms);

/* Does the catalog need a command now to follow the clocks, even if nobody writes? */
bool stamps_need_check(struct catalog_txn *txn, uint64_t now_ms);
/* A command that does nothing else. It needs LEVEL_9. */
void command_clock_check(struct buffer *out, const struct command_id *id);

/* In apply, before each command: its stamp. last_ms is that of the command before. */
uint64_t stamp_next(struct catalog_txn *txn, uint64_t last_ms, uint64_t now_ms);

#endif
