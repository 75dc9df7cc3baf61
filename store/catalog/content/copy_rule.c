#include "store/catalog/content/copy_rule.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

/* Nothing is copied to a witness, so waiting for it would not help. The standby site is never
 * waited for. */
unsigned catalog_others_needed(struct catalog_txn *txn, uint64_t leaving)
{
    struct replication_setting setting;
    struct member_record member;
    size_t n_others = 0;
    unsigned n;

    MEMBER_FOR_EACH (member, txn) {
        n_others += member.id != leaving && !member.is_witness && !member.labels.is_standby;
    }
    catalog_setting(txn, BYTES_NONE, &setting);
    n = setting.write_quorum < setting.copies ? setting.write_quorum : setting.copies - 1;
    n = n < n_others ? n : (unsigned)n_others;
    return n > 0 ? n : 1;
}

/* The record with only the member's own copy, and the others that were read. */
static struct blob_record confirmed_part(const struct blob_record *blob, uint64_t member,
                                         const struct copy_evidence *evidence)
{
    struct blob_record part = *blob;

    part.has_object = blob->has_object && evidence->object == blob->object;
    part.n_holders = 0;
    for (size_t i = 0; i < blob->n_holders; i++) {
        if (blob->holders[i] == member ||
            members_contain(evidence->holders, evidence->n_holders, blob->holders[i])) {
            part.holders[part.n_holders++] = blob->holders[i];
        }
    }
    return part;
}

static bool survives_removal(struct catalog_txn *txn, const struct blob_record *confirmed,
                             uint64_t member, unsigned others_min)
{
    struct placement placement;

    if (confirmed->is_replaceable || blob_needs_no_holder(confirmed) ||
        !members_contain(confirmed->holders, confirmed->n_holders, member) ||
        !catalog_holder_is_live(txn, member)) {
        return true;
    }
    catalog_placement_of(txn, member, &placement);
    return copies_without(&placement, confirmed->holders, confirmed->n_holders, member) >=
           other_copies_wanted(confirmed->copies, others_min);
}

bool copy_may_go(struct catalog_txn *txn, const struct blob_record *blob, uint64_t member,
                 enum copy_exit exit, const struct copy_evidence *evidence)
{
    const struct blob_record confirmed = confirmed_part(blob, member, evidence);
    struct replication_setting setting;
    struct placement placement;

    if (exit != COPY_RELEASE) {
        return survives_removal(txn, &confirmed, member,
                                exit == COPY_REMOVAL ? catalog_others_needed(txn, member) : 1);
    }
    if (blob_is_cold(blob)) {
        return confirmed.has_object && catalog_owns_bucket(txn) &&
               members_contain(blob->holders, blob->n_holders, member);
    }
    catalog_placement_of(txn, member, &placement);
    catalog_setting(txn, BYTES_NONE, &setting);
    return blob_duty(&placement, &confirmed, setting.copies, member) == DUTY_RELEASE;
}

void copies_to_confirm(struct catalog_txn *txn, const struct blob_record *blob, uint64_t member,
                       enum copy_exit exit, struct copy_evidence *out)
{
    struct replication_setting setting;
    struct placement placement;
    uint64_t live[HOLDERS_MAX];
    size_t n = catalog_live_holders(txn, blob, live);

    *out = (struct copy_evidence){};
    if (exit != COPY_RELEASE ? blob->has_object : blob_is_cold(blob)) {
        out->object = blob->object;
    }
    catalog_placement_of(txn, member, &placement);
    catalog_setting(txn, BYTES_NONE, &setting);
    for (size_t i = 0; i < n; i++) {
        if (copies_without(&placement, &live[i], 1, member) == 1 &&
            (exit != COPY_RELEASE ||
             placement_wants(&placement, blob->slot, blob_copies(blob, setting.copies), live[i]))) {
            out->holders[out->n_holders++] = live[i];
        }
    }
}

void blob_renew_object(struct catalog_txn *txn, const struct digest *digest, uint64_t time_ms)
{
    struct blob_record blob;

    if (!catalog_has_bucket(txn) || catalog_blob(txn, digest, &blob) != OK) {
        return;
    }
    if (!replays_below(txn, LEVEL_8)
            ? blob.has_object || catalog_rewrite_due_ms(txn, digest, &blob) != 0
            : blob.has_object && blob.object == OBJECT_ADOPTED) {
        object_retire(txn, digest, &blob, time_ms);
        blob_set_object(txn, digest, 0, false);
    }
}
