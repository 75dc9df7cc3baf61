#include "node/content/wanted_copies.h"

#include "base/bytes.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/departure.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

void placement_now(struct worker *worker, struct placement *out)
{
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    catalog_placement(&txn, out);
    catalog_read_end(&txn);
}

void placement_here(struct worker *worker, struct placement *out)
{
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    catalog_placement_of(&txn, peers_self(worker->peers), out);
    catalog_read_end(&txn);
}

unsigned cluster_copies(struct worker *worker)
{
    struct replication_setting setting;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    catalog_setting(&txn, BYTES_NONE, &setting);
    catalog_read_end(&txn);
    return setting.copies;
}

struct replication_setting replication_setting_of(struct worker *worker, struct bytes repository)
{
    struct replication_setting setting;
    struct placement placement;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    catalog_setting(&txn, repository, &setting);
    catalog_placement(&txn, &placement);
    if (placement.n > 0) {
        setting.write_quorum = catalog_write_quorum(&txn, &setting);
    }
    catalog_read_end(&txn);
    setting = setting_for_members(setting, placement.n > 0 ? placement.n : 1);
    if (placement.n_witnesses > 0) {
        unsigned wanted = (unsigned)placement_wanted(&placement, setting.copies);

        setting.copies = wanted > setting.write_quorum ? wanted : setting.write_quorum;
    }
    return setting;
}

bool holders_are_enough(struct worker *worker, struct bytes repository, const uint64_t *holders,
                        size_t n)
{
    unsigned quorum = replication_setting_of(worker, repository).write_quorum;
    struct placement placement;

    if (n < quorum) {
        return false;
    }
    placement_now(worker, &placement);
    return placement_has_quorum(&placement, holders, n, quorum);
}

size_t members_for(struct worker *worker, unsigned slot, uint64_t out[MEMBERS_MAX])
{
    struct placement placement;

    placement_now(worker, &placement);
    return placement_rank(&placement, slot, out);
}

size_t members_beside(struct worker *worker, const struct placement *placement, unsigned slot,
                      unsigned copies, int direction, uint64_t out[MEMBERS_MAX])
{
    uint64_t ids[MEMBERS_MAX], self = peers_self(worker->peers);
    size_t n = placement_rank(placement, slot, ids), ring = copies < n ? copies : n, own = 0,
           n_out = 0;

    for (size_t i = 0; i < ring; i++) {
        own = ids[i] == self ? i : own;
    }
    for (size_t i = 0; i < n; i++) {
        size_t at = i >= ring ? i : (own + (direction > 0 ? i : ring - i)) % ring;

        if (ids[at] != self) {
            out[n_out++] = ids[at];
        }
    }
    return n_out;
}

uint64_t member_departing(struct worker *worker)
{
    struct catalog_txn txn;
    uint64_t member;

    catalog_read(worker->catalog, &txn);
    member = catalog_departing(&txn);
    catalog_read_end(&txn);
    return member;
}

bool is_held_here(struct worker *worker, const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_held;

    catalog_read(worker->catalog, &txn);
    is_held = catalog_blob(&txn, digest, &blob) == OK &&
              members_contain(blob.holders, blob.n_holders, peers_self(worker->peers));
    catalog_read_end(&txn);
    return is_held;
}
