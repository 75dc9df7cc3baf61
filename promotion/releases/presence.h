#ifndef PROMOTION_RELEASES_PRESENCE_H
#define PROMOTION_RELEASES_PRESENCE_H

#include "base/bytes.h"
#include "promotion/wording/message.h"

#include <stddef.h>

/* Decides whether an image is in a stage, for the check "sources" and the gate "chart-images".
 *
 * An image is in a stage if a tag there points to it, and it is not withdrawn
 * (promotion/releases/withdrawals.h). It may have been replaced. */

struct catalog_txn;
struct digest;
struct stage;
struct withdrawal;

/* The records that one check may read for all its images together, because it runs in apply. */
constexpr size_t PRESENCE_READS_MAX = 100000;

enum presence {
    PRESENCE_IN_STAGE,
    PRESENCE_NO_TAG,
    PRESENCE_ROLLED_BACK,
    PRESENCE_WITHDRAWN,
    PRESENCE_FORGOTTEN, /* The promotion that replaced it was deleted, and may be a rollback. */
    PRESENCE_UNREAD,    /* The limit on reads was reached. */
};

/* repository: one of the stage. Subtracts what it reads from *reads_left. */
enum presence presence_find(struct catalog_txn *txn, const struct stage *stage,
                            struct bytes repository, const struct digest *digest,
                            size_t *reads_left);
/* The same by the withdrawal alone, for an image that needs no tag. */
enum presence presence_of_withdrawal(const struct withdrawal *withdrawal);
/* Subtracts n from *reads_left. Returns false, and leaves 0, if that reaches the limit. */
bool presence_spend(size_t *reads_left, size_t n);

/* Says why an image is not in a stage, in a message whose value is the stage's name. */
enum message_code presence_describe(enum presence presence);
/* Writes the message with the next step for an image that is not in the stage. */
void presence_advise(struct catalog_txn *txn, enum presence presence, const struct stage *stage,
                     char *out, size_t size);

#endif
