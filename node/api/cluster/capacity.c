#include "node/api/cluster/capacity.h"

#include "store/catalog/placement.h"

#include <string.h>

/* Compares all that the order of a slot depends on. */
static bool ranks_alike(const struct placement *a, const struct placement *b)
{
    return a->n == b->n && memcmp(a->ids, b->ids, a->n * sizeof a->ids[0]) == 0 &&
           memcmp(a->keys, b->keys, a->n * sizeof a->keys[0]) == 0 &&
           memcmp(a->is_witness, b->is_witness, a->n * sizeof a->is_witness[0]) == 0 &&
           memcmp(a->weights, b->weights, a->n) == 0 && memcmp(a->zones, b->zones, a->n) == 0;
}

/* The result is valid until the thread's next call. */
static const unsigned *count_slots(const struct placement *placement, unsigned copies)
{
    static thread_local struct {
        struct placement placement;
        unsigned copies;
        unsigned slots[MEMBERS_MAX];
    } last;

    if (copies != last.copies || !ranks_alike(placement, &last.placement)) {
        last.placement = *placement;
        last.copies = copies;
        placement_count_slots(placement, copies, last.slots);
    }
    return last.slots;
}

uint64_t capacity_of_disk(uint64_t total_bytes, uint64_t kept_free_bytes)
{
    if (total_bytes == 0) {
        return CAPACITY_UNREPORTED;
    }
    return total_bytes > kept_free_bytes ? total_bytes - kept_free_bytes : 0;
}

void capacity_compute(const struct placement *placement, unsigned copies, const uint64_t *disks,
                      struct capacity *out)
{
    const unsigned *slots = count_slots(placement, copies);
    bool is_reported = true;
    double least = -1;

    *out = (struct capacity){.is_known = false};
    for (size_t i = 0; i < placement->n; i++) {
        out->shares[i] = (double)slots[i] / PLACEMENT_SLOTS;
        is_reported &= slots[i] == 0 || disks[i] != CAPACITY_UNREPORTED;
    }
    for (size_t i = 0; is_reported && i < placement->n; i++) {
        if (slots[i] > 0) {
            double fits = (double)disks[i] / out->shares[i];

            out->disk_bytes += disks[i];
            if (least < 0 || fits < least) {
                least = fits;
                out->limiting = i;
            }
        }
    }
    out->is_known = least >= 0;
    out->usable_bytes = out->is_known ? (uint64_t)least : 0;
}
