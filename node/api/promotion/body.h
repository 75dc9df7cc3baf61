#ifndef NODE_API_PROMOTION_BODY_H
#define NODE_API_PROMOTION_BODY_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/plans/linked.h"
#include "promotion/plans/plan.h"

#include <jansson.h>

/* The body of POST /api/v1/promotions:
 *   {"pipeline": "shop", "to": "prod", "kind": "promote", "rollback" or "sync",
 *    "items": [{"repo": "test/shop/web", "digest": "sha256:..", "tags": ["1.4.2"],
 *               "channels": ["stable"]}],
 *    "expect": {"prod/shop/web:stable": "sha256:.." or null}, "reason": "CHG-1042",
 *    "answers": {"ticket": "CHG-1042"}, "dry_run": false, "wait": 30}
 * An item has "digest" or "tag"; without "tags" and "channels" the source's tag is set. The items
 * of a rollback name the stage that it restores. "to" may also be a list of stages. A rollback may
 * also have these members, and then needs no items:
 *    "withdraw": [{"repo": "prod/shop/web", "digest" or "tag", "delete_tags": ["1.4.3"],
 *                  "keep_release": false}],
 *    "revision": 7, "revision_is_chosen": false, "preview_index": 1042,
 *    "hold": "stage" or "repository", "retire": false */

struct promotion_body {
    struct promotion_request request; /* Borrows from the document. */
    struct linked_stages stages;      /* The same. request.to is the first. */
    bool has_stage_list;              /* "to" is a list, so the response lists promotions. */
    bool is_dry_run;
    uint64_t wait_ms;
    /* Identifies the request for its idempotency key: all members except dry_run, wait and
     * preview_index. */
    struct digest hash;
    /* Private. */
    json_t *document;
    struct buffer answers;
};

constexpr int PROMOTION_WAIT_MAX_MS = 60000;

/* ERROR_INVALID with a sentence that names the place; ERROR_TOO_LARGE. Release *out in any case. */
enum error promotion_body_parse(struct bytes json, struct promotion_body *out, struct reason *why);
/* Change the name of an item's source; the body stores a copy. */
void promotion_body_rename(struct promotion_body *body, size_t item, struct bytes source);
void promotion_body_release(struct promotion_body *body);

/* A request needs one of these actions (enum action) on the source of each of its items. */
unsigned promotion_request_actions(enum promotion_kind kind);

#endif
