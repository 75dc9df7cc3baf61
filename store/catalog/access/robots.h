#ifndef STORE_CATALOG_ACCESS_ROBOTS_H
#define STORE_CATALOG_ACCESS_ROBOTS_H

#include "base/bytes.h"
#include "base/error.h"

/* Robots: accounts of programs. A robot is a user (store/catalog/access/users.h) without a
 * password. It belongs to a person, who counts as the author of its actions. It logs in with a key;
 * the catalog stores only the SHA-256. Several keys may be valid at once, so that one can be
 * replaced without a gap. Robots cannot approve anything. */

struct catalog_txn;
struct command_context;
struct command_id;
struct outcome;
struct user_fields;
struct user_record;

constexpr int ROBOT_KEYS_MAX = 8;
constexpr int ROBOT_KEY_HASH_SIZE = 32;
constexpr int ROBOT_KEY_NAME_MAX = 16;
constexpr uint64_t ROBOT_KEY_LIFE_MAX = 3650ull * 24 * 3600 * 1000;
/* In milliseconds. It is also the most for a key that a team's lead receives. */
constexpr uint64_t ROBOT_KEY_LIFE_DEFAULT = 90ull * 24 * 3600 * 1000;

/* A robot always has a key. From LEVEL_12 on, one that a file creates has this name in place of a
 * first key, which nobody could receive. It is never valid, and ends with the first real one. */
#define ROBOT_KEY_NONE "none"

struct robot_key {
    struct bytes hash;         /* SHA-256 of the key's text. */
    struct bytes owner;        /* The robot. */
    struct bytes name;         /* The first characters of the key's text, to tell it from others. */
    uint64_t made_ms, ends_ms; /* Times of day. */
    /* See store/catalog/access/key_holders.h. Both may be empty. holders is for NAME_FOR_EACH. */
    struct bytes receiver, holders;
};

/* Is it a robot, or the user of a trust rule (store/catalog/access/trust.h)? */
bool catalog_is_robot(struct catalog_txn *txn, struct bytes name);
/* Is the account's person disabled, or removed if the account is such a robot? */
bool account_lacks_person(struct catalog_txn *txn, const struct user_record *user);
/* Borrowed from the transaction. */
enum error catalog_robot_key(struct catalog_txn *txn, struct bytes hash, struct robot_key *out);
/* The robot's keys, oldest first, including expired ones; returns their number. */
size_t catalog_robot_keys(struct catalog_txn *txn, struct bytes robot,
                          struct robot_key out[ROBOT_KEYS_MAX]);

/* A new robot with its first key. user: name, bindings and person. life_ms: how long the key is
 * valid. ERROR_CONFLICT: there is a user of this name. */
void command_robot_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct user_record *user, struct bytes key_hash, struct bytes key_name,
                       uint64_t life_ms);
/* A further key; the others end after overlap_ms at the latest, or are deleted if that is 0.
 * life_ms 0: as long as that of the newest key, within the limit for a lead. */
void command_robot_rotate(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes robot, struct bytes key_hash, struct bytes key_name,
                          uint64_t life_ms, uint64_t overlap_ms);
/* From LEVEL_12 on: the same, but the robot first gets this person. */
void command_robot_hand_over(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes robot, struct bytes key_hash, struct bytes key_name,
                             uint64_t life_ms, uint64_t overlap_ms, struct bytes person);
/* From LEVEL_12 on: revokes one key, and leaves the others alone. ERROR_NOT_FOUND: the robot has no
 * such key. */
void command_robot_revoke(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes robot, struct bytes key_hash);
/* Removes the robot with its keys. */
void command_robot_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes robot);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_ROBOT_KEYS; hash: its key. Its times stay stamps. */
void robot_key_unpack(struct bytes hash, struct bytes value, struct robot_key *out);

/* May user.put write this? Fails the outcome if it gives a robot a password, or takes its person
 * away. */
bool robot_change_check(const struct command_context *context, const struct user_fields *user,
                        struct outcome *outcome);
/* A lead has replaced the robot's person, who may still know its keys: make the former person one
 * of their holders. former must not be borrowed from the catalog. It can fail the outcome. */
void robot_keep_person(const struct command_context *context, struct bytes name,
                       struct bytes former, struct outcome *outcome);
/* Revoke all keys of a robot, which stays. name must not be borrowed from the catalog. */
void robot_end_keys(const struct command_context *context, struct bytes name);
/* The user of this name was removed: remove its keys too. */
void robot_forget(const struct command_context *context, struct bytes name);

#endif
