/* accounts.used. TABLE_LAST_USES: enum used_kind, name or hash -> stamp. The table's other records
 * belong to store/catalog/access/login_trail.c. */

#include "store/catalog/access/last_uses.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/login_trail.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* A node's idea of the time may lag behind the leader's, which dates a new account. */
constexpr uint64_t SKEW_MS = 60 * 1000;

static struct table_key use_key(enum used_kind kind, struct bytes name)
{
    return key_of_names(bytes_of(&kind, sizeof kind), name);
}

/* False: the account or key does not exist. *made_ms is a time of day, or 0 if it is unknown. */
static bool find_made(struct catalog_txn *txn, enum used_kind kind, struct bytes name,
                      uint64_t *made_ms)
{
    struct user_record user;
    struct robot_key robot;
    struct login_key key;

    if (kind == USED_ACCOUNT && catalog_user(txn, name, &user) == OK) {
        *made_ms = stamp_time(txn, user.since_ms);
    } else if (kind == USED_KEY && catalog_key(txn, name, &key) == OK) {
        *made_ms = key.made_ms;
    } else if (kind == USED_KEY && name.size == ROBOT_KEY_HASH_SIZE &&
               catalog_robot_key(txn, name, &robot) == OK) {
        *made_ms = robot.made_ms;
    } else {
        return false;
    }
    return true;
}

uint64_t catalog_last_use(struct catalog_txn *txn, enum used_kind kind, struct bytes name)
{
    struct table_key key;

    if (name.size > ACTOR_MAX) {
        return 0;
    }
    key = use_key(kind, name);
    return stamp_time(txn, number_get(txn, TABLE_LAST_USES, table_key_view(&key)));
}

/* A late report may be about a former account of the same name. */
static bool is_of_present(struct catalog_txn *txn, const struct last_use *use)
{
    uint64_t made_ms;

    return find_made(txn, use->kind, use->name, &made_ms) &&
           (use->time_ms >= made_ms || made_ms - use->time_ms <= SKEW_MS);
}

bool last_use_is_news(struct catalog_txn *txn, const struct last_use *use)
{
    uint64_t last_ms = catalog_last_use(txn, use->kind, use->name);

    return (last_ms == 0 || use->time_ms > last_ms + LAST_USE_APART_MS) && is_of_present(txn, use);
}

void last_use_show(json_t *object, struct catalog_txn *txn, enum used_kind kind, struct bytes name)
{
    uint64_t last_ms = catalog_last_use(txn, kind, name), made_ms, began_ms;

    if (catalog_level(txn) < LEVEL_12) {
        return;
    }
    json_object_set_new(object, "last_used", json_of_time(last_ms));
    if (last_ms == 0 && find_made(txn, kind, name, &made_ms)) {
        began_ms = stamp_time(txn, catalog_level_since(txn, LEVEL_12));
        if (made_ms < began_ms) {
            json_object_set_new(object, "unused_since", json_of_time(began_ms));
        }
    }
}

void last_use_forget(struct catalog_txn *txn, enum used_kind kind, struct bytes name)
{
    struct table_key key = use_key(kind, name);
    struct bytes copy = bytes_slice(table_key_view(&key), key.size - name.size, name.size);

    (void)!table_delete(txn, TABLE_LAST_USES, table_key_view(&key));
    if (kind == USED_ACCOUNT) {
        login_trail_forget(txn, copy);
    }
}

/* --- accounts.used: [[kind, name or hash, time_ms], ...] -------------------------------------- */

void command_accounts_used(struct buffer *out, const struct command_id *id,
                           const struct last_use *uses, size_t n)
{
    PRE(n <= LAST_USES_MAX);
    command_begin(out, COMMAND_ACCOUNTS_USED, id, BYTES_LITERAL("caisson"));
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 3);
        pack_uint(out, uses[i].kind);
        pack_bin(out, uses[i].name);
        pack_uint(out, uses[i].time_ms);
    }
}

/* Reports of several nodes come in any order, so the latest time stays. */
static void store(const struct command_context *context, const struct last_use *use)
{
    struct table_key key = use_key(use->kind, use->name);
    uint64_t stamp_ms = use->time_ms < context->now_ms ? stamp_at(context->txn, use->time_ms)
                                                       : context->stamp_ms;

    if (stamp_ms > number_get(context->txn, TABLE_LAST_USES, table_key_view(&key))) {
        number_put(context->txn, TABLE_LAST_USES, table_key_view(&key), stamp_ms);
    }
}

void apply_accounts_used(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    size_t n = unpack_array(body);

    for (size_t i = 0; i < n && i < LAST_USES_MAX && unpack_status(body) == OK; i++) {
        struct last_use use;
        uint64_t kind;

        unpack_array_of(body, 3);
        kind = unpack_uint(body);
        if (kind != USED_ACCOUNT && kind != USED_KEY) {
            (void)outcome_fail(outcome, ERROR_INVALID, "accounts.used: malformed command");
            return;
        }
        use.kind = (enum used_kind)kind;
        use.name = unpack_bin(body, ACTOR_MAX);
        use.time_ms = unpack_uint(body);
        if (is_of_present(context->txn, &use)) {
            store(context, &use);
        }
    }
    (void)body_check(body, outcome);
}
