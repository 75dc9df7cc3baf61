/* Imported passwords: user.import and user.rehash.
 *
 *   TABLE_IMPORTED: name -> bcrypt hash */

#include "store/catalog/access/imported.h"

#include "base/bcrypt.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/password.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

enum error catalog_imported(struct catalog_txn *txn, struct bytes name, struct bytes *hash)
{
    return name.size == 0 || name.size > ACTOR_MAX ? ERROR_NOT_FOUND
                                                   : table_get(txn, TABLE_IMPORTED, name, hash);
}

void imported_forget(const struct command_context *context, struct bytes name)
{
    (void)table_delete(context->txn, TABLE_IMPORTED, name);
}

/* --- user.import: [[name, salt, hash, bindings, person], bcrypt hash] ------------------------- */

void command_user_import(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct user_record *user, struct bytes hash)
{
    const struct user_fields fields = user_without_password(user);

    command_begin(out, COMMAND_USER_IMPORT, id, actor);
    pack_array(out, 2);
    user_fields_pack(out, &fields);
    pack_string(out, hash);
}

void apply_user_import(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct user_fields user;
    struct user_record old;
    struct bytes hash;

    unpack_array_of(body, 2);
    user_fields_unpack(body, &user);
    hash = unpack_string(body, BCRYPT_SIZE);
    if (!body_check(body, outcome) || !user_fields_check(&user, LEVEL_3, outcome) ||
        !rights_fit_level(user.bindings, catalog_level(context->txn), outcome)) {
        return;
    }
    if (!bcrypt_is_one(hash)) {
        (void)outcome_fail(outcome, ERROR_INVALID, "this is not a bcrypt hash");
        return;
    }
    if (catalog_user(context->txn, user.name, &old) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT, "the user " BYTES_FMT " already exists",
                           BYTES_ARG(user.name));
        return;
    }
    if (!user_person_check(context, &user, outcome)) {
        return;
    }
    if (user_store_new(context, &user, outcome)) {
        table_put(context->txn, TABLE_IMPORTED, user.name, hash);
    }
}

/* --- user.rehash: [name, revision, salt, hash] ------------------------------------------------ */

void command_user_rehash(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct user_record *user)
{
    command_begin(out, COMMAND_USER_REHASH, id, actor);
    pack_array(out, 4);
    pack_string(out, user->name);
    pack_uint(out, user->revision);
    pack_bin(out, user->salt);
    pack_bin(out, user->hash);
}

void apply_user_rehash(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct command_context then = *context;
    struct user_fields user = {.name = BYTES_NONE};
    struct user_record old;
    struct bytes hash;
    uint64_t revision;

    unpack_array_of(body, 4);
    user.name = unpack_string(body, ACTOR_MAX);
    revision = unpack_uint(body);
    user.salt = unpack_bin(body, PASSWORD_SALT_SIZE);
    user.hash = unpack_bin(body, PASSWORD_HASH_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_user(context->txn, user.name, &old) != OK || old.revision != revision ||
        catalog_imported(context->txn, user.name, &hash) != OK) {
        return; /* Another login or a new password came first. */
    }
    user.bindings = old.bindings;
    user.person = old.person;
    if (user_fields_check(&user, LEVEL_3, outcome)) {
        then.stamp_ms = old.revision; /* The password is the same, so tokens stay valid. */
        user_store(&then, &user);
    }
}
