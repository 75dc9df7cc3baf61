#ifndef NODE_API_SIGNATURE_CHECK_H
#define NODE_API_SIGNATURE_CHECK_H

#include "base/bytes.h"

#include <jansson.h>

/* A pipeline whose keys are all scanners has nothing to verify a signature with. Its stored finding
 * is a refusal, which gates need, but views must not present the signature as a bad one. */

/* True if the trust document of a pipeline has a signing key or a root. trust may be NULL. */
bool signature_can_be_checked(const json_t *trust);
/* True if a refusal with this code only means that there was no key to check the signature with. */
bool signature_is_unchecked(bool can_be_checked, struct bytes code);

#endif
