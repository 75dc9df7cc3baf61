#ifndef NODE_API_PROMOTION_OFFERS_H
#define NODE_API_PROMOTION_OFFERS_H

#include "node/access/decision.h"
#include "node/api/promotion/situation.h"
#include "promotion/releases/releases.h"

/* For situation.c: the actions on an image, each with the reason if the caller cannot take it now.
 *
 * An action is offered if its request would succeed or wait. So each is planned and checked by the
 * code that judges the request. Only the stage's gates are left out, since a promotion waits for
 * them, and they may take long. What is true of the image comes before the caller's permission, so
 * that readers learn it too. */

struct offers {
    const struct placed_image *image;
    struct access_view access;
    uint64_t now_ms;
    const json_t *quarantines; /* Those that cover the image. */
    /* The next three are about an image in a stage. */
    struct bytes tag; /* Under which it is promoted. Empty: it has none. */
    bool is_tag_its_name;
    enum release_state state;
    json_t *list; /* Gets the actions, in the schema Action of docs/openapi.yaml. */
};

void offers_add(const struct offers *offers, enum situation_actions actions);

#endif
