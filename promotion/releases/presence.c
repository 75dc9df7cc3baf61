#include "promotion/releases/presence.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/migrations/level_8.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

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

enum message_code presence_describe(enum presence presence)
{
    static const enum message_code codes[] = {[PRESENCE_NO_TAG] = SAY_HAS_NO_TAG,
                                              [PRESENCE_ROLLED_BACK] = SAY_ROLLED_BACK_IN,
                                              [PRESENCE_WITHDRAWN] = SAY_WITHDRAWN_IN,
                                              [PRESENCE_FORGOTTEN] = SAY_FORGOTTEN_IN,
                                              [PRESENCE_UNREAD] = SAY_UNREAD_IN};

    return codes[presence];
}

void presence_advise(struct catalog_txn *txn, enum presence presence, const struct stage *stage,
                     char *out, size_t size)
{
    const bool is_forward_only = stage_is_forward_only(txn, stage);
    const enum message_code again = presence == PRESENCE_NO_TAG ? SAY_NOTHING
                                    : is_forward_only           ? FIX_AGAIN_RENAMED
                                                                : FIX_AGAIN;

    if (presence == PRESENCE_UNREAD) {
        message_write(out, size, MESSAGE(FIX_FEWER_RECORDS, stage->name));
    } else if ((presence == PRESENCE_ROLLED_BACK || presence == PRESENCE_WITHDRAWN) &&
               is_forward_only && stage->is_promotion_only && catalog_level(txn) >= LEVEL_12) {
        message_write(out, size, MESSAGE(FIX_RELEASE_THROUGH, stage->name));
    } else {
        message_write(out, size,
                      MESSAGE(stage->is_promotion_only ? FIX_PROMOTE_TO : FIX_PUSH_TO, stage->name,
                              MESSAGE(again)));
    }
}
