#ifndef NODE_EVENTS_AUDIT_LISTS_H
#define NODE_EVENTS_AUDIT_LISTS_H

#include <jansson.h>

/* Lists in "before" and "after" of an audit record. Of a long list, a record has only the part that
 * differs, followed by "... and N more" (store/catalog/audit/changes/records.c). NULL counts as an
 * empty list. */

/* Returns the number of items that the record has, without that last text. */
size_t audit_list_shown(const json_t *list);
/* Returns the number of items that the list had. */
size_t audit_list_size(const json_t *list);
/* Returns the items of list that the other version is known to lack. The caller owns the result. */
json_t *audit_list_extra(const json_t *list, const json_t *other);

#endif
