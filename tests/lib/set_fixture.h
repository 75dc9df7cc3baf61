#ifndef TESTS_LIB_SET_FIXTURE_H
#define TESTS_LIB_SET_FIXTURE_H

#include "promotion/evaluation/evaluate.h"
#include "tests/lib/promotion_fixture.h"

/* Promotions of several images over the catalog of promotion_fixture.h. A name is that of a
 * promotion, as for shop_id(). */

/* Send any request to the pipeline "shop", as the user "ci". */
struct shop_result set_send(struct catalog_fixture *fixture, const char *name, const char *to,
                            struct promotion_request request);

/* Request the images of api and web that have this tag in the stage `from`; it must succeed. A plan
 * has them in this order. */
void set_request(struct catalog_fixture *fixture, const char *name, const char *from,
                 const char *to, const char *tag);

/* Evaluate a stored promotion now. The result is valid until the next call. */
const struct evaluation *set_evaluate(struct catalog_fixture *fixture, const char *name);

/* The outcome of the gate or check with this id; NULL if the evaluation has none. */
const struct gate_outcome *set_outcome(const struct evaluation *evaluation, const char *id);

#endif
