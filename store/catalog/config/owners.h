#ifndef STORE_CATALOG_CONFIG_OWNERS_H
#define STORE_CATALOG_CONFIG_OWNERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/owner_table.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* From LEVEL_12 on, a setting may have an owner, which is a pattern of repositories. Whoever has
 * admin on all of that pattern is a lead of the team. A lead may change the setting, and it must
 * stay within the pattern. A setting without an owner is the cluster's.
 *
 * Owners have a table of their own, so that setting one does not revise a pipeline. A request
 * states owners in its auth context (store/catalog/access/auth_context.h), so a setting and its
 * owner are one entry of the log. The auth context also says whether the caller was admitted
 * without admin on the cluster. Every command of such a caller is judged by
 * store/catalog/config/lead_commands.h. */

struct command_context;
struct unpacker;

/* Append to the owners of an auth context that the setting is to have this owner; empty: none. A
 * setting whose owner is not stated keeps it. If it is new, it gets the one admin pattern of a lead
 * that it fits, or none if an administrator creates it. */
void owners_state(struct buffer *owners, enum owned_kind kind, struct bytes name,
                  struct bytes owner);

/* The noun of the command line, such as "group". kind is not OWNED_NONE. */
const char *owned_noun(enum owned_kind kind);
/* Does the setting exist, with or without an owner? */
bool owned_exists(struct catalog_txn *txn, enum owned_kind kind, struct bytes name);
/* The kind of a robot's name or of "group:NAME". *name borrows from subject. */
enum owned_kind owned_subject(struct bytes subject, struct bytes *name);

/* --- for apply -------------------------------------------------------------------------------- */

/* Read the next of the owners of an auth context. False at their end, and after an error. */
bool owners_next(struct unpacker *in, struct ownership *out);
/* Does the command state the setting's owner? If so, *owner borrows it from the command. */
bool owner_is_stated(const struct command_context *context, enum owned_kind kind, struct bytes name,
                     struct bytes *owner);
/* ERROR_INVALID unless the owner is empty, or a pattern that can match a repository. */
enum error owner_check_form(struct bytes owner, struct reason *why);
/* Store the owner, or delete it if it is empty, and audit that. It does nothing if the owner stays
 * the same. Nothing in ownership may be borrowed from the catalog. */
void owner_store(const struct command_context *context, const struct ownership *ownership);
/* The kind whose settings exist by the records of this table, or OWNED_NONE. */
enum owned_kind owned_kind_of_table(enum table table);

#endif
