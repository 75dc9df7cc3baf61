#ifndef STORE_CATALOG_VIRTUALS_VIRTUALS_H
#define STORE_CATALOG_VIRTUALS_VIRTUALS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* Virtual repositories: one name for the repositories of several members. With the members apps and
 * hub, "all/acme/web" is "apps/acme/web" or "hub/acme/web". Each name has one permanent owner among
 * them: owners.h.
 *
 * A member is the first part of repository names: of ordinary repositories, or a remote
 * (store/catalog/remotes/remotes.h). Nothing is stored under a virtual's own name. */

struct command_id;
struct command_result;

constexpr unsigned VIRTUALS_MAX = 100;
constexpr unsigned VIRTUAL_NAME_MAX = 63;
constexpr unsigned VIRTUAL_MEMBERS_MAX = 16;
constexpr unsigned VIRTUAL_CLAIMS_SIZE = 32 * 1024; /* The limit for all members' packed claims. */

struct virtual_member {
    struct bytes name;
    /* Globs of names, without the member's own: "acme/ **". A packed array; empty: none. */
    struct bytes claims;
};

struct virtual_record {
    struct bytes name;
    struct bytes push;   /* The member that gets pushes; empty: pushes are refused. */
    uint64_t changed_ms; /* For commands: 0. */
    size_t n_members;
    struct virtual_member members[VIRTUAL_MEMBERS_MAX]; /* In order of precedence. */
};

/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. */
enum error catalog_virtual(struct catalog_txn *txn, struct bytes name, struct virtual_record *out);
/* By name. Borrowed from the transaction. */
#define VIRTUAL_FOR_EACH(record, txn)                                                              \
    RECORD_FOR_EACH (record, table_cursor_under(txn, TABLE_VIRTUALS, BYTES_NONE), virtual_next)
bool virtual_next(struct table_cursor *cursor, struct virtual_record *out);
/* Is the repository under a virtual's name, and not in a promotion-only stage? Cheap. name: the
 * rest of the name, "acme/web". */
bool virtual_of_repository(struct catalog_txn *txn, struct bytes repository,
                           struct virtual_record *out, struct bytes *name);
/* The member's position; n_members: not a member. */
size_t virtual_find_member(const struct virtual_record *record, struct bytes member);

/* Add or change a virtual. ERROR_CONFLICT: the name is a remote's or a member's of another virtual,
 * or there are repositories under it. ERROR_INVALID: the name, a member or a claim is invalid.
 * ERROR_BUSY: a virtual of this name is being deleted. ERROR_DENIED: there are VIRTUALS_MAX
 * already. */
void command_virtual_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct virtual_record *record);
/* Delete a virtual with the decisions about its names: at most VIRTUAL_DELETE_MAX per command;
 * while virtual_delete_has_more(), send it again. ERROR_NOT_FOUND. */
constexpr unsigned VIRTUAL_DELETE_MAX = 1000;
void command_virtual_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name);
bool virtual_delete_has_more(const struct command_result *result);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_VIRTUALS. */
void virtual_unpack(struct bytes name, struct bytes value, struct virtual_record *out);
/* Append the name of a virtual with this member, for messages. False: there is none. */
bool virtual_with_member(struct catalog_txn *txn, struct bytes member, struct buffer *out);

#endif
