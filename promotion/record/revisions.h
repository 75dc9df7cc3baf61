#ifndef PROMOTION_RECORD_REVISIONS_H
#define PROMOTION_RECORD_REVISIONS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/name.h"

/* The revisions of a stage form a series, which is read by the stage's current name.
 * From LEVEL_9 on, a series can pass to another name, without rewriting any of
 * its promotions. So promotion.to is the name that the stage had at the commit. */

struct catalog_txn;
struct promotion;

/* The revision of a stage: the number of promotions committed to it. */
uint64_t promotion_stage_revision(struct catalog_txn *txn, struct bytes pipeline,
                                  struct bytes stage);
/* Give the stage's next revision to the promotion. In apply. */
uint64_t promotion_stage_advance(struct catalog_txn *txn, const struct promotion *promotion);

/* The id of the promotion that gave the stage this revision, borrowed. May return
 * ERROR_NOT_FOUND. */
enum error promotion_of_revision(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                                 uint64_t revision, struct bytes *id);
/* The highest revision below this one that was not cut; 0: there is none. */
uint64_t promotion_revision_before(struct catalog_txn *txn, struct bytes pipeline,
                                   struct bytes stage, uint64_t before);

/* Identifies a series within its pipeline. It is never shown. */
struct revision_series {
    char id[PIPELINE_NAME_MAX + sizeof "@18446744073709551615"];
};

constexpr uint64_t REVISIONS_NOW = UINT64_MAX - 1;

/* The series that the name stood for at this time of the log, or at REVISIONS_NOW. */
struct revision_series revisions_series(struct catalog_txn *txn, struct bytes pipeline,
                                        struct bytes stage, uint64_t time_ms);
/* In apply: the name stands for this series from time_ms on, or for a new one if it is NULL. */
void revisions_assign(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                      uint64_t time_ms, const struct revision_series *series);

/* Finds the id of the revision that follows a committed promotion in its series. It is borrowed
 * from the transaction. Returns ERROR_NOT_FOUND if that revision was cut or does not exist yet. */
enum error revisions_find_next(struct catalog_txn *txn, const struct promotion *promotion,
                               struct bytes *id);
/* Returns true if the committed promotion is the newest of its series. */
bool revisions_end_with(struct catalog_txn *txn, const struct promotion *promotion);
/* In apply: delete the revision of a committed promotion. */
void revisions_delete(struct catalog_txn *txn, const struct promotion *promotion);

#endif
