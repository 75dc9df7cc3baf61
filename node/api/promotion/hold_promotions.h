#ifndef NODE_API_PROMOTION_HOLD_PROMOTIONS_H
#define NODE_API_PROMOTION_HOLD_PROMOTIONS_H

#include "base/error.h"

struct api_call;

/* The view of GET /holds/{id}/promotions: the open promotions that no hold would stop any more if
 * this one were lifted, together with those in the query's "with". Each says whether it would then
 * commit. ERROR_NOT_FOUND: one of the holds does not exist. */
enum error hold_promotions_list(struct api_call *call);

#endif
