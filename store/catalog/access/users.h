#ifndef STORE_CATALOG_ACCESS_USERS_H
#define STORE_CATALOG_ACCESS_USERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/table.h"

/* Users: their records, the rights that their bindings give, and the owners of accounts. */

struct command_context;
struct command_id;
struct outcome;
struct unpacker;
struct user_fields;

struct user_record {
    struct bytes name;
    struct bytes salt, hash; /* scrypt N=2^14 r=8 p=1, 16 and 32 bytes. */
    struct bytes bindings;   /* Packed: store/catalog/access/rights.h. */
    struct bytes person;     /* Its owner: catalog_person(); empty: the user itself. */
    uint64_t revision;       /* Grows with every change: caches compare it. */
    uint64_t since_ms;       /* When the account was made; 0: below ACCOUNT_LEVEL. */
    bool is_blocked;         /* Gone at its provider (external_identities.h): it has no rights. */
};

/* From this feature level on, a new user does not inherit the decisions of a former one with the
 * same name. */
constexpr unsigned ACCOUNT_LEVEL = 3;

/* Revisions that no record has: see command_user_put(). */
constexpr int USER_ANY = 0;
constexpr uint64_t USER_NEW = UINT64_MAX;

void user_fields_pack(struct buffer *out, const struct user_fields *user);
void user_fields_unpack(struct unpacker *in, struct user_fields *out);
/* The fields of a user without a password here (store/catalog/access/robots.h,
 * store/catalog/access/imported.h): no password matches this salt and hash. */
struct user_fields user_without_password(const struct user_record *user);
/* Fails the outcome unless names, sizes and bindings are valid, at this feature level. */
bool user_fields_check(const struct user_fields *user, unsigned level, struct outcome *outcome);
/* Fails the outcome unless a user or group can have this name. */
bool subject_name_check(struct bytes name, struct outcome *outcome);
/* Fails the outcome if the owner would itself be owned by somebody: one person would then count as
 * two. */
bool user_person_check(const struct command_context *context, const struct user_fields *user,
                       struct outcome *outcome);
/* Set the salt and hash of a new user who gets a password later; command_user_put() accepts
 * them. */
void user_set_no_password(struct user_record *user);
void user_store(const struct command_context *context, const struct user_fields *user);
/* The same for a new user, from LEVEL_3 on. Fails the outcome if there are too many grants.
 */
bool user_store_new(const struct command_context *context, const struct user_fields *user,
                    struct outcome *outcome);
/* The same for a user without a password here and without grants. They may have deny rules
 * (store/catalog/access/deny_rules.h). */
void user_store_external(const struct command_context *context, struct bytes name,
                         struct outcome *outcome);
/* Does the user exist, and have a password or a link to an identity provider? */
bool user_can_log_in(struct catalog_txn *txn, struct bytes name);
/* Does the user need an identity provider to log in? */
bool user_is_external(struct catalog_txn *txn, const struct user_record *user);
/* Block a user, or let them in again. The last administrator is never blocked: a wrong setting of a
 * directory could lock everybody out. */
void user_block(const struct command_context *context, struct bytes name, bool is_blocked);
/* Read a record of TABLE_USERS. */
void user_record_unpack(struct bytes name, struct bytes value, struct user_record *out);

enum error catalog_user(struct catalog_txn *txn, struct bytes name, struct user_record *out);
/* By name, with robots and the users of trust rules. Borrowed from the transaction. */
#define USER_FOR_EACH(user, txn)                                                                   \
    RECORD_FOR_EACH (user, table_cursor_under(txn, TABLE_USERS, BYTES_NONE), user_next)
bool user_next(struct table_cursor *cursor, struct user_record *out);
/* Does the account that had this name at then_ms still exist? False after its removal, even if a
 * new one has its name. */
bool catalog_account_persists(struct catalog_txn *txn, struct bytes name, uint64_t then_ms);
/* Does a decision that the account made at decided_ms still count? Only while the account remains,
 * and never for a robot. */
bool catalog_account_stands(struct catalog_txn *txn, struct bytes name, uint64_t decided_ms);
/* The person behind a user, so that approvals count people and not accounts: the owner of the
 * account, also after its removal; the user itself if it has no other owner. Borrowed from txn, or
 * user as given. */
struct bytes catalog_person(struct catalog_txn *txn, struct bytes user);
/* ERROR_CONFLICT if the account is the actor's own, or that of the person behind the actor. Nobody
 * deletes those. why may be NULL. */
enum error account_delete_check(struct catalog_txn *txn, struct bytes actor, struct bytes account,
                                struct reason *why);
/* All actions that the user's own bindings grant on the repository (admin grants all) or, if it is
 * empty, on the cluster itself. subject_rights() in store/catalog/access/groups.h combines all
 * grants. */
unsigned user_actions(const struct user_record *user, struct bytes repository);

/* revision: that of the record that this one was made from, or USER_NEW if there was none.
 * ERROR_CONFLICT if the record has changed since, so that no change is lost. USER_ANY: replace any
 * record. */
void command_user_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      const struct user_record *user);
void command_user_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes name);

#endif
