/* Robots and their keys: robot.put, robot.rotate and robot.delete.
 *
 *   TABLE_ROBOTS: name -> the hashes of its keys, one after the other
 *   TABLE_ROBOT_KEYS: hash -> [owner, name, made_ms, ends_ms(, receiver, holders)] */

#include "store/catalog/access/robots.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/sha256.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <string.h>

constexpr size_t HASHES_SIZE = (size_t)ROBOT_KEYS_MAX * ROBOT_KEY_HASH_SIZE;
constexpr unsigned KEY_FIELDS = 4;
constexpr unsigned ROTATE_FIELDS = 5;
constexpr unsigned REVOKE_FIELDS = 2;

static_assert(1 + KEY_HOLDERS_MAX * (2 + ACTOR_MAX) <= KEY_HOLDERS_SIZE_MAX, "all holders fit");

/* --- records ---------------------------------------------------------------------------------- */

static struct bytes hashes_of(struct catalog_txn *txn, struct bytes robot)
{
    struct bytes hashes;

    if (robot.size == 0 || robot.size > ACTOR_MAX ||
        table_get(txn, TABLE_ROBOTS, robot, &hashes) != OK) {
        return BYTES_NONE;
    }
    CHECK(hashes.size > 0 && hashes.size <= HASHES_SIZE && hashes.size % ROBOT_KEY_HASH_SIZE == 0);
    return hashes;
}

bool catalog_is_robot(struct catalog_txn *txn, struct bytes name)
{
    struct trust_rule rule;

    return hashes_of(txn, name).size > 0 || catalog_trust_rule(txn, name, &rule) == OK;
}

void robot_key_unpack(struct bytes hash, struct bytes value, struct robot_key *out)
{
    struct unpacker in;
    bool has_holders;

    out->hash = hash;
    unpack_start(&in, value);
    has_holders = unpack_array(&in) > KEY_FIELDS;
    out->owner = unpack_string(&in, ACTOR_MAX);
    out->name = unpack_string(&in, ROBOT_KEY_NAME_MAX);
    out->made_ms = unpack_uint(&in);
    out->ends_ms = unpack_uint(&in);
    out->receiver = has_holders ? unpack_string(&in, ACTOR_MAX) : BYTES_NONE;
    out->holders = has_holders ? unpack_bin(&in, KEY_HOLDERS_SIZE_MAX) : BYTES_NONE;
    record_check(&in, TABLE_ROBOT_KEYS);
}

/* An account that is newer than the robot's record belongs to somebody else. */
bool account_lacks_person(struct catalog_txn *txn, const struct user_record *user)
{
    struct user_record person;

    if (user->person.size == 0) {
        return false;
    }
    /* The person of a user need not have an account. */
    return catalog_is_robot(txn, user->name)
               ? !catalog_account_persists(txn, user->person, user->revision)
               : catalog_user(txn, user->person, &person) == OK && person.is_blocked;
}

enum error catalog_robot_key(struct catalog_txn *txn, struct bytes hash, struct robot_key *out)
{
    struct bytes value;

    if (table_get(txn, TABLE_ROBOT_KEYS, hash, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    robot_key_unpack(hash, value, out);
    out->ends_ms = stamp_deadline(txn, out->made_ms, out->ends_ms);
    out->made_ms = stamp_time(txn, out->made_ms);
    return OK;
}

size_t catalog_robot_keys(struct catalog_txn *txn, struct bytes robot,
                          struct robot_key out[ROBOT_KEYS_MAX])
{
    struct bytes hashes = hashes_of(txn, robot);
    size_t n = hashes.size / ROBOT_KEY_HASH_SIZE, i;

    for (i = 0; i < n; i++) {
        struct bytes hash = bytes_slice(hashes, i * ROBOT_KEY_HASH_SIZE, ROBOT_KEY_HASH_SIZE);

        CHECK(catalog_robot_key(txn, hash, &out[i]) == OK);
    }
    return n;
}

static void key_store(struct catalog_txn *txn, const struct robot_key *key)
{
    struct buffer value;

    buffer_init(&value, 512 + KEY_HOLDERS_SIZE_MAX);
    pack_array(&value, key->holders.size > 0 ? KEY_FIELDS + 2 : KEY_FIELDS);
    pack_string(&value, key->owner);
    pack_string(&value, key->name);
    pack_uint(&value, key->made_ms);
    pack_uint(&value, key->ends_ms);
    if (key->holders.size > 0) {
        pack_string(&value, key->receiver);
        pack_bin(&value, key->holders);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_ROBOT_KEYS, key->hash, buffer_view(&value));
    buffer_release(&value);
}

/* hash: not borrowed from the catalog. */
static void key_remove(struct catalog_txn *txn, const uint8_t hash[ROBOT_KEY_HASH_SIZE])
{
    CHECK(table_delete(txn, TABLE_ROBOT_KEYS, bytes_of(hash, ROBOT_KEY_HASH_SIZE)) == OK);
    last_use_forget(txn, USED_KEY, bytes_of(hash, ROBOT_KEY_HASH_SIZE));
}

void robot_forget(const struct command_context *context, struct bytes name)
{
    struct bytes hashes = hashes_of(context->txn, name);
    uint8_t copy[HASHES_SIZE];
    size_t i;

    trust_forget(context, name);
    if (hashes.size == 0) {
        return;
    }
    memcpy(copy, hashes.data, hashes.size);
    for (i = 0; i < hashes.size; i += ROBOT_KEY_HASH_SIZE) {
        key_remove(context->txn, copy + i);
    }
    CHECK(table_delete(context->txn, TABLE_ROBOTS, name) == OK);
}

/* Fails the outcome unless the robot's person has an account. */
static bool has_person(const struct command_context *context, const struct user_fields *robot,
                       struct outcome *outcome)
{
    struct user_record person;

    if (robot->person.size == 0 || catalog_user(context->txn, robot->person, &person) != OK ||
        bytes_equal(robot->person, robot->name)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a robot requires a responsible person: specify an existing user");
        return false;
    }
    return user_person_check(context, robot, outcome);
}

bool robot_change_check(const struct command_context *context, const struct user_fields *user,
                        struct outcome *outcome)
{
    const struct user_fields none = user_without_password(&(struct user_record){.revision = 0});

    if (!catalog_is_robot(context->txn, user->name)) {
        return true;
    }
    if (!bytes_equal(user->hash, none.hash) || !bytes_equal(user->salt, none.salt)) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           BYTES_FMT " is a robot: it logs in with a key and has no password",
                           BYTES_ARG(user->name));
        return false;
    }
    return hashes_of(context->txn, user->name).size == 0 || has_person(context, user, outcome);
}

/* --- a new key -------------------------------------------------------------------------------- */

static bool key_check(const struct command_context *context, const struct robot_key *key,
                      uint64_t life_ms, struct outcome *outcome)
{
    struct robot_key other;

    if (key->hash.size != ROBOT_KEY_HASH_SIZE || key->name.size == 0 ||
        life_ms > ROBOT_KEY_LIFE_MAX) {
        (void)outcome_fail(
            outcome, ERROR_INVALID,
            "a key requires a name and a hash of %d bytes, and must expire within ten years",
            ROBOT_KEY_HASH_SIZE);
        return false;
    }
    if (context->is_delegated && life_ms > ROBOT_KEY_LIFE_DEFAULT) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "a key that a team's lead receives must expire within 90 days: specify "
                           "a shorter time, or ask an administrator for the key");
        return false;
    }
    if (catalog_robot_key(context->txn, key->hash, &other) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "this key already exists");
        return false;
    }
    return true;
}

/* --- robot.put: [[name, salt, hash, bindings, person], key hash, key name, life_ms] ----------- */

void command_robot_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct user_record *user, struct bytes key_hash, struct bytes key_name,
                       uint64_t life_ms)
{
    const struct user_fields fields = user_without_password(user);

    command_begin(out, COMMAND_ROBOT_PUT, id, actor);
    pack_array(out, 4);
    user_fields_pack(out, &fields);
    pack_bin(out, key_hash);
    pack_string(out, key_name);
    pack_uint(out, life_ms);
}

void apply_robot_put(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct robot_key key = {.made_ms = context->stamp_ms};
    struct user_fields robot;
    struct user_record old;
    struct buffer holders;
    uint64_t life_ms;

    unpack_array_of(body, 4);
    user_fields_unpack(body, &robot);
    key.hash = unpack_bin(body, ROBOT_KEY_HASH_SIZE);
    key.name = unpack_string(body, ROBOT_KEY_NAME_MAX);
    life_ms = unpack_uint(body);
    if (!body_check(body, outcome) || !user_fields_check(&robot, LEVEL_3, outcome) ||
        !rights_fit_level(robot.bindings, catalog_level(context->txn), outcome) ||
        !key_check(context, &key, life_ms, outcome)) {
        return;
    }
    if (catalog_user(context->txn, robot.name, &old) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the %s " BYTES_FMT " already exists",
                           catalog_is_robot(context->txn, robot.name) ? "robot" : "user",
                           BYTES_ARG(robot.name));
        return;
    }
    if (!has_person(context, &robot, outcome)) {
        return;
    }
    key.owner = robot.name;
    key.ends_ms = context->stamp_ms + life_ms;
    if (key_holders_receive(context, &key, &holders, outcome) &&
        user_store_new(context, &robot, outcome)) {
        key_store(context->txn, &key);
        table_put(context->txn, TABLE_ROBOTS, robot.name, key.hash);
    }
    buffer_release(&holders);
}

/* --- robot.rotate: [robot, key hash, key name, life_ms, overlap_ms(, person)] ----------------- */

void command_robot_hand_over(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes robot, struct bytes key_hash, struct bytes key_name,
                             uint64_t life_ms, uint64_t overlap_ms, struct bytes person)
{
    command_begin(out, COMMAND_ROBOT_ROTATE, id, actor);
    pack_array(out, ROTATE_FIELDS + (person.size > 0));
    pack_string(out, robot);
    pack_bin(out, key_hash);
    pack_string(out, key_name);
    pack_uint(out, life_ms);
    pack_uint(out, overlap_ms);
    if (person.size > 0) {
        pack_string(out, person);
    }
}

void command_robot_rotate(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes robot, struct bytes key_hash, struct bytes key_name,
                          uint64_t life_ms, uint64_t overlap_ms)
{
    command_robot_hand_over(out, id, actor, robot, key_hash, key_name, life_ms, overlap_ms,
                            BYTES_NONE);
}

/* A copy of a key for robot.rotate, because records move when the table changes. */
struct kept_key {
    uint8_t hash[ROBOT_KEY_HASH_SIZE];
    uint64_t made_ms, ends_ms;
};

static size_t keep_keys(struct catalog_txn *txn, struct bytes robot,
                        struct kept_key out[ROBOT_KEYS_MAX])
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    size_t n = catalog_robot_keys(txn, robot, keys), i;

    for (i = 0; i < n; i++) {
        memcpy(out[i].hash, keys[i].hash.data, ROBOT_KEY_HASH_SIZE);

        out[i].made_ms = keys[i].made_ms;
        out[i].ends_ms = keys[i].ends_ms;
    }
    return n;
}

/* Make room for one more key by removing the one that ended first. Returns the number of remaining
 * keys. */
static size_t drop_oldest(const struct command_context *context, struct kept_key *keys, size_t n)
{
    size_t first = 0, i;

    if (n < ROBOT_KEYS_MAX) {
        return n;
    }
    for (i = 1; i < n; i++) {
        first = keys[i].ends_ms < keys[first].ends_ms ? i : first;
    }
    if (keys[first].ends_ms > context->now_ms) {
        return n;
    }
    key_remove(context->txn, keys[first].hash);
    memmove(&keys[first], &keys[first + 1], (n - first - 1) * sizeof *keys);
    return n - 1;
}

/* A revocation must not depend on the time, which may be wrong. */
static void revoke_all(struct catalog_txn *txn, const struct kept_key *keys, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        key_remove(txn, keys[i].hash);
    }
}

/* The key's record, whose times are stamps. */
static struct robot_key stored_key(struct catalog_txn *txn, const struct kept_key *key)
{
    struct bytes hash = bytes_of(key->hash, ROBOT_KEY_HASH_SIZE), value;
    struct robot_key stored;

    CHECK(table_get(txn, TABLE_ROBOT_KEYS, hash, &value) == OK);
    robot_key_unpack(hash, value, &stored);
    return stored;
}

static void shorten(struct catalog_txn *txn, const struct kept_key *key, uint64_t by_ms)
{
    struct robot_key stored = stored_key(txn, key);

    stored.ends_ms -= by_ms;
    key_store(txn, &stored);
}

/* Add the new key, and let the others end after overlap_ms at the latest. */
static void rotate(const struct command_context *context, struct robot_key *key,
                   struct kept_key *keys, size_t n, uint64_t overlap_ms)
{
    uint64_t last_ms = context->now_ms + overlap_ms;
    uint8_t hashes[HASHES_SIZE];

    for (size_t i = 0; i < n; i++) {
        memcpy(hashes + i * ROBOT_KEY_HASH_SIZE, keys[i].hash, ROBOT_KEY_HASH_SIZE);
        if (keys[i].ends_ms > last_ms) {
            shorten(context->txn, &keys[i], keys[i].ends_ms - last_ms);
        }
    }
    memcpy(hashes + n * ROBOT_KEY_HASH_SIZE, key->hash.data, ROBOT_KEY_HASH_SIZE);
    key_store(context->txn, key);
    table_put(context->txn, TABLE_ROBOTS, key->owner,
              bytes_of(hashes, (n + 1) * ROBOT_KEY_HASH_SIZE));
}

/* The life of a new key for which none was specified. */
static uint64_t life_after(const struct command_context *context, const struct kept_key *newest)
{
    uint64_t life_ms = newest->ends_ms - newest->made_ms;
    bool was_ended = life_ms == 0 && catalog_level(context->txn) >= LEVEL_12; /* robot_end_keys() */

    return was_ended || (context->is_delegated && life_ms > ROBOT_KEY_LIFE_DEFAULT)
               ? ROBOT_KEY_LIFE_DEFAULT
               : life_ms;
}

static void replace_keys(const struct command_context *context, struct robot_key *key,
                         uint64_t life_ms, uint64_t overlap_ms, struct outcome *outcome)
{
    struct kept_key keys[ROBOT_KEYS_MAX];
    size_t n = keep_keys(context->txn, key->owner, keys);

    if (n == 0) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no robot " BYTES_FMT,
                           BYTES_ARG(key->owner));
        return;
    }
    life_ms = life_ms > 0 ? life_ms : life_after(context, &keys[n - 1]);
    overlap_ms = overlap_ms < ROBOT_KEY_LIFE_MAX ? overlap_ms : ROBOT_KEY_LIFE_MAX;
    key->ends_ms = context->stamp_ms + life_ms;
    if ((overlap_ms == 0 && !replays_below(context->txn, LEVEL_9)) ||
        bytes_equal_string(stored_key(context->txn, &keys[0]).name, ROBOT_KEY_NONE)) {
        revoke_all(context->txn, keys, n);
        n = 0;
    }
    n = drop_oldest(context, keys, n);
    if (n == ROBOT_KEYS_MAX) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           BYTES_FMT " already has %d valid keys: wait until one expires",
                           BYTES_ARG(key->owner), ROBOT_KEYS_MAX);
        return;
    }
    rotate(context, key, keys, n, overlap_ms);
}

/* It has all effects of a user.put that changes only the person. False: the outcome has failed. */
static bool give_person(const struct command_context *context, struct bytes robot,
                        struct bytes person, struct outcome *outcome)
{
    struct user_fields fields;
    struct user_record user;
    struct unpacker in;
    struct buffer body;

    if (person.size == 0 || hashes_of(context->txn, robot).size == 0 ||
        catalog_user(context->txn, robot, &user) != OK) {
        return true;
    }
    fields = user_without_password(&user);
    fields.person = person;
    buffer_init(&body, 2 * (size_t)GRANTS_SIZE_MAX);
    pack_array(&body, 2);
    user_fields_pack(&body, &fields);
    pack_uint(&body, user.revision);
    CHECK(buffer_status(&body) == OK);
    /* A deleted person's name may have come back, which a new record makes known. */
    if (!bytes_equal(user.person, person) || account_lacks_person(context->txn, &user)) {
        unpack_start(&in, buffer_view(&body));
        apply_user_put(context, &in, outcome);
    }
    buffer_release(&body);
    return outcome->error == OK;
}

/* A rotation without a new key: [robot, hash of the key that ends]. */
void command_robot_revoke(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes robot, struct bytes key_hash)
{
    command_begin(out, COMMAND_ROBOT_ROTATE, id, actor);
    pack_array(out, REVOKE_FIELDS);
    pack_string(out, robot);
    pack_bin(out, key_hash);
}

static void apply_revocation(const struct command_context *context, struct unpacker *body,
                             struct outcome *outcome)
{
    struct kept_key keys[ROBOT_KEYS_MAX];
    uint8_t others[HASHES_SIZE];
    struct bytes robot, hash;
    size_t n, n_others = 0;

    unpack_array_of(body, REVOKE_FIELDS);
    robot = unpack_string(body, ACTOR_MAX);
    hash = unpack_bin(body, ROBOT_KEY_HASH_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    n = keep_keys(context->txn, robot, keys);
    for (size_t i = 0; i < n; i++) {
        if (!bytes_equal(hash, bytes_of(keys[i].hash, ROBOT_KEY_HASH_SIZE))) {
            memcpy(others + n_others++ * ROBOT_KEY_HASH_SIZE, keys[i].hash, ROBOT_KEY_HASH_SIZE);
        }
    }
    if (n_others == n) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "the robot " BYTES_FMT " has no such key",
                           BYTES_ARG(robot));
    } else if (n_others == 0) {
        robot_end_keys(context, robot);
    } else {
        key_remove(context->txn, hash.data);
        table_put(context->txn, TABLE_ROBOTS, robot,
                  bytes_of(others, n_others * ROBOT_KEY_HASH_SIZE));
    }
}

void apply_robot_rotate(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct robot_key key = {.made_ms = context->stamp_ms};
    uint64_t life_ms, overlap_ms;
    struct unpacker ahead = *body;
    size_t n_fields = catalog_level(context->txn) >= LEVEL_12 ? unpack_array(&ahead)
                                                              : ROTATE_FIELDS;
    bool names_person = n_fields > ROTATE_FIELDS;
    struct bytes person;
    struct buffer holders;

    if (n_fields == REVOKE_FIELDS) {
        apply_revocation(context, body, outcome);
        return;
    }
    unpack_array_of(body, ROTATE_FIELDS + names_person);
    key.owner = unpack_string(body, ACTOR_MAX);
    key.hash = unpack_bin(body, ROBOT_KEY_HASH_SIZE);
    key.name = unpack_string(body, ROBOT_KEY_NAME_MAX);
    life_ms = unpack_uint(body);
    overlap_ms = unpack_uint(body);
    person = names_person ? unpack_string(body, ACTOR_MAX) : BYTES_NONE;
    if (!body_check(body, outcome) || !key_check(context, &key, life_ms, outcome) ||
        !give_person(context, key.owner, person, outcome)) {
        return;
    }
    if (key_holders_receive(context, &key, &holders, outcome)) {
        replace_keys(context, &key, life_ms, overlap_ms, outcome);
    }
    buffer_release(&holders);
}

/* --- keys that other commands change ---------------------------------------------------------- */

void robot_keep_person(const struct command_context *context, struct bytes name,
                       struct bytes former, struct outcome *outcome)
{
    struct kept_key keys[ROBOT_KEYS_MAX];
    size_t n = keep_keys(context->txn, name, keys);

    for (size_t i = 0; i < n && outcome->error == OK; i++) {
        struct robot_key key = stored_key(context->txn, &keys[i]);
        struct buffer holders;

        if (key.ends_ms == key.made_ms) { /* It was never valid. */
            continue;
        }
        if (key_holders_add(&key, former, &holders, outcome)) {
            key_store(context->txn, &key);
        }
        buffer_release(&holders);
    }
}

/* A robot always has a key, so an ended one takes their place. Its hash is not that of a key's
 * text, so no error of a clock can make it work. */
void robot_end_keys(const struct command_context *context, struct bytes name)
{
    struct kept_key keys[ROBOT_KEYS_MAX];
    size_t n = keep_keys(context->txn, name, keys);
    uint8_t hash[ROBOT_KEY_HASH_SIZE];
    struct robot_key ended;

    if (n == 0) {
        return;
    }
    ended = stored_key(context->txn, &keys[n - 1]);
    sha256_of(&ended.hash, 1, hash);
    ended = (struct robot_key){.hash = bytes_of(hash, sizeof hash),
                               .owner = name,
                               .name = ended.name,
                               .made_ms = context->stamp_ms,
                               .ends_ms = context->stamp_ms};
    key_store(context->txn, &ended);
    revoke_all(context->txn, keys, n);
    table_put(context->txn, TABLE_ROBOTS, name, ended.hash);
}

/* --- robot.delete: [robot] -------------------------------------------------------------------- */

void command_robot_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes robot)
{
    command_begin(out, COMMAND_ROBOT_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, robot);
}

void apply_robot_delete(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct unpacker again = *body;
    struct bytes robot;

    unpack_array_of(&again, 1);
    robot = unpack_string(&again, ACTOR_MAX);
    if (unpack_status(&again) == OK && hashes_of(context->txn, robot).size == 0) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no robot " BYTES_FMT,
                           BYTES_ARG(robot));
        return;
    }
    apply_user_delete(context, body, outcome);
}
