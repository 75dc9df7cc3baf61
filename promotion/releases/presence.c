#include "promotion/releases/presence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/migrations/level_8.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/replay.h"

#include <stdio.h>

bool presence_spend(size_t *reads_left, size_t n)
{
    *reads_left -= n < *reads_left ? n : *reads_left;
    return *reads_left > 0;
}

enum presence presence_of_withdrawal(const struct withdrawal *withdrawal)
{
    return withdrawal->state == WITHDRAWAL_BY_ROLLBACK ? PRESENCE_ROLLED_BACK
           : withdrawal->state == WITHDRAWAL_BY_NAME   ? PRESENCE_WITHDRAWN
           : withdrawal->state == WITHDRAWAL_UNKNOWN   ? PRESENCE_FORGOTTEN
                                                       : PRESENCE_IN_STAGE;
}

enum presence presence_find(struct catalog_txn *txn, const struct stage *stage,
                            struct bytes repository, const struct digest *digest,
                            size_t *reads_left)
{
    struct withdrawal withdrawal;

    if (replays_below(txn, LEVEL_9)) {
        return level_8_presence(txn, stage, repository, digest, reads_left);
    }
    withdrawal = withdrawal_find(txn, repository, digest);
    return withdrawal_is_in_force(&withdrawal) || image_has_tag(txn, repository, digest)
               ? presence_of_withdrawal(&withdrawal)
               : PRESENCE_NO_TAG;
}

const char *presence_describe(enum presence presence)
{
    static const char *const words[] = {
        [PRESENCE_IN_STAGE] = "is in stage",
        [PRESENCE_NO_TAG] = "has no tag in stage",
        [PRESENCE_ROLLED_BACK] = "was rolled back in stage",
        [PRESENCE_WITHDRAWN] = "was withdrawn in stage",
        [PRESENCE_FORGOTTEN] = "was replaced too long ago to rule out a rollback in stage",
        [PRESENCE_UNREAD] = "was not checked, because there are too many records to read in stage"};

    return words[presence];
}

void presence_advise(struct catalog_txn *txn, enum presence presence, const struct stage *stage,
                     char *out, size_t size)
{
    const char *again =
        replays_below(txn, LEVEL_9) ? " again, with the tag that was moved away from it" : " again";

    if (stage->is_forward_only && !replays_below(txn, LEVEL_11)) {
        again = " again, under a new version or commit ID";
    }
    if (presence == PRESENCE_UNREAD) {
        snprintf(out, size,
                 "promote fewer images at once, or list the channels of stage %s in its tags "
                 "setting, so that only their history is read",
                 stage->name);
        return;
    }
    snprintf(out, size, "%s the image to stage %s%s; this promotion then continues automatically",
             stage->is_promotion_only ? "promote" : "push", stage->name,
             presence != PRESENCE_NO_TAG ? again : "");
}
