#include "store/blobs/transit.h"

#include "base/assert.h"
#include "base/clock.h"
#include "store/blobs/private.h"

#define BORROWED(mark) ((mark) / 4)
constexpr unsigned REMOVAL_MS =
    1000; /* A file is removed in the pool, so its space returns a moment later. */

uint64_t transit_borrowed(struct blob_store *store)
{
    uint64_t now = atomic_load(&store->transit.borrowed);
    uint64_t before = atomic_load(&store->transit.borrowed_before);

    return before > now && clock_monotonic_ms() < atomic_load(&store->transit.before_until_ms)
               ? before
               : now;
}

uint64_t transit_budget(struct blob_store *store, uint64_t mark)
{
    struct blob_store_space space;

    if (blob_store_has_room(store, mark, 0, NULL) != OK) {
        return 0;
    }
    blob_store_space(store, &space);
    return BORROWED(mark) + (space.free_bytes / 2 > mark ? (space.free_bytes - 2 * mark) / 8 : 0);
}

uint64_t transit_reserved(const struct blob_store *store)
{
    return store->transit.reserved;
}

bool transit_begin(struct blob_store *store, uint64_t mark, uint64_t size, struct transit *out)
{
    uint64_t budget = transit_budget(store, mark);

    if (size > budget || store->transit.reserved > budget - size) {
        return false;
    }
    store->transit.reserved += size;
    store->transit.borrowed_max = BORROWED(mark);
    *out = (struct transit){.size = size};
    return true;
}

static void set_written(struct blob_store *store, uint64_t written)
{
    uint64_t most = store->transit.borrowed_max;

    store->transit.written = written;
    atomic_store(&store->transit.borrowed, written < most ? written : most);
}

void transit_grow(struct blob_store *store, struct transit *transit, uint64_t bytes)
{
    if (transit->size > 0) {
        PRE(bytes <= transit->size - transit->written);
        transit->written += bytes;
        set_written(store, store->transit.written + bytes);
    }
}

void transit_end(struct blob_store *store, struct transit *transit)
{
    if (transit->size == 0) {
        return;
    }
    atomic_store(&store->transit.borrowed_before, transit_borrowed(store));
    atomic_store(&store->transit.before_until_ms, clock_monotonic_ms() + REMOVAL_MS);
    store->transit.reserved -= transit->size;
    set_written(store, store->transit.written - transit->written);
    *transit = (struct transit){};
}
