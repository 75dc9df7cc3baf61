#ifndef NODE_API_ACCESS_NAME_PAGE_H
#define NODE_API_ACCESS_NAME_PAGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* Lists of users, robots and groups: complete, or the next items in bytewise order with
 * ?n=1000&after=NAME. If more items follow, the answer has "next", the name for the next
 * "after". */

struct api_call;
struct owner_reader;

constexpr unsigned NAME_PAGE_MAX = 1000;

/* Returns a new item for the name, or NULL to skip it. */
typedef json_t *(*name_page_show)(struct api_call *call, const struct owner_reader *reader,
                                  struct bytes name);

/* Set the answer to {key: [...]}, with an item for each name in the table that the caller may read.
 * ERROR_INVALID: the query is malformed. */
enum error name_page_view(struct api_call *call, enum table table, enum owned_kind kind,
                          const char *key, name_page_show show);

#endif
