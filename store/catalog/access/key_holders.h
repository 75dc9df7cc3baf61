#ifndef STORE_CATALOG_ACCESS_KEY_HOLDERS_H
#define STORE_CATALOG_ACCESS_KEY_HOLDERS_H

#include "base/bytes.h"
#include "store/catalog/command.h"

/* From LEVEL_12 on, a team's lead can get a key of the team's robot, and can name anybody as the
 * robot's person. So the key records two facts (struct robot_key):
 *
 * Its holders are the accounts that may know it. Like the robot's person, they count as builders
 * and requesters of what is done with the key. Otherwise a lead could release alone.
 *
 * Its receiver is the lead who got it. While the receiver does not lead the robot's team, the key
 * is demoted: it only pulls, audits and leases, so that deployments and reviews continue.
 *
 * A key that is made with such a key inherits both. */

struct catalog_txn;
struct outcome;
struct robot_key;

#define KEY_DEMOTED_TEXT                                                                           \
    "this key can no longer write, because the account that received it no longer leads the "      \
    "robot's team: a lead must replace it with \"caisson robot rotate\""

/* Is this the hash of a robot's key that is demoted? */
bool key_is_demoted(struct catalog_txn *txn, struct bytes hash);
/* If all valid keys of the robot are demoted, the hash of one, which is borrowed from the
 * transaction. Otherwise empty, also for an account that is no robot. now_ms is a time of day. */
struct bytes robot_demoted_key(struct catalog_txn *txn, struct bytes robot, uint64_t now_ms);
/* The packed grants that a demoted key is limited to. They are static. */
struct bytes demoted_key_limits(void);

/* In apply: the holders of the key that the command was sent with, for NAME_FOR_EACH. Empty if it
 * has none. Borrowed from the transaction. */
struct bytes key_holders_of_command(const struct command_context *context);
/* In apply: fails the outcome if the command was sent with a demoted key, unless its limits
 * leave it commands of this kind. */
bool demoted_key_check(const struct command_context *context, enum command_kind kind,
                       struct outcome *outcome);

/* --- for store/catalog/access/robots.c -------------------------------------------------------- */

/* Both functions let key borrow from memory, which they initialize and the caller releases. They
 * fail the outcome if the key would have more than KEY_HOLDERS_MAX holders. */

/* Set the receiver and the holders of a key that the command makes, if the command is delegated. */
bool key_holders_receive(const struct command_context *context, struct robot_key *key,
                         struct buffer *memory, struct outcome *outcome);
bool key_holders_add(struct robot_key *key, struct bytes account, struct buffer *memory,
                     struct outcome *outcome);

#endif
