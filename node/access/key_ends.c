#include "node/access/key_ends.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/table.h"

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
constexpr uint64_t PERSON_SOON_MS = 3 * DAY_MS;
constexpr uint64_t ROBOT_SOON_MS = 14 * DAY_MS;

static bool ends_within(uint64_t ends_ms, uint64_t now_ms, uint64_t ms)
{
    return ends_ms > now_ms && ends_ms - now_ms <= ms;
}

bool person_key_ends_soon(const struct login_key *key, uint64_t now_ms)
{
    return key->ends_ms - key->made_ms > DAY_MS &&
           ends_within(key->ends_ms, now_ms, PERSON_SOON_MS);
}

bool robot_key_ends_soon(const struct robot_key *keys, size_t n, uint64_t now_ms)
{
    const struct robot_key *newest;

    PRE(n > 0);
    newest = &keys[n - 1];
    if (newest->ends_ms <= now_ms) {
        return !bytes_equal_string(newest->name, ROBOT_KEY_NONE);
    }
    return ends_within(newest->ends_ms, now_ms, ROBOT_SOON_MS) &&
           (n == 1 ||
            ends_within(newest->ends_ms, now_ms, (newest->ends_ms - newest->made_ms) / 3));
}

struct ending_keys ending_keys_count(struct catalog_txn *txn, uint64_t now_ms)
{
    struct ending_keys ending = {0, 0};
    struct login_key key;

    LOGIN_KEY_FOR_EACH (key, txn, BYTES_NONE) {
        ending.n_people += person_key_ends_soon(&key, now_ms);
    }
    TABLE_FOR_EACH (row, txn, TABLE_ROBOTS) {
        struct robot_key keys[ROBOT_KEYS_MAX];
        size_t n = catalog_robot_keys(txn, row.key, keys);

        ending.n_robots += n > 0 && robot_key_ends_soon(keys, n, now_ms);
    }
    return ending;
}
