#ifndef NODE_API_CONFIG_PRUNE_H
#define NODE_API_CONFIG_PRUNE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* What a plan may remove because the files lack it: only settings whose owner occurs in the files,
 * and that the caller manages.
 *
 * A team's files often have documents without an owner, such as its quota and the group of its
 * leads. Those of the other teams have no owner either, and must stay. So once the files or the
 * cluster have any owner, "no owner" only counts in the cluster's files, which have a user or a
 * group with admin on the cluster. There, a pipeline's owner does not count, because
 * administrators create the pipelines of teams that keep their other settings elsewhere. For
 * the same reason, files with the pipelines of several teams are not all that these teams have. */

struct catalog_txn;
struct config_rights;
struct setting_handler;

/* Zeroed, it has no owner. */
struct prune_scope {
    json_t *owners; /* As keys. "" is the cluster. */
    /* Private. */
    json_t *partial; /* As keys: owners whose other kinds are presumably elsewhere. */
    bool compares_teams, compares_pipelines;
};

enum prune_verdict {
    PRUNE_SPARE,  /* The setting is not the business of these files. */
    PRUNE_REPORT, /* It should be in them, but is not removed. */
    PRUNE_REMOVE,
};

/* settings: the lists of the files. skipped: in the same form, their documents that are not to be
 * applied; may be NULL. Invalid documents are ignored. */
void prune_scope_make(struct prune_scope *scope, const struct config_rights *rights,
                      const json_t *settings, const json_t *skipped);
void prune_scope_release(struct prune_scope *scope);
bool prune_scope_has(const struct prune_scope *scope, struct bytes owner);
/* Do the files speak for all kinds of this owner's settings, if for any? False for the cluster. */
bool prune_scope_has_all_kinds(const struct prune_scope *scope, struct bytes owner);
/* For a stored setting that the files lack. */
enum prune_verdict prune_judge(const struct prune_scope *scope,
                               const struct setting_handler *handler, struct bytes owner);

/* ERROR_CONFLICT: without this setting, the actor could not log in, or would lose admin somewhere.
 * groups: an object with the names of all groups that are removed together. */
enum error prune_check_own_access(struct catalog_txn *txn, struct bytes actor,
                                  const struct setting_handler *handler, struct bytes name,
                                  const json_t *groups, struct reason *why);

#endif
