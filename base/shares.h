#ifndef BASE_SHARES_H
#define BASE_SHARES_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* Keeps one account from using up a pool of a fixed size. An account may hold seven eighths of what
 * the others leave. So a rollout with a single account gets most of the pool, and the rest stays
 * free for the others.
 *
 * An account is a well-mixed number, such as that of exchange_background_client(). Amounts and
 * capacities are in the pool's own unit, and below 4 Gi. Any thread may call the functions, but
 * calls that overlap can together exceed a limit by their amounts. */

constexpr unsigned SHARES_COUNTERS = 256;

/* The capacity of a pool in which a single account can hold this amount. */
#define SHARES_CAPACITY(amount) ((amount) + (amount) / 7)

/* All zeros is an empty pool. Each account has one counter in each row, and holds the smaller of
 * the two values. So the pool needs no allocation, and two accounts count as one only if both of
 * their counters collide. */
struct shares {
    /* Private. */
    atomic_uint used, held[2][SHARES_COUNTERS];
};

/* The rule, for pools that count for themselves. `used` includes the account's `held`. */
bool share_fits(size_t capacity, size_t used, size_t held, size_t amount);

/* Adds the amount to the account if its share has room. Otherwise returns false. */
bool shares_take(struct shares *shares, size_t capacity, uint64_t account, size_t amount);
/* Adds it in any case, for lists that make room by dropping an entry. */
void shares_add(struct shares *shares, uint64_t account, size_t amount);
void shares_give_back(struct shares *shares, uint64_t account, size_t amount);
size_t shares_held(const struct shares *shares, uint64_t account);
/* No account holds more than this. */
size_t shares_largest(const struct shares *shares);

#endif
