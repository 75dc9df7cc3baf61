#ifndef NODE_CONTENT_UPKEEP_COPY_TRIMMER_H
#define NODE_CONTENT_UPKEEP_COPY_TRIMMER_H

#include <stddef.h>
#include <stdint.h>

/* Removes copies that this node no longer needs, because the members that should hold the content
 * do (store/catalog/placement.h). Once the other copies have been read
 * (node/content/confirmation.h), they are offered to the log in batches (blob.release), and
 * removed from the disk once the log has released them. One per node, on the loop of worker 0. */

constexpr unsigned RELEASE_BATCH = 256;

struct digest;
struct copy_trimmer;
struct repair;
struct worker;

/* repair: is told about files that turn out to be needed after all. */
struct copy_trimmer *copy_trimmer_open(struct worker *worker, struct repair *repair);
void copy_trimmer_close(struct copy_trimmer *trimmer, void (*closed_cb)(void *data), void *data);

/* Offer up to RELEASE_BATCH copies that a cache gives up; those that the log releases are removed.
 * False: not now. */
bool copy_trimmer_offer(struct copy_trimmer *trimmer, const struct digest *digests, size_t n);
/* Did the confirmation of this blob fail lately, while its record had this number of an object (0:
 * none)? Then do not offer it. */
bool copy_trimmer_is_delayed(const struct copy_trimmer *trimmer, const struct digest *digest,
                             uint64_t object);
/* Is a batch being confirmed, on its way to the log, or being removed? */
bool copy_trimmer_is_busy(const struct copy_trimmer *trimmer);

#endif
