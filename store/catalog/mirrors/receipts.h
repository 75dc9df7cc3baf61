#ifndef STORE_CATALOG_MIRRORS_RECEIPTS_H
#define STORE_CATALOG_MIRRORS_RECEIPTS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* Signed receipts of promotions in other clusters: a mirror that follows such a cluster fetches
 * them with the images, so that people here can see the approvals. Each remote may keep
 * RECEIPTS_QUOTA bytes: after that, receipts of the oldest promotions are removed. They end with
 * the remote. */

struct command_id;

constexpr unsigned RECEIPT_ID_MAX = 64;
constexpr unsigned RECEIPT_SIZE_MAX = 400 * 1024;
constexpr unsigned RECEIPT_DIGESTS_MAX = 1000;
constexpr unsigned RECEIPTS_QUOTA = 64 * 1024 * 1024;

struct receipt {
    struct bytes id;       /* The promotion's id in the other cluster. */
    struct bytes remote;   /* The source of the images. */
    struct bytes envelope; /* JSON (DSSE), from the other cluster. */
    uint64_t time_ms;      /* The time of arrival. */
};

/* ERROR_NOT_FOUND. All bytes are borrowed from the transaction. */
enum error catalog_receipt(struct catalog_txn *txn, struct bytes id, struct receipt *out);
/* The receipts that name an image, oldest promotion first. */
#define RECEIPT_FOR_EACH(receipt, txn, image)                                                      \
    RECORD_FOR_EACH (receipt, receipt_cursor(txn, image), receipt_next)
struct table_cursor receipt_cursor(struct catalog_txn *txn, const struct digest *image);
bool receipt_next(struct table_cursor *cursor, struct receipt *out);

/* Is the promotion older than those whose receipts fill the remote's quota? */
bool receipt_is_too_old(struct catalog_txn *txn, struct bytes remote, struct bytes id);

/* Store a receipt that names these images, unless receipt_is_too_old(). An existing one stays
 * unchanged. ERROR_NOT_FOUND: there is no such remote. */
void command_mirror_receipt(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct receipt *receipt, const struct digest *images, size_t n);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* For the deletion of a remote: remove about max records of its receipts. True: none is left. */
bool receipts_forget(struct catalog_txn *txn, struct bytes remote, size_t max);

#endif
