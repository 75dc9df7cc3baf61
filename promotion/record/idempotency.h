#ifndef PROMOTION_RECORD_IDEMPOTENCY_H
#define PROMOTION_RECORD_IDEMPOTENCY_H

#include "base/bytes.h"
#include "base/error.h"

/* Idempotency keys: a user's key stands for one promotion, however often and to whichever node the
 * request is sent. Only the last IDEMPOTENCY_KEPT keys are stored, so that the state does not grow
 * for ever; the limit is a number, not an age, since a leader's clock may jump. From LEVEL_11 on,
 * an account that has more than half of the keys loses its oldest first. */

struct catalog_txn;
struct digest;

constexpr unsigned IDEMPOTENCY_KEPT = 10000;
/* From LEVEL_11 on, so many more are stored and then deleted at once. */
constexpr unsigned IDEMPOTENCY_BATCH = 100;

/* request_hash: the hash of the request that used it. ids is borrowed, and read with
 * linked_id(). From LEVEL_10 on, it has one id for each stage of the request. May return
 * ERROR_NOT_FOUND. */
enum error idempotency_find(struct catalog_txn *txn, struct bytes actor, struct bytes key,
                            struct bytes *ids, struct digest *request_hash);
/* In apply, for a key that idempotency_find() does not find: store it with the entry's index, and
 * delete the oldest keys over the limit. */
void idempotency_save(struct catalog_txn *txn, struct bytes actor, struct bytes key, uint64_t index,
                      struct bytes ids, const struct digest *request_hash);

#endif
