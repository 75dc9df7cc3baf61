#include "node/download/ranges.h"

#include "base/clock.h"
#include "node/content/transfer_rate.h"
#include "node/download/download.h"
#include "node/download/downloads.h"

/* For this time after a download has begun, ranges wait for it. Those of a small layer are thus
 * verified, and the rate of a large one is known. */
constexpr unsigned PATIENCE_MS = 3000;
/* Lazy pulls read small ranges, which get an excerpt. A larger one only does if it is this far
 * away. Once excerpts have cost this part of the blob, all ranges wait. */
constexpr unsigned EXCERPT_SMALL_SIZE = 1024 * 1024;
constexpr unsigned EXCERPT_FAR_S = 20;
constexpr unsigned EXCERPT_PART = 8;

uint64_t ranges_patience_ms(const struct download *download)
{
    return download->is_passing ? 0 : download->begun_ms + PATIENCE_MS;
}

bool range_needs_excerpt(const struct download *download, const struct follower *follower)
{
    uint64_t now = clock_monotonic_ms();
    uint64_t soon = download->received + transfer_rate_of(&download->rate, now) * EXCERPT_FAR_S;

    if (now < ranges_patience_ms(download) ||
        download->excerpt_bytes >= download->size / EXCERPT_PART) {
        return false;
    }
    return follower->end - follower->offset <= EXCERPT_SMALL_SIZE || follower->offset > soon;
}
