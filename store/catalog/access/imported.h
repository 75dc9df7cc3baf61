#ifndef STORE_CATALOG_ACCESS_IMPORTED_H
#define STORE_CATALOG_ACCESS_IMPORTED_H

#include "base/bytes.h"
#include "base/error.h"

/* Users from another registry, which only had hashes of their passwords. Such a user's record has
 * no password; another table has the bcrypt hash (base/bcrypt.h) until the first successful login,
 * which replaces it with one of our hashes. */

struct catalog_txn;
struct command_context;
struct command_id;
struct user_record;

/* The bcrypt hash, borrowed from the transaction. ERROR_NOT_FOUND: the user has none. */
enum error catalog_imported(struct catalog_txn *txn, struct bytes name, struct bytes *hash);

/* A new user with that hash. user: name, bindings and person. ERROR_CONFLICT: the name is taken. */
void command_user_import(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct user_record *user, struct bytes hash);
/* Store our own salt and hash of the same password. Changes nothing if the record has another
 * revision by now; the revision stays. */
void command_user_rehash(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct user_record *user);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* The user was removed, or now has a password here. */
void imported_forget(const struct command_context *context, struct bytes name);

#endif
