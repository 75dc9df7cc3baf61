#ifndef STORE_CATALOG_DIFFERENCE_RECORDS_H
#define STORE_CATALOG_DIFFERENCE_RECORDS_H

#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* Parts of a difference from the tables of store/. They begin with what the audit trail shows of a
 * record, and take the words of the command line. */

struct part;
struct undo;
struct undo_change;

bool record_is_shown(enum table table);
/* What record_part() needs to know about the state before the command. The caller owns it. */
json_t *record_originals(const struct undo *undo);
/* change: the command's first of a record in such a table. part: after part_init(). False: there is
 * nothing to show. */
bool record_part(const struct command_context *context, enum command_kind command,
                 const json_t *originals, const struct undo_change *change, struct part *part);

#endif
