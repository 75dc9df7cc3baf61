#ifndef NODE_API_PROMOTION_ROLLBACK_H
#define NODE_API_PROMOTION_ROLLBACK_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

struct api_call;
struct environment_part;
struct pipeline;
struct environment_tag;
struct rollback_choice;
struct tag_interval;
struct tags_view;

/* For ?choose=true: choose the revision, or find the earlier rollback with ?idempotency_key=.
 * seen: the log's index at the first page, or 0 for that page. *out gets the member "choice", which
 * the caller owns. If there is something to preview, part->instant becomes the revision's, and
 * otherwise the present. Errors as for rollback_choose() and environment_of_revision(). */
enum error rollback_read_choice(struct api_call *call, const struct pipeline *pipeline,
                                uint64_t seen, struct environment_part *part,
                                struct rollback_choice *choice, json_t **out);
/* May the rollback touch the tag? That of a named release touches only that release's tags. */
bool rollback_covers(struct api_call *call, const struct rollback_choice *choice,
                     const struct environment_tag *tag);

/* What a rollback of this part of a stage to its instant would not change: {"newer", "left",
 * "barred", "has_hidden"}, owned by the caller. The first three have the "count" and the first
 * "tags" of those that came later, were removed or pushed over, or are blocked.
 * ERROR_MANIFEST_UNKNOWN, ERROR_INVALID: it needs an image that is gone, or was never promoted.
 *
 * The member "releases" has what else it would change: "restored", "withdrawn", "stops",
 * "holds_automatic", "preview_index" and "revision_is_chosen". With ?delete_tags=true, it also has
 * all "newer_tags".
 *
 * If the choice is predicted, the tags that would move are appended to `repositories`. */
enum error rollback_survey(struct api_call *call, const struct pipeline *pipeline,
                           const struct environment_part *part,
                           const struct rollback_choice *choice, json_t *repositories,
                           json_t **out);

/* Describe the move of a tag that a rollback restores to the interval `then`. Adds to the object:
 *
 *   current   {"digest", "version"} of the tag's image now; null if the tag was deleted
 *   undoes    {"promotion", "revision", "requester", "reason", "time"} of the earlier rollback that
 *             withdrew the image, or null */
void rollback_describe_move(const struct tags_view *in, const struct tag_interval *then,
                            json_t *tag);

#endif
