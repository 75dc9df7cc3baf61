#ifndef NODE_API_ACCESS_NAME_PAGE_H
#define NODE_API_ACCESS_NAME_PAGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* Lists of users, robots and groups: complete, or the next items in bytewise order with
 * ?n=1000&after=NAME. If more items follow, the answer has "next", the name for the next
 * "after". */

struct api_call;

constexpr unsigned NAME_PAGE_MAX = 1000;

/* Set the answer to {key: [...]}, with what show makes of each name in the table (NULL: skip it).
 * ERROR_INVALID: the query is malformed. */
enum error name_page_view(struct api_call *call, enum table table, const char *key,
                          json_t *(*show)(struct api_call *call, struct bytes name));

#endif
