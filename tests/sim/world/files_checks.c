/* Do the disks hold what the log says? */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"
#include "tests/sim/world/bucket.h"
#include "tests/sim/world/files_private.h"
#include "tests/sim/world/world.h"

#include <stdio.h>

bool is_holder(const uint64_t *holders, size_t n, uint64_t node_id)
{
    for (size_t i = 0; i < n; i++) {
        if (holders[i] == node_id) {
            return true;
        }
    }
    return false;
}

bool files_span_zones(const uint64_t *holders, size_t n)
{
    const struct world *world = world_current();
    unsigned zones = 0;

    for (unsigned i = 0; i < world->n_hosts; i++) {
        if (is_holder(holders, n, world->hosts[i].node_id)) {
            zones |= 1u << zone_of(&world->hosts[i]);
        }
    }
    return !zones_are_there() || (zones & (zones - 1)) != 0;
}

bool files_may_lose(const struct host *host)
{
    const struct world *world = world_current();

    for (unsigned i = 0; i < CONTENTS; i++) {
        unsigned others = 0;

        for (unsigned j = 0; j < world->n_hosts; j++) {
            others += &world->hosts[j] != host && world->hosts[j].files.items[i].is_there;
        }
        if (host->files.items[i].is_there && others == 0) {
            return false;
        }
    }
    return true;
}

void files_check_kept(struct catalog_txn *txn, unsigned content)
{
    uint64_t holders[HOLDERS_MAX];
    struct blob_record blob;
    struct digest digest;
    struct buffer bytes;
    bool is_known, has_bytes;

    content_digest(content, &digest);
    is_known = catalog_blob(txn, &digest, &blob) == OK;
    buffer_init(&bytes, UNFILED_SIZE_MAX);
    has_bytes = catalog_unfiled_read(txn, &digest, &bytes);
    buffer_release(&bytes);
    if (has_bytes != (is_known && blob.is_unfiled)) {
        violation("the catalog has %s of content %u, but its record says otherwise",
                  has_bytes ? "the bytes" : "no bytes", content);
    }
    /* Each member that left may have taken a copy with it. */
    if (is_known && !has_bytes && blob.object == 0 &&
        catalog_live_holders(txn, &blob, holders) + table_count(txn, TABLE_RETIRED_MEMBERS) <
            WRITE_QUORUM_DEFAULT) {
        violation("lost: content %u is neither in the catalog nor on two disks", content);
    }
    /* The host's catalog may not know yet that a disk was lost. */
    if (is_known && !has_bytes && blob.object == 0 &&
        world_current()->next_node_id == world_current()->n_hosts &&
        !files_span_zones(holders, catalog_live_holders(txn, &blob, holders))) {
        violation("content %u is not in the catalog, and in only one zone", content);
    }
}

static char difference[160]; /* The last one that was seen. */

const char *files_difference(void)
{
    return difference;
}

/* Is the content on the hosts that should have it, by the log and on their disks, and on no other?
 */
static bool is_placed(struct catalog_txn *txn, const struct placement *placement, unsigned content)
{
    struct world *world = world_current();
    uint64_t holders[HOLDERS_MAX];
    struct blob_record blob;
    struct digest digest;
    bool is_known, is_right = true;
    size_t n = 0;

    content_digest(content, &digest);
    is_known = catalog_blob(txn, &digest, &blob) == OK;
    if (is_known) {
        n = catalog_live_holders(txn, &blob, holders);
    }
    for (unsigned i = 0; i < world->n_hosts; i++) {
        const struct host *host = &world->hosts[i];
        bool is_wanted = is_known &&
                         (blob_is_cold(&blob) ? is_holder(holders, n, host->node_id)
                                              : placement_wants(placement, blob.slot,
                                                                COPIES_DEFAULT, host->node_id));

        if (host->files.items[content].is_there != is_wanted ||
            is_holder(holders, n, host->node_id) != is_wanted) {
            is_right = false;
            snprintf(difference, sizeof difference,
                     "content %u is %swanted at h%u, where it is %son the disk and %sin the log",
                     content, is_wanted ? "" : "not ", i,
                     host->files.items[content].is_there ? "" : "not ",
                     is_holder(holders, n, host->node_id) ? "" : "not ");
        }
    }
    return is_right;
}

bool files_are_settled(void)
{
    struct placement placement;
    struct catalog_txn txn;
    bool is_settled = true;

    if (!check_agree()) {
        return false;
    }
    catalog_read(world_current()->hosts[0].catalog, &txn);
    catalog_placement(&txn, &placement);
    for (unsigned i = 0; i < CONTENTS; i++) {
        is_settled &= is_placed(&txn, &placement, i);
    }
    if (catalog_has_unfiled(&txn)) {
        is_settled = false;
        snprintf(difference, sizeof difference, "content stays in the catalog");
    }
    if (!bucket_is_settled(&txn)) {
        is_settled = false;
        snprintf(difference, sizeof difference, "an object is missing, begun or dead");
    }
    catalog_read_end(&txn);
    return is_settled;
}
