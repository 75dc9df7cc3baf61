#include "store/catalog/content/site_content.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/keys.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

constexpr unsigned SAFE_COPIES = 2;

/* Examines at most *budget blobs of the group, and lowers it by their number. */
static void find_oldest(struct catalog_txn *txn, const struct holder_group *group, unsigned *budget,
                        uint64_t *oldest_ms)
{
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_BLOBS_BY_HOLDERS, group->key)) {
        struct blob_record blob;
        struct digest digest;

        key_last_digest(row.key, row.prefix_size, &digest);
        if (catalog_blob(txn, &digest, &blob) == OK &&
            (*oldest_ms == 0 || blob.created_ms < *oldest_ms)) {
            *oldest_ms = blob.created_ms;
        }
        if (--*budget == 0) {
            break;
        }
    }
}

void catalog_site_content(struct catalog_txn *txn, bool is_standby, struct site_content *out)
{
    unsigned budget = SITE_MISSING_EXAMINED;
    struct replication_setting setting;
    struct placement placement;
    struct holder_group group;

    *out = (struct site_content){.unsafe = 0};
    catalog_site_placement(txn, is_standby, &placement);
    catalog_setting(txn, BYTES_NONE, &setting);
    HOLDER_GROUP_FOR_EACH (group, txn) {
        size_t here = placement_count_members(&placement, group.holders, group.n_holders);
        size_t wanted =
            placement_wanted(&placement, group.copies > 0 ? group.copies : setting.copies);
        bool exists = here > 0 || group.has_object ||
                      placement_count_far(&placement, group.holders, group.n_holders) > 0;

        if (holder_group_is_cold(&group)) {
            out->cold.blobs += group.blobs;
            out->cold.bytes += group.bytes;
            continue;
        }
        if (group.is_unfiled || !exists) {
            continue;
        }
        if (here == 0 || (here < SAFE_COPIES && here < wanted)) {
            out->unsafe += group.blobs;
        }
        if (here == 0) {
            out->missing.blobs += group.blobs;
            out->missing.bytes += group.bytes;
        }
        if (here == 0 && budget > 0) {
            find_oldest(txn, &group, &budget, &out->oldest_missing_ms);
        }
    }
}
