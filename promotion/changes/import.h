#ifndef PROMOTION_CHANGES_IMPORT_H
#define PROMOTION_CHANGES_IMPORT_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/name.h"

#include <jansson.h>

/* Importing the old content of a promotion-only repository from another registry. An administrator
 * may repeat this until the repository's first promotion, and below LEVEL_12 does it once. Each
 * import that changes something becomes a revision of the stage. It is a pending change
 * (promotion/changes/vote.h). */

struct catalog_txn;
struct command_context;
struct command_id;
struct evidence_wanted;
struct outcome;

/* The limits for one import. The vote stores the list of untagged images. */
constexpr unsigned IMPORT_TAGS_MAX = 10000;
constexpr unsigned IMPORT_UNTAGGED_MAX = 1000;

/* `caisson image import` collects the images for the repository NAME under this prefix and NAME.
 * Only that command and people delete them, since the other registry may have lost some since. */
#define IMPORT_STAGING "caisson-import/"

/* All members are borrowed. */
struct import_request {
    struct bytes source; /* A repository of the cluster that holds the images. */
    struct bytes target;
    const struct digest *untagged; /* Further images of the source. They need LEVEL_12. */
    size_t n_untagged;
};

/* Give the target all tags of the source, and the untagged images. Its other tags stay. promotion:
 * the id of the revision's record, from promotion_id_make(). The result is a promotion_result, but
 * no record is made if the target has everything already. ERROR_INVALID: the target takes pushes;
 * ERROR_EXISTS: it takes no more imports; ERROR_NOT_FOUND: there is no image; ERROR_CONFLICT: a
 * blob is lost; and the errors of stage_admit() (promotion/evaluation/link.h). */
void command_stage_import(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes promotion, const struct import_request *request);
/* Find the layers of attachments that a node has to read before that command can succeed. There are
 * none if it would fail for another reason. Always release the result. */
void import_find_unread(struct catalog_txn *txn, const struct import_request *request,
                        struct evidence_wanted *out);

/* ERROR_EXISTS: this repository of a promotion-only stage takes no more imports. */
enum error import_check_unpromoted(struct catalog_txn *txn, struct bytes target,
                                   struct reason *why);

struct import_image {
    char tag[TAG_MAX_SIZE + 1]; /* Empty: it has none. */
    struct digest digest;
};

/* The checks of that command that need no content, for images that the cluster may not have yet. An
 * image without a tag may also be a platform or a layer. Sorts the images. *needs_vote is set after
 * OK. */
enum error import_check(struct catalog_txn *txn, struct bytes target, struct import_image *images,
                        size_t n, uint64_t now_ms, bool *needs_vote, struct reason *why);

/* Apply the body of that command if its vote passes. approved: as in struct pending_change. */
void import_apply(const struct command_context *context, struct bytes body,
                  const struct digest *approved, struct outcome *outcome);
/* For those who vote: {"from": source, "tags": {tag: digest, ...}}, and where they are not empty,
 * "untagged": [digest, ...] and "replaces": {tag: present digest, ...}. tags is null if the source
 * no longer has exactly the images and attachments of this revision. */
json_t *import_view(struct catalog_txn *txn, struct bytes body, const struct digest *revision);

#endif
