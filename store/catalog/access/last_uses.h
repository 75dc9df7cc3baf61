#ifndef STORE_CATALOG_ACCESS_LAST_USES_H
#define STORE_CATALOG_ACCESS_LAST_USES_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* When accounts and keys were last used, from LEVEL_12 on. The times have a table of their own,
 * because a change to a user's record ends the user's tokens. Nodes report a use only if the stored
 * time is older than LAST_USE_APART_MS, so the true last use may be that much later. */

struct catalog_txn;
struct command_context;
struct command_id;
struct outcome;
struct unpacker;

constexpr uint64_t LAST_USE_APART_MS = 12 * 3600 * 1000;
constexpr unsigned LAST_USES_MAX = 250; /* In one command, since its apply delays all others. */

/* The values are stored. An account is a user, a robot or a trust rule, and is given by its name. A
 * key is a person's or a robot's, and is given by its hash. */
enum used_kind : uint8_t { USED_ACCOUNT = 'a', USED_KEY = 'k' };

struct last_use {
    enum used_kind kind;
    struct bytes name;
    uint64_t time_ms; /* A time of day. */
};

/* The time of day of the last recorded use; 0: there is none. */
uint64_t catalog_last_use(struct catalog_txn *txn, enum used_kind kind, struct bytes name);
/* Does the account or key exist, and is its stored time missing or old enough to be replaced? */
bool last_use_is_news(struct catalog_txn *txn, const struct last_use *use);
/* Add "last_used" to the API's object for an account or key: a time, or null if no use is recorded.
 * With null, "unused_since" says when the recording began, if the account or key is older than
 * that. Below LEVEL_12 nothing is known, and nothing is added. */
void last_use_show(json_t *object, struct catalog_txn *txn, enum used_kind kind, struct bytes name);

/* n: at most LAST_USES_MAX. Accounts and keys that no longer exist are ignored. */
void command_accounts_used(struct buffer *out, const struct command_id *id,
                           const struct last_use *uses, size_t n);

/* --- for the catalog's own files -------------------------------------------------------------- */

void apply_accounts_used(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome);
/* The account or key is being removed. name may be borrowed from the catalog, but not beyond this
 * call. */
void last_use_forget(struct catalog_txn *txn, enum used_kind kind, struct bytes name);

#endif
