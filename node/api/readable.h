#ifndef NODE_API_READABLE_H
#define NODE_API_READABLE_H

#include "base/bytes.h"
#include "base/error.h"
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

/* May the caller see figures about the whole cluster's content and use? That needs the action audit
 * on the cluster. txn may be NULL if the thread has no transaction open. */
bool totals_are_visible(const struct exchange *exchange, struct catalog_txn *txn);

constexpr size_t VIEWER_PATTERNS_MAX = 32;

/* Decides which settings with a pattern of repositories a caller may see. It lasts as long as its
 * transaction, and needs no release. */
struct settings_viewer {
    /* Some patterns were treated as hidden, because comparing them would have taken too long. */
    bool is_cut;
    bool sees_all;
    /* Private. */
    const struct exchange *exchange;
    struct catalog_txn *txn;
    struct access_view access;
    size_t work;
    /* The patterns of the caller's grants. If there are more than fit, none is used. */
    struct bytes patterns[VIEWER_PATTERNS_MAX];
    size_t n_patterns;
    /* The same for the names of the caller and its groups, which are found on first use. */
    struct bytes subjects[VIEWER_PATTERNS_MAX];
    size_t n_subjects;
};

void settings_viewer_init(struct settings_viewer *viewer, const struct exchange *exchange,
                          struct catalog_txn *txn);
/* Does the setting apply to the caller? It does if the caller has one of the actions (enum action)
 * on its whole pattern, or on a grant, a stage or an existing repository that its pattern matches.
 * Deny rules and the limits of keys count. Everybody sees an empty pattern, which means all
 * repositories. Administrators and auditors of the cluster see all settings. */
bool setting_is_visible(struct settings_viewer *viewer, unsigned actions, struct bytes glob);

/* May the caller know of this pipeline, and read its document? Yes if the caller has a permission
 * on a repository that one of its stages has or could have, or votes on its changes. Administrators
 * and auditors of the cluster see all pipelines, also deleted ones. */
bool pipeline_is_visible(struct settings_viewer *viewer, struct bytes name);
/* The same for a request about one pipeline. If it is hidden, returns the ERROR_NOT_FOUND of
 * policy_load(), so that the caller cannot tell it from one that does not exist. */
enum error pipeline_check_visible(const struct exchange *exchange, struct catalog_txn *txn,
                                  struct bytes name, struct reason *why);

#endif
