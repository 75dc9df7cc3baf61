#ifndef STORE_CATALOG_AUDIT_CHANGES_CHANGES_H
#define STORE_CATALOG_AUDIT_CHANGES_CHANGES_H

#include "store/catalog/command.h"

/* Writes audit records for changes, whichever command makes them: of users, groups, members, join
 * tokens, keys, quotas and settings, and removals of repositories, manifests, tags and blobs. Each
 * record shows the values before and after, without secrets or their hashes. */

/* At the end of a successful command, from LEVEL_3 on. */
void audit_changes(const struct command_context *context, enum command_kind kind);
/* The same for one command of a bundle (store/catalog/config/bundle.h): only for changes after the
 * undo records had size start. */
void audit_changes_since(const struct command_context *context, enum command_kind kind,
                         size_t start);

#endif
