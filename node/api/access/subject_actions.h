#ifndef NODE_API_ACCESS_SUBJECT_ACTIONS_H
#define NODE_API_ACCESS_SUBJECT_ACTIONS_H

#include <jansson.h>

/* What the caller may do with users, groups and robots, so that a client offers only what can
 * work. The answers come from the checks that judge the changes themselves. docs/openapi.yaml
 * describes them as SubjectActions and AccountRights. */

struct api_call;
struct catalog_txn;
struct exchange;

/* A new object about the subject call->name, which exists, and which the caller may read. */
json_t *subject_actions_json(struct api_call *call);
/* A new object that says which accounts the caller reads, and which they may create. */
json_t *subject_actions_for_new(const struct exchange *exchange, struct catalog_txn *txn);

#endif
