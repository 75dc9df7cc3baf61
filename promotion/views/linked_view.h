#ifndef PROMOTION_VIEWS_LINKED_VIEW_H
#define PROMOTION_VIEWS_LINKED_VIEW_H

#include <jansson.h>

/* The JSON document about a request for several stages (promotion/plans/linked.h). Nodes respond
 * with it, and the command line creates it again after it has waited. */

/* Returns the document of the promotion that is furthest from its commit, so that its state is
 * "committed" only if all are. It also has the list, which must not be empty, as "promotions", and
 * a "summary" of all. The flags dry_run, is_repeat and brings_nothing are set if all have them, and
 * receipts_pending is set if any has it. Calls linked_view_update(). The caller owns the result,
 * which shares the list. */
json_t *linked_view(json_t *promotions);

/* The documents of a list were read one after the other. Copy the state of each closed promotion
 * to the member "linked" of the others, so that the documents agree. */
void linked_view_update(json_t *promotions);

#endif
