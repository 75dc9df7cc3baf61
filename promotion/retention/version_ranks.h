#ifndef PROMOTION_RETENTION_VERSION_RANKS_H
#define PROMOTION_RETENTION_VERSION_RANKS_H

#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

/* The highest versions among some tags, for a retention rule with "versions: N". Each series
 * (base/text/version.h) has its own: N releases, which only higher releases displace, and N tags of
 * any maturity. Tags that are no versions form one more series, in the order of their times.
 *
 * Adding a tag never lowers a bound. So the leader can rank all tags, and apply only those that the
 * entry names: what is displaced there is displaced among all. */

struct ranked_tag;
struct series_ranks;

/* Set wanted, and the rest to zeros. It owns copies of the tags. */
struct version_ranks {
    size_t wanted; /* N. */
    /* Private. */
    struct ranked_tag **tags;
    size_t n_tags, capacity;
    struct series_ranks *series;
    size_t n_series;
    const struct ranked_tag *a_release; /* NULL: there is none. */
};

/* Add each tag once, then finish, then ask. pushed_ms orders tags of the same version. */
void version_ranks_add(struct version_ranks *ranks, struct bytes tag, uint64_t pushed_ms);
void version_ranks_finish(struct version_ranks *ranks);
void version_ranks_release(struct version_ranks *ranks);

bool version_ranks_have_release(const struct version_ranks *ranks);
/* True if N tags of its series displace the tag. One that is no version is also displaced by any
 * release. */
bool version_ranks_displace(const struct version_ranks *ranks, struct bytes tag,
                            uint64_t pushed_ms);
/* Write the tags that show this to out, which has room for 2 N, and return their number. It is the
 * same list for all tags of a series. Borrowed from ranks. */
size_t version_ranks_proof(const struct version_ranks *ranks, struct bytes tag, struct bytes *out);

#endif
