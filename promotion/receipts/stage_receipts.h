#ifndef PROMOTION_RECEIPTS_STAGE_RECEIPTS_H
#define PROMOTION_RECEIPTS_STAGE_RECEIPTS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* Stage receipts: signed attestations that an image has entered a stage, for admission control. A
 * stage with "receipts" owns that repository, which has a tag sha256-<hex>.att for each promoted
 * image and each of its platforms.
 *
 *   promoted --> waits --the leader stores them--> has receipts --it leaves the stage--> forgotten
 *                  ^                                    |
 *                  +--- the quarantine ends --- held <--+ a quarantine blocks pulls of a part
 *
 * The commit itself notes that an image waits, so none is lost with a leader. The leader
 * (node/promoter/receipter.h) only proposes; apply judges each image again. After a rotation of the
 * signing key, every image waits again, and keeps each receipt until a new one replaces it. */

struct command_context;
struct pipeline;
struct promotion;
struct receipted_image;

/* How long webhooks wait for the receipts of a promotion, from its commit. */
constexpr unsigned STAGE_RECEIPTS_WAIT_MS = 5000;

/* True while the leader has yet to store a receipt for an image of this committed promotion. One
 * lookup while no image waits; false for an empty or unknown id. */
bool stage_receipts_are_pending(struct catalog_txn *txn, struct bytes id);
/* Does this item's image have its receipts in the promotion's stage, or need none? With
 * counts_pending, it is enough that the leader is about to store them. */
bool stage_receipts_cover(struct catalog_txn *txn, const struct promotion *promotion, size_t item,
                          bool counts_pending);
/* Counts the receipts that were signed before the last rotation of the key. This takes time,
 * because it reads all receipts. */
uint64_t stage_receipts_count_outdated(struct catalog_txn *txn);

/* --- for other commands of promotion/ --------------------------------------------------------- */

/* ERROR_INVALID: a stage would take over a repository that has tags. */
enum error stage_receipts_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                                struct reason *why);
/* The document comes into force; NULL: the pipeline is deleted. */
void stage_receipts_configure(const struct command_context *context, struct bytes name,
                              const struct pipeline *pipeline);
/* The images of the promotion have entered its stage. */
void stage_receipts_enter(const struct command_context *context, const struct promotion *promotion);
/* The manifest was quarantined, or has left a repository: withdraw the receipts that this ends. */
void stage_receipts_recheck(const struct command_context *context, const struct digest *manifest);
/* Judge the image with this id, if there is one: it then waits, has its receipts, or has none. */
void stage_receipts_settle(const struct command_context *context, const struct digest *id);
/* Enter some of the images that stages had before their receipts, newest first. */
void stage_receipts_search(const struct command_context *context);
/* Should the subject have a receipt as a part of the image, and has none of the current key? */
bool stage_receipt_is_wanted(const struct command_context *context,
                             const struct receipted_image *image, const struct digest *subject);

/* --- for the leader --------------------------------------------------------------------------- */

constexpr unsigned STAGE_RECEIPTS_STEP = 16;     /* Receipts that are made at a time. */
constexpr unsigned STAGE_RECEIPTS_REVIEWED = 64; /* Images that are reviewed at a time. */

struct stage_receipt_wanted {
    struct digest image, subject;
    char repository[NAME_MAX_SIZE + 1]; /* For the receipt. */
    uint64_t rotated_ms; /* signing_key_rotated(), which identifies the key that must sign. */
    json_t *statement;   /* To sign; the caller owns it. */
};

/* A bounded part of what is to be done. */
struct stage_receipts_work {
    struct stage_receipt_wanted wanted[STAGE_RECEIPTS_STEP];
    size_t n_wanted;
    /* Images whose records no longer fit the catalog. */
    struct digest unsettled[STAGE_RECEIPTS_STEP + STAGE_RECEIPTS_REVIEWED];
    size_t n_unsettled;
    bool has_unsearched; /* A stage may have images from before its receipts. */
};

/* Find work for images that wait, newest first, from *place on (size 0: the start). *place becomes
 * the place after them. */
void stage_receipts_find(struct catalog_txn *txn, uint64_t now_ms, struct table_key *place,
                         struct stage_receipts_work *out);
/* Add the unsettled ones among the images after *last (algorithm 0: from the first), and advance
 * it. Due after each change of holds, pipelines or the key. True: there are no more. */
bool stage_receipts_review(struct catalog_txn *txn, uint64_t now_ms, struct digest *last,
                           struct stage_receipts_work *work);
/* The next time after now_ms at which a quarantine ends by itself; UINT64_MAX: none does. */
uint64_t stage_receipts_review_due(struct catalog_txn *txn, uint64_t now_ms);

#endif
