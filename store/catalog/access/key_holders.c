#include "store/catalog/access/key_holders.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/origin_people.h"
#include "store/catalog/access/pattern_rights.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"
#include "store/catalog/origins.h"
#include "store/catalog/owner_table.h"
#include "store/catalog/table.h"

static_assert(KEY_HOLDERS_MAX + 3 <= NAMES_NEAR, "the lists of holders allocate no memory");

/* The key's times stay stamps, which can be compared with the age of an account. */
static bool find_key(struct catalog_txn *txn, struct bytes hash, struct robot_key *out)
{
    struct bytes value;

    if (hash.size != ROBOT_KEY_HASH_SIZE || table_get(txn, TABLE_ROBOT_KEYS, hash, &value) != OK) {
        return false;
    }
    robot_key_unpack(hash, value, out);
    return true;
}

/* --- demoted keys ----------------------------------------------------------------------------- */

bool key_is_demoted(struct catalog_txn *txn, struct bytes hash)
{
    struct robot_key key;
    struct bytes team;

    if (!find_key(txn, hash, &key) || key.receiver.size == 0) {
        return false;
    }
    team = catalog_owner(txn, OWNED_ROBOT, key.owner);
    return team.size == 0 || !catalog_account_persists(txn, key.receiver, key.made_ms) ||
           (pattern_rights_of_subject(txn, key.receiver, team) & ACTION_ADMIN) == 0;
}

struct bytes robot_demoted_key(struct catalog_txn *txn, struct bytes robot, uint64_t now_ms)
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(txn, robot, keys);
    struct bytes hash = BYTES_NONE;

    for (size_t i = 0; i < n; i++) {
        if (keys[i].ends_ms > now_ms && !key_is_demoted(txn, keys[i].hash)) {
            return BYTES_NONE;
        }
        hash = keys[i].ends_ms > now_ms ? keys[i].hash : hash;
    }
    return hash;
}

struct bytes demoted_key_limits(void)
{
    constexpr unsigned actions = ACTION_PULL | ACTION_AUDIT | ACTION_LEASE;
    /* [["**", actions]] */
    static const uint8_t packed[] = {0x91, 0x92, 0xa2,         '*',
                                     '*',  0xcd, actions >> 8, actions & 0xff};

    return bytes_of(packed, sizeof packed);
}

/* Reads cause the first three. With the action lease alone, the others end no lease early. */
static bool is_left_to_demoted_key(enum command_kind kind)
{
    return kind == COMMAND_TOKEN_KEY_PUT || kind == COMMAND_VIRTUAL_OWNER ||
           kind == COMMAND_TRANSFER_NOTE || kind == COMMAND_LEASE_PUT || kind == COMMAND_LEASE_SYNC;
}

bool demoted_key_check(const struct command_context *context, enum command_kind kind,
                       struct outcome *outcome)
{
    if (!is_left_to_demoted_key(kind) && key_is_demoted(context->txn, context->key)) {
        (void)outcome_fail(outcome, ERROR_DENIED, KEY_DEMOTED_TEXT);
        return false;
    }
    return true;
}

/* --- holders ---------------------------------------------------------------------------------- */

struct bytes key_holders_of_command(const struct command_context *context)
{
    struct robot_key key;

    return find_key(context->txn, context->key, &key) ? key.holders : BYTES_NONE;
}

/* Give the key copies of its receiver and of its holders with these accounts, which may be empty.
 */
static bool add_holders(struct robot_key *key, const struct bytes *accounts, size_t n,
                        struct buffer *memory, struct outcome *outcome)
{
    struct names holders = {.n = 0};
    struct bytes holder, copy;

    buffer_init(memory, ACTOR_MAX + KEY_HOLDERS_SIZE_MAX);
    NAME_FOR_EACH (holder, key->holders) {
        names_add(&holders, holder);
    }
    for (size_t i = 0; i < n; i++) {
        if (accounts[i].size > 0) {
            names_add(&holders, accounts[i]);
        }
    }
    if (holders.n > KEY_HOLDERS_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "a key of " BYTES_FMT " would have passed through more than %u "
                           "accounts: log in as a lead, and run \"caisson robot rotate " BYTES_FMT
                           " --overlap 0\"",
                           BYTES_ARG(key->owner), KEY_HOLDERS_MAX, BYTES_ARG(key->owner));
        return false;
    }
    buffer_append(memory, key->receiver);
    pack_array(memory, holders.n);
    for (size_t i = 0; i < holders.n; i++) {
        pack_string(memory, names_at(&holders, i));
    }
    CHECK(buffer_status(memory) == OK);
    copy = buffer_view(memory);
    key->receiver = bytes_slice(copy, 0, key->receiver.size);
    key->holders = bytes_slice(copy, key->receiver.size, copy.size);
    return true;
}

bool key_holders_receive(const struct command_context *context, struct robot_key *key,
                         struct buffer *memory, struct outcome *outcome)
{
    struct robot_key presented;

    if (!context->is_delegated || bytes_equal_string(key->name, ROBOT_KEY_NONE)) {
        buffer_init(memory, 1);
        return true;
    }
    /* A lead that is a program has people behind it, who can read the program's output. */
    const struct image_origin origin = origin_of_action(context);
    const struct bytes accounts[] = {context->actor, origin.owner, origin.parts[FROM_PERSON]};

    key->holders = origin.holders;
    key->receiver = find_key(context->txn, context->key, &presented) && presented.receiver.size > 0
                        ? presented.receiver
                        : context->actor;
    return add_holders(key, accounts, sizeof accounts / sizeof *accounts, memory, outcome);
}

bool key_holders_add(struct robot_key *key, struct bytes account, struct buffer *memory,
                     struct outcome *outcome)
{
    return add_holders(key, &account, 1, memory, outcome);
}
