#ifndef PROMOTION_RELEASES_ENTERING_H
#define PROMOTION_RELEASES_ENTERING_H

#include "promotion/releases/ledger.h"
#include "promotion/releases/objection.h"

/* What a promotion does to a ledger. A release joins the channels that it asks for, or else the
 * main one, on top but below higher versions. These rules run in apply, so a change to them needs a
 * feature level. */

struct entering {
    /* The ledger is changed in spite of it, as an override would allow. */
    struct objection objection;
    struct buffer heads; /* The channels that it joined or asked for, and whose head it is. */
    bool is_new;         /* The ledger did not have the release. */
    bool has_name;       /* Its digest is not its only name. */
    /* A later request that is directly above it in the main channel. NULL: there is none, or it
     * rightly becomes the head of a channel. */
    const struct ledger_release *overtaker;
};

/* Lets the image of an item enter. One that sets no tag is only judged, and becomes no release.
 * Call entering_release(). */
void entering_run(struct ledger *ledger, const struct promotion *promotion,
                  const struct promotion_item *item, struct entering *out);
void entering_release(struct entering *entering);

/* Lets all items for the ledger's repository enter, from the lowest release up, and variants after
 * the others. If results is not NULL, the result of each is written at its item's index. The caller
 * then releases those. */
void entering_run_all(struct ledger *ledger, const struct promotion *promotion,
                      struct entering *results);

/* The new release that the item would be. The caller passes it to ledger_release_free(). */
struct ledger_release *entering_read(struct ledger *ledger, const struct promotion_item *item,
                                     uint64_t requested_ms);
/* Does the release join the main channel without being asked to? Variants, pre-releases and images
 * without a version do not follow a final version. */
bool entering_suits_main(struct ledger *ledger, const struct ledger_release *release);
/* The release that it would be directly below in the channel. NULL: it would be on top. */
const struct ledger_release *entering_find_above(struct ledger *ledger,
                                                 const struct ledger_channel *channel,
                                                 const struct ledger_release *release);

#endif
