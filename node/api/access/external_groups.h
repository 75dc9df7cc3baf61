#ifndef NODE_API_ACCESS_EXTERNAL_GROUPS_H
#define NODE_API_ACCESS_EXTERNAL_GROUPS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/mappings.h"

#include <jansson.h>
#include <stddef.h>

/* The member "outside" of a group: groups in directories and issuers whose members belong to it, as
 * "SOURCE:VALUE". */

constexpr unsigned EXTERNAL_GROUPS_OF_ONE = 100;

struct api_call;
struct catalog_txn;

/* Returns a list, which may be empty. */
json_t *external_groups_json(struct catalog_txn *txn, struct bytes group);
/* Read the member from the call's body; the mappings are borrowed from it. ERROR_INVALID;
 * ERROR_NOT_FOUND: no such provider. */
enum error external_groups_read(struct api_call *call, struct mapping out[EXTERNAL_GROUPS_OF_ONE],
                                size_t *n);

#endif
