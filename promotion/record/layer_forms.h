#ifndef PROMOTION_RECORD_LAYER_FORMS_H
#define PROMOTION_RECORD_LAYER_FORMS_H

#include "base/bytes.h"
#include "base/digest.h"

/* Whether the layers of attachments are texts (promotion/evidence/attached_layer.h).
 *
 * The signatures of cosign and the attestations of BuildKit have the config of an image, and Podman
 * unpacks layers of any media type. So only the content tells such an attachment from an image, and
 * apply cannot read it. From LEVEL_12 on, a node reads each of these layers before it moves, and
 * records its form.
 *
 * The form is the only fact of a finding (promotion/record/findings.h) that has the layer as both
 * its subject and its evidence. Like other findings, it expires and is made again on demand. */

struct catalog_txn;

enum layer_form { LAYER_UNREAD, LAYER_TEXT, LAYER_ARCHIVE };

/* These findings depend on no keys, so they have this constant in place of a revision of keys. */
struct digest layer_forms_trust(void);
/* The details of the fact, as a constant. */
struct bytes layer_form_details(bool is_text);

/* A layer of more than EVIDENCE_BLOB_MAX bytes is never read, and counts as an archive. */
enum layer_form layer_form_find(struct catalog_txn *txn, const struct digest *layer, uint64_t size);

#endif
