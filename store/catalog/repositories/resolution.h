#ifndef STORE_CATALOG_REPOSITORIES_RESOLUTION_H
#define STORE_CATALOG_REPOSITORIES_RESOLUTION_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/name.h"

#include <stdint.h>

/* Which repository does a client's name stand for? These replacements are made, in this order:
 *
 *   all/acme/web  ->  apps/acme/web      the owner in a virtual repository (virtuals/owners.h)
 *   dev/old       ->  dev/new            an alias (content/renames.h)
 *   hub/nginx     ->  hub/library/nginx  a short name of a remote (remotes/remotes.h) */

struct catalog_txn;

/* How a name's member was chosen. */
enum virtual_state {
    VIRTUAL_NONE,    /* The client's name is not in a virtual repository. */
    VIRTUAL_SETTLED, /* From the member that owns the name, or will own it. */
    VIRTUAL_OPEN,    /* No member has it yet, and several remotes might: they must be asked. */
    VIRTUAL_UNSURE,  /* A member has it, but it is unknown whether remotes do. */
    VIRTUAL_TAKEN,   /* A push, but the owner is not the member for pushes. */
    VIRTUAL_CLOSED   /* A push, but the virtual repository accepts none. */
};

/* Which registry serves reads of a repository? */
enum remote_state {
    REMOTE_NONE,  /* This one: the repository belongs to no remote. */
    REMOTE_OPEN,  /* A remote. */
    REMOTE_CLOSED /* A remote whose images are only available by promotion (direct: false). */
};

struct name_resolution {
    char repository[NAME_MAX_SIZE + 1];
    enum remote_state remote;
    enum virtual_state virtual_state;
    uint64_t alias_until_ms; /* When the name expires; 0: it is not an old one. */
};

/* is_write: for a push or a deletion. False: the repository's name would be too long. */
[[nodiscard]] bool name_resolve(struct catalog_txn *txn, struct bytes used, bool is_write,
                                struct name_resolution *out);
/* The same for the name that a member has in a virtual repository; keeps out->virtual_state. */
[[nodiscard]] bool name_resolve_member(struct catalog_txn *txn, struct bytes given,
                                       struct name_resolution *out);
/* Visit all repositories that requests with this name may get: several if it is in a virtual
 * repository, and its owner is undecided. */
typedef void (*name_visit)(void *data, struct bytes repository);
void name_resolve_each(struct catalog_txn *txn, struct bytes named, name_visit visit, void *data);

/* Settings and rights apply to repositories, so a pattern that matches only other names for them
 * would do nothing. ERROR_INVALID for such a pattern, with what to write instead. */
enum error name_pattern_check(struct catalog_txn *txn, struct bytes glob, struct reason *why);
/* Its error for a pattern below the virtual repository of this name. */
enum error name_pattern_refuse_virtual(struct bytes glob, struct bytes name, struct reason *why);
/* For a pattern that fails this check: does the other one reach repositories that it stands for? */
bool name_pattern_is_backed(struct catalog_txn *txn, struct bytes glob, struct bytes other);

/* Append a name with its meaning to a list for an auth context
 * (store/catalog/access/auth_context.h). */
void name_resolution_pack(struct buffer *out, struct bytes used, bool is_write,
                          const struct name_resolution *resolution);
/* Do all names of such a list still stand for their repositories? ERROR_UNAVAILABLE: no, so the
 * request must be sent again. ERROR_INVALID: the list does not decode. */
enum error name_resolutions_check(struct catalog_txn *txn, struct bytes list, struct reason *why);

#endif
