#ifndef STORE_CATALOG_CONFIG_OWNERS_H
#define STORE_CATALOG_CONFIG_OWNERS_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* From LEVEL_12 on, a setting may have an owner, which is a pattern of repositories. Whoever has
 * admin on all of that pattern is a lead of the team. A lead may change the setting, and it must
 * stay within the pattern. A setting without an owner is the cluster's.
 *
 * Owners have a table of their own, so that setting one does not revise a pipeline. A request
 * states owners in its auth context (store/catalog/access/auth_context.h), so a setting and its
 * owner are one entry of the log. The auth context also says whether the caller was admitted
 * without admin on the cluster. owners_check() judges every command of such a caller. */

struct catalog_txn;
struct command_context;
struct outcome;

/* The kinds of settings that can have an owner. The numbers are stored. */
enum owned_kind : uint8_t {
    OWNED_NONE, /* Any other kind. */
    OWNED_GROUP,
    OWNED_ROBOT,
    OWNED_WEBHOOK,
    OWNED_RETENTION,
    OWNED_EXCEPTION,
    OWNED_PIPELINE,
};

/* The owner of a setting, borrowed from the transaction. Empty: it is the cluster's, or does not
 * exist, or the kind is OWNED_NONE. */
struct bytes catalog_owner(struct catalog_txn *txn, enum owned_kind kind, struct bytes name);

/* Append to the owners of an auth context that the setting is to have this owner; empty: none. A
 * setting whose owner is not stated keeps it. If it is new, it gets the one admin pattern of a lead
 * that it fits, or none if an administrator creates it. */
void owners_state(struct buffer *owners, enum owned_kind kind, struct bytes name,
                  struct bytes owner);

/* At the end of each successful command: store the stated owners, and delete those of deleted
 * settings. If the command is delegated, fail it with ERROR_DENIED unless its actor may change the
 * old and the new value of everything that it has changed. */
void owners_check(const struct command_context *context, struct outcome *outcome);

#endif
