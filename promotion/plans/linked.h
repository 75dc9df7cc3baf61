#ifndef PROMOTION_PLANS_LINKED_H
#define PROMOTION_PLANS_LINKED_H

#include "base/bytes.h"
#include "base/error.h"

/* Linked promotions: one request for several stages creates one promotion for each stage, all in
 * one log entry, or none. Each has its own plan, gates and approvals, and commits independently.
 * The link only lets one command decide about several of them. Requires LEVEL_8. */

struct pipeline;
struct promotion;
struct promotion_request;

constexpr int LINKED_MAX = 15; /* All stages of a pipeline except the first. */

/* The target stages of a request, in its order. The names are borrowed. */
struct linked_stages {
    struct bytes names[LINKED_MAX];
    size_t n;
};

/* Check that the names are valid and different, and that a request of this kind may have that many
 * stages. Returns ERROR_INVALID with a sentence. */
enum error linked_stages_check(const struct linked_stages *stages,
                               const struct promotion_request *request, struct reason *why);

/* The part of a request that concerns the stage with this index: the same images, with only the
 * expectations about that stage's tags. The caller frees out->expects. All else is borrowed. */
void linked_request_part(const struct pipeline *pipeline, const struct promotion_request *request,
                         const struct linked_stages *stages, size_t index,
                         struct promotion_request *out);

/* One log entry plans all stages, so together they have the size limit of one promotion. planned:
 * any of the n_stages promotions. Returns ERROR_TOO_LARGE with a sentence. */
enum error linked_size_check(const struct promotion *planned, size_t n_stages, struct reason *why);

/* Add the stage to the reason why a request for several stages failed there. */
void linked_explain(struct bytes stage, struct reason *why);

/* The number of ids in a list such as promotion->linked, and one of them, which is borrowed. */
size_t linked_count(struct bytes ids);
struct bytes linked_id(struct bytes ids, size_t index);
/* Does the list have this id? */
bool linked_has(struct bytes ids, struct bytes id);

#endif
