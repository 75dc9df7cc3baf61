#include "store/catalog/content/movement.h"

#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"

struct blobs_count catalog_count_movement(struct catalog_txn *txn, const struct placement *future,
                                          unsigned copies)
{
    uint64_t before[MEMBERS_MAX] = {}, after[MEMBERS_MAX] = {};
    unsigned ranked_slot = PLACEMENT_SLOTS;
    struct blobs_count count = {};
    struct placement present;
    struct holder_group group;

    catalog_site_placement(txn, future->is_standby, &present);
    HOLDER_GROUP_FOR_EACH (group, txn) {
        size_t n = placement_wanted(&present, group.copies > 0 ? group.copies : copies);

        if (holder_group_is_cold(&group)) {
            continue;
        }
        if (group.slot != ranked_slot) {
            ranked_slot = group.slot;
            (void)placement_rank(&present, group.slot, before);
            (void)placement_rank(future, group.slot, after);
        }
        for (size_t i = 0; i < n; i++) {
            if (!members_contain(before, n, after[i]) &&
                !members_contain(group.holders, group.n_holders, after[i])) {
                count.blobs += group.blobs;
                count.bytes += group.bytes;
            }
        }
    }
    return count;
}
