#ifndef NODE_API_CLUSTER_CAPACITY_H
#define NODE_API_CLUSTER_CAPACITY_H

#include "store/catalog/placement.h"

/* How much content fits into a cluster. Placement gives each member a fixed share of the content,
 * so the first disk to fill decides, however much space the others have left. */

constexpr uint64_t CAPACITY_UNREPORTED = UINT64_MAX;

struct capacity {
    /* The part of all content that each member should hold, from 0 to 1, in the order of the
     * placement. The sum is the number of copies. */
    double shares[MEMBERS_MAX];
    /* False if a member with a share has not reported its disk. The rest is 0 then. */
    bool is_known;
    /* The room for content, counting one copy and including what is already stored. */
    uint64_t usable_bytes;
    uint64_t disk_bytes; /* The sum over the members with a share. */
    size_t limiting;     /* The index of the member whose disk fills first. */
};

/* Returns the bytes that content may take on a disk, or CAPACITY_UNREPORTED if total_bytes is 0. */
uint64_t capacity_of_disk(uint64_t total_bytes, uint64_t kept_free_bytes);

/* disks has capacity_of_disk() for each member, in the order of the placement. Each thread keeps
 * the shares of its last call, so only a call with another placement or number of copies ranks the
 * slots, which takes some milliseconds. */
void capacity_compute(const struct placement *placement, unsigned copies, const uint64_t *disks,
                      struct capacity *out);

#endif
