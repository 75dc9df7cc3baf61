#ifndef NODE_REMOTES_IMAGES_ATTESTATIONS_H
#define NODE_REMOTES_IMAGES_ATTESTATIONS_H

#include "base/bytes.h"

/* Fetches the attestations of cached platforms in the background. Docker 29 pulls a platform's
 * attestation with it and other engines do not, so an image that only they have pulled would fail
 * for Docker during an outage of the upstream. */

struct digest;
struct remotes;
struct worker;

/* A client has pulled this index or platform from a remote. This is cheap, and any worker may call
 * it. If the fetch fails or too many are waiting, a later pull tries again. */
void attestations_want(struct worker *worker, struct bytes repository, const struct digest *digest);

/* Call after remotes_open(), before the workers' threads start. */
void attestations_open(struct remotes *remotes);
/* Call on the home worker after remotes_close(), which ends the requests of a running fetch. The
 * loop calls closed_cb. */
void attestations_close(struct remotes *remotes, void (*closed_cb)(void *data), void *data);
/* Call before remotes_release(), when the workers' threads have ended. */
void attestations_release(struct remotes *remotes);

#endif
