#ifndef STORE_CATALOG_HISTORY_LIFETIMES_H
#define STORE_CATALOG_HISTORY_LIFETIMES_H

#include "base/bytes.h"

#include <stdint.h>

/* How long the catalog keeps the three parts of its history. promotion/retention/prune.h removes
 * what is older. */

struct catalog_txn;
struct command_id;
struct outcome;
struct unpacker;

enum history_part { HISTORY_AUDIT, HISTORY_TAGS, HISTORY_PROMOTIONS, HISTORY_PARTS };
/* Their names in the catalog, the API and files; ends with NULL. */
extern const char *const history_part_names[HISTORY_PARTS + 1];

/* Nothing lowers the minimum, so that no administrator can erase what they have just done. */
constexpr uint64_t HISTORY_LIFETIME_MIN_MS = 30ull * 24 * 3600 * 1000;
constexpr uint64_t HISTORY_LIFETIME_MAX_MS = 36500ull * 24 * 3600 * 1000;
constexpr uint64_t HISTORY_UNCHANGED = UINT64_MAX; /* In a change: this part keeps its time. */

struct history_lifetimes {
    uint64_t ms[HISTORY_PARTS]; /* 0: for ever. */
};

/* The times in force. */
struct history_lifetimes catalog_history_lifetimes(struct catalog_txn *txn);
/* The times that would be in force after the change. */
struct history_lifetimes history_lifetimes_after(struct catalog_txn *txn,
                                                 const struct history_lifetimes *change);
/* Would the change keep any part for less time than now? */
bool history_lifetimes_shorten(struct catalog_txn *txn, const struct history_lifetimes *change);

/* Change the times. ERROR_INVALID: one of them is out of range. */
void command_history_lifetimes_put(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, const struct history_lifetimes *change);
/* Decode and check the body of that command. False: the outcome has failed. */
bool history_lifetimes_put_read(struct unpacker *body, struct history_lifetimes *out,
                                struct outcome *outcome);

#endif
