#ifndef PROMOTION_RELEASES_DIFFERENCE_H
#define PROMOTION_RELEASES_DIFFERENCE_H

#include "base/error.h"
#include "promotion/releases/change.h"

/* The difference between the releases of one service in two stages, and the promotion that
 * `promote --all-from` makes of it. That takes the source's leader, and the highest final release
 * of each other variant that is current in the target. Every other release without a successor that
 * the target lacks is passed over, with a reason. Permissions and gates are not considered.
 *
 * If a pre-release leads the source, and a final release can be included, that one counts as the
 * leader here. The result therefore does not depend on the order in which the two arrived. */

enum offer_decision {
    OFFER_INCLUDED,
    OFFER_NOT_LEADING,    /* A backport, a pre-release, or a release of another scheme. */
    OFFER_UNUSED_VARIANT, /* The target has no current release of its variant. */
    OFFER_WITHDRAWN,      /* In the target. A release that the source has withdrawn is no offer. */
    OFFER_REJECTED,       /* releases_load_rejection() finds the promotion. */
    OFFER_DOWNGRADE,
    OFFER_REPLACED, /* The target had it, and it has not entered the source anew. */
    OFFER_TAG_REFUSED,
    OFFER_WITH_LEADER, /* A variant stays behind with the leader of its service. */
};

/* A release of the source that the target lacks, or has under an earlier version. */
struct release_offer {
    struct release_image image;
    enum offer_decision decision;
    struct reason why; /* Unless it is included: a clause such as "stage prod has a later image". */
    bool is_leader;
    /* The target never had it, and it is a hotfix that entered after the leader, or a pre-release
     * above the leader. */
    bool is_other_version;
    /* The tags to set, and the channels and short tags that cannot follow it. */
    char tags[PROMOTION_TAGS_MAX][TAG_MAX_SIZE + 1], left_out[PROMOTION_TAGS_MAX][TAG_MAX_SIZE + 1];
    size_t n_tags, n_left_out;
};

struct release_difference {
    /* The two leaders. If a channel would move to a lower version, `before` is its image. */
    struct release_image before, after;
    enum release_change change;
    struct release_offer *offers; /* The leader comes first, if it is among them. */
    size_t n_offers;
    /* The leader is another image than the target's, and cannot be included. Only this stops a
     * promotion of all differences. */
    bool is_blocked;
};

/* Both releases are open for now, and the target has a stage. Call release_difference_close(). */
void release_difference_open(struct releases *source, struct releases *target,
                             struct release_difference *out);
void release_difference_close(struct release_difference *difference);

/* Would the tag move down if it got an image with this version? A tag on a withdrawn release may
 * move anywhere. Otherwise *now describes its image. */
bool release_tag_is_higher(struct releases *target, struct bytes tag, struct bytes version,
                           struct release_image *now);

/* Would the offer, if it is a pre-release, take the tag from a final release, although the source
 * has not given it that tag? *now then describes the final release. */
bool release_tag_is_final(struct releases *target, struct bytes tag,
                          const struct release_offer *offer, struct release_image *now);

/* The value of "reason" in the API; NULL for OFFER_INCLUDED. */
const char *offer_decision_name(enum offer_decision decision);

#endif
