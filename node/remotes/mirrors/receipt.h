#ifndef NODE_REMOTES_MIRRORS_RECEIPT_H
#define NODE_REMOTES_MIRRORS_RECEIPT_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/signature.h"

#include <jansson.h>
#include <stddef.h>

/* Receipts of promotions, as returned by GET /api/v1/promotions/{id}/receipt: an in-toto statement
 * in an envelope (DSSE) signed by the cluster. */

struct read_receipt {
    json_t *statement; /* The caller owns it: json_decref(). */
    /* Borrowed from it: the promotion as the API shows it, with "id", "approvals" and "cluster". */
    const json_t *promotion;
    char key[2 * SIGNATURE_KEY_SIZE + 1]; /* Key of the cluster that signed it. */
};

/* ERROR_INVALID, with a sentence: it is not a receipt, or the signature is wrong. Only people can
 * tell whether it is the right key. */
enum error receipt_read(struct bytes envelope, struct read_receipt *out, struct reason *why);
/* Get the images that it names, at most max. Returns their number. */
size_t receipt_images(const struct read_receipt *receipt, struct digest *out, size_t max);

#endif
