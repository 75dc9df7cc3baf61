#ifndef NODE_API_LISTS_CHANNELS_H
#define NODE_API_LISTS_CHANNELS_H

#include "base/error.h"

/* Steps (node/api/operation.h) that show the ledger of a repository in a stage
 * (promotion/releases/ledger.h). The caller must be allowed to pull from the repository. */

struct api_call;

/* GET /channels: each channel with a page of its releases, from the top down. */
enum error channels_get(struct api_call *call);
/* GET /withdrawals: the withdrawn releases, also those that are on no channel. */
enum error withdrawals_get(struct api_call *call);

#endif
