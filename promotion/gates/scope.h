#ifndef PROMOTION_GATES_SCOPE_H
#define PROMOTION_GATES_SCOPE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The kinds of artifacts that a gate applies to: its member "appliesTo".
 *
 * A gate leaves an artifact out only if all of it is known to be of other kinds. An index is of
 * every kind that it contains, and the gate then judges all of it; but see scope_has_part(). */

struct catalog_txn;
struct digest;
struct gate;
struct gate_document;
struct promotion;
struct promotion_item;

/* The code of a gate that passes because the promotion has nothing of its kinds. */
#define GATE_NOT_APPLICABLE "NOT_APPLICABLE"

/* Set applies_to of the gate and of its parts, and raise its level. Call it after the parse() of
 * the gate's kind. ERROR_INVALID with a sentence. */
enum error scope_parse(const struct gate_document *document, struct gate *gate, struct reason *why);

/* True if a gate with this list as its "appliesTo" judges the artifact. NULL means all kinds. */
bool scope_has_artifact(struct catalog_txn *txn, const json_t *kinds, struct bytes repository,
                        const struct digest *digest);
/* True if the gate judges this artifact of a promotion. */
bool scope_has_item(struct catalog_txn *txn, const struct gate *gate,
                    const struct promotion_item *item);
/* For gates that ask for evidence: true if the gate judges this manifest within the artifact. A
 * gate that applies only to images leaves out other data, such as a chart beside them in an index.
 */
bool scope_has_part(struct catalog_txn *txn, const struct gate *gate,
                    const struct promotion_item *item, const struct digest *part);
/* True if it judges at least one artifact. */
bool scope_has_any(struct catalog_txn *txn, const struct gate *gate,
                   const struct promotion *promotion);
/* Make *out a view of the promotion that has only the artifacts that the gate judges. Free
 * out->items with free(); all else is borrowed. */
void scope_narrow(struct catalog_txn *txn, const struct gate *gate,
                  const struct promotion *promotion, struct promotion *out);

/* True unless the manifest, with all that it contains, is known to be no image. */
bool scope_may_be_image(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest);

#endif
