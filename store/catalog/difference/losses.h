#ifndef STORE_CATALOG_DIFFERENCE_LOSSES_H
#define STORE_CATALOG_DIFFERENCE_LOSSES_H

#include <jansson.h>

/* What a changed setting costs, beyond what its difference shows: content that will be deleted,
 * and permissions that are given or taken. Options, files and the web UI all get these sentences
 * from the dry run. */

struct catalog_txn;

/* For a change of difference_of_command(), whose "before" and "after" are still whole. Keeps them,
 * and what only the new state knows, in the member "whole". */
void losses_note(struct catalog_txn *after, json_t *change);
/* Appends the sentences about such a change to warnings, and removes that member. Returns true if
 * somebody should confirm the change. */
bool losses_warn(struct catalog_txn *before, json_t *change, json_t *warnings);

#endif
