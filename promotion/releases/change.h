#ifndef PROMOTION_RELEASES_CHANGE_H
#define PROMOTION_RELEASES_CHANGE_H

#include "promotion/releases/releases.h"

/* What it means for a repository that one image takes the place of another, and whose place an
 * image of a promotion takes. Of this, apply depends only on the names of images, which
 * the check "history" stores. */

/* One side of a comparison. */
struct release_image {
    struct digest digest;        /* Algorithm 0: there is no image. */
    char name[TAG_MAX_SIZE + 1]; /* From releases_name_of(). */
    uint64_t entered_ms;         /* 0: it is not current. */
};

enum release_change {
    CHANGE_NONE,
    CHANGE_NEW,
    CHANGE_UPGRADE, /* Also the same image under a higher version. */
    CHANGE_DOWNGRADE,
    CHANGE_REBUILT,   /* Another image under the same name. */
    CHANGE_DIFFERENT, /* The order of the two is not known. */
    CHANGE_ONLY_IN_TARGET,
};

/* The value of "change" in the API. */
const char *release_change_name(enum release_change change);

/* Describe an image of the repository. digest may be NULL for no image. */
struct release_image release_image_of(const struct releases *releases, const struct digest *digest);
/* Writes its name for messages, which is the start of its digest if it has no other. */
void release_image_name(const struct release_image *image, char out[TAG_MAX_SIZE + 1]);
/* Like release_image_of(), for the leading release. */
struct release_image release_image_of_leader(const struct releases *releases);

/* source: the repository from which `after` comes; from: its stage, or NULL. Images whose versions
 * cannot be compared are in the order in which their commit IDs, or else the images, arrived there.
 */
enum release_change release_change_of(struct catalog_txn *txn, const struct stage *from,
                                      struct bytes source, const struct release_image *before,
                                      const struct release_image *after);

/* When the image entered the repository or else arrived there; 0: the repository lacks it. */
uint64_t releases_arrival_ms(const struct releases *target, const struct digest *digest);
/* Loads the last rejected promotion of the image, unless the image has been promoted after all.
 * Release *out with promotion_destroy(). Returns false if there is none. */
bool releases_load_rejection(const struct releases *target, const struct digest *digest,
                             struct promotion *out);

/* --- promotions ------------------------------------------------------------------------------- */

/* Open the releases of a target as the promotion found them at its commit, or else as they are now.
 * Returns false if tags of that time were cut from the history, so that releases may be missing.
 * Call releases_close() in either case. */
bool releases_open_before(struct catalog_txn *txn, const struct stage *stage, struct bytes target,
                          const struct promotion *promotion, struct releases *out);

/* Writes the list that the promotion makes of the target's, which stays as it is. Returns the time
 * at which its releases enter; unless it is committed, that is later than all others. */
uint64_t release_list_after(struct releases *target, const struct promotion *promotion,
                            struct release_list *out);
/* For an item that enters: the image that its tags leave, or else the release that it succeeds or
 * whose lead it takes. There is no image if it is the first, or stands beside the others like a
 * hotfix. target: from releases_open_before(). */
struct release_image release_replaced_by(struct releases *target, const struct promotion *promotion,
                                         const struct promotion_item *item);
/* The release that leads after the promotion. */
struct release_image release_leading_after(struct releases *target,
                                           const struct promotion *promotion);

#endif
