#ifndef NODE_API_ACCESS_VOID_DENIALS_H
#define NODE_API_ACCESS_VOID_DENIALS_H

#include "base/bytes.h"
#include "base/error.h"

/* Deny rules do not apply to administrators of the cluster, so a new one for an administrator would
 * only seem to protect something. Rules that are already stored stay, and apply again when their
 * subject stops being an administrator. */

struct api_call;
struct catalog_txn;

/* ERROR_INVALID: the subject administers the cluster, so no deny rule can be added to it. */
enum error void_denials_check_subject(struct catalog_txn *txn, struct bytes subject,
                                      struct reason *why);
/* For a change of the subject's own packed grants. ERROR_INVALID: after denies more than before,
 * and the subject will administer the cluster. */
enum error void_denials_check(const struct api_call *call, struct bytes subject,
                              struct bytes before, struct bytes after);

#endif
