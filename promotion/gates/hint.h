#ifndef PROMOTION_GATES_HINT_H
#define PROMOTION_GATES_HINT_H

/* If users attached evidence to an index, but a gate needs it for each image, or the other way
 * round, the gate's sentence says so. Private to promotion/. */

struct evidence_case;
struct image_manifest;
struct promotion_item;

/* one: the checked case of this manifest of the item. */
void evidence_hint(struct evidence_case *one, const struct image_manifest *manifest,
                   const struct promotion_item *item);

#endif
