#ifndef NODE_API_PROMOTION_HOLD_RIGHTS_H
#define NODE_API_PROMOTION_HOLD_RIGHTS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Who may see, set and lift holds. Administrators of the cluster may do everything. Others may set
 * a hold if they administer all repositories that it covers. Such a hold is "of a team", and
 * everybody who could have set it may lift it. The hold after a team's rollback may be lifted by
 * everybody who could have requested that rollback. */

struct api_call;
struct catalog_txn;
struct digest;
struct exchange;
struct hold;
struct settings_viewer;

/* Does the hold's scope apply to the caller? A hold of a stage applies to all users of its
 * pipeline. This does not look at the digest of a quarantine. */
bool hold_is_visible(struct settings_viewer *viewer, struct catalog_txn *txn,
                     const struct hold *hold);
bool hold_may_set(const struct exchange *exchange, struct catalog_txn *txn,
                  const struct hold *hold);
bool hold_may_lift(const struct exchange *exchange, struct catalog_txn *txn,
                   const struct hold *hold);
/* Returns ERROR_DENIED, or for an administrator of the cluster ERROR_NOT_FOUND if there is no such
 * hold. Returns ERROR_UNAVAILABLE while the caller's directory does not respond. */
enum error hold_check_lift(struct api_call *call, struct bytes id);
/* A step that refuses callers who administer nothing, with the same errors. */
enum error hold_check_caller(struct api_call *call);
/* Checks the scope of a new hold, and sets its is_of_team. Returns ERROR_DENIED. */
enum error hold_check_new(struct api_call *call, struct hold *hold);

/* The patterns of the caller's grants and limits that the caller administers in full, as a new list
 * of strings. */
json_t *hold_rights_patterns(const struct exchange *exchange, struct catalog_txn *txn);
/* A new list of patterns that the caller administers, and that together match all of the caller's
 * repositories with this content. */
json_t *hold_rights_patterns_of(const struct exchange *exchange, struct catalog_txn *txn,
                                const struct digest *digest);

#endif
