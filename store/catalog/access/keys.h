#ifndef STORE_CATALOG_ACCESS_KEYS_H
#define STORE_CATALOG_ACCESS_KEYS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* Keys of people: expiring logins for their programs. A key has the rights of its owner, reduced to
 * its limits if it has any. It ends early when the account is removed or the owner's password
 * changes. As for robots' keys (store/catalog/access/robots.h), the catalog stores only the
 * SHA-256. */

struct command_context;
struct command_id;

constexpr unsigned KEY_HASH_SIZE = 32;
constexpr unsigned KEY_LABEL_MAX = 64;
constexpr unsigned KEY_NAME_MAX = 193;                      /* OWNER@LABEL. */
constexpr uint64_t KEY_LIFE_MAX = 30ull * 24 * 3600 * 1000; /* Milliseconds. */
constexpr unsigned KEY_LIMITS_SIZE = 8192;
constexpr unsigned KEYS_MAX = 50; /* The most keys of one owner. */

struct login_key {
    struct bytes hash; /* SHA-256 of the key's text. */
    struct bytes owner;
    struct bytes name;   /* "alice@laptop"; for a robot's key, the first characters of its text. */
    struct bytes limits; /* Packed grants (store/catalog/access/rights.h); empty: none. */
    uint64_t made_ms, ends_ms; /* Times of day. */
    /* It has limits, or a receiver who can lose the team (store/catalog/access/key_holders.h). */
    bool may_be_limited;
};

/* The key of a person with this hash. Borrowed from the transaction. */
enum error catalog_key(struct catalog_txn *txn, struct bytes hash, struct login_key *out);
/* The same for the first key whose hash starts with prefix. ERROR_NOT_FOUND. */
enum error catalog_key_starting(struct catalog_txn *txn, struct bytes prefix,
                                struct login_key *out);
/* The key of a person who is not blocked, or of a robot: a login. */
enum error catalog_login_key(struct catalog_txn *txn, struct bytes hash, struct login_key *out);
/* Find a key by its name, "alice@laptop". */
enum error catalog_key_named(struct catalog_txn *txn, struct bytes name, struct login_key *out);
/* The keys of an owner, or (empty) of all people, including expired ones, by name. Borrowed from
 * the transaction. */
#define LOGIN_KEY_FOR_EACH(key, txn, owner)                                                        \
    RECORD_FOR_EACH (key, login_key_cursor(txn, owner), login_key_next)
struct table_cursor login_key_cursor(struct catalog_txn *txn, struct bytes owner);
bool login_key_next(struct table_cursor *cursor, struct login_key *out);

/* Is it 1 to KEY_LABEL_MAX letters, digits, '.', '_' and '-'? */
bool key_label_is_valid(struct bytes label);

/* A new key, which replaces the owner's key with this label. key: hash, owner, limits; life_ms: how
 * long it is valid, at most KEY_LIFE_MAX. ERROR_NOT_FOUND: there is no such user; ERROR_INVALID:
 * the owner is a robot; ERROR_DENIED: the owner has KEYS_MAX valid keys. */
void command_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                     const struct login_key *key, struct bytes label, uint64_t life_ms);
/* The same from LEVEL_12 on, but ERROR_CONFLICT if the key with this label is still valid. */
void command_key_create(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct login_key *key, struct bytes label, uint64_t life_ms);
/* name: with its owner, "alice@laptop". ERROR_NOT_FOUND. */
void command_key_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Remove all keys of an owner who was removed or has a new password. */
void keys_forget(const struct command_context *context, struct bytes owner);
/* Read a record of TABLE_KEYS. Its times stay stamps. */
void key_unpack(struct bytes hash, struct bytes value, struct login_key *out);

#endif
