#ifndef NODE_API_PROMOTION_HOLD_COVERING_H
#define NODE_API_PROMOTION_HOLD_COVERING_H

#include "base/error.h"

struct api_call;

/* For the list of holds, which is call->answer. If the query names a pipeline and a stage, or a
 * digest, add "covering": [{"id", "kind"}], the holds that stop some promotions to that stage, or
 * the quarantines that stop promotions of that image. It includes holds that the list hides, whose
 * ids a refused promotion shows too. A stage that the caller does not see adds nothing.
 * ERROR_DIGEST: the digest is malformed. */
enum error hold_covering_add(struct api_call *call);

#endif
