#ifndef PROMOTION_RECORD_KEPT_CHECKS_H
#define PROMOTION_RECORD_KEPT_CHECKS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/record/statuses.h"

/* The reports that the "status" gates of a promotion counted at its commit. A later report replaces
 * an earlier one in promotion/record/statuses.h, but these last as long as the promotion's record.
 * They are kept from LEVEL_9 on, without their descriptions. */

struct catalog_txn;

constexpr unsigned KEPT_CHECKS_MAX = 400; /* The most checks that are kept for one promotion. */

struct kept_check {
    struct digest digest;
    struct status_record status;
};

/* In apply, once for a promotion. is_whole: no report was left out for the limit. The checks may
 * borrow from the transaction. */
void kept_checks_save(struct catalog_txn *txn, struct bytes id, const struct kept_check *checks,
                      size_t n, bool is_whole);
/* In apply. */
void kept_checks_delete(struct catalog_txn *txn, struct bytes id);
/* Fills out, which has room for KEPT_CHECKS_MAX, and returns the number of checks. They borrow from
 * the transaction. *is_whole is false if reports were left out, or the promotion has no record. */
size_t kept_checks_load(struct catalog_txn *txn, struct bytes id, struct kept_check *out,
                        bool *is_whole);

#endif
