#ifndef STORE_CATALOG_DIFFERENCE_DIFFERENCE_H
#define STORE_CATALOG_DIFFERENCE_DIFFERENCE_H

#include "store/catalog/command.h"

#include <jansson.h>

/* What a command has changed, as a dry run shows it (docs/decisions/0063-dry-runs.md). It is made
 * from the command's undo records and has no secrets. Unlike the audit trail it is never stored, so
 * its texts may change at any time. */

constexpr unsigned DIFFERENCE_MAX = 1000; /* Changes. */

/* Call it after a command has succeeded, while its undo records are there. The caller owns the
 * result:
 *
 *   {"changes": [{"kind", "name", "action": "add", "change" or "remove", "before", "after"}],
 *    "more": true, if the list was cut}
 *
 * before and after have the members that differ. Two further members say who may see a change,
 * beside the readers of the audit trail: "repository", whoever may use that; "is_own", the
 * actor. The member "whole" is for store/catalog/difference/losses.h. */
json_t *difference_of_command(const struct command_context *context, enum command_kind kind);

#endif
