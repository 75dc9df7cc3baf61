#ifndef PROMOTION_POLICY_STAGE_TAGS_H
#define PROMOTION_POLICY_STAGE_TAGS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/version.h"

#include <jansson.h>

/* The tags that promotions may set in a stage:
 *
 *   "tags": {"version": "semver", "channels": ["stable"]}
 *
 * A version names one image for ever: "semver", "numbers", "any" (base/text/version.h), or a
 * pattern in which '#' is a run of digits and '*' any text. A channel moves from image to image,
 * but only from the one that the plan expects (the tags of every promotion are compared before they
 * are set). From LEVEL_10 on, so does a short tag such as 1.2 on an image with the version
 * 1.2.4, unless it was the version of an earlier image. Other tags are refused. Without "tags", a
 * stage takes any, but see stage_tag_is_fixed().
 *
 *   "channel": "stable"
 *
 * From LEVEL_11 on, promotions move this tag by themselves (promotion/releases/entering.h).
 *
 *   "supersede": "supersede-pending" or "fail"
 *
 * The rule for waiting promotions when a new one sets the same tag: they end, or the new one is
 * refused. Without it, all of them wait, and the first commit wins. It does not apply to rollbacks
 * (promotion/lifecycle/supersede.h). */

struct catalog_txn;
struct pipeline;
struct promotion;
struct promotion_item;
struct stage;

/* Parse "tags" and "supersede" of a stage; either may be NULL. ERROR_INVALID with a sentence. */
enum error stage_tags_parse(const json_t *tags, struct stage *out, struct reason *why);
enum error stage_supersede_parse(const json_t *value, struct stage *out, struct reason *why);

/* The same for "channel". Call it after stage_tags_parse(). */
enum error stage_channel_parse(const json_t *value, unsigned level, struct stage *out,
                               struct reason *why);

/* Does the check "history" refuse what goes backward? That is the default from LEVEL_12 on. */
bool stage_is_forward_only(struct catalog_txn *txn, const struct stage *stage);
/* Does no promotion to the stage close that of a later release? */
bool stage_keeps_order(struct catalog_txn *txn, const struct stage *stage);

/* Read the version that a tag names. Below LEVEL_3, tags with build metadata are not
 * versions. */
bool tag_version(struct catalog_txn *txn, enum version_scheme scheme, struct bytes tag,
                 struct version *out);

/* Is the tag one of the stage's versions, which name one image for ever? */
bool stage_tag_is_version(struct catalog_txn *txn, const struct stage *stage, struct bytes tag);
/* Is it a full version such as 1.4.0, which never moves in this stage from LEVEL_12 on? Pipelines
 * that begin at a remote are exempt, because upstreams rebuild their versions. */
bool stage_tag_is_fixed(const struct stage *stage, struct bytes tag);
/* Like stage_tag_is_version(), for any stage of the pipeline. */
bool pipeline_tag_is_version(struct catalog_txn *txn, const struct pipeline *pipeline,
                             struct bytes tag);

/* Check that a planned promotion may set its tags. ERROR_INVALID (*code "TAG_NOT_ALLOWED"), or
 * ERROR_CONFLICT ("VERSION_TAKEN") if a version has ever named another image; with a sentence. An
 * import may move a version, because the other registry decides until the first promotion. */
enum error stage_tags_check(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion *promotion, const char **code,
                            struct reason *why);

/* The same for one tag. The item needs only its target and its root. If it has a source, a short
 * tag passes because of the image's version there, which the promotion must then set too. */
enum error stage_tag_check(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion_item *item, struct bytes tag, const char **code,
                           struct reason *why);

/* Like stage_tag_check(), before an automatic promotion with n_tags tags is opened. If a part of an
 * index has taken its version, the part's promotion looks like a success. So if that is the only
 * tag, this returns OK, and the index gets a promotion, which the tag rules then block with the
 * reason. *code is set even then, but why is not. There is no such exception below LEVEL_8.
 */
enum error stage_tag_check_automatic(struct catalog_txn *txn, const struct stage *stage,
                                     const struct promotion_item *item, struct bytes tag,
                                     size_t n_tags, const char **code, struct reason *why);

#endif
