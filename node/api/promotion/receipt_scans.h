#ifndef NODE_API_PROMOTION_RECEIPT_SCANS_H
#define NODE_API_PROMOTION_RECEIPT_SCANS_H

#include "base/digest.h"
#include "base/error.h"
#include "node/content/manifest_load.h"

/* The scan evidence of a committed promotion, for those who may read its receipt:
 *
 *   GET /api/v1/promotions/{id}/scans                    all its entries
 *   GET /api/v1/promotions/{id}/findings?digest=DIGEST   the full result that an entry names */

struct api_call;

/* The state of receipt_findings_get(). */
struct receipt_findings {
    struct digest digest;
    struct manifest_load load;
    bool is_loaded;
    enum error error;
};

enum error receipt_scans_get(struct api_call *call);
enum error receipt_findings_get(struct api_call *call);

#endif
