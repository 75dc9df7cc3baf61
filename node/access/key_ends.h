#ifndef NODE_ACCESS_KEY_ENDS_H
#define NODE_ACCESS_KEY_ENDS_H

#include <stddef.h>
#include <stdint.h>

/* Which keys end so soon that somebody should replace them: one rule for lists, `caisson doctor`
 * and the metric. now_ms: agreed_time_ms(). */

struct catalog_txn;
struct login_key;
struct robot_key;

/* The last three days of a key that was made for more than a day. Shorter ones are logins, which
 * are meant to end. */
bool person_key_ends_soon(const struct login_key *key, uint64_t now_ms);
/* The last 14 days of the newest of a robot's n keys. If it replaced another, at most the last
 * third of its life, so that short keys that are rotated in time raise no alarm. It stays true
 * after the key has expired, until the robot is rotated or deleted. */
bool robot_key_ends_soon(const struct robot_key *keys, size_t n, uint64_t now_ms);

struct ending_keys {
    size_t n_people, n_robots;
};
/* Reads all keys. */
struct ending_keys ending_keys_count(struct catalog_txn *txn, uint64_t now_ms);

#endif
