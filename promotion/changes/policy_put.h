#ifndef PROMOTION_CHANGES_POLICY_PUT_H
#define PROMOTION_CHANGES_POLICY_PUT_H

#include "base/digest.h"

/* The revision that command_pipeline_put() expects if the pipeline must not exist yet. It is the
 * digest of the empty text, which is no document. Below LEVEL_12, it matches nothing. */
struct digest policy_put_expect_none(void);

#endif
