#ifndef PROMOTION_HOLDS_FOLLOWED_HOLDS_H
#define PROMOTION_HOLDS_FOLLOWED_HOLDS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/holds/holds.h"
#include "promotion/record/promotion.h"
#include "store/catalog/name.h"

#include <jansson.h>

/* The quarantines of a site that a mirror follows. Each becomes an ordinary quarantine here, with
 * the mirror as its actor, until that site no longer has it. If the mirror's remote has the
 * content, it holds everywhere, as the image may have been promoted. Otherwise it holds only in the
 * remote: the other site has no say about content that it never gave us.
 *
 * A quarantine that the site has lost in a take-over, a recovery or a restore stays here.
 *
 * A team's quarantine holds only in the remote's copies of that team's repositories, and is not
 * passed on. Any other quarantine is passed on through two sites at most, so that sites which
 * follow each other do not keep it alive. */

struct catalog_txn;
struct command_id;

struct hold_follower {
    const char *mirror;
    const char *repository; /* One of the mirror's, with the remote's name. */
    uint64_t asked_ms;      /* A stamp from before the list was requested: newer holds stay. */
};

/* A quarantine to set, or to lift. */
struct hold_change {
    char id[PROMOTION_ID_SIZE + 1];
    bool is_lifted; /* Then only id counts. */
    struct digest digest;
    bool blocks_pull, is_everywhere;
    /* The repositories of a team's quarantine at the other site; otherwise "". */
    char repositories[NAME_MAX_SIZE + 1];
    unsigned hops; /* 1: it was set at the followed site; 2: at one that that site follows. */
    char reason[HOLD_REASON_MAX + 1];
};

constexpr unsigned HOLD_CHANGES_MAX = 2u * HOLDS_MAX;

/* Compare the other site's answer to GET /api/v1/holds?hidden=true with the holds here, and append
 * at most HOLD_CHANGES_MAX struct hold_change, those that lift last. ERROR_INVALID: the answer is
 * malformed, and nothing was appended. ERROR_TOO_LARGE: some were left out, to leave room for this
 * site's own holds. ERROR_CONFLICT: the other site has lost a quarantine, which stays here. */
enum error followed_holds_compare(struct catalog_txn *txn, const struct hold_follower *follower,
                                  const json_t *answer, struct buffer *changes, struct reason *why);
/* The hold.put or hold.lift for a change. */
void command_hold_change(struct buffer *out, const struct command_id *id,
                         const struct hold_follower *follower, const struct hold_change *change);

/* Did this mirror set the hold? */
bool hold_is_of_mirror(const struct hold *hold, struct bytes mirror);
/* A quarantine for a follower that may not see it, perhaps because the image was deleted: only
 * those who know the digest can recognise it. */
json_t *view_hidden_hold(const struct hold *hold);

#endif
