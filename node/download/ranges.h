#ifndef NODE_DOWNLOAD_RANGES_H
#define NODE_DOWNLOAD_RANGES_H

#include <stdint.h>

/* Decides whether a range waits for the download of the whole blob, or gets its own request to the
 * source, which is called an excerpt. On the home worker. */

struct download;
struct follower;

/* Until this time of clock_monotonic_ms(), ranges wait for the whole to be verified. */
uint64_t ranges_patience_ms(const struct download *download);
/* True if the follower's range would wait so long that an excerpt is worth its cost. */
bool range_needs_excerpt(const struct download *download, const struct follower *follower);

#endif
