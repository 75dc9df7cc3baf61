#ifndef STORE_CATALOG_ACCESS_ACCOUNT_NAME_H
#define STORE_CATALOG_ACCESS_ACCOUNT_NAME_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* The one rule for names of users, robots and trust rules; groups and identity providers follow it,
 * too. Names are ASCII, so that none can look like another, and they need no tables of Unicode.
 *
 * A new name is plain: it can stand in a URL, a shell and YAML as it is. Directories once made
 * accounts with other punctuation, and longer ones. Those stay valid wherever an account is named.
 * No name has a ':' or a '/', which mark "group:web", "node/1" and "remote/hub". */

constexpr int ACCOUNT_NAME_PLAIN_MAX = 64;
constexpr int ACCOUNT_NAME_MAX = 128;
/* Bytes of the name that somebody logs in with: a uid of LDAP has up to 256 characters. */
constexpr int ACCOUNT_TYPED_MAX = 768;

/* 1 to ACCOUNT_NAME_MAX printable bytes without ':', '/' and space: what the catalog stores.
 * Commands of the log depend on this, so a change needs a feature level. */
bool account_name_is_valid(struct bytes name);
/* 1 to ACCOUNT_NAME_PLAIN_MAX letters, digits and "._-@~", the first a letter or digit. */
bool account_name_is_plain(struct bytes name);

/* Check a name by which somebody means an account. ERROR_INVALID, with the name here of a person
 * who is called so outside. */
enum error account_name_check(struct bytes name, struct reason *why);
/* Check the name of something that may be new: it is plain, and not "anonymous". ERROR_INVALID. */
enum error account_name_check_new(struct bytes name, struct reason *why);
/* Check the name of a user, robot or trust rule (TABLE_USERS) or a group (TABLE_GROUPS) that is to
 * be written. OK if it exists. Else as above, and ERROR_EXISTS if another one differs only in case:
 * people would mistake "Alice" for "alice". No new account is called "caisson". */
enum error account_name_check_in(struct catalog_txn *txn, enum table table, struct bytes name,
                                 struct reason *why);

/* Find this name in such a table, or else one that differs only in case. Returns it, as given or in
 * out; empty if there is none. Takes a few seeks, however many names there are. */
struct bytes account_name_find(struct catalog_txn *txn, enum table table, struct bytes name,
                               char out[ACCOUNT_NAME_MAX]);

/* The plain name for a person whom a directory or provider calls text, which may be any bytes.
 * Returns it, in out with a NUL; empty only if text is. Two texts get the same name only if they
 * differ in the case of ASCII letters alone.
 *
 *   Kim@corp.example   kim@corp.example
 *   o'brien            o~27~brien        other bytes, '~' too, stand in hex between two '~'
 *   _svc               u~~5f~svc         "u~" goes before a name that would begin with '~'
 *   anonymous          u~~61~nonymous    also "caisson": the audit trail reserves both
 *
 * A name that would be too long ends with "~~" and a hash of the whole. */
struct bytes account_name_from_outside(struct bytes text, char out[ACCOUNT_NAME_PLAIN_MAX + 1]);

/* The same, but the name of an existing account that has it in another case, or that a directory
 * once made of text as it is. Returns it, in out with a NUL. */
struct bytes account_name_of_person(struct catalog_txn *txn, struct bytes text,
                                    char out[ACCOUNT_NAME_MAX + 1]);

#endif
