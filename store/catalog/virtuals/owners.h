#ifndef STORE_CATALOG_VIRTUALS_OWNERS_H
#define STORE_CATALOG_VIRTUALS_OWNERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/name.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stddef.h>
#include <stdint.h>

/* Finds the owner of a name in a virtual repository: the member that answers all requests for it. A
 * tag that the owner lacks is not looked up elsewhere, so that no image can replace another
 * owner's. The owner is, in this order:
 *
 *   1. the first member whose claims match the name
 *   2. the member recorded in the catalog
 *   3. the first member that has the repository
 *   4. if no member has it yet: the first remote whose registry has it
 *
 * Once a name has an owner, only an administrator can change that. So the catalog records a
 * decision whenever 3 would change: when a new repository would come first, and when the owner's is
 * deleted. A push that would replace the owner is refused.
 *
 * Before a push of a new name to a member, the node asks the remotes that share a virtual with it,
 * and records their answers with virtual.owner. Without answers the push counts as unsure: the
 * virtual does not serve the name until the remotes answer, or a member claims it. */

struct catalog_txn;
struct command_id;

enum owner_state {
    OWNER_NOBODY,  /* No member has it here, but a remote's registry may. */
    OWNER_CLAIMS,  /* By the settings. */
    OWNER_DECIDED, /* Recorded at since_ms. */
    OWNER_HAS,     /* It is the first member that has it. */
    OWNER_UNSURE   /* It has it since since_ms, but remotes have not answered yet. */
};

struct owner {
    enum owner_state state;
    size_t member;     /* Its position; n_members: none. */
    uint64_t since_ms; /* The log's time. */
};
/* name: without the virtual's, "acme/web". */
void virtual_owner(struct catalog_txn *txn, const struct virtual_record *record, struct bytes name,
                   struct owner *out);
/* The next remote, from this position on, whose settings allow the name; n_members: none. */
size_t virtual_next_remote(struct catalog_txn *txn, const struct virtual_record *record,
                           struct bytes name, size_t from);
/* Append the name of the member's repository: "apps/acme/web". */
void virtual_repository(struct catalog_txn *txn, const struct virtual_member *member,
                        struct bytes name, struct buffer *out);

/* May people push to the repository, if it is new? ERROR_NAME_TAKEN: it would take a name from its
 * owner. ERROR_DENIED: it is under a virtual's name. */
enum error owners_admit(struct catalog_txn *txn, struct bytes repository, struct reason *why);

/* A name for which remotes must be asked before the first push to a repository. */
struct owner_lookup {
    char name[NAME_MAX_SIZE + 1]; /* Without the virtual's. */
    char virtual_name[VIRTUAL_NAME_MAX + 1];
    char member[VIRTUAL_NAME_MAX + 1]; /* The future owner; "": none, for a pull. */
};
/* False: there is no question. */
bool owners_question(struct catalog_txn *txn, struct bytes repository, struct owner_lookup *out);

/* Record the remotes' answers: the member is the owner, or (is_sure false) has the name until they
 * answer. Changes nothing if another command was first. ERROR_NOT_FOUND: no such virtual.
 * ERROR_CONFLICT: it has no such member (any more). */
void command_virtual_owner(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct owner_lookup *question, struct bytes member, bool is_sure);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Call this before a repository is created, by any command. */
void owners_see_begin(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms);
/* Call this before a repository is removed. */
void owners_see_end(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms);
/* For the deletion of a virtual: does it have decisions? Forget at most max; true: none is left. */
bool owners_are_left(struct catalog_txn *txn, struct bytes virtual_name);
bool owners_forget(struct catalog_txn *txn, struct bytes virtual_name, size_t max);

#endif
