#ifndef NODE_REGISTRY_UNCONFIRMED_H
#define NODE_REGISTRY_UNCONFIRMED_H

#include "base/digest.h"

#include <jansson.h>

/* Decides which lists of referrers may be answered although neither a quorum nor the upstream has
 * confirmed them.
 *
 * Docker 29 requests the referrers of its platform's attestation, or their fallback tag, with every
 * pull, and fails on any error but 404. So these requests are answered from this node's catalog
 * whenever nothing fresher can be had. The referrers of images are not, because verifiers would
 * take an old list for the truth. Promotions do not come this way. */

struct exchange;

/* True if the request reads the referrers of an attestation that this node's catalog has, by the
 * referrers API or by the tag "sha256-HEX". *subject is then the attestation. */
bool unconfirmed_is_allowed(struct exchange *exchange, struct digest *subject);
/* The descriptors of the subject's referrers that the route's repository can serve without its
 * upstream. The caller owns the array. */
json_t *unconfirmed_referrers(struct exchange *exchange, const struct digest *subject);

#endif
