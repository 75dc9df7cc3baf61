#ifndef PROMOTION_RELEASES_WITHDRAWALS_H
#define PROMOTION_RELEASES_WITHDRAWALS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/record/promotion.h"

/* The one answer to "was this image rolled back or withdrawn here?". A rollback records a
 * withdrawal for each release that it takes out of a repository. A later promotion or rollback may
 * readmit the release, and so does a push where the stage accepts pushes. The records stay for as
 * long as the cluster has the image. */

struct environment_instant;

/* Records store these numbers. */
enum withdrawal_state : uint8_t {
    WITHDRAWAL_NONE = 0,
    WITHDRAWAL_BY_ROLLBACK = 1,
    WITHDRAWAL_BY_NAME = 2, /* By `image withdraw`. */
    WITHDRAWAL_LIFTED = 3,
    /* Before LEVEL_9, a promotion took a tag from the image. Its record was cut from the
     * history, so it may have been a rollback. */
    WITHDRAWAL_UNKNOWN = 4,
};

struct withdrawal {
    struct digest digest;
    enum withdrawal_state state;
    uint64_t time_ms, index;
    char promotion[PROMOTION_ID_SIZE + 1]; /* Empty if a push lifted it. */
};

bool withdrawal_is_in_force(const struct withdrawal *withdrawal);

/* The last withdrawal or readmission of the image, as of now. A platform without a tag of its own
 * is withdrawn with an index that lists it. */
struct withdrawal withdrawal_find(struct catalog_txn *txn, struct bytes repository,
                                  const struct digest *digest);

/* For many questions about one repository, while its tags and withdrawals do not change. Set the
 * first two members, zero the rest, and call withdrawals_close(). */
struct withdrawals {
    struct catalog_txn *txn;
    struct bytes repository;
    /* Private. */
    bool is_read, has_records;
    struct buffer unrecorded; /* An array of struct withdrawal, until the repository is migrated. */
};
struct withdrawal withdrawals_find(struct withdrawals *withdrawals, const struct digest *digest,
                                   const struct environment_instant *instant);
void withdrawals_close(struct withdrawals *withdrawals);

/* Advance *digest to the next image of the repository that has a record and is withdrawn now. Start
 * with all zeros. Returns false at the end. */
bool withdrawals_next(struct withdrawals *withdrawals, struct digest *digest);

/* In apply: store the record under its own time. */
void withdrawal_store(struct catalog_txn *txn, struct bytes repository,
                      const struct withdrawal *withdrawal);
/* Decode a record of TABLE_WITHDRAWALS. */
void withdrawal_read(struct bytes key, struct bytes value, struct withdrawal *out);

/* A rollback that names only tags withdraws the images that each tag had since it last pointed to
 * the restored one. In apply, store these withdrawals for the rollbacks of one tag from from_ms
 * until before to_ms, except for images that have got a tag since. The names must not be borrowed
 * from the transaction. Returns the number of moves that it read, which is at most max. */
size_t withdrawals_store_implied(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 uint64_t from_ms, uint64_t to_ms, size_t max);

#endif
