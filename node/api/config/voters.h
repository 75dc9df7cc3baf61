#ifndef NODE_API_CONFIG_VOTERS_H
#define NODE_API_CONFIG_VOTERS_H

#include <jansson.h>

/* No plan removes a pipeline, and its voters must agree to its deletion. So they have to outlast
 * it, even if the files lack them all. */

struct catalog_txn;

/* settings: the lists of the files. going: its keys are the subjects that would be removed. Returns
 * a new object with those of them without which a pipeline would have too few voters, each with the
 * name of such a pipeline. */
json_t *voters_find_needed(struct catalog_txn *txn, const json_t *settings, const json_t *going);

#endif
