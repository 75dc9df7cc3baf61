#ifndef NODE_API_READABLE_H
#define NODE_API_READABLE_H

#include "base/bytes.h"
#include "node/access/decision.h"

/* Which entries of public lists the caller may see. */

struct catalog_txn;
struct digest;
struct exchange;

/* May the caller pull the content from a repository, or push to one that has it? Otherwise it does
 * not exist for that caller, who can neither read reports about it nor use up the space that others
 * need for theirs. */
bool digest_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                        const struct digest *digest);

/* Decides which settings with a pattern of repositories a caller may see. It lasts as long as its
 * transaction, and needs no release. */
struct settings_viewer {
    /* Some patterns were treated as hidden, because comparing them would have taken too long. */
    bool is_cut;
    bool sees_all;
    /* Private. */
    struct catalog_txn *txn;
    struct access_view access;
    size_t work;
};

void settings_viewer_init(struct settings_viewer *viewer, const struct exchange *exchange,
                          struct catalog_txn *txn);
/* Does the setting apply to the caller? It does if the caller has one of the actions (enum action)
 * on its whole pattern, or on a grant, a stage or an existing repository that its pattern matches.
 * Deny rules and the limits of keys count. Everybody sees an empty pattern, which means all
 * repositories. Administrators and auditors of the cluster see all settings. */
bool setting_is_visible(struct settings_viewer *viewer, unsigned actions, struct bytes glob);

#endif
